//! The model follows the target: every step, whatever the contract, the size of the cluster and the faults.

#![allow(clippy::unwrap_used, reason = "tests")]

use misrule_models::Outcome;
use misrule_raft::raft;
use misrule_testing::{
    Also, CRASH_AT, Drive, Driver, FOLLOWED, Given, LIE, assert_accepted_or_ignored, drive,
};
use misrule_world::{CRASH_POINT, Choice, DiskOutcome, Run, Tally, Watch};

const KEPT_UNSYNCED: &str = "a node starts from a disk that has kept what was never synced";
const LEADS_EARLY: &str = "the-node-has-no-majority-of-votes";
const UNASKED: &str = "no-quorum-has-said-since-the-read-came-that-it-follows-the-leader";
const DISK_REFUSED: &str = "a node starts after its disk has refused an operation";

const WRITE_ERROR: Also =
    |node, rng| Choice::Disk { node, outcome: DiskOutcome::WriteError, at: 1 + rng.below(3) as u16 };

fn open(given: &[(&str, &str)], contract: &str, lenses: &[&str]) -> Box<dyn Run> {
    misrule_testing::open(&raft(), given, contract, lenses)
}

/// Drives the target, which must not fail, and returns its counts.
#[track_caller]
fn follow(given: Given, contract: &str, seed: u64, steps: u64, also: Option<Also>) -> Tally {
    let mut run = open(given, contract, &[]);
    assert_eq!(drive(&mut *run, seed, steps, also), None, "{given:?} {contract} {seed}");
    run.about().tally
}

/// Asserts that the model has walked every step but its deviations, and that these have the `expected` names,
/// besides that of disks that keep more than they must. Returns how many there were in all.
#[track_caller]
fn assert_deviations(tally: &Tally, expected: &[&str]) -> u64 {
    let names = tally.deviations.iter().map(|(name, _)| *name).filter(|name| *name != KEPT_UNSYNCED);
    assert_eq!(names.collect::<Vec<_>>(), expected);
    let all = tally.deviations.iter().map(|(_, count)| count).sum();
    assert_eq!(tally.steps_followed - tally.steps_walked, all);
    all
}

/// Whether a crash may leave a disk with what was never synced.
fn may_keep(settings: &[(&str, &str)], contract: &str) -> bool {
    let is_late = settings.iter().any(|(name, value)| *name == "flush" && *value != "at-once");
    is_late && (contract.contains("immediate") || contract.contains("ordered"))
}

/// Settings that the model has, beside the size of the cluster.
const SETTINGS: [&[(&str, &str)]; 8] = [
    &[],
    &[("batches", "on"), ("apply", "later"), ("hints", "on"), ("small-messages", "on")],
    &[("pre-vote", "on"), ("election-ticks", "2")],
    &[("check-quorum", "on"), ("apply", "later"), ("keeps-applied", "on")],
    &[("pre-vote", "on"), ("check-quorum", "on"), ("in-flight", "1")],
    &[("snapshots", "off"), ("transfer", "off"), ("sync", "must-sync"), ("election-ticks", "5")],
    &[("flush", "later"), ("election-ticks", "2")],
    &[("flush", "later"), ("pre-vote", "on"), ("check-quorum", "on"), ("apply", "later")],
];

#[test]
#[ignore = "slow"]
fn nightly_every_step_is_followed() {
    for nodes in ["3", "5", "7"] {
        for contract in ["fifo", "reorder", "reorder+loss+dup", "reorder,immediate", "reorder,ordered"] {
            for settings in SETTINGS {
                let given: Vec<_> = settings.iter().copied().chain([("nodes", nodes)]).collect();
                let tally = follow(&given, contract, 1, 30_000, None);
                // A duplicate for a link that is full is drawn now and then, and is no step.
                assert!(tally.steps_followed >= 29_990, "{given:?} {contract}: {}", tally.steps_followed);
                let all = assert_deviations(&tally, &[]);
                assert_eq!(all > 0, may_keep(&given, contract), "{given:?} {contract}");
                assert_accepted_or_ignored(&tally, &format!("{given:?} {contract}"));
            }
        }
    }
}

/// Settings with changes of membership.
const CHANGES: [&[(&str, &str)]; 8] = [
    &[],
    &[("apply", "later")],
    &[("flush", "later")],
    &[("flush", "later"), ("apply", "later"), ("election-ticks", "2")],
    &[("pre-vote", "on"), ("check-quorum", "on"), ("in-flight", "1")],
    &[("pre-vote", "on"), ("flush", "later"), ("election-ticks", "2")],
    &[("snapshots", "off"), ("sync", "must-sync"), ("election-ticks", "5")],
    &[("check-quorum", "on"), ("apply", "later")],
];

