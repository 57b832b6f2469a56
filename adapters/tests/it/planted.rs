//! Campaigns find the bugs of kv and raft that take more than a random search. Each has a schedule in
//! `planted/`, which `checkers.rs` replays with and without the bug.

use crate::common::{Folder, ROOT, entries, failure_path};
use std::collections::BTreeSet;

/// Target, bug, and the setting that makes it likely.
const FOUND: [(&str, &str, &str); 9] = [
    ("kv", "calls-forgotten-at-restart", "snapshot-every=2"),
    ("kv", "cut-entries-come-back", "snapshot-every=2"),
    ("kv", "received-snapshot-unsynced", "snapshot-every=2"),
    ("kv", "recovery-goes-by-last-index", "snapshot-every=2"),
    ("kv", "recovery-without-dir-sync", "snapshot-every=2"),
    ("kv", "snapshot-ahead", "snapshot-every=20"),
    ("kv", "snapshot-cuts-newer", "snapshot-every=20"),
    ("kv", "snapshot-without-calls", "snapshot-every=2"),
    ("raft", "read-before-reload", "apply=later"),
];

/// A campaign of this size may miss these, so only their schedules are tested. The benchmarks search for
/// them.
const REPLAYED_ONLY: [&str; 23] = [
    "acknowledgement-to-next-leader",
    "adjacent-reads-coalesced",
    "apply-overtakes-snapshot",
    "calls-lost-in-interrupted-install",
    "candidate-keeps-acknowledgement",
    "commit-past-match",
    "commit-written-before-entries",
    "compacted-prefix-rejected",
    "cut-not-synced",
    "late-snapshot-resets-calls",
    "lease-after-aborted-transfer",
    "lease-forgotten-at-restart",
    "lease-outlives-transfer",
    "match-survives-snapshot",
    "parked-reads-unconfirmed",
    "promoted-snapshot-unsynced",
    "read-asked-again",
    "read-numbers-reused",
    "reads-share-an-index",
    "replay-skips-truncation",
    "snapshot-leaves-commit-behind",
    "snapshot-releases-reads",
    "torn-older-segment-refused",
];

#[test]
fn each_schedule_of_kv_and_raft_is_listed() {
    let ours = entries(format!("{ROOT}/adapters/tests/planted")).into_iter().filter(|path| {
        let text = std::fs::read_to_string(path).unwrap();
        text.contains("\ntarget kv ") || text.contains("\ntarget raft ")
    });
    let ours: BTreeSet<String> = ours.map(|path| path.file_stem().unwrap().display().to_string()).collect();
    let listed = FOUND.map(|(_, bug, _)| bug).into_iter().chain(REPLAYED_ONLY);
    assert_eq!(ours, listed.map(str::to_owned).collect());
}

#[test]
#[ignore = "slow"]
fn nightly_each_bug_is_found_and_its_schedule_fails_only_with_it() {
    let folder = Folder::new("planted");
    for (target, bug, setting) in FOUND {
        let line = format!(
            "fuzz {target} --set bug={bug} --set {setting} --seed 3 --steps 6e5 --workers 0 --no-minimize \
             --json"
        );
        let found = folder.json(&line);
        assert_eq!(found["verdict"], "fail", "{bug} is not found");
        let schedule = folder.read(failure_path(&found));
        folder.write("fixed.schedule", schedule.replace(&format!("set bug={bug}\n"), ""));
        // Without the bug, a message that the schedule delivers may never be sent.
        let fixed = folder.json("replay fixed.schedule --json");
        assert!(matches!(fixed["verdict"].as_str(), Some("pass" | "drift")), "{bug}: {fixed}");
    }
}
