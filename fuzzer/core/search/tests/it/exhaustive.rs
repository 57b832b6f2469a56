//! `exhaustive` runs each schedule of its scope once, says when it is done, and finds what lies in the scope.

use crate::common::{setup, two_phase_commit};
use crate::toy::{Toy, names};
use misrule_engine::{Execution, PLAIN};
use misrule_search::{Campaign, Observer, Options, Progress};
use misrule_testing::campaign;
use misrule_world::{Choice, FaultProfile, Report, Target, Watch, target};
use std::collections::BTreeSet;

/// Three nodes with a timer each that fires once. Two timers may run in any order; nothing else ever happens.
fn three() -> Target {
    target("three", |_| Ok((Toy::<()>::new(names(3, &[], &["once"], &[]), |(), _, _| {}).ticking(), ())))
}

/// Counts executions.
#[derive(Default)]
struct Counting(u64);

impl Observer for Counting {
    fn progress(&mut self, progress: &Progress) -> bool {
        self.0 = progress.executions;
        progress.executions > 2_000_000
    }
}

fn options(faults: FaultProfile, stop_after_failures: usize) -> Options {
    Options { guidance: "exhaustive".to_owned(), faults, stop_after_failures, ..Options::default() }
}

#[test]
fn as_many_schedules_as_counted_by_hand_and_then_the_end() {
    // Of the six orders of three timers only 2 0 1 - two delays - has none left for a third one, which would
    // make 2 1 0: 012, 021, 120, 102, 201, where the round goes on after the node that ran.
    let target = three();
    let setup = setup(&target, &[], &[]);
    let options = options(FaultProfile::None, 0);
    let mut counting = Counting::default();
    let work = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let outcome = campaign(&work, &mut counting).unwrap();
    assert!(outcome.summary.exhausted && !outcome.interrupted);
    assert_eq!((outcome.summary.executions, counting.0, outcome.summary.steps), (5, 5, 15));
}

#[test]
fn each_schedule_runs_once() {
    use misrule_search::{Archive, StrategyEntry};
    let target = three();
    let setup = setup(&target, &[], &[]);
    let mut world = target.open(&setup).unwrap();
    let mut guidance = StrategyEntry::named("exhaustive").unwrap().make(FaultProfile::None, 100, 0, false);
    let archive = Archive::new(0);
    let mut rng = misrule_world::Rng::new(1);
    let mut orders = BTreeSet::new();
    loop {
        let plan = guidance.plan(&archive, &mut rng);
        let mut report = Report::default();
        world.reset(1, Watch::default(), &mut report);
        let mut choices = Vec::new();
        while let Some(choice) = guidance.pick(&*world, &mut rng) {
            world.step(choice, &mut report);
            choices.push(choice);
        }
        assert!(choices.iter().all(|choice| matches!(choice, Choice::Timer { .. })));
        assert!(orders.insert(choices.clone()), "{choices:?} ran twice");
        let execution = Execution::of(&mut *world, 1, PLAIN, &choices);
        if guidance.learn(&plan, &execution).is_break() {
            break;
        }
    }
    assert_eq!(orders.len(), 5);
}

#[test]
#[ignore = "slow"]
fn nightly_a_planted_bug_within_the_scope_is_found() {
    let target = two_phase_commit();
    let setup = setup(&target, &[("bug", "presume-commit-in-doubt")], &[]);
    let options = options(FaultProfile::Default, 1);
    let work = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let mut counting = Counting::default();
    let outcome = campaign(&work, &mut counting).unwrap();
    assert_eq!(outcome.failures.len(), 1, "{} executions", outcome.summary.executions);
}
