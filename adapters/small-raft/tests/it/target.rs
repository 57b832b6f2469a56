//! The target as a whole: silent without a bug, loud with each, deterministic, and without allocations.

use misrule_engine::Budget;
use misrule_search::Options;
use misrule_small_raft::{BUGS, small_raft};
use misrule_testing::{Drive, Driver, first_violation, fuzz, open, violates};
use misrule_world::{Choice, ChoiceKind, FaultProfile, NO_CLIENT, Report, Run, Watch};

const LENSES: [&str; 2] = ["pairs@impl", "waiting@impl"];

fn options(guidance: &str, faults: FaultProfile, steps: u64) -> Options {
    Options {
        guidance: guidance.to_owned(),
        faults,
        stop_after_steps: Some(steps),
        minimize: Budget::NONE,
        ..Options::default()
    }
}

#[test]
#[ignore = "slow"]
fn nightly_nothing_is_found_without_a_bug() {
    for nodes in ["3", "4", "5", "7"] {
        for membership in ["off", "on"] {
            for contract in ["reorder", "reorder+loss+dup", "fifo", "reorder,ordered"] {
                let given = [("nodes", nodes), ("membership", membership)];
                let outcome = fuzz(
                    &small_raft(),
                    &given,
                    contract,
                    &LENSES,
                    &options("random", FaultProfile::Heavy, 100_000),
                );
                assert_eq!(first_violation(&outcome), None, "{given:?} {contract}");
                let met = |kind: ChoiceKind| outcome.summary.choices[kind as usize].applied;
                assert!(met(ChoiceKind::Crash) > 100, "{given:?} {contract}");
            }
        }
    }
}

/// The bug with the settings that it needs.
fn planted(name: &'static str) -> Vec<(&'static str, &'static str)> {
    let mut given = vec![("bug", name)];
    given.extend(misrule_small_raft::Bug::named(name).settings());
    given
}

/// Bugs that random finds within a million steps, with a property that they violate.
const FOUND: [(&str, &str); 6] = [
    ("vote-before-sync", "promises-are-durable"),
    ("vote-twice-after-term-bump", "one-vote-per-term"),
    ("vote-ignores-log", "leader-has-committed"),
    ("quorum-off-by-one", "commit-has-quorum"),
    ("truncate-on-old-append", "commit-never-shrinks"),
    ("commit-beyond-match", "committed-logs-agree"),
];

#[test]
#[ignore = "slow"]
fn shallow_bugs_are_found() {
    for (bug, property) in FOUND {
        // Another property may fail first.
        let until = vec![property.to_owned()];
        let options = Options { seed: 2, until, ..options("random", FaultProfile::Default, 1_000_000) };
        let outcome = fuzz(&small_raft(), &planted(bug), "", &[], &options);
        assert!(violates(&outcome, property), "{bug}");
    }
}

/// Every waiting message arrives, then every node syncs.
fn round(run: &mut dyn Run, report: &mut Report) {
    let waiting = run.enabled().deliverable.clone();
    for (link, count) in waiting.into_iter().enumerate() {
        let (from, to) = run.enabled().ends(link);
        for _ in 0..count {
            let id = run.enabled().links.message(from, to, 0).unwrap();
            run.step(Choice::Deliver(id), report);
        }
    }
    for node in 0..3 {
        run.step(Choice::Local { node, step: 0 }, report);
    }
}

#[test]
fn a_server_far_behind_is_sent_entries_once() {
    let mut run = open(&small_raft(), &[], "", &[]);
    let (run, mut report) = (&mut *run, Report::default());
    run.reset(1, Watch::default(), &mut report);
    run.step(Choice::Cut { from: 0, to: 2 }, &mut report);
    for _ in 0..4 {
        run.step(Choice::Timer { node: 0, timer: 0 }, &mut report);
    }
    for _ in 0..200 {
        round(run, &mut report);
        let append = Choice::Request { node: 0, operation: 0, argument: 0, client: NO_CLIENT };
        run.step(append, &mut report);
    }
    run.step(Choice::Heal { from: 0, to: 2 }, &mut report);
    // Two entries go there and back in two rounds.
    for number in 0..250 {
        run.step(Choice::Timer { node: 0, timer: 1 }, &mut report);
        round(run, &mut report);
        assert_eq!(report.violation, None);
        let waiting = run.enabled().waiting;
        assert!(waiting <= 12, "{waiting} messages wait after {number} rounds");
    }
}

#[test]
fn every_bug_can_be_named_and_each_is_another() {
    let names: std::collections::BTreeSet<_> = BUGS.iter().map(|(_, name, _)| *name).collect();
    assert_eq!(names.len(), BUGS.len());
    for (bug, name, _) in BUGS {
        assert_eq!(misrule_small_raft::Bug::named(name), bug);
    }
}

#[test]
#[ignore = "slow"]
fn steady_state_allocates_nothing() {
    let mut run = open(&small_raft(), &[("membership", "on")], "", &small_raft().lenses);
    let drive = Drive {
        seed: 3,
        steps: 10_000,
        watch: Watch { keys: true, model: true, ..Watch::default() },
        ..Drive::default()
    };
    let mut driver = Driver::default();
    // The same executions again: the first times grow what they need, and two buffers may change places.
    for _ in 0..3 {
        assert_eq!(driver.drive(&mut *run, drive).violation, None);
    }
    let found = allocation_counter::measure(|| drop(driver.drive(&mut *run, drive)));
    assert_eq!(found.count_total, 0);
}
