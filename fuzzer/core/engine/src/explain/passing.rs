//! The one change that makes a failing schedule pass: two steps in another order, or a crash that loses
//! nothing. Nothing is drawn or repaired, so that the change alone explains the difference.

use super::Late;
use crate::examination_of;
use crate::execution::Execution;
use crate::replay::{Replay, Trace, replay};
use crate::watch::FULL;
use misrule_world::{Choice, ChoiceKind, Keep, Role, Run, Schedule};

/// All candidates together take at most this many steps.
const STEPS: u32 = 30_000;
/// The same for a tokio service, whose steps take some hundred times longer.
const STEPS_OF_SERVICES: u32 = 6_000;

/// How a schedule differs from the failing one. The numbers are steps of the failing one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// A step comes before another one that it follows in the failing schedule.
    Earlier {
        /// The step that moved.
        step: usize,
        /// The step in front of which it has moved.
        before: usize,
    },
    /// A crash keeps all unsynced data.
    KeepsAll {
        /// The crash.
        step: usize,
    },
}

impl Change {
    fn apply(self, choices: &[Choice]) -> Vec<Choice> {
        let mut changed = choices.to_vec();
        match self {
            Self::Earlier { step, before } => changed[before - 1..step].rotate_right(1),
            Self::KeepsAll { step } => {
                if let Choice::Crash { keep, .. } | Choice::CrashAt { keep, .. } = &mut changed[step - 1] {
                    *keep = Keep::ALL;
                }
            }
        }
        changed
    }

    /// The steps of the failing schedule that the change involves.
    pub(super) fn steps(self) -> Vec<usize> {
        match self {
            Self::Earlier { step, before } => vec![step, before],
            Self::KeepsAll { step } => vec![step],
        }
    }

    /// The first step that may differ.
    pub fn first(self) -> usize {
        match self {
            Self::Earlier { before, .. } => before,
            Self::KeepsAll { step } => step,
        }
    }
}

/// A schedule that passes, replayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Passing {
    /// How it differs from the failing schedule.
    pub change: Change,
    /// Its steps.
    pub trace: Trace,
}

/// Finds a change with which the schedule passes. It tries in this order, each from the failure backward: a
/// late message arrives in time, a crash loses nothing, a node swaps two steps.
///
/// It never deletes a step. The schedule is minimal, so any deletion is already known to make it pass.
pub(super) fn by_one_change(
    run: &mut dyn Run,
    seed: u64,
    failing: &Replay,
    late: Option<&Late>,
) -> Option<Passing> {
    let steps = failing.steps() as usize;
    let choices = &failing.choices;
    let row = |step: usize| choices[step - 1].kind().row();
    let swapped = |step: usize| {
        let node = choices[step - 1].node();
        let before = (1..step).rev().find(|before| choices[*before - 1].node() == node)?;
        // Moving a request, or moving a step in front of a fault, would avoid the failure without explaining
        // it.
        let moves = row(step).role == Role::Protocol || row(step).kind == ChoiceKind::Local;
        let is_fault = choices[before - 1].role().is_of_fault();
        (moves && !is_fault).then_some(Change::Earlier { step, before })
    };
    // A delivery in a recovery is not in the schedule, so it cannot move.
    let late = late.filter(|late| late.taken <= steps);
    let in_time = late.map(|late| Change::Earlier { step: late.taken, before: late.newer_taken });
    let crashes = (1..=steps).rev().filter(|step| row(*step).kind == ChoiceKind::Crash);
    let lossless = crashes.map(|step| Change::KeepsAll { step });
    let swaps = (1..=steps).rev().filter_map(swapped);
    let mut candidates = in_time.into_iter().chain(lossless).chain(swaps);
    let usual = if run.enabled().has_long_calls() { STEPS_OF_SERVICES } else { STEPS };
    let mut left = examination_of(run).passing_steps_max.unwrap_or(usual);
    let change = loop {
        let change = candidates.next().filter(|_| left > 0)?;
        let execution = Execution::of(run, seed, FULL, &change.apply(choices));
        left = left.saturating_sub(execution.all_steps() + 1);
        // A schedule that skips a choice may pass only because of that.
        if execution.drift.is_empty() && execution.violation.is_none() && !execution.ended_early {
            break change;
        }
    };
    let schedule = Schedule { choices: change.apply(choices), tail: None };
    let passing = replay(run, seed, &schedule, FULL, true, &mut |_, _| {});
    // Processes may fail this time, although they have just passed.
    (passing.violation.is_none() && !passing.ended_early).then_some(Passing { change, trace: passing.trace })
}
