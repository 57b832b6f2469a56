//! Replay: executes a schedule with everything recorded.

use crate::examination_of;
use crate::execute::{Chooser, TailChooser};
use crate::execution::{Execution, Recovered, RecoveryEnd, Watcher};
use crate::fingerprint::Fingerprint;
use crate::target::has_specification;
use crate::watch::{FULL, watches};
use misrule_world::inspect::Events;
use misrule_world::{
    Choice, Effect, MessageId, Report, Run, Schedule, TraceHash, TraceStep, Violation, Vocabulary, Watch,
};
use serde::{Deserialize, Serialize};

/// A recorded step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The choice as executed; `None` for the start.
    pub choice: Option<Choice>,
    /// The messages that it put onto links, in order.
    pub sent: Vec<MessageId>,
    /// The step that sent the message that the choice is about.
    pub sent_at: Option<u32>,
    /// The step's effects, changed fields and log lines.
    #[serde(rename = "told")]
    pub details: TraceStep,
    /// Whether a recovery computed this step, so that the schedule has no line for it. False for the step
    /// that begins a recovery.
    pub recovery: bool,
    /// Whether its node changed its disk. Only a replay knows that, and it is not stored.
    #[serde(skip)]
    pub(crate) has_written: bool,
    /// Whether its node crashed before the step ended. Only a replay knows that, and it is not stored.
    #[serde(skip)]
    pub is_cut_by_crash: bool,
    /// What happened inside a step of servers.
    pub events: Option<Events>,
}

impl Step {
    /// The step that a report describes; `None` if the execution is not traced.
    pub(crate) fn of(number: u32, run: Option<&dyn Run>, report: &Report, recovery: bool) -> Option<Self> {
        let details = report.trace.clone()?;
        let choice = (number > 0).then_some(report.choice);
        let recovery = recovery && !matches!(report.choice, Choice::Recover { .. });
        Some(Self {
            choice,
            sent: report.sent.clone(),
            sent_at: report.sent_at,
            details,
            recovery,
            has_written: false,
            is_cut_by_crash: false,
            events: run.and_then(Run::inspector).map(|servers| servers.take_events()),
        })
    }
}

/// A recorded execution: the start, then one entry a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trace {
    /// The steps; the first is the start.
    pub steps: Vec<Step>,
}

/// The result of a replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replay {
    /// The recorded steps; empty unless they were asked for.
    pub trace: Trace,
    /// The trace hash; the same whether steps were recorded or not.
    pub trace_hash: String,
    /// The choices as executed.
    pub choices: Vec<Choice>,
    /// Choices that could not apply.
    pub skipped: u32,
    /// The choices of the schedule that could not apply: their positions, and why.
    pub drift: Vec<(u32, &'static str)>,
    /// The violation, if a checker failed.
    pub violation: Option<Violation>,
    /// The result of the recovery, if the schedule ends in one.
    pub recovery: Option<Recovered>,
    /// Whether the execution ended early, and undecided, because a disk outgrew the simulator or the
    /// execution was canceled.
    pub ended_early: bool,
    /// Whether it was canceled, as at a deadline.
    pub was_canceled: bool,
}

impl Replay {
    /// The fingerprint of the violation.
    pub fn fingerprint(&self) -> Option<Fingerprint> {
        self.violation.as_ref().map(Fingerprint::of)
    }

    /// Why the replay is neither a pass nor a failure, if one of misrule's limits ended it.
    pub fn inconclusive(&self) -> Option<String> {
        let end = if self.was_canceled { Effect::CANCELED } else { Effect::DISK_FULL };
        if self.ended_early
            && let Effect::Skipped(why) = end
        {
            return Some(format!("inconclusive: {why}"));
        }
        let Recovered { rounds, steps, .. } =
            self.recovery.filter(|recovered| recovered.end == RecoveryEnd::Inconclusive)?;
        // A recovery that the checker directs has no rounds.
        let rounds = if rounds == 0 { String::new() } else { format!(" ({rounds} rounds)") };
        Some(format!(
            "inconclusive: the liveness phase reached its limit after {steps} steps{rounds}, but the nodes \
             may only need more time"
        ))
    }

    /// Executed steps, without those of a recovery.
    pub fn steps(&self) -> u32 {
        self.choices.len() as u32 - u32::from(self.recovery.is_some())
    }
}

