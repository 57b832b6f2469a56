//! The target as a whole: silent without a bug, loud with each, deterministic.

use misrule_engine::Budget;
use misrule_raft::raft;
use misrule_search::{Conformance, Options, RecoveryWhen};
use misrule_testing::{assert_deterministic, assert_each_bug_is_tested, first_violation, fuzz, violates};
use misrule_world::{ChoiceKind, FaultProfile, Violation};

const LENSES: [&str; 3] = ["pairs@impl", "waiting@impl", "delivery@impl"];

/// All faults, heavily, for so many steps.
fn options(guidance: &str, steps: u64) -> Options {
    Options {
        guidance: guidance.to_owned(),
        faults: FaultProfile::Heavy,
        stop_after_steps: Some(steps),
        steps_max: 5_000,
        minimize: Budget { stop_after_steps: 100_000, stop_after_executions: 2_000 },
        ..Options::default()
    }
}

/// Settings under which nothing is to be found; with each of them the others are the defaults.
const SILENT: [&[(&str, &str)]; 10] = [
    &[],
    &[("nodes", "5")],
    &[("nodes", "7")],
    &[("pre-vote", "on"), ("check-quorum", "on")],
    &[("apply", "later")],
    &[("sync", "must-sync"), ("pre-vote", "on")],
    &[("flush", "later")],
    &[("membership", "single")],
    &[("membership", "joint"), ("nodes", "5")],
    &[
        ("membership", "joint"),
        ("flush", "later"),
        ("apply", "later"),
        ("pre-vote", "on"),
        ("check-quorum", "on"),
    ],
];

