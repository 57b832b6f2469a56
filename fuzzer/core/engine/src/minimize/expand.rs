//! Replaces a choice that stands for many requests, such as a steady load, by those requests.
//!
//! A schedule with such a choice looks short. But it hides which of the requests the failure needs.

use super::Minimizer;
use super::item::items_of;
use crate::tactics_of;

/// One such choice is easier to read than a schedule that is longer by more steps than this.
const GROWTH_MAX: usize = 16;
/// The search gets this many executions to come that close. A failure may need all of the requests.
const EXECUTIONS_MAX: u64 = 80;

impl Minimizer<'_> {
    /// Replaces each such choice by those of its requests that the failure needs, if these are few. The
    /// current schedule must be minimal, and the result is minimal too.
    pub(super) fn expand(&mut self) {
        let Some(unrolled) = tactics_of(self.enabled()).unrolled(self) else { return };
        if self.exhausted() || !self.fails_as_is(&items_of(&unrolled)) {
            return;
        }
        let best = self.best.clone();
        let captured = self.captured.take();
        self.accept();
        let whole = self.budget;
        self.budget.stop_after_executions = whole.stop_after_executions.min(self.executions + EXECUTIONS_MAX);
        let is_minimal = self.reduce_processes();
        self.budget = whole;
        if self.current.len() <= best.len() + GROWTH_MAX && (is_minimal || self.reduce_processes()) {
            self.best.clone_from(&self.current);
        } else {
            self.current.clone_from(&best);
            self.best = best;
            self.captured = captured;
        }
    }
}