struct Recording<'a> {
    /// A copy: `Run::about` also gathers all counts, which is too slow for each step.
    vocabulary: Vocabulary,
    hash: TraceHash,
    /// False once a recovery has made progress. Stored hashes leave out the later steps, so new hashes must
    /// too.
    is_hashed: bool,
    keep: bool,
    trace: Trace,
    each: &'a mut dyn FnMut(u32, &dyn Run, &Step),
}

impl Recording<'_> {
    fn record(&mut self, step: u32, run: &dyn Run, report: &Report, recovery: bool) {
        let Some(mut recorded) = Step::of(step, Some(run), report, recovery) else { return };
        let last = run.enabled().last();
        recorded.has_written = last.writes > 0;
        recorded.is_cut_by_crash = last.died && last.node.is_some();
        if self.is_hashed {
            self.hash.update(&self.vocabulary, report.choice, &recorded.details);
        }
        (self.each)(step, run, &recorded);
        if self.keep {
            self.trace.steps.push(recorded);
        }
    }
}

impl Watcher for Recording<'_> {
    fn on_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.record(step, run, report, false);
    }

    fn on_recovery_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.record(step, run, report, true);
    }

    fn before_untraced_step(&mut self, _: &dyn Run) {
        // Asking sends a heartbeat. A large cluster takes millions of these steps, and `each` sees none.
        misrule_world::cancel::requested();
    }

    fn end_hash(&mut self) {
        self.is_hashed = false;
    }
}

/// Executes a schedule under `watch`, and skips the choices that cannot apply.
///
/// With `keep` the steps are kept in the result; `each` is called with every step as it happens, numbered
/// from 0 for the start.
pub fn replay(
    run: &mut dyn Run,
    seed: u64,
    schedule: &Schedule,
    watch: Watch,
    keep: bool,
    each: &mut dyn FnMut(u32, &Step),
) -> Replay {
    replay_watched(run, seed, schedule, watch, keep, &mut |number, _, step| each(number, step))
}

/// Like [`replay`], but `each` also sees the run.
pub fn replay_watched(
    run: &mut dyn Run,
    seed: u64,
    schedule: &Schedule,
    watch: Watch,
    keep: bool,
    each: &mut dyn FnMut(u32, &dyn Run, &Step),
) -> Replay {
    let vocabulary = run.vocabulary().clone();
    let mut recording = Recording {
        vocabulary,
        hash: TraceHash::default(),
        is_hashed: true,
        keep,
        trace: Trace::default(),
        each,
    };
    let mut tail = TailChooser::of(schedule);
    // The hash is made from the trace, so every replay is traced, even if it keeps no steps.
    let watch = Watch { trace: true, ..watch };
    let tail = tail.as_mut().map(|tail| tail as &mut dyn Chooser);
    let execution = Execution::continued(run, seed, watch, &schedule.choices, tail, &mut recording);
    // Two executions with the same steps and different verdicts must have different hashes.
    if let Some(violation) = &execution.violation {
        let line = format!("failure {} {} {}", violation.checker, violation.property, violation.detail);
        recording.hash.line(&line);
    }
    Replay {
        trace: recording.trace,
        trace_hash: recording.hash.digest(),
        choices: execution.choices,
        skipped: execution.skipped,
        drift: execution.drift,
        violation: execution.violation,
        recovery: execution.recovery,
        ended_early: execution.ended_early,
        was_canceled: execution.was_canceled,
    }
}

/// Replays a schedule with the model and every comparison on.
///
/// One checker may hide another. So if the failure with the fingerprint `wanted` does not show, this replays
/// again with fewer checkers, and returns the first replay that shows it. If none does, it returns the replay
/// with everything on.
pub fn replay_recorded(
    run: &mut dyn Run,
    seed: u64,
    schedule: &Schedule,
    wanted: Option<&str>,
    keep: bool,
    each: &mut dyn FnMut(u32, &Step),
) -> Replay {
    let shows = |replay: &Replay| {
        wanted.is_none_or(|wanted| replay.fingerprint().is_some_and(|found| found.to_string() == wanted))
    };
    let first = replay(run, seed, schedule, FULL, keep, each);
    if shows(&first) {
        return first;
    }
    if !examination_of(run).retries_with_fewer_checkers && !has_specification(run) {
        return first;
    }
    let fewer_checkers = watches(run).iter().rev().skip(1);
    let mut others = fewer_checkers.map(|watch| replay(run, seed, schedule, *watch, keep, &mut |_, _| {}));
    others.find(shows).unwrap_or(first)
}
