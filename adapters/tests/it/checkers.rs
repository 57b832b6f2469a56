//! Every checker has a schedule that it must fail and one that it must pass:
//! `checkers/<checker>/fails.schedule` and `passes.schedule`. Where no target of ours can fail a checker, the
//! example `misbehaves` does.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, entries, json, program_of, text};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// The folders below `checkers/` and the checker that each is about.
const PAIRS: [(&str, &str); 58] = [
    ("atomicity", "atomicity"),
    ("boot", "boot"),
    ("checker", "checker"),
    ("conformance", "conformance"),
    ("durability", "durability"),
    ("kv-commit", "conformance"),
    ("kv-disk-readable", "durability"),
    ("kv-linearizable", "history"),
    ("kv-match-index", "conformance"),
    ("kv-rejection", "conformance"),
    ("kv-ring-intact", "history"),
    ("model", "model"),
    ("model-property", "model-property"),
    ("omnipaxos-decided-index-lowered", "replication"),
    ("omnipaxos-late-accept-sync", "replication"),
    ("openraft-commit-of-a-minority", "replication"),
    ("openraft-linearizable", "history"),
    ("openraft-no-deadlock", "invariant"),
    ("openraft-node-runs", "invariant"),
    ("openraft-restarted-reads", "history"),
    ("openraft-snapshot-stops", "invariant"),
    ("openraft-stale-append", "replication"),
    ("panic", "panic"),
    ("progress", "progress"),
    ("raft-linearizable", "history"),
    ("raft-pre-vote-quorum", "invariant"),
    ("raft-reads-never-stale", "model-property"),
    ("rate-disk", "rate"),
    ("rate-messages", "rate"),
    ("redb-acknowledged-commits-survive", "durability"),
    ("redb-commits-rolled-back-by-repair", "durability"),
    ("redb-integrity-check-passes", "integrity"),
    ("redb-opens-after-crash", "opening"),
    ("redb-transactions-are-atomic", "atomicity"),
    ("regression", "regression"),
    ("replication-answers-match-sessions", "replication"),
    ("replication-applied-states-agree", "replication"),
    ("replication-commit-has-quorum", "replication"),
    ("replication-commit-never-shrinks", "replication"),
    ("replication-committed-logs-agree", "replication"),
    ("replication-election-keeps-committed", "replication"),
    ("replication-leader-has-committed", "replication"),
    ("replication-logs-match", "replication"),
    ("replication-one-leader-per-term", "replication"),
    ("replication-one-vote-per-term", "replication"),
    ("replication-promises-are-durable", "replication"),
    ("replication-restart-forgets-nothing", "replication"),
    ("replication-restart-keeps-committed", "replication"),
    ("replication-snapshot-never-shrinks", "replication"),
    ("replication-snapshots-match-state", "replication"),
    ("replication-voters-campaign", "replication"),
    ("small-raft-reads", "stale-read"),
    ("small-raft-restored-vote", "conformance"),
    ("small-raft-restored-vote-after-crash-point", "conformance"),
    ("step-budget-disk", "step-budget"),
    ("step-budget-sends", "step-budget"),
    ("unknown-receiver", "unknown-receiver"),
    ("vote-respected", "vote-respected"),
];

/// Not replayed as they stand: one is an entry of a corpus, the others fail only on omnipaxos 0.2.3, openraft
/// 0.9.24, raft 0.3.0 and redb 4.1.0, whose binaries are not built here and which `.ci/run history` replays.
const ELSEWHERE: [&str; 5] = [
    "regression",
    "omnipaxos-decided-index-lowered",
    "openraft-commit-of-a-minority",
    "raft-pre-vote-quorum",
    "redb-commits-rolled-back-by-repair",
];

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/checkers")
}

/// Runs a command in the program that has the target of a schedule.
fn run_for(schedule: &Path, words: &[&str]) -> Output {
    let program = program_of(&std::fs::read_to_string(schedule).unwrap());
    Command::new(program).args(words).output().unwrap()
}

fn replay(schedule: &Path) -> Value {
    json(&run_for(schedule, &["replay", "--json", schedule.to_str().unwrap()]))
}

#[track_caller]
fn assert_exact(shown: &Value, verdict: &str, checker: Option<&str>) {
    assert!(shown["verdict"] == verdict && shown["checker"] == Value::from(checker), "{shown:#}");
    assert!(shown["skipped"] == 0 && shown["notes"] == Value::from([""; 0]), "{shown:#}");
}

