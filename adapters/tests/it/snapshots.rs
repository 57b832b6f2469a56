//! Branches from snapshots equal their replays, and workers return to states as one process does.

use crate::common::Folder;

#[test]
#[ignore = "slow"]
fn the_published_crates_get_snapshots_that_equal_their_replays() {
    let folder = Folder::new("snapshots");
    for target in ["raft --vary all --steps 6000", "redb --steps-max 100 --steps 600"] {
        let fuzz = format!("fuzz {target} --strategy frontier --seed 1 --stop-after 0 --no-explain --json");
        let [compared, off] = ["--workers 1 --snapshots compare", "--workers 0 --snapshots off"]
            .map(|how| folder.json(&format!("{fuzz} {how}")));
        let snapshots = &compared["snapshots"];
        assert!(
            snapshots["compared"].as_u64() > Some(0) && snapshots["off"].is_null(),
            "{target}: {snapshots}"
        );
        assert_eq!(off["snapshots"]["branches"], 0);
        for field in ["corpus_digest", "steps", "cells", "faults", "sometimes", "calls", "events", "recovery"]
        {
            assert_eq!(compared[field], off[field], "{target}: {field}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_resumes_with_another_use_of_snapshots() {
    let folder = Folder::new("snapshots-resumed");
    let fuzz = "fuzz raft --strategy frontier --seed 1 --workers 1 --json";
    folder.run(&format!("{fuzz} --steps 2000 --snapshots off --out begun"));
    let resumed = folder.json("fuzz --resume begun --steps 4000 --workers 1 --json");
    let whole = folder.json(&format!("{fuzz} --steps 4000"));
    assert!(
        whole["corpus_digest"].is_string() && resumed["corpus_digest"] == whole["corpus_digest"],
        "{resumed}"
    );
}
