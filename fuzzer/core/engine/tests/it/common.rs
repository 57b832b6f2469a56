//! What these tests share: targets, and executions that are drawn.
#![allow(dead_code, unreachable_pub, reason = "each test uses a part of it")]
#![allow(clippy::unwrap_used, reason = "a helper of tests that panics fails the test")]

use misrule_engine::{Budget, Execution, Failure, IfDisabled, Mode, TailChooser, Unwatched, execute};
use misrule_world::{Choice, FaultProfile, Report, Run, Schedule, Setup, Tail, Target, Watch};
use std::ops::Range;

/// How these tests execute. With this seed nodes vote both yes and no.
pub const MODE: Mode = Mode {
    seed: 5,
    watch: Watch { keys: false, model: false, conformance: false, trace: false },
    if_disabled: IfDisabled::Skip,
};

/// Two-phase commit.
pub fn two_phase_commit() -> Target {
    misrule_two_phase_commit::two_phase_commit()
}

/// A setup of `target` with settings as `name=value` and lenses by name.
pub fn setup(target: &Target, settings: &[(&str, &str)], lenses: &[&str]) -> Setup {
    target.setup(settings, "", lenses).unwrap()
}

/// Executes the choices and then `steps` drawn ones. A recovery among the choices comes last.
pub fn drawn(
    run: &mut dyn Run,
    choices: &[Choice],
    faults: FaultProfile,
    seed: u64,
    steps: u32,
) -> Execution {
    let schedule = Schedule { choices: choices.to_vec(), tail: Some(Tail { seed, steps, faults }) };
    let mut chooser = TailChooser::of(&schedule).unwrap();
    let mut execution = Execution::default();
    let mut report = Report::default();
    execute(run, MODE, choices, Some(&mut chooser), &mut Unwatched, &mut report, &mut execution);
    execution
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
    Some(Failure::examine(run, MODE.seed, violation, found, Budget::default(), &mut |_| true))
}