#[test]
fn every_folder_is_a_pair() {
    assert_eq!(entries(folder()), PAIRS.map(|(name, _)| folder().join(name)));
    for (name, _) in PAIRS {
        for kind in ["fails.schedule", "passes.schedule"] {
            assert!(folder().join(name).join(kind).exists(), "{name} has no {kind}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn checkers_fail_what_they_must() {
    for (name, checker) in PAIRS.into_iter().filter(|(name, _)| !ELSEWHERE.contains(name)) {
        let schedule = folder().join(name).join("fails.schedule");
        let shown = replay(&schedule);
        assert_exact(&shown, "fail", Some(checker));
        // Failures of models are known by their checker.
        let listed = json(&run_for(&schedule, &["list", "--json"]));
        let mut targets = listed["targets"].as_array().unwrap().iter();
        let target = targets.find(|target| target["target"] == shown["target"]).unwrap();
        let known = target["properties"].as_array().unwrap();
        let is_known = known.contains(&shown["property"]) || known.contains(&checker.into());
        assert!(is_known, "`fuzz --until` does not know {}: see Target::properties", shown["property"]);
    }
}

/// The steps that a report shows matter: without any of them the schedule does not fail, or fails otherwise.
#[test]
#[ignore = "slow"]
fn failures_are_explained_by_steps_that_matter() {
    let (mut shown, mut all) = (0, 0);
    for (name, _) in PAIRS.into_iter().filter(|(name, _)| !ELSEWHERE.contains(name)) {
        let schedule = folder().join(name).join("fails.schedule");
        let told = replay(&schedule);
        let steps = told["explanation"]["steps"].as_array().unwrap();
        assert!(!steps.is_empty() && !told["class"].is_null(), "{name}: {told:#}");
        shown += steps.len();
        all += told["steps"].as_u64().unwrap();
        let replayed = text(&run_for(&schedule, &["replay", schedule.to_str().unwrap()]).stdout);
        let report = replayed.rsplit_once("\nall steps").unwrap().0;
        assert!(report.lines().all(|line| line.chars().count() < 80), "{report}");
    }
    assert!(shown as u64 * 2 < all, "{shown} of {all} steps are shown");
}

#[test]
fn an_explanation_shows_the_call_that_a_crash_interrupts() {
    let told = replay(&folder().join("../planted/recovery-without-dir-sync.schedule"));
    // Step 15 sets a crash point, and step 16 writes the snapshot.
    assert!(told["explanation"]["steps"].as_array().unwrap().contains(&16.into()), "{told:#}");
}

#[test]
#[ignore = "slow"]
fn checkers_pass_what_they_must() {
    for (name, _) in PAIRS {
        assert_exact(&replay(&folder().join(name).join("passes.schedule")), "pass", None);
    }
}

/// Sound nodes at faults inside their calls, which a checker or a mapping could mistake for a bug.
#[test]
fn interrupted_calls_are_no_failures() {
    for schedule in entries(folder().join("../interrupted")) {
        let shown = replay(&schedule);
        assert_eq!((&shown["verdict"], &shown["skipped"]), (&"pass".into(), &0.into()), "{shown:#}");
    }
}

/// A search takes too long for these planted bugs, so a schedule proves that each can do harm.
#[test]
#[ignore = "slow"]
fn nightly_schedules_of_hard_bugs_fail_only_with_their_bug() {
    let (planted, copy) =
        (folder().join("../planted"), Path::new(env!("CARGO_TARGET_TMPDIR")).join("fixed.schedule"));
    for line in include_str!("../../../benches/search/tuning.toml").lines() {
        let Some((bug, _)) = line.strip_prefix("set = { bug = \"").and_then(|rest| rest.split_once('"'))
        else {
            continue;
        };
        assert!(planted.join(format!("{bug}.schedule")).exists(), "{bug} has no schedule");
    }
    for schedule in entries(planted) {
        let shown = replay(&schedule);
        assert_eq!((&shown["verdict"], &shown["skipped"]), (&"fail".into(), &0.into()), "{shown:#}");
        let setting = format!("set bug={}\n", schedule.file_stem().unwrap().display());
        std::fs::write(&copy, std::fs::read_to_string(&schedule).unwrap().replace(&setting, "")).unwrap();
        // Without the bug, a message that the schedule delivers may never be sent.
        let fixed = replay(&copy);
        assert!(matches!(fixed["verdict"].as_str(), Some("pass" | "drift")), "{fixed:#}");
    }
}

/// The checker `regression` checks entries of the corpus, which is below the working directory.
#[test]
fn a_corpus_entry_whose_failure_is_gone_is_no_pass() {
    for (kind, verdict) in [("fails", "changed"), ("passes", "pass")] {
        let project = Folder::new(&format!("checkers-{kind}"));
        let schedule = std::fs::read(folder().join(format!("regression/{kind}.schedule"))).unwrap();
        project.write("corpus/canary-passes/entry.schedule", schedule);
        let shown = project.json("fuzz canary-passes --seed 1 --executions 1 --json --quiet");
        assert!(shown["verdict"] == verdict && shown["failures"][0].is_null(), "{shown:#}");
    }
}
