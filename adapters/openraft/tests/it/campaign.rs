//! Campaigns: silent without a bug under every setting, loud with each bug, and the same when run again.

use misrule_engine::Budget;
use misrule_openraft::openraft;
use misrule_search::{Conformance, Options, RecoveryWhen};
use misrule_testing::{assert_deterministic, first_violation, fuzz, violates};
use misrule_world::{ChoiceKind, FaultProfile, Settings};
use std::collections::BTreeSet;

const LENSES: [&str; 2] = ["pairs@impl", "waiting@impl"];

/// Every value of every setting, but for those with which something is found.
const SETTINGS: [&[(&str, &str)]; 10] = [
    &[],
    &[("nodes", "5"), ("flush", "late"), ("snapshots", "off")],
    &[("nodes", "7"), ("keys", "16"), ("clients", "8")],
    &[("tasks", "fifo")],
    &[("tasks", "step"), ("flush", "late"), ("snapshots", "off")],
    &[("elections", "trigger")],
    &[("elections", "trigger"), ("tasks", "step"), ("transfer", "off")],
    &[("learners", "2"), ("history", "off")],
    &[("membership", "single"), ("learners", "1")],
    &[("membership", "joint"), ("nodes", "5")],
];

fn options(guidance: &str, steps: u64) -> Options {
    Options {
        guidance: guidance.to_owned(),
        stop_after_steps: Some(steps),
        steps_max: 3_000,
        minimize: Budget { stop_after_steps: 100_000, stop_after_executions: 200 },
        ..Options::default()
    }
}

#[test]
#[ignore = "slow"]
fn nightly_nothing_is_found_without_a_bug() {
    for given in SETTINGS {
        for guidance in ["random", "frontier"] {
            let outcome = fuzz(&openraft(), given, "explicit-sync", &LENSES, &options(guidance, 25_000));
            assert_eq!(first_violation(&outcome), None, "{given:?} {guidance}");
            let crashes = outcome.summary.choices[ChoiceKind::Crash as usize].applied;
            assert!(crashes > 20, "{given:?} {guidance}: {crashes} crashes");
        }
    }
}

/// Disks that keep more than what was synced, and disks that report errors: a node gives up then, and starts
/// again.
#[test]
#[ignore = "slow"]
fn nightly_other_disks_are_survived() {
    for disk in ["immediate", "ordered", "posix-min", "fsyncgate"] {
        let faults = FaultProfile::Heavy;
        let outcome = fuzz(&openraft(), &[], disk, &[], &Options { faults, ..options("random", 60_000) });
        assert_eq!(first_violation(&outcome), None, "{disk}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_every_recovery_makes_progress() {
    for given in &SETTINGS[..4] {
        let options = Options { recovery: RecoveryWhen::Always, ..options("random", 20_000) };
        let outcome = fuzz(&openraft(), given, "explicit-sync", &[], &options);
        assert_eq!(first_violation(&outcome), None, "{given:?}");
        let recovery = &outcome.summary.recovery;
        assert!(recovery.progressed > 5 && recovery.stalled == 0, "{given:?}: {recovery:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_each_bug_is_found() {
    let bugs = [
        ("early-flush", "promises-are-durable"),
        ("vote-not-synced", "promises-are-durable"),
        ("flush-forgotten", "no-deadlock"),
        ("flush-dropped", "node-runs"),
        ("local-read", "linearizable"),
        ("membership-forgotten", "conf"),
    ];
    for (bug, property) in bugs {
        // The last one is of the membership, and seen where the model follows.
        let (members, conformance) = match bug {
            "membership-forgotten" => ("joint", Conformance::Always),
            _ => ("off", Conformance::Off),
        };
        // Another property may fail first.
        let until = vec![property.to_owned()];
        let never =
            Options { recovery: RecoveryWhen::Never, conformance, until, ..options("random", 500_000) };
        let given = [("bug", bug), ("flush", "late"), ("membership", members)];
        let outcome = fuzz(&openraft(), &given, "explicit-sync", &[], &never);
        assert!(violates(&outcome, property), "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_the_same_choices_give_the_same_trace() {
    for given in SETTINGS {
        assert_deterministic(&openraft(), given, "explicit-sync", &LENSES, 300);
    }
}

/// The model follows every step, and sees all that it speaks of.
#[test]
#[ignore = "slow"]
fn nightly_the_model_refuses_nothing() {
    let settings = [
        &[][..],
        &[("nodes", "5"), ("tasks", "fifo")],
        &[("elections", "trigger")],
        &[("flush", "late"), ("snapshots", "off")],
    ];
    for given in settings {
        // Where operators ask for elections, only every other campaign of this length installs a snapshot:
        // further seeds follow until all is seen.
        let (mut seen, mut unseen) = (BTreeSet::new(), Vec::new());
        for seed in 1..=12 {
            let options = Options { seed, conformance: Conformance::Always, ..options("frontier", 60_000) };
            let outcome =
                fuzz(&openraft(), given, "explicit-sync", &["pairs@model", "waiting@impl"], &options);
            assert_eq!(first_violation(&outcome), None, "{given:?} {seed}");
            let tally = outcome.summary.tally;
            // No action of the model describes a start after a crash inside a call.
            let [(misrule_world::CRASH_POINT, starts)] = tally.deviations[..] else {
                panic!("{given:?} {seed}: {tally:?}")
            };
            assert_eq!(tally.steps_walked + starts, tally.steps_followed, "{given:?} {seed}");
            assert!(tally.steps_followed >= 60_000, "{given:?} {seed}: {tally:?}");
            seen.extend(
                tally.sometimes.iter().filter(|(_, executions)| *executions > 0).map(|(name, _)| *name),
            );
            unseen = tally.sometimes.iter().map(|(name, _)| *name).collect();
            unseen.retain(|name| !seen.contains(name));
            if unseen.is_empty() {
                break;
            }
        }
        assert!(unseen.is_empty(), "{given:?}: {unseen:?} were never seen");
    }
}

#[test]
#[ignore = "slow"]
fn tasks_that_wait_for_each_other_are_told_with_what_they_wait_for() {
    let given = [("bug", "flush-forgotten"), ("flush", "late"), ("snapshots", "off")];
    let outcome = fuzz(&openraft(), &given, "explicit-sync", &[], &options("random", 500_000));
    let violation = &outcome.failures.first().unwrap().violation;
    assert_eq!(violation.property, "no-deadlock");
    for part in ["RaftCore::main waits for a oneshot value", "answer waits for a oneshot value"] {
        assert!(violation.message.contains(part), "{}", violation.message);
    }
}

#[test]
#[ignore = "slow"]
fn settings_that_cannot_be_are_refused_before_anything_runs() {
    let target = openraft();
    for (name, value) in [("nodes", "2"), ("nodes", "8"), ("learners", "3"), ("keys", "0"), ("flush", "soon")]
    {
        let given = [(name.to_owned(), value.to_owned())];
        assert!(Settings::resolve(&target.settings, &given).is_err(), "{name}={value}");
    }
    for given in
        [&[("tasks", "step")][..], &[("stale-appends", "sent")], &[("nodes", "7"), ("learners", "1")]]
    {
        let setup = target.setup(given, "explicit-sync", &["pairs@model"]).unwrap();
        let error = target.open(&setup).err().unwrap();
        assert!(error.to_string().contains("no model follows openraft with these settings"), "{error}");
    }
}

#[test]
#[ignore = "slow"]
fn each_step_of_a_known_failure_can_be_drawn() {
    misrule_testing::assert_drawable(&misrule_openraft::openraft());
}
