//! Records the trace of an execution while it runs. Nodes that are processes take long to replay and may
//! never fail the same way again, so their failures are reported from the execution that failed.

use crate::execution::{Recovered, RecoveryEnd, Watcher};
use crate::replay::{Replay, Step, Trace};
use misrule_world::{Choice, Report, Run, Violation, Vocabulary};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Beyond this many bytes, the messages and logs of the oldest steps are discarded.
const BYTES_MAX: usize = 64 << 20;

/// The steps of an execution that failed, with the nodes' logs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Capture {
    trace: Trace,
    /// The names of the message kinds in the trace. The process that reads the capture may never have seen
    /// them.
    kinds: Vec<String>,
    #[serde(default)]
    is_exact: bool,
    #[serde(default)]
    inexact: Option<String>,
}

impl Capture {
    /// Captures a trace that this process has recorded.
    pub fn new(trace: Trace, vocabulary: &Vocabulary) -> Self {
        let kinds: BTreeSet<u8> = trace.steps.iter().flat_map(|step| &step.sent).map(|id| id.kind).collect();
        let kinds = kinds.into_iter().filter_map(|kind| vocabulary.kind_name(kind));
        Self { kinds: kinds.map(str::to_owned).collect(), trace, is_exact: false, inexact: None }
    }

    /// Whether the nodes ran under the tracer's full control, so that a replay repeats the execution.
    pub fn is_exact(&self) -> bool {
        self.is_exact
    }

    /// Why a replay may differ, if the tracer knows.
    pub fn inexact(&self) -> Option<&str> {
        self.inexact.as_deref()
    }

    /// The captured steps. Also adds the names of their messages to `vocabulary`.
    pub fn trace(&self, vocabulary: &Vocabulary) -> &Trace {
        for name in &self.kinds {
            vocabulary.kind(name);
        }
        &self.trace
    }

    /// Presents the capture as a replay of `choices`, without executing anything. The result has no trace
    /// hash.
    pub fn as_replay(&self, vocabulary: &Vocabulary, choices: &[Choice], violation: &Violation) -> Replay {
        let trace = self.trace(vocabulary).clone();
        let steps = trace.steps.iter().filter(|step| step.recovery).count() as u32;
        let recovery = match choices.last() {
            Some(&Choice::Recover { core }) => {
                Some(Recovered { core, rounds: 0, steps, end: RecoveryEnd::Failed })
            }
            _ => None,
        };
        Replay {
            trace,
            trace_hash: String::new(),
            choices: choices.to_vec(),
            skipped: 0,
            drift: Vec::new(),
            violation: Some(violation.clone()),
            recovery,
            ended_early: false,
            was_canceled: false,
        }
    }
}

/// Records the steps of the latest execution, if tracing is on.
#[derive(Clone, Debug, Default)]
pub struct TraceRecorder {
    trace: Trace,
    /// The size of the messages and logs in `trace`.
    bytes: usize,
    /// How many steps have lost their text.
    stripped: usize,
}

impl TraceRecorder {
    /// The execution so far; none if it is not traced, or only from a snapshot on.
    pub fn capture(&self, run: &dyn Run) -> Option<Capture> {
        self.has_start().then(|| Capture {
            is_exact: run.enabled().is_exact(),
            inexact: run.enabled().inexact().map(str::to_owned),
            ..Capture::new(self.trace.clone(), run.vocabulary())
        })
    }

    fn has_start(&self) -> bool {
        self.trace.steps.first().is_some_and(|step| step.choice.is_none())
    }

    /// Whether its last steps are those of `part`, with the same effects, logs and events.
    pub fn ends_like(&self, part: &Self) -> bool {
        let own = self.trace.steps[self.stripped..].iter().rev();
        own.zip(part.trace.steps[part.stripped..].iter().rev()).all(|(one, other)| one == other)
    }

    /// Records a step. Number 0 begins another execution.
    #[inline]
    pub fn record(&mut self, number: u32, run: &dyn Run, report: &Report, recovery: bool) {
        if report.trace.is_some() {
            self.push(number, Some(run), report, recovery);
        }
    }

    #[inline(never)]
    fn push(&mut self, number: u32, run: Option<&dyn Run>, report: &Report, recovery: bool) {
        if number == 0 {
            *self = Self::default();
        }
        let Some(step) = Step::of(number, run, report, recovery) else { return };
        self.bytes += text_bytes(&step);
        // The failure is at the end, so the oldest text is the least useful. The steps themselves stay.
        while self.bytes > BYTES_MAX
            && let Some(oldest) = self.trace.steps.get_mut(self.stripped)
        {
            self.bytes -= text_bytes(oldest);
            let note = format!("(misrule keeps the last {} MiB of messages and logs)", BYTES_MAX >> 20);
            oldest.details.log = Vec::from_iter((self.stripped == 0).then_some(note));
            oldest.details.effects = Vec::new();
            self.stripped += 1;
        }
        debug_assert!(self.stripped <= self.trace.steps.len());
        self.trace.steps.push(step);
    }
}

fn text_bytes(step: &Step) -> usize {
    step.details.log.iter().chain(&step.details.effects).map(String::len).sum()
}

impl Watcher for TraceRecorder {
    fn on_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.record(step, run, report, false);
    }

    fn on_recovery_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.record(step, run, report, true);
    }
}

#[cfg(test)]
mod tests {
    use super::{BYTES_MAX, TraceRecorder};
    use misrule_world::{Report, TraceStep};

    #[test]
    fn a_long_log_loses_its_start_with_a_notice() {
        let log = vec!["x".repeat(BYTES_MAX / 2)];
        let report = Report { trace: Some(TraceStep { log, ..TraceStep::default() }), ..Report::default() };
        let mut trace_recorder = TraceRecorder::default();
        (0..3).for_each(|number| trace_recorder.push(number, None, &report, false));
        let starts: Vec<&str> =
            trace_recorder.trace.steps.iter().map(|step| &step.details.log[0][..8]).collect();
        assert_eq!(starts, ["(misrule", "xxxxxxxx", "xxxxxxxx"]);
        trace_recorder.push(0, None, &report, false);
        assert_eq!(trace_recorder.trace.steps.len(), 1);
    }

    #[test]
    fn a_branch_from_a_snapshot_is_no_whole_execution() {
        let report = Report { trace: Some(TraceStep::default()), ..Report::default() };
        let mut trace_recorder = TraceRecorder::default();
        for (number, has_start) in [(7, false), (0, true), (1, true)] {
            trace_recorder.push(number, None, &report, false);
            assert_eq!(trace_recorder.has_start(), has_start);
        }
    }
}
