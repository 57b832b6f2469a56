//! Feeds the steps of a world to the lenses `predicates` and `branches`.

use crate::adapter::setup::SetupError;
use crate::adapter::system::System;
use crate::checker::Seen;
use crate::report::Report;
use crate::schedule::choice::Choice;
use crate::state::clients::{Answer, ClientEvent};
use misrule_models::predicates::{BRANCHES, Granularity, PredicateName, StepFacts, Tracker};
use misrule_models::{Key, Model, NodeId, Predicates, Replicas, model_lens_name};

impl<S: System> Seen<'_, S> {
    /// The facts about this step that predicates read. `None` if no node ran. The caller fills in `moved` and
    /// `got_stale`.
    #[inline]
    pub fn step_facts(&self, report: &Report) -> Option<StepFacts> {
        let mut step = StepFacts::default();
        step.node = self.node?;
        step.up = self.up;
        step.number = self.links.links.step();
        step.sent_at = report.sent_at;
        step.sent_to = report.sent.last().map(|id| id.to);
        step.restarted = matches!(self.choice, Choice::Restart { .. });
        step.retried = matches!(self.choice, Choice::Retry { .. });
        step.answered = !self.clients.is_empty() && has_result(self.clients);
        Some(step)
    }
}

/// Whether a client got an answer other than a refusal.
fn has_result(events: &[ClientEvent]) -> bool {
    events
        .iter()
        .any(|event| matches!(event, ClientEvent::Answered { answer, .. } if *answer != Answer::Failed))
}

/// Adds the campaign's predicate and branch lenses to the tracker. `has_lens` and `names` describe the
/// model's predicates.
fn add_lenses(
    tracker: &mut Tracker,
    lenses: &[String],
    uses_impl_replicas: bool,
    has_lens: &dyn Fn(&str) -> bool,
    names: &dyn Fn() -> Vec<PredicateName>,
) -> Result<(), SetupError> {
    for (position, full) in (0..).zip(lenses) {
        let Some(name) = model_lens_name(full) else { continue };
        // A checker's replicas bring the predicates of a log, even if the model declares none.
        let comes_with_replicas = uses_impl_replicas && (Granularity::is_named(name) || name == BRANCHES);
        if !comes_with_replicas && !has_lens(name) {
            continue;
        }
        if name == BRANCHES {
            tracker.push_branches(position);
        } else {
            let error = |why| SetupError(format!("lens `{full}`: {why}"));
            tracker.push(position, Granularity::parse(name, &names()).map_err(error)?);
        }
    }
    Ok(())
}

/// Computes the coverage that a follower derives from its model's predicates.
pub(crate) struct PredicateCoverage<M: Model> {
    table: Predicates<M>,
    pub(crate) tracker: Tracker,
    /// Whether a checker ends each step with the implementation's replicas, which then stand in for the
    /// model's.
    uses_impl_replicas: bool,
    /// Bit set of the action predicates that held in this step.
    taken: u64,
    /// Whether a message of an older term arrived in this step.
    got_stale: bool,
}

impl<M: Model> PredicateCoverage<M> {
    pub(crate) fn new() -> Self {
        Self {
            table: Predicates::declared(),
            tracker: Tracker::default(),
            uses_impl_replicas: false,
            taken: 0,
            got_stale: false,
        }
    }

    /// Adds the lenses of predicates and branches among the campaign's.
    pub(crate) fn open(&mut self, lenses: &[String], uses_impl_replicas: bool) -> Result<(), SetupError> {
        self.uses_impl_replicas = uses_impl_replicas;
        let has_lens = |name: &str| self.table.has_lens(name);
        let names = || self.table.names(uses_impl_replicas);
        add_lenses(&mut self.tracker, lenses, uses_impl_replicas, &has_lens, &names)
    }

    pub(crate) fn names(&self) -> Vec<PredicateName> {
        self.table.names(self.uses_impl_replicas)
    }

    #[inline]
    pub(crate) fn begin_step(&mut self) {
        self.taken = 0;
        self.got_stale = false;
    }

    /// Looks at an action of `node` that the model is about to take.
    #[inline]
    pub(crate) fn before(
        &mut self,
        model: &M,
        state: &M::State,
        node: NodeId,
        action: &M::Action,
        keys: &mut Vec<Key>,
    ) {
        if self.tracker.has_predicates() {
            self.taken |= self.table.taken(state, action);
        }
        if self.tracker.has_branches() {
            self.tracker.branch(node, model.transition(action), self.table.branch_of(state, action), keys);
        }
    }

    /// Looks at the state that an action made.
    #[inline]
    pub(crate) fn after(&mut self, state: &M::State) {
        self.got_stale |=
            !self.uses_impl_replicas && self.tracker.has_predicates() && self.table.got_stale(state);
    }

    /// Reads a state that did not come from actions.
    pub(crate) fn load(&mut self, state: &M::State) {
        if let Some(log) = self.table.replicas(state).filter(|_| !self.uses_impl_replicas) {
            self.tracker.load(log);
        }
    }

    /// Appends the keys of a step, unless the checker supplies the implementation's replicas.
    #[inline]
    pub(crate) fn end_step<S: System>(
        &mut self,
        seen: &Seen<'_, S>,
        state: &M::State,
        moved: bool,
        report: &mut Report,
    ) {
        if self.uses_impl_replicas || !self.tracker.has_predicates() {
            return;
        }
        let Some(mut step) = seen.step_facts(report) else { return };
        step.moved = moved;
        // Only a step about a message can have got a stale one.
        step.got_stale = self.got_stale && step.sent_at.is_some();
        let own = self.table.with(state, self.taken);
        match self.table.replicas(state) {
            Some(log) => self.tracker.step_of_log(&step, log, &own, &mut report.keys),
            None => self.tracker.step(&step, &own, &mut report.keys),
        }
    }

    /// Appends the keys of a step with the implementation's replicas, which need no state of the model.
    #[inline]
    pub(crate) fn end_step_with_replicas<V: Replicas>(
        &mut self,
        step: &StepFacts,
        log: &V,
        state: Option<&M::State>,
        keys: &mut Vec<Key>,
    ) {
        if !self.tracker.has_predicates() {
            return;
        }
        match state {
            Some(state) => self.tracker.step_of_log(step, log, &self.table.with(state, self.taken), keys),
            None => self.tracker.step_of_log(step, log, &(), keys),
        }
    }
}
