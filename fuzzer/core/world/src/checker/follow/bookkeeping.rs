//! The part of a follower that depends on neither the system nor the model, and so is compiled once.

use crate::checker::stale::StaleViews;
use crate::report::counts::Tally;
use crate::report::{Report, Violation, step_goals};
use misrule_models::{NodeId, Outcomes};
use std::fmt::Debug;

/// A follower's counts, and its state in the current execution.
#[derive(Default)]
pub(super) struct Bookkeeping {
    /// Counted over all executions.
    pub(super) tally: Tally,
    pub(super) execution: ExecutionState,
}

/// The part of the bookkeeping that belongs to one execution, and so goes into snapshots.
#[derive(Default)]
pub(super) struct ExecutionState {
    /// Bit set of the nodes that stopped at a crash point and have not started again.
    cut_short: u64,
    pub(super) stale: StaleViews,
    /// Whether the model has lost track of the implementation. It follows no later step.
    pub(super) has_stopped: bool,
    /// For each `sometimes` property, whether this execution has reached it.
    pub(super) reached: Vec<bool>,
    /// For each of them that a scenario names, whether it holds now.
    pub(super) holding: Vec<bool>,
}
crate::clone_in_place!(ExecutionState { cut_short, stale, has_stopped, reached, holding });

impl Bookkeeping {
    /// Adds a `sometimes` property. They are numbered in this order.
    pub(super) fn declare_goal(&mut self, name: &'static str) {
        self.tally.sometimes.push((name, 0));
        self.execution.reached.push(false);
        self.execution.holding.push(false);
    }

    pub(super) fn reset(&mut self) {
        self.execution.cut_short = 0;
        self.execution.stale = StaleViews::default();
        self.execution.has_stopped = false;
        self.execution.reached.fill(false);
        self.execution.holding.fill(false);
    }

    /// Notes a step. Returns whether it starts a node that had stopped in the middle of a call.
    #[inline]
    pub(super) fn resumes(&mut self, node: Option<NodeId>, died: bool, up: u64) -> bool {
        let Some(node) = node else { return false };
        let bit = 1 << node;
        let was_cut_short = self.execution.cut_short & bit != 0;
        if died {
            self.execution.cut_short |= bit;
        } else if up & bit != 0 {
            self.execution.cut_short &= !bit;
        }
        was_cut_short && !died
    }

    pub(super) fn count_deviation(&mut self, name: &'static str) {
        match self.tally.deviations.iter_mut().find(|(known, _)| *known == name) {
            Some((_, count)) => *count += 1,
            None => self.tally.deviations.push((name, 1)),
        }
    }

    pub(super) fn reach_goal(&mut self, number: usize, name: &'static str) {
        debug_assert!(!self.execution.reached[number], "a goal counts once per execution");
        self.execution.reached[number] = true;
        step_goals::model_reaches(name);
        self.tally.sometimes[number].1 += 1;
    }

    /// The tally, with the counts that the model's walk keeps.
    pub(super) fn tally_with(
        &self,
        events: Outcomes,
        transitions: &mut dyn Iterator<Item = (&'static str, u64)>,
    ) -> Tally {
        Tally { events, transitions: transitions.collect(), ..self.tally.clone() }
    }
}

/// `action` is `None` if the model refused another kind of event.
#[cold]
pub(super) fn report_refusal(action: Option<&dyn Debug>, reason: &str, report: &mut Report) {
    let text = match action {
        Some(action) => format!("the model refuses {action:?}: {reason}"),
        None => format!("the model refuses an event: {reason}"),
    };
    report.object(Violation::new("model", kebab(reason), text));
}

#[cold]
pub(super) fn report_difference(difference: &str, report: &mut Report) {
    // Only the variable's name enters the fingerprint. The rest holds values.
    let variable = difference.split(':').next().unwrap_or_default();
    let text = format!("model and implementation differ in {difference}");
    report.object(Violation::new("conformance", kebab(variable), text));
}

#[cold]
pub(super) fn report_property(name: &'static str, report: &mut Report) {
    // This is set even if another failure came first, because it decides that failure's cause.
    report.model_property = Some(name);
    let text = format!("the model's property {name} does not hold");
    report.violation.get_or_insert(Violation::new("model-property", name, text));
}

/// Turns a phrase into a property name.
fn kebab(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_ascii_lowercase).collect::<Vec<_>>().join("-")
}
