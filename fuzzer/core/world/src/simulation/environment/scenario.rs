//! Shows each step to the matcher of a [scenario](crate::scenario).
//!
//! A scenario watches only executions that compute coverage, since its predicates are those of a lens. It
//! does not watch a liveness phase.

use super::{Environment, StepData};
use crate::report::log;
use crate::scenario::{Chosen, Course, Matcher, Scenario, Subject, marks};
use crate::schedule::choice::Choice;
use crate::support::bit_set::bits;
use misrule_models::NodeId;
use misrule_models::predicates::PredicateName;
use std::sync::Arc;

/// The scenario of a world.
pub(crate) struct Watching {
    scenario: Arc<Scenario>,
    /// The predicates of the world, in the order of their bits.
    predicates: Vec<PredicateName>,
    /// The scenario's goals that the checker counts itself, with their counts before the step. `None` until
    /// the checker has been asked.
    tallied: Option<Vec<(&'static str, u64)>>,
}

impl Watching {
    pub(crate) fn new(scenario: Arc<Scenario>, predicates: Vec<PredicateName>) -> Self {
        Self { scenario, predicates, tallied: None }
    }

    /// A checker tells of its own goals only by their counts, so each shows at most once in an execution.
    fn mark_tallied(&mut self, data: &dyn StepData, is_first: bool) {
        if self.tallied.as_ref().is_some_and(Vec::is_empty) {
            return;
        }
        let mut now = data.tally().sometimes;
        now.retain(|(name, _)| marks::wants_goal(name));
        // Executions that no scenario has watched may have raised the counts.
        for ((name, count), (_, before)) in
            now.iter().zip(self.tallied.iter().flatten()).filter(|_| !is_first)
        {
            if count > before {
                marks::goal_unless_heard(name);
            }
        }
        self.tallied = Some(now);
    }
}

impl Environment {
    /// Starts to collect the marks of a step, or discards those of a step that was skipped.
    #[cold]
    pub(super) fn begin_marks(&self) {
        match &self.watching {
            Some(watching) if self.watch.keys && self.recovery.is_none() => {
                marks::begin(Arc::clone(&watching.scenario));
            }
            _ => drop(marks::take()),
        }
    }

    #[cold]
    pub(super) fn match_step(&mut self, data: &dyn StepData, ran: Option<NodeId>, is_first: bool) {
        self.watching.iter_mut().for_each(|watching| watching.mark_tallied(data, is_first));
        let Some(watching) = self.watching.as_ref().filter(|_| self.recovery.is_none()) else {
            return drop(marks::take());
        };
        if let Some(choice) = self.enabled.last().choice.filter(|_| !is_first) {
            self.mark_choice(choice, ran);
        }
        // A step that runs no node changes no state, and must not repeat the predicates of the step before.
        if is_first || ran.is_some() {
            self.mark_state(watching, data);
        }
        let Some(marks) = marks::take() else { return };
        let matcher = &mut self.enabled.scenario;
        let matcher = matcher.get_or_insert_with(|| Matcher::new(Arc::clone(&watching.scenario)).into());
        let before = matcher.matched();
        matcher.advance(marks, ran);
        for stage in before..matcher.matched() {
            log::line(format_args!("matched stage {}: {}", stage + 1, watching.scenario.text(stage)));
        }
    }

    fn mark_choice(&self, choice: Choice, ran: Option<NodeId>) {
        // Crashes, disk faults and failpoints are marked when they take effect.
        if let Some(chosen) = Chosen::of(choice, &self.vocabulary).filter(|it| it.subject.is_whole_step()) {
            marks::choice(&chosen);
        }
        // A wait runs all nodes, whichever it names.
        if let Some(node) = ran.filter(|_| !self.enabled.capabilities().is_wait(choice)) {
            marks::choice(&Chosen { subject: Subject::Step, name: "", node, peer: None, argument: 0 });
        }
    }

    fn mark_state(&self, Watching { scenario, predicates, .. }: &Watching, data: &dyn StepData) {
        let has_fields = scenario.subjects().iter().any(|subject| matches!(subject, Subject::Field(..)));
        let has_predicates =
            scenario.subjects().iter().any(|subject| matches!(subject, Subject::Predicate(_)));
        for node in bits(self.enabled.up) {
            if has_fields {
                // The view of a server has the node's name before each field.
                let prefix = self.vocabulary.numbering.name(node) + ".";
                data.view_fields(node, &mut |name, value| {
                    marks::field(name.strip_prefix(&prefix).unwrap_or(name), value, node);
                });
            }
            if has_predicates && let Some(holding) = data.tracker().and_then(|it| it.holding(node)) {
                let bit = |name: &str| predicates.iter().position(|known| known.name == name);
                marks::predicates(
                    &|name| bit(name).is_some_and(|at| holding.predicates >> at & 1 != 0),
                    node,
                );
            }
        }
        if let Course::Behavior(behavior) = &scenario.course
            && let Some(fields) = &behavior.fields
        {
            // A model that has lost track of the implementation shows no field.
            let mut parts = None;
            data.model_fields(&mut |name, value| {
                fields.add(parts.get_or_insert_with(|| vec![0; behavior.parts()]), name, value);
            });
            marks::states(Vec::from_iter(parts));
        }
    }
}