#[test]
#[ignore = "slow"]
fn nightly_nothing_is_found_without_a_bug() {
    for given in SILENT {
        for contract in ["fifo", "reorder", "reorder+loss+dup", "reorder,ordered"] {
            for guidance in ["random", "frontier"] {
                let outcome = fuzz(&raft(), given, contract, &LENSES[..2], &options(guidance, 25_000));
                assert_eq!(first_violation(&outcome), None, "{given:?} {contract} {guidance}");
                let met = |kind: ChoiceKind| outcome.summary.choices[kind as usize].applied;
                assert!(met(ChoiceKind::Crash) > 50, "{given:?} {contract} {guidance}");
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn long_election_timeouts_are_no_stall() {
    let given = [("election-ticks", "20"), ("nodes", "7"), ("flush", "later")];
    let options = Options { recovery: RecoveryWhen::Always, ..options("rounds", 200_000) };
    let outcome = fuzz(&raft(), &given, "", &[], &options);
    assert_eq!(first_violation(&outcome), None);
}

#[test]
#[ignore = "slow"]
fn everything_is_seen_sometimes() {
    let given = [("membership", "joint")];
    // The model counts what it sees only in executions that it follows.
    let options = Options { conformance: Conformance::Always, ..options("random", 400_000) };
    let outcome = fuzz(&raft(), &given, "reorder+dup", &LENSES[..2], &options);
    let sometimes = &outcome.summary.tally.sometimes;
    // Four of the target, and six of the model.
    assert_eq!(sometimes.len(), 10);
    for (name, executions) in sometimes {
        assert!(*executions > 5, "{name}: {executions}");
    }
    let calls = &outcome.summary.calls;
    assert!(calls.answered > 1_000 && calls.retried > 100, "{calls:?}");
    let all = outcome.summary.executions;
    assert!(outcome.summary.tally.undecided.iter().all(|(_, undecided)| undecided * 20 < all));
}

/// Recoveries make progress, whatever happened before.
#[test]
#[ignore = "slow"]
fn nightly_every_recovery_makes_progress() {
    for given in [
        [("nodes", "3"), ("flush", "at-once"), ("pre-vote", "off"), ("check-quorum", "off")],
        [("nodes", "5"), ("flush", "later"), ("pre-vote", "off"), ("check-quorum", "off")],
        [("nodes", "3"), ("flush", "at-once"), ("pre-vote", "on"), ("check-quorum", "on")],
    ] {
        let options = Options { recovery: RecoveryWhen::Always, ..options("random", 60_000) };
        let outcome = fuzz(&raft(), &given, "reorder+loss+dup", &[], &options);
        assert_eq!(first_violation(&outcome), None, "{given:?}");
        let recovery = &outcome.summary.recovery;
        assert!(recovery.progressed > 50 && recovery.stalled == 0, "{given:?}: {recovery:?}");
    }
}

/// What the crate itself does wrong: settings, and the place of the panic.
const PANICS: [(&[(&str, &str)], &str); 3] = [
    // `maybe_commit` of a leader that is not in the configuration any more.
    (&[("membership", "single"), ("leaver-steps-down", "off")], "raft/src/raft.rs:943"),
    // A node asks for votes after it took a snapshot and before that is on the disk.
    (&[("flush", "always-later")], "raft/src/raft.rs:1543"),
    // The only voter is elected while entries of it are not on the disk.
    (&[("flush", "always-later"), ("membership", "joint"), ("snapshots", "off")], "raft/src/raft.rs:1214"),
];

#[test]
#[ignore = "slow"]
fn nightly_known_panics_of_the_crate_are_found() {
    for (given, place) in PANICS {
        let panics = |violation: &Violation| violation.property == "no-panic" && violation.detail == place;
        // The last one needs luck: a campaign of so many steps misses it now and then.
        let found = (1..=5).any(|seed| {
            let until = vec!["no-panic".to_owned()];
            let options = Options { seed, until, ..options("frontier", 3_000_000) };
            let outcome = fuzz(&raft(), given, "reorder", &LENSES[..2], &options);
            outcome.failures.iter().any(|failure| panics(&failure.violation))
        });
        assert!(found, "{given:?}: no panic at {place}");
    }
}

/// A leader that was made a learner goes on, and where one other node votes it answers reads without asking
/// it.
#[test]
#[ignore = "slow"]
fn a_leader_that_votes_no_more_reads_what_is_stale() {
    let given = [("membership", "single"), ("leaver-steps-down", "off")];
    let options = Options { until: vec!["linearizable".to_owned()], ..options("frontier", 3_000_000) };
    let outcome = fuzz(&raft(), &given, "fifo", &LENSES[..2], &options);
    assert!(violates(&outcome, "linearizable"));
}

/// For each bug what it breaks, and in how many steps that is found at most.
const FOUND: [(&str, u64, &str); 8] = [
    ("vote-not-synced", 200_000, "promises-are-durable"),
    ("vote-forgotten", 200_000, "restart-forgets-nothing"),
    ("commit-forgotten", 200_000, "restart-forgets-nothing"),
    ("entries-not-synced", 200_000, "promises-are-durable"),
    ("apply-before-commit", 200_000, "commit-has-quorum"),
    ("reject-lost", 500_000, "one-leader-per-term"),
    ("tail-kept", 500_000, "election-keeps-committed"),
    ("read-unconfirmed", 200_000, "linearizable"),
];

#[test]
fn no_bug_is_without_a_test() {
    assert_each_bug_is_tested(&raft(), &FOUND.map(|(bug, ..)| bug));
}

#[test]
#[ignore = "slow"]
fn nightly_each_bug_is_found() {
    for (bug, steps, property) in FOUND {
        let options = Options { until: vec![property.to_owned()], ..options("random", steps) };
        let outcome = fuzz(&raft(), &[("bug", bug)], "reorder", &[], &options);
        assert!(violates(&outcome, property), "{bug}: no {property} in {steps} steps");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_the_same_choices_give_the_same_trace() {
    for nodes in ["3", "5"] {
        for contract in ["reorder", "reorder+loss+dup,ordered"] {
            let given = [("nodes", nodes), ("flush", "later"), ("apply", "later"), ("membership", "joint")];
            assert_deterministic(&raft(), &given, contract, &LENSES, 500);
        }
    }
}

#[test]
#[ignore = "slow"]
fn every_lens_makes_keys() {
    for lens in LENSES {
        let outcome = fuzz(&raft(), &[], "reorder+dup", &[lens], &options("random", 20_000));
        assert!(outcome.summary.cells.iter().all(|cells| *cells > 100), "{lens}");
    }
}

#[test]
#[ignore = "slow"]
fn what_the_crate_forbids_is_an_error_before_the_campaign() {
    let opened = |given: &[(&str, &str)]| raft().open(&raft().setup(given, "reorder", &[]).unwrap()).err();
    assert_eq!(opened(&[("nodes", "4")]).unwrap().0, "setting `nodes`: raft runs with 3, 5 or 7");
    let lease = opened(&[("reads", "lease")]).unwrap().0;
    assert!(lease.starts_with("setting `reads`") && lease.contains("check-quorum=on"), "{lease}");
    assert!(opened(&[("nodes", "5"), ("check-quorum", "on"), ("reads", "lease")]).is_none());
}