#[test]
#[ignore = "slow"]
fn nightly_changes_of_membership_are_followed() {
    for nodes in ["3", "5"] {
        for membership in ["single", "joint"] {
            for contract in ["fifo", "reorder", "reorder+loss+dup", "reorder,ordered"] {
                for settings in CHANGES {
                    let fixed = [("nodes", nodes), ("membership", membership)];
                    let given: Vec<_> = settings.iter().copied().chain(fixed).collect();
                    let tally = follow(&given, contract, 1, 60_000, None);
                    assert_deviations(&tally, &[]);
                    for outcome in [Outcome::Refused, Outcome::Unmapped] {
                        assert_eq!(tally.events.count(outcome), 0, "{given:?} {contract}");
                    }
                }
            }
        }
    }
}

/// Where the disk is synced later in all cases, a node that votes alone leads, and tells learners so, before
/// its vote is on its disk. The model does not let it.
#[test]
#[ignore = "slow"]
fn a_node_that_votes_alone_leads_too_early() {
    let given = [("membership", "single"), ("flush", "always-later"), ("snapshots", "off")];
    finds_nothing_but(LEADS_EARLY, &given, "reorder", 40);
}

/// Of so many executions some show this, and besides panics none anything else.
fn finds_nothing_but(property: &str, given: &[(&str, &str)], contract: &str, executions: u64) {
    let mut run = open(given, contract, &[]);
    let mut found = 0;
    for seed in 0..executions {
        let violation = drive(&mut *run, seed << 32, 20_000, None);
        let Some(violation) = violation.filter(|violation| violation.checker != "panic") else { continue };
        assert_eq!(violation.property, property, "{}", violation.message);
        found += 1;
    }
    assert!(found > 0);
}

