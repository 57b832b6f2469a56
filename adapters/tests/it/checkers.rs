//! Every checker has a schedule that it must fail and one that it must pass:
//! `checkers/<checker>/fails.schedule` and `passes.schedule`. Where no target of ours can fail a checker, the
//! example `misbehaves` does.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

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

/// The program that has the target of a schedule: the binary, or an example beside it.
fn program(schedule: &Path) -> PathBuf {
    let ours = Path::new(env!("CARGO_BIN_EXE_misrule"));
    let text = std::fs::read_to_string(schedule).unwrap();
    let examples = [
        ("misbehaves", "misrule-adapters"),
        ("openraft", "misrule-openraft"),
        ("tokio-kv", "misrule-tokio-kv"),
    ];
    for (example, package) in examples {
        if text.contains(&format!("\ntarget {example} ")) {
            let program = ours.parent().unwrap().join("examples").join(example);
            assert!(program.exists(), "not built: cargo build -p {package} --example {example}");
            return program;
        }
    }
    ours.to_owned()
}

/// What a command prints as JSON.
fn json(command: &mut Command) -> Value {
    let output = command.output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

fn replay(schedule: &Path) -> Value {
    json(Command::new(program(schedule)).args(["replay", "--json"]).arg(schedule))
}

#[test]
fn every_folder_is_a_pair() {
    let mut found: Vec<String> = std::fs::read_dir(folder())
        .unwrap()
        .map(|entry| entry.unwrap().file_name().to_string_lossy().into_owned())
        .collect();
    found.sort();
    assert_eq!(found, PAIRS.map(|(name, _)| name));
    for name in found {
        for kind in ["fails.schedule", "passes.schedule"] {
            assert!(folder().join(&name).join(kind).exists(), "{name} has no {kind}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn checkers_fail_what_they_must() {
    for (name, checker) in PAIRS.into_iter().filter(|(name, _)| !ELSEWHERE.contains(name)) {
        let schedule = folder().join(name).join("fails.schedule");
        let shown = replay(&schedule);
        assert_eq!(
            (shown["verdict"].as_str(), shown["checker"].as_str()),
            (Some("fail"), Some(checker)),
            "{shown:#}"
        );
        assert_eq!(
            (shown["skipped"].as_u64(), &shown["notes"]),
            (Some(0), &Value::from([""; 0])),
            "{shown:#}"
        );
        // Failures of models are known by their checker.
        let listed = json(Command::new(program(&schedule)).args(["list", "--json"]));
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
        let text = Command::new(program(&schedule)).arg("replay").arg(&schedule).output().unwrap();
        let text = String::from_utf8(text.stdout).unwrap();
        let report = text.rsplit_once("\nall steps").unwrap().0;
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
        let shown = replay(&folder().join(name).join("passes.schedule"));
        assert_eq!((shown["verdict"].as_str(), &shown["checker"]), (Some("pass"), &Value::Null), "{shown:#}");
        assert_eq!(
            (shown["skipped"].as_u64(), &shown["notes"]),
            (Some(0), &Value::from([""; 0])),
            "{shown:#}"
        );
    }
}

/// Sound nodes at faults inside their calls, which a checker or a mapping could mistake for a bug.
#[test]
fn interrupted_calls_are_no_failures() {
    for entry in std::fs::read_dir(folder().join("../interrupted")).unwrap() {
        let shown = replay(&entry.unwrap().path());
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
    for entry in std::fs::read_dir(planted).unwrap() {
        let schedule = entry.unwrap().path();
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
fn a_corpus_entry_that_behaves_otherwise_is_a_failure() {
    for (kind, failures) in [("fails", 1), ("passes", 0)] {
        let work = std::env::temp_dir().join(format!("misrule-checkers-{}-{kind}", std::process::id()));
        std::fs::create_dir_all(work.join("corpus/canary-passes")).unwrap();
        let schedule = folder().join("regression").join(format!("{kind}.schedule"));
        std::fs::copy(schedule, work.join("corpus/canary-passes/entry.schedule")).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_misrule"));
        let words = "fuzz canary-passes --seed 1 --executions 1 --json --quiet".split(' ');
        let shown = json(command.args(words).current_dir(&work));
        let found = shown["failures"].as_array().unwrap();
        assert_eq!(found.len(), failures, "{shown:#}");
        assert!(found.iter().all(|failure| failure["checker"] == "regression"), "{shown:#}");
        std::fs::remove_dir_all(&work).unwrap();
    }
}
