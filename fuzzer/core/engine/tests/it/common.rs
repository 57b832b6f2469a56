//! What these tests share: targets, and executions that are drawn.
#![allow(dead_code, unreachable_pub, reason = "each test uses a part of it")]
#![allow(clippy::unwrap_used, reason = "a helper of tests that panics fails the test")]

use misrule_engine::{Budget, Execution, Failure, PLAIN, Replay, TailChooser, Unwatched, replay};
use misrule_world::{
    Choice, Effect, FaultProfile, Report, Run, Schedule, Setup, Snapshot, Tail, Target, Watch,
};
use std::ops::Range;

pub use misrule_two_phase_commit::two_phase_commit;

/// With this seed nodes vote both yes and no.
pub const SEED: u64 = 5;

/// A setup of `target` with settings as `name=value` and lenses by name.
pub fn setup(target: &Target, settings: &[(&str, &str)], lenses: &[&str]) -> Setup {
    target.setup(settings, "", lenses).unwrap()
}

/// Opens `target` with these settings, and these words over its contract.
pub fn open(target: &Target, settings: &[(&str, &str)], contract: &str) -> Box<dyn Run> {
    target.open(&target.setup(settings, contract, &[]).unwrap()).unwrap()
}

/// Executes only these choices.
pub fn executed(run: &mut dyn Run, choices: &[Choice]) -> Execution {
    Execution::of(run, SEED, PLAIN, choices)
}

/// Replays these choices, and keeps their steps.
pub fn replayed(run: &mut dyn Run, choices: &[Choice]) -> Replay {
    let schedule = Schedule { choices: choices.to_vec(), tail: None };
    replay(run, SEED, &schedule, PLAIN, true, &mut |_, _| {})
}

/// Executes the choices and then `steps` drawn ones. A recovery among the choices comes last.
pub fn drawn(
    run: &mut dyn Run,
    choices: &[Choice],
    faults: FaultProfile,
    seed: u64,
    steps: u32,
) -> Execution {
    let tail = &mut TailChooser::new(Tail { seed, steps, faults });
    Execution::continued(run, SEED, PLAIN, choices, Some(tail), &mut Unwatched)
}

/// Draws an execution for each seed until one fails, and minimizes that.
pub fn found(
    run: &mut dyn Run,
    choices: &[Choice],
    faults: FaultProfile,
    mut seeds: Range<u64>,
    steps: u32,
) -> Option<Failure> {
    let (violation, found) = seeds.find_map(|seed| {
        let execution = drawn(run, choices, faults, seed, steps);
        execution.violation.map(|violation| (violation, execution.choices))
    })?;
    Some(Failure::examine(run, SEED, violation, found, Budget::default(), &mut |_| true))
}

/// Cancels each step, as a deadline does once it has passed.
pub struct Canceled {
    pub run: Box<dyn Run>,
}

impl Run for Canceled {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.run.reset(seed, watch, report);
    }

    fn step(&mut self, _: Choice, report: &mut Report) {
        *report = Report { effect: Effect::CANCELED, ..Report::default() };
    }

    fn save(&self) -> Option<Snapshot> {
        None
    }

    fn restore(&mut self, _: &Snapshot, _: Watch) -> bool {
        false
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
    }
}
