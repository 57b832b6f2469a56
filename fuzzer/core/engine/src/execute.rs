//! The loop that drives a world for campaigns, replays and checks. Only the minimizer's candidates, which
//! repair their choices as they go, and liveness phases step a world themselves.

use crate::draw::ChoiceGenerator;
use crate::execution::{Execution, Unwatched, Watcher};
use crate::recover::recover;
use misrule_world::{Choice, Effect, Report, Rng, Run, Schedule, Tail, Watch};

/// What to do with a choice that cannot apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IfDisabled {
    /// Skip it and count it.
    Skip,
    /// Execute [the nearest enabled choice](misrule_world::Enabled::fitted), or skip it. Only mutants and the
    /// minimizer use this: a replay never takes another message than the one named.
    Repair,
}

/// Gives the choices that follow a schedule's explicit ones.
pub trait Chooser {
    /// The next choice, or `None` to end the execution.
    fn next(&mut self, run: &dyn Run) -> Option<Choice>;
}

/// How to execute.
#[derive(Clone, Copy, Debug)]
pub struct Mode {
    /// Seed of draws inside the target.
    pub seed: u64,
    /// Which optional checkers, lenses and traces run.
    pub watch: Watch,
    /// What to do with choices that cannot apply.
    pub if_disabled: IfDisabled,
}

/// Runs a whole execution, or the rest of one from a snapshot, so that the target's thread-locals hold the
/// same each time. Nodes that have used fixed entropy or time are dropped at the end. [`execute`] and
/// [`resume`] call this themselves; a caller that steps the nodes afterward wraps both parts in one call.
///
/// It starts a fresh thread only when needed, because a thread costs as much as a short execution.
///
/// `execution` may run on another thread while this one is blocked. Only `run` may keep values of the target.
#[expect(unsafe_code, reason = "systems and nodes need not be `Send`")]
pub fn apart<R: Send>(run: &mut dyn Run, execution: impl FnOnce(&mut dyn Run) -> R) -> R {
    let is_nested = misrule_interpose::in_execution();
    let execution = || {
        let result = execution(run);
        // Only the outermost call drops the nodes: its caller may step them after an inner call.
        if !is_nested && misrule_interpose::has_answered() {
            run.end();
        }
        result
    };
    // SAFETY: the result is `Send`. The world keeps each thread that has stepped it alive until that
    // execution's nodes, messages, views and checker state are gone. `System` rules out values that keep
    // pointers to thread-locals for longer. Our watchers and choosers use no thread-locals.
    unsafe { misrule_interpose::lend(execution) }
}

/// Executes `choices` and then the choices of `chooser`, until there are no more or a checker fails. If
/// `choices` ends in a recovery, that runs last, after the chooser's choices.
pub fn execute(
    run: &mut dyn Run,
    mode: Mode,
    choices: &[Choice],
    chooser: Option<&mut dyn Chooser>,
    watcher: &mut dyn Watcher,
    report: &mut Report,
    out: &mut Execution,
) {
    apart(run, |run| {
        out.clear();
        if !start(run, mode.seed, mode.watch, report) {
            out.end_early(report.effect);
            return;
        }
        notify_watcher(run, watcher, report, out);
        follow(run, mode, choices, chooser, watcher, report, out);
    });
}

/// The part of [`execute`] after step 0. It adds to `out`.
pub fn follow(
    run: &mut dyn Run,
    mode: Mode,
    choices: &[Choice],
    chooser: Option<&mut dyn Chooser>,
    watcher: &mut dyn Watcher,
    report: &mut Report,
    out: &mut Execution,
) {
    // The world does not step a recovery, and the chooser's steps must come before it.
    let (choices, core) = match choices.split_last() {
        Some((Choice::Recover { core }, before)) => (before, Some(*core)),
        _ => (choices, None),
    };
    for (at, choice) in choices.iter().enumerate() {
        if out.violation.is_some() {
            return;
        }
        if step(run, mode.if_disabled, *choice, report) {
            out.choices.push(report.choice);
            notify_watcher(run, watcher, report, out);
        } else if report.effect.ends_execution() {
            out.end_early(report.effect);
            return;
        } else {
            out.skipped += 1;
            if let Effect::Skipped(why) = report.effect {
                out.drift.push((at as u32, why));
            }
        }
    }
    debug_assert!(out.drift.len() <= out.skipped as usize, "every choice that drifted was skipped");
    if let Some(chooser) = chooser {
        choose(run, chooser, watcher, report, out);
    }
    conclude(run, report, out);
    let is_over = out.ended_early || out.violation.is_some();
    if !is_over && let Some(core) = core {
        recover(run, core, watcher, report, out);
    }
}

/// Starts an execution. Returns false if it has ended already, undecided.
///
/// A wrapper of [`Run`] cuts an execution short by reporting [`Effect::CANCELED`]. That way the engine needs
/// no clock, and a task keeps its counts.
pub(crate) fn start(run: &mut dyn Run, seed: u64, watch: Watch, report: &mut Report) -> bool {
    // The report is reused, and may still hold the effect that ended the last execution.
    report.effect = Effect::Applied;
    run.reset(seed, watch, report);
    !report.effect.ends_execution()
}

