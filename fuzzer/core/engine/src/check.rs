//! `check`: executes a target twice and says where the two executions first differ.

use crate::replay::{Replay, Step, replay};
use misrule_world::text::choice_line;
use misrule_world::{Choice, FaultProfile, Run, Schedule, Tail, Vocabulary, Watch, mix};

/// The first difference between two executions of one schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// Which execution of the check, counted from 1.
    pub execution: u64,
    /// The step, 0 for the start.
    pub step: usize,
    /// The first line that differs, as the first execution has it.
    pub first: String,
    /// The same line in the second execution.
    pub second: String,
    /// The choices of the first execution.
    pub choices: Vec<Choice>,
}

impl Difference {
    /// The first difference between two executions, each as the lines of its steps.
    pub fn between(
        execution: u64,
        choices: Vec<Choice>,
        first: &[Vec<String>],
        second: &[Vec<String>],
    ) -> Self {
        let length = first.len().max(second.len());
        let step = (0..length).find(|at| first.get(*at) != second.get(*at)).unwrap_or(length);
        let first = first.get(step);
        let second = second.get(step);
        let line = |lines: Option<&Vec<String>>, at: usize| match lines {
            None => "the execution has ended".to_owned(),
            Some(lines) => lines.get(at).cloned().unwrap_or_else(|| "nothing more".to_owned()),
        };
        let lines_max = first.map_or(0, Vec::len).max(second.map_or(0, Vec::len));
        let at = (0..lines_max).find(|at| line(first, *at) != line(second, *at)).unwrap_or(0);
        Self { execution, step, first: line(first, at), second: line(second, at), choices }
    }
}

/// The lines by which a step is compared: its choice, its effects and the fields that it changed.
fn step_lines(step: &Step, vocabulary: &Vocabulary) -> Vec<String> {
    let choice = step.choice.map(|choice| choice_line(vocabulary, choice));
    let changes = step.details.changes.iter().map(|change| {
        let before = if change.before.is_empty() { "-" } else { &change.before };
        format!("{}: {before} -> {}", change.field, change.after)
    });
    choice.into_iter().chain(step.details.effects.iter().cloned()).chain(changes).collect()
}

/// Everything is on, because any part of an adapter may be the one that is not deterministic.
const WATCH: Watch = Watch { keys: true, model: true, conformance: true, trace: true };

/// The random schedules of a check. Equal values give equal executions, also in another process.
#[derive(Clone, Copy, Debug)]
pub struct Schedules {
    /// The seed from which all schedules are drawn.
    pub seed: u64,
    /// Steps per schedule.
    pub steps: u32,
    /// How often faults are drawn.
    pub faults: FaultProfile,
}

impl Schedules {
    fn schedule(&self, execution: u64) -> Schedule {
        let tail = Tail { seed: mix(self.seed ^ execution), steps: self.steps, faults: self.faults };
        Schedule { choices: Vec::new(), tail: Some(tail) }
    }

    /// The hash of an execution's trace. Executions are counted from 1.
    pub fn hash(&self, run: &mut dyn Run, execution: u64) -> String {
        replay(run, self.seed, &self.schedule(execution), WATCH, false, &mut |_, _| {}).trace_hash
    }

    /// The choices of an execution, and for each step the lines that it is compared by.
    pub fn lines(&self, run: &mut dyn Run, execution: u64) -> (Vec<Choice>, Vec<Vec<String>>) {
        lines(run, self.seed, &self.schedule(execution))
    }

    /// As [`check`]. `should_continue` sees each execution before it is repeated, and can end the check
    /// there.
    ///
    /// # Errors
    /// The first difference. The check stops there.
    pub fn check(
        &self,
        one: &mut dyn Run,
        other: &mut dyn Run,
        executions: u64,
        should_continue: &mut dyn FnMut(&Replay) -> bool,
    ) -> Result<u64, Box<Difference>> {
        let seed = self.seed;
        let mut digest = 0;
        for execution in 1..=executions {
            let first = replay(one, seed, &self.schedule(execution), WATCH, false, &mut |_, _| {});
            if !should_continue(&first) {
                break;
            }
            // The second world gets the executed choices. If it drew its own, one difference would change all
            // later steps.
            let explicit = Schedule { choices: first.choices, tail: None };
            let second = replay(other, seed, &explicit, WATCH, false, &mut |_, _| {});
            if first.trace_hash != second.trace_hash || first.violation != second.violation {
                // Keeping steps is slow, so they are recorded only after a difference has shown.
                let (_, first) = lines(one, seed, &explicit);
                let (_, second) = lines(other, seed, &explicit);
                return Err(Box::new(Difference::between(execution, explicit.choices, &first, &second)));
            }
            digest = mix(digest ^ u64::from_str_radix(&first.trace_hash, 16).unwrap_or(0));
        }
        Ok(digest)
    }
}

fn lines(run: &mut dyn Run, seed: u64, schedule: &Schedule) -> (Vec<Choice>, Vec<Vec<String>>) {
    let replay = replay(run, seed, schedule, WATCH, true, &mut |_, _| {});
    let vocabulary = run.vocabulary();
    let lines = replay.trace.steps.iter().map(|step| step_lines(step, vocabulary)).collect();
    (replay.choices, lines)
}

/// Executes `executions` random schedules on each of two worlds, and returns the hash of all traces, for
/// comparison between processes.
///
/// # Errors
/// The first difference. The check stops there.
pub fn check(
    one: &mut dyn Run,
    other: &mut dyn Run,
    seed: u64,
    executions: u64,
    steps: u32,
    faults: FaultProfile,
) -> Result<u64, Box<Difference>> {
    Schedules { seed, steps, faults }.check(one, other, executions, &mut |_| true)
}
