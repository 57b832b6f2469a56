//! The one loop that drives a world: campaigns, replay, minimizer and checks all come through here.

use crate::fingerprint::Fingerprint;
use crate::recover::{Recovered, recover};
use misrule_world::{Choice, Effect, Report, Run, Schedule, Violation, Watch};

/// What a run is to do about a choice that cannot apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misfit {
    /// Skip it and count it.
    Skip,
    /// Execute [what it may still mean](misrule_world::Enabled::fitted), or skip it. For mutants and minimizing only: a
    /// replay never takes another message than the one named.
    Repair,
}

/// What happened in an execution, in buffers that are reused.
#[derive(Clone, Debug, Default)]
pub struct Execution {
    /// The choices that were executed. The steps of a recovery are none of them; the
    /// choice that begins one is the last.
    pub choices: Vec<Choice>,
    /// How many steps had led to the snapshot that the execution began from; 0 where it began at the start.
    pub resumed: u32,
    /// Choices that could not apply.
    pub skipped: u32,
    /// The choices of the schedule that could not apply: their positions, and why.
    pub drift: Vec<(u32, &'static str)>,
    /// The violation that ended the execution.
    pub violation: Option<Violation>,
    /// What became of the recovery, where the execution ended in one.
    pub recovery: Option<Recovered>,
    /// Whether the execution ended early, and undecided, because a disk outgrew the simulator or its driver cut it short.
    pub disk_full: bool,
}

impl Execution {
    /// Executed steps, without those of a recovery and those before a snapshot.
    pub fn steps(&self) -> u32 {
        self.choices.len() as u32 - u32::from(self.recovery.is_some())
    }

    /// The fingerprint of the violation, if there was one.
    pub fn fingerprint(&self) -> Option<Fingerprint> {
        self.violation.as_ref().map(Fingerprint::of)
    }

    pub(crate) fn clear(&mut self) {
        self.choices.clear();
        self.resumed = 0;
        self.skipped = 0;
        self.drift.clear();
        self.violation = None;
        self.recovery = None;
        self.disk_full = false;
    }
}

/// Looks at an execution while it runs.
pub trait Watcher {
    /// After the start (`step` 0) and after each executed step, counted from 1.
    fn saw(&mut self, step: u32, run: &dyn Run, report: &Report);

    /// After each step of a recovery, the one that begins it included. Steps are counted on.
    fn saw_recovery(&mut self, _step: u32, _run: &dyn Run, _report: &Report) {}
}

/// A watcher that wants nothing.
pub struct Unwatched;

impl Watcher for Unwatched {
    fn saw(&mut self, _step: u32, _run: &dyn Run, _report: &Report) {}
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
    /// What to compute.
    pub watch: Watch,
    /// What to do with choices that cannot apply.
    pub misfit: Misfit,
}

/// Runs a whole execution, or the rest of one from a snapshot, so that the target's thread-locals hold the same each time.
/// Nodes that have used fixed entropy or time are dropped at the end. [`execute`] and [`resume`] call this themselves; a
/// caller that steps the nodes afterwards wraps both parts in one call.
///
/// `execution` may run on another thread while this one is blocked. Only `run` may keep values of the target.
#[expect(unsafe_code, reason = "systems and nodes need not be `Send`")]
pub fn apart<R: Send>(run: &mut dyn Run, execution: impl FnOnce(&mut dyn Run) -> R) -> R {
    let is_part = misrule_interpose::in_execution();
    let execution = || {
        let result = execution(run);
        if !is_part && misrule_interpose::has_answered() {
            run.end();
        }
        result
    };
    // SAFETY: the result is `Send`. The world keeps each thread that has stepped it alive until that execution's nodes,
    // messages, views and checker state are gone. `System` rules out values that keep pointers to thread-locals for
    // longer. Our watchers and choosers use no thread-locals.
    unsafe { misrule_interpose::lend(execution) }
}

/// Executes explicit choices, then what `chooser` gives, until it ends or a checker fails. A recovery that ends the
/// choices comes after what `chooser` gives.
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
            out.disk_full = true;
            return;
        }
        note(run, watcher, report, out);
        let (choices, core) = match choices.split_last() {
            Some((Choice::Recover { core }, before)) => (before, Some(*core)),
            _ => (choices, None),
        };
        for (at, choice) in choices.iter().enumerate() {
            if out.violation.is_some() {
                return;
            }
            if step(run, mode.misfit, *choice, report) {
                out.choices.push(report.choice);
                note(run, watcher, report, out);
            } else if report.effect == Effect::DISK_FULL {
                out.disk_full = true;
                return;
            } else {
                out.skipped += 1;
                if let Effect::Skipped(why) = report.effect {
                    out.drift.push((at as u32, why));
                }
            }
        }
        if let Some(chooser) = chooser {
            choose(run, chooser, watcher, report, out);
        }
        conclude(run, report, out);
        if let (Some(core), None) = (core.filter(|_| !out.disk_full), &out.violation) {
            recover(run, core, watcher, report, out);
        }
    });
}

/// Starts an execution. Returns false if it is over already, and undecided: its driver has cut it short.
pub(crate) fn start(run: &mut dyn Run, seed: u64, watch: Watch, report: &mut Report) -> bool {
    report.effect = Effect::Applied;
    run.reset(seed, watch, report);
    report.effect != Effect::DISK_FULL
}

/// Goes on from a snapshot that `run` has just taken up, `resumed` steps after the start, with what `chooser` gives.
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

/// Makes the checks that were put off, unless the execution has failed.
fn conclude(run: &mut dyn Run, report: &mut Report, out: &mut Execution) {
    if out.violation.is_none() {
        run.conclude(report);
        out.violation = report.violation.take();
    }
}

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
            note(run, watcher, report, out);
        } else if report.effect == Effect::DISK_FULL {
            out.disk_full = true;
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

fn note(run: &mut dyn Run, watcher: &mut dyn Watcher, report: &mut Report, out: &mut Execution) {
    watcher.saw(out.resumed + out.steps(), run, report);
    if report.violation.is_some() {
        out.violation = report.violation.take();
    }
}

fn step(run: &mut dyn Run, misfit: Misfit, choice: Choice, report: &mut Report) -> bool {
    run.step(choice, report);
    if report.effect == Effect::Applied {
        return true;
    }
    let fitted = if misfit == Misfit::Repair { run.enabled().fitted(choice) } else { choice };
    if fitted == choice {
        return false;
    }
    run.step(fitted, report);
    report.effect == Effect::Applied
}

/// Draws the tail of a schedule: the chooser of replays of schedules that end in one.
pub struct TailChooser {
    drawer: crate::draw::Drawer,
    rng: misrule_world::Rng,
    left: u32,
    started: bool,
}

impl TailChooser {
    /// The chooser of a schedule's tail, if it has one.
    pub fn of(schedule: &Schedule) -> Option<Self> {
        schedule.tail.map(|tail| Self {
            drawer: crate::draw::Drawer::new(tail.faults),
            rng: misrule_world::Rng::new(tail.seed),
            left: tail.steps,
            started: false,
        })
    }
}

impl Chooser for TailChooser {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        if !std::mem::replace(&mut self.started, true) {
            self.drawer.reset(run.enabled(), &mut self.rng);
        }
        self.drawer.pick(run.enabled(), &mut self.rng)
    }
}