/// Continues with the choices of `chooser` from a snapshot that `run` has just restored, `resumed` steps
/// after the start.
pub fn resume(
    run: &mut dyn Run,
    resumed: u32,
    chooser: &mut dyn Chooser,
    watcher: &mut dyn Watcher,
    report: &mut Report,
    out: &mut Execution,
) {
    out.clear();
    out.resumed = resumed;
    apart(run, |run| {
        choose(run, chooser, watcher, report, out);
        conclude(run, report, out);
    });
}

/// Runs the specification's deferred checks, unless the execution has failed.
fn conclude(run: &mut dyn Run, report: &mut Report, out: &mut Execution) {
    if out.violation.is_none() {
        run.conclude(report);
        out.violation = report.violation.take();
    }
}

/// Executes the chooser's choices until it has no more, or the execution ends.
fn choose(
    run: &mut dyn Run,
    chooser: &mut dyn Chooser,
    watcher: &mut dyn Watcher,
    report: &mut Report,
    out: &mut Execution,
) {
    while out.violation.is_none() {
        let Some(choice) = chooser.next(run) else { break };
        run.step(choice, report);
        if report.effect == Effect::Applied {
            out.choices.push(report.choice);
            notify_watcher(run, watcher, report, out);
        } else if report.effect.ends_execution() {
            out.end_early(report.effect);
            break;
        } else {
            out.skipped += 1;
        }
    }
}

/// Executes the explicit choices of a schedule and nothing else.
pub fn execute_explicit(run: &mut dyn Run, mode: Mode, choices: &[Choice], out: &mut Execution) {
    let mut report = Report::default();
    execute(run, mode, choices, None, &mut Unwatched, &mut report, out);
}

/// Single executions in new buffers, which skip the choices that cannot apply.
impl Execution {
    /// Executes these choices.
    pub fn of(run: &mut dyn Run, seed: u64, watch: Watch, choices: &[Choice]) -> Self {
        Self::watched(run, seed, watch, choices, &mut Unwatched)
    }

    /// The same, and shows each step to `watcher`.
    pub fn watched(
        run: &mut dyn Run,
        seed: u64,
        watch: Watch,
        choices: &[Choice],
        watcher: &mut dyn Watcher,
    ) -> Self {
        Self::continued(run, seed, watch, choices, None, watcher)
    }

    /// The same, and goes on with the choices of `chooser`.
    pub fn continued(
        run: &mut dyn Run,
        seed: u64,
        watch: Watch,
        choices: &[Choice],
        chooser: Option<&mut dyn Chooser>,
        watcher: &mut dyn Watcher,
    ) -> Self {
        let mut execution = Self::default();
        let mode = Mode { seed, watch, if_disabled: IfDisabled::Skip };
        execute(run, mode, choices, chooser, watcher, &mut Report::default(), &mut execution);
        execution
    }
}

/// Shows a step to the watcher. The watcher sees the violation before it moves from the report to `out`.
fn notify_watcher(run: &mut dyn Run, watcher: &mut dyn Watcher, report: &mut Report, out: &mut Execution) {
    out.disk_events.insert(run.enabled().last().disk_events);
    watcher.on_step(out.resumed + out.steps(), run, report);
    if report.violation.is_some() {
        out.violation = report.violation.take();
    }
}

/// Executes an explicit choice. Returns whether it applied, or its repair did.
fn step(run: &mut dyn Run, if_disabled: IfDisabled, choice: Choice, report: &mut Report) -> bool {
    run.step(choice, report);
    if report.effect == Effect::Applied {
        debug_assert_eq!(report.choice.message(), choice.message(), "the world took another message");
        return true;
    }
    // A replay never substitutes another message for the one that the schedule names.
    if if_disabled == IfDisabled::Skip {
        return false;
    }
    let fitted = run.enabled().fitted(choice);
    if fitted == choice {
        return false;
    }
    run.step(fitted, report);
    report.effect == Effect::Applied
}

/// Draws the random tail that a schedule may end in.
pub struct TailChooser {
    generator: ChoiceGenerator,
    rng: Rng,
    left: u32,
    started: bool,
}

impl TailChooser {
    /// The chooser of a schedule's tail, if it has one.
    pub fn of(schedule: &Schedule) -> Option<Self> {
        schedule.tail.map(Self::new)
    }

    /// The chooser of this tail.
    pub fn new(Tail { seed, steps, faults }: Tail) -> Self {
        Self { generator: ChoiceGenerator::new(faults), rng: Rng::new(seed), left: steps, started: false }
    }
}

impl Chooser for TailChooser {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        // The choice generator needs the world's enabled choices, which `new` does not have.
        if !self.started {
            self.started = true;
            self.generator.reset(run.enabled(), &mut self.rng);
        }
        self.generator.pick(run.enabled(), &mut self.rng)
    }
}
