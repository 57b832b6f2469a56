//! The model that `Target::model` puts beside the target's checker.

use super::World;
use crate::checker::{Checker, Seen};
use crate::report::Report;
use crate::system::System;

/// Follows the system after the target's checker has seen the step.
pub(crate) struct Beside<S: System> {
    pub(crate) follower: Box<dyn Checker<S>>,
    /// The position in the campaign of each lens that the target's checker was opened with.
    pub(crate) positions: Vec<u8>,
}

impl<S: System> Beside<S> {
    /// Runs also if the checker has failed: the model's verdict decides the failure's cause.
    pub(super) fn look(&mut self, seen: &Seen<'_, S>, first: bool, report: &mut Report) {
        report.keys.retain_mut(|key| {
            self.positions.get(usize::from(key.lens)).map(|position| key.lens = *position).is_some()
        });
        if first { self.follower.reset(seen, report) } else { self.follower.after(seen, report) }
    }
}

impl<S: System, C> World<S, C> {
    pub(crate) fn with_model(mut self, model: Option<Beside<S>>) -> Self {
        self.model = model;
        self
    }
}
