//! The model that `Target::model` puts beside the target's checker.

use crate::adapter::system::System;
use crate::checker::{Checker, Seen};
use crate::report::Report;

/// Follows the system after the target's checker has seen the step.
pub(crate) struct ModelFollower<S: System> {
    pub(crate) follower: Box<dyn Checker<S>>,
    /// For each lens of the target's checker, its position among the campaign's lenses.
    pub(crate) positions: Vec<u8>,
}

impl<S: System> ModelFollower<S> {
    /// Runs even if the checker has failed, because the model's verdict decides the failure's cause.
    pub(super) fn follow(&mut self, seen: &Seen<'_, S>, is_first: bool, report: &mut Report) {
        report.renumber_lenses(&self.positions);
        if is_first {
            self.follower.reset(seen, report);
        } else {
            self.follower.after(seen, report);
        }
    }
}
