//! Campaigns: silent without a bug under every honest disk, loud with each bug under the weakest disk that
//! permits it.

use crate::common::honest_disks;
use misrule_engine::Budget;
use misrule_kv::kv;
use misrule_search::{Options, RecoveryWhen};
use misrule_testing::{assert_deterministic, assert_each_bug_is_tested, first_violation, fuzz};
use misrule_world::{ChoiceKind, DiskOutcome, FaultProfile};

const LENSES: [&str; 3] = ["pairs@impl", "waiting@impl", "durable@impl"];

/// All faults, heavily, for so many steps.
pub(crate) fn options(guidance: &str, steps: u64) -> Options {
    Options {
        guidance: guidance.to_owned(),
        faults: FaultProfile::Heavy,
        stop_after_steps: Some(steps),
        minimize: Budget { stop_after_steps: 100_000, stop_after_executions: 2_000 },
        ..Options::default()
    }
}

#[test]
#[ignore = "slow"]
fn nightly_nothing_is_found_without_a_bug() {
    for (preset, disk) in honest_disks() {
        for (guidance, given) in
            [("random", [].as_slice()), ("frontier", &[("nodes", "5"), ("snapshot-every", "2")])]
        {
            // Calls that were given up stay open for ever, and each may take effect at any later time: what
            // long executions show of clients cannot always be decided.
            let options = Options { steps_max: 3_000, ..options(guidance, 100_000) };
            let outcome = fuzz(&kv(), given, disk, &LENSES, &options);
            assert_eq!(first_violation(&outcome), None, "{disk} {guidance}");
            let summary = &outcome.summary;
            let met = |kind: ChoiceKind| summary.choices[kind as usize].applied;
            assert!(met(ChoiceKind::Crash) > 100, "{disk} {guidance}");
            let fails = preset.fields().allows(DiskOutcome::SyncFails);
            assert_eq!(met(ChoiceKind::Disk) > 100, fails, "{disk} {guidance}");
            let undecided = summary.tally.undecided[0].1;
            assert!(undecided * 20 < summary.executions, "{disk} {guidance}: {undecided}");
            let calls = &summary.calls;
            assert!(calls.answered > 200 && calls.retried > 50 && calls.abandoned > 10, "{calls:?}");
        }
    }
}

/// Errors that a disk reports are survived: the node stops, and starts again.
#[test]
#[ignore = "slow"]
fn reported_errors_are_survived() {
    let media = "fsyncgate,media=write-error+no-space+short-write+read-error+short-read,media-budget=200";
    let outcome = fuzz(&kv(), &[], media, &[], &options("random", 200_000));
    assert_eq!(first_violation(&outcome), None);
    assert!(outcome.summary.choices[ChoiceKind::Disk as usize].applied > 500);
}

/// A disk that lies loses what it had promised to keep, and no implementation can help that.
#[test]
#[ignore = "slow"]
fn a_disk_that_lies_is_found_out() {
    let outcome = fuzz(&kv(), &[], "lying-disk", &[], &options("random", 500_000));
    assert_eq!(outcome.failures.len(), 1);
}

/// Recoveries make progress, whatever happened before.
#[test]
#[ignore = "slow"]
fn every_recovery_makes_progress() {
    for disk in ["posix-min", "fsyncgate", "posix-min,clock=within-10%,delay=5"] {
        let options = Options { recovery: RecoveryWhen::Always, ..options("random", 50_000) };
        let outcome = fuzz(&kv(), &[], disk, &[], &options);
        assert_eq!(first_violation(&outcome), None, "{disk}");
        let recovery = &outcome.summary.recovery;
        assert!(recovery.progressed > 50 && recovery.stalled == 0, "{disk}: {recovery:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_large_values_do_not_count_as_a_disk_that_keeps_growing() {
    let options = Options { recovery: RecoveryWhen::Always, ..options("rounds", 100_000) };
    let outcome = fuzz(&kv(), &[("value", "8192"), ("snapshot-every", "1000")], "tcp", &[], &options);
    assert_eq!(first_violation(&outcome), None);
}

/// How a node that has lost synced state shows.
const FORGETS: &[&str] = &["restart-forgets-nothing", "restart-keeps-committed", "disk-readable"];

/// For each bug the weakest disk that permits it, in how many steps it is found at most, and what may be
/// wrong first.
const FOUND: [(&str, &str, u64, &[&str]); 11] = [
    ("ack-before-sync", "explicit-sync", 500_000, &["promises-are-durable"]),
    ("no-dir-sync", "explicit-sync", 500_000, FORGETS),
    ("rename-before-data", "explicit-sync", 500_000, &["disk-readable"]),
    ("vote-not-durable", "explicit-sync", 500_000, &["promises-are-durable"]),
    ("torn-tail", "torn-prefix", 500_000, &["logs-match", "disk-readable"]),
    ("prefix-order", "reorder-writes", 20_000_000, &["disk-readable"]),
    ("atomic-multi-block", "posix-min", 3_000_000, &["logs-match", "disk-readable"]),
    ("sync-error-ignored", "fsync-keeps", 1_000_000, FORGETS),
    ("no-reelection", "explicit-sync", 1_000_000, &["recovers-after-heal"]),
    ("stale-read", "explicit-sync", 500_000, &["linearizable"]),
    ("validated-before-commit", "explicit-sync", 500_000, &["ring-intact"]),
];

#[test]
fn no_bug_is_without_a_test() {
    assert_each_bug_is_tested(&kv(), &FOUND.map(|(bug, ..)| bug));
}

#[test]
#[ignore = "slow"]
fn nightly_each_bug_is_found() {
    for (bug, disk, steps, properties) in FOUND {
        let mut given = vec![("bug", bug)];
        match bug {
            // More snapshots make a crash in the middle of one likelier.
            "prefix-order" => given.push(("snapshot-every", "1")),
            "validated-before-commit" => given.extend([("workload", "cycle"), ("keys", "5")]),
            // The model would refuse the answer before the history has it.
            "stale-read" => given.push(("model", "off")),
            _ => {}
        }
        let outcome = fuzz(&kv(), &given, disk, &[], &options("random", steps));
        let found = outcome.failures.first().map(|failure| failure.violation.property.as_str());
        let found = found.unwrap_or_else(|| panic!("{bug} is not found in {steps} steps"));
        assert!(properties.contains(&found), "{bug}: {found}");
    }
}

#[test]
#[ignore = "slow"]
fn the_same_choices_give_the_same_trace() {
    for disk in ["posix-min", "no-powersafe-overwrite", "fsyncgate"] {
        assert_deterministic(&kv(), &[], disk, &LENSES, 500);
    }
}
