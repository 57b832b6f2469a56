//! Turns the steady loads of servers into ordinary requests.
//!
//! A load counts as one choice, so a schedule with one looks short. But it hides which of its requests the
//! failure needs.

use super::Search;
use super::candidate::{Candidate, Repair};
use super::item::items_of;
use misrule_world::{Choice, ClientEvent, Cluster};

/// A load is easier to read than a schedule that is longer by more steps than this.
const GROWTH_MAX: usize = 16;
/// The search gets this many executions to come that close. A failure may need all requests of its load.
const EXECUTIONS_MAX: u64 = 80;

impl Search<'_> {
    /// The current schedule, in which each request of a load has a step of its own and waits for its reply.
    /// `None` if it has no load.
    fn without_loads(&self) -> Option<Vec<Choice>> {
        let load = self.run.enabled().cluster()?.load?;
        let is_load = |choice| matches!(choice, Choice::Request { operation, .. } if operation == load);
        if !self.current.iter().any(|item| is_load(item.choice)) {
            return None;
        }
        let (_, capture) = self.captured.as_ref()?;
        let steps = capture.trace(self.run.vocabulary()).steps.iter().filter(|step| !step.recovery);
        let mut choices = Vec::new();
        for step in steps {
            let Some(choice) = step.choice.filter(|choice| !is_load(*choice)) else { continue };
            // A request of the schedule is a step, so those inside a wait belong to a load.
            for event in step.details.clients.iter().filter(|_| matches!(choice, Choice::Timer { .. })) {
                if let ClientEvent::Asked { call, node, operation, argument } = *event {
                    choices.push(Choice::Request { node, operation, argument, client: call.client() });
                    choices.push(Choice::Timer { node, timer: Cluster::REPLIES });
                }
            }
            choices.push(choice);
        }
        Some(choices)
    }

    /// Replaces the loads by those of their requests that the failure needs, if these are few. The current
    /// schedule must be minimal, and the result is minimal too.
    pub(super) fn unroll_loads(&mut self) {
        let Some(unrolled) = self.without_loads() else { return };
        if self.exhausted() || !self.fails(&Candidate::of(&items_of(&unrolled), Repair::InFront, usize::MAX))
        {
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
