//! Counts the executions that reach each goal.

use crate::report::step_goals::{self, Hit, Origin};

/// A world's counts of goals.
#[derive(Default)]
pub(super) struct Counts {
    /// Each goal that has come up, and how many executions have reached it.
    all: Vec<(Hit, u64)>,
    /// The ids of the goals that this execution has reached.
    pub(super) reached: Vec<u64>,
}

impl Counts {
    pub(super) fn new() -> Self {
        step_goals::listen();
        Self::default()
    }

    /// Counts the goals of this step, each once per execution. The follower counts those of a model.
    pub(super) fn count(&mut self) {
        step_goals::each(|hit| {
            let is_new = hit.origin == Origin::Code && !self.reached.contains(&hit.id);
            if is_new {
                self.reached.push(hit.id);
            } else if hit.origin != Origin::Declaration {
                // A declaration is still recorded below, so that an unreached goal is listed with 0.
                return;
            }
            match self.all.iter_mut().find(|(known, _)| known.id == hit.id) {
                Some((_, executions)) => *executions += u64::from(is_new),
                None => self.all.push((hit, u64::from(is_new))),
            }
        });
    }

    /// Adds the counts to those of the checker and the model. A name that both have is one goal.
    pub(super) fn add_to(&self, counts: &mut Vec<(&'static str, u64)>) {
        for (hit, executions) in &self.all {
            match counts.iter_mut().find(|(name, _)| *name == hit.name) {
                Some((_, known)) => *known = (*known).max(*executions),
                None => counts.push((hit.name, *executions)),
            }
        }
    }
}
