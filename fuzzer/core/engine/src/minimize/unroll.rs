//! Turns the steps of a recovery into ordinary choices, if a safety property fails in it.
//!
//! A recovery counts as one choice, so a schedule that ends in one looks short. But it hides which of its
//! steps the failure needs, and it keeps faults that only stop it from delivering a message.

use super::item::items_of;
use super::{Executor, Minimizer};
use crate::execution::{Execution, RecoveryEnd, Watcher};
use misrule_world::{Choice, Report, Run};

/// The choices that a recovery has executed.
struct Steps(Vec<Choice>);

impl Watcher for Steps {
    fn on_step(&mut self, _: u32, _: &dyn Run, _: &Report) {}

    fn on_recovery_step(&mut self, _: u32, _: &dyn Run, report: &Report) {
        self.0.push(report.choice);
    }
}

impl Minimizer<'_> {
    /// Starts over from the schedule with its recovery spelled out, if that fails in the same way. Call it
    /// right after the current schedule has run.
    pub(super) fn unroll_recovery(&mut self) {
        let Executor::InProcess(wanted) = self.executor else { return };
        let found = self.choices();
        let Some((Choice::Recover { .. }, before)) = found.split_last() else { return };
        if self.items.recovery_end() != Some(RecoveryEnd::Failed) || self.is_slow() || self.exhausted() {
            return;
        }
        let mut steps = Steps(Vec::new());
        Execution::watched(self.run, wanted.seed, wanted.watch, &found, &mut steps);
        self.spend((before.len() + steps.0.len()) as u64);
        // The candidate skips those of these that have healed already.
        let heals = before.iter().filter_map(|choice| match *choice {
            Choice::Cut { from, to } => Some(Choice::Heal { from, to }),
            Choice::Clog { from, to } => Some(Choice::Unclog { from, to }),
            _ => None,
        });
        let unrolled: Vec<Choice> =
            before.iter().copied().chain(heals).chain(steps.0.into_iter().skip(1)).collect();
        if self.fails_as_is(&items_of(&unrolled)) {
            self.begin();
        }
    }
}