/// The model goes on behind crash points and disks that refuse, which are deviations. That includes a disk
/// that refuses the vote of a lone voter, which the crate has made the leader by then.
#[test]
#[ignore = "slow"]
fn nightly_changes_of_membership_go_on_after_faults_of_disks() {
    for (contract, fault, name) in [
        ("reorder", CRASH_AT, CRASH_POINT),
        ("reorder,media=write-error,media-budget=255", WRITE_ERROR, DISK_REFUSED),
    ] {
        for membership in ["single", "joint"] {
            for settings in CHANGES {
                let fixed = [("membership", membership)];
                let given: Vec<_> = settings.iter().copied().chain(fixed).collect();
                let tally = follow(&given, contract, 2, 100_000, Some(fault));
                assert_deviations(&tally, &[name]);
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn nightly_it_goes_on_after_crash_points() {
    for contract in ["reorder", "fifo,immediate", "reorder+dup,ordered"] {
        for settings in SETTINGS {
            let tally = follow(settings, contract, 2, 100_000, Some(CRASH_AT));
            let all = assert_deviations(&tally, &[CRASH_POINT]);
            assert!(all > 250, "{settings:?} {contract}: {:?}", tally.deviations);
        }
    }
}

/// A sync that fails, or a write: what a leader sent before its disk refused the entries, others have.
#[test]
#[ignore = "slow"]
fn nightly_it_goes_on_after_a_disk_that_refuses() {
    let sync: Also = |node, rng| {
        let at = 1 + rng.below(2) as u16;
        Choice::Disk { node, outcome: DiskOutcome::SyncFails, at }
    };
    for (contract, refuse) in [
        ("reorder,fsyncgate", sync),
        ("reorder,media=write-error,media-budget=255", WRITE_ERROR),
        ("reorder,fsyncgate,media=write-error,media-budget=255", WRITE_ERROR),
    ] {
        for settings in SETTINGS {
            let tally = follow(settings, contract, 3, 100_000, Some(refuse));
            let all = assert_deviations(&tally, &[DISK_REFUSED]);
            assert!(all > 30, "{settings:?} {contract}: {:?}", tally.deviations);
        }
    }
}

/// A lease of the crate lasts for longer than others wait for the leader, even where clocks agree. The steps
/// are those of the model: it is the property that does not hold.
#[test]
#[ignore = "slow"]
fn a_read_by_lease_is_stale() {
    let mut stale = 0;
    for contract in ["fifo,clock=within-0%", "reorder"] {
        let given = [("check-quorum", "on"), ("reads", "lease"), ("apply", "later")];
        let mut run = open(&given, contract, &[]);
        for seed in 0..10 {
            let violation = drive(&mut *run, seed << 32, 50_000, None);
            let Some(violation) = violation else { continue };
            assert_eq!(violation.property, "reads-never-stale", "{contract}: {}", violation.message);
            stale += 1;
        }
        assert!(stale > 0, "{contract}");
        let tally = run.about().tally;
        assert_eq!(tally.events.count(Outcome::Refused) + tally.events.count(Outcome::Unmapped), 0);
        assert!(tally.sometimes.iter().any(|(name, seen)| *name == "read-confirmed" && *seen > 50));
    }
}

/// A leader that votes no more confirms reads without asking the one node that votes.
#[test]
#[ignore = "slow"]
fn nightly_a_leader_that_votes_no_more_confirms_reads() {
    let given = [("membership", "single"), ("leaver-steps-down", "off"), ("history", "off")];
    finds_nothing_but(UNASKED, &given, "fifo", 200);
}

/// A disk that says it has synced and has not is what no protocol survives: the model must say so.
#[test]
#[ignore = "slow"]
fn a_disk_that_lies_is_noticed() {
    let mut run = open(&[], "reorder,lying-disk", &[]);
    let violation = drive(&mut *run, 4, 200_000, Some(LIE));
    assert!(violation.is_some());
}

/// What the model says of planted bugs where no other checker speaks first.
const FOUND: [(&str, &str, &str); 5] = [
    ("vote-not-synced", "model", "the-term-is-not-on-the-disk"),
    ("vote-forgotten", "conformance", "vote"),
    ("commit-forgotten", "model", "no-disk-of-the-node-had-this-commit-index"),
    (
        "entries-not-synced",
        "model",
        "what-is-acknowledged-is-not-known-to-be-the-leader-s-or-not-on-the-disk",
    ),
    ("reject-lost", "model", "the-node-has-no-majority-of-votes"),
];

#[test]
#[ignore = "slow"]
fn bugs_are_found() {
    for (bug, checker, property) in FOUND {
        let mut run = open(&[("bug", bug), ("without", "all")], "reorder", &[]);
        let violation = drive(&mut *run, 5, 100_000, None);
        let violation = violation.unwrap();
        assert_eq!((violation.checker, violation.property.as_str()), (checker, property), "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn every_lens_at_the_model_makes_keys() {
    let watch = Watch { keys: true, ..FOLLOWED };
    for lens in misrule_checks::LENSES_AT_MODEL {
        for membership in ["off", "joint"] {
            let mut run = open(&[("membership", membership)], "reorder", &[lens]);
            let driven =
                Driver::default().drive(&mut *run, Drive { steps: 10_000, watch, ..Drive::default() });
            assert_eq!(driven.violation, None);
            assert!(driven.keys > 1_000, "{lens}: {}", driven.keys);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_same_steps_are_followed_twice_alike() {
    let tally = || {
        let mut run = open(&[("nodes", "5")], "reorder+loss+dup", &misrule_checks::LENSES_AT_MODEL);
        let drive = Drive { steps: 50_000, watch: Watch { keys: true, ..FOLLOWED }, ..Drive::default() };
        let keys = Driver::default().drive(&mut *run, drive).keys;
        (run.about().tally, keys)
    };
    assert_eq!(tally(), tally());
}

/// Where the disk is synced later even in cases in which the crate then panics, the model follows up to
/// there.
#[test]
#[ignore = "slow"]
fn always_later_is_followed_up_to_the_panics_of_the_crate() {
    let (mut steps, mut panics) = (0, 0);
    for nodes in ["3", "5"] {
        for contract in ["reorder+loss+dup", "fifo,ordered"] {
            for pre_vote in ["on", "off"] {
                let given = [("flush", "always-later"), ("nodes", nodes), ("pre-vote", pre_vote)];
                let mut run = open(&given, contract, &[]);
                for seed in 0..10 {
                    let violation = drive(&mut *run, seed << 32, 10_000, None);
                    let checker = violation.as_ref().map(|violation| violation.checker);
                    assert!(matches!(checker, None | Some("panic")), "{given:?} {contract}: {violation:?}");
                    panics += u32::from(checker.is_some());
                }
                let tally = run.about().tally;
                assert_eq!(tally.events.count(Outcome::Refused) + tally.events.count(Outcome::Unmapped), 0);
                steps += tally.steps_walked;
            }
        }
    }
    assert!(steps > 100_000 && panics > 0, "{steps} {panics}");
}
