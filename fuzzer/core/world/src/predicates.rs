//! Feeds the steps of a world to the lenses `predicates` and `branches`.

use crate::checker::Seen;
use crate::choice::Choice;
use crate::clients::{Answer, ClientEvent};
use crate::report::Report;
use crate::setup::SetupError;
use crate::system::System;
use misrule_models::predicates::{BRANCHES, Granularity, PredicateName, StepFacts, Tracker};
use misrule_models::{Key, Model, NodeId, Predicates, Replicas, model_lens_name};

impl<S: System> Seen<'_, S> {
    /// What predicates read of this step, if a node ran. The caller fills in `moved` and `got_stale`.
    #[inline]
    pub fn step_facts(&self, report: &Report) -> Option<StepFacts> {
        let mut step = StepFacts::default();
        (step.node, step.up, step.number) = (self.node?, self.up, self.links.links.step());
        step.sent_at = report.sent_at;
        step.sent_to = report.sent.last().map(|id| id.to);
        step.restarted = matches!(self.choice, Choice::Restart { .. });
        step.retried = matches!(self.choice, Choice::Retry { .. });
        step.answered = self
            .clients
            .iter()
            .any(|event| matches!(event, ClientEvent::Answered { answer, .. } if *answer != Answer::Failed));
        Some(step)
    }
}

/// The lenses that a follower makes of its model's predicates.
pub(crate) struct ModelCells<M: Model> {
    table: Predicates<M>,
    pub(crate) tracker: Tracker,
    /// Whether a checker ends each step with the implementation's replicas, which then stand in for the model's.
    is_lent: bool,
    /// Of the step that runs: the action predicates that held, and whether a message of an older term arrived.
    taken: u64,
    got_stale: bool,
}

impl<M: Model> ModelCells<M> {
    pub(crate) fn new() -> Self {
        Self {
            table: Predicates::declared(),
            tracker: Tracker::default(),
            is_lent: false,
            taken: 0,
            got_stale: false,
        }
    }

    /// Adds the lenses of predicates and branches among the campaign's.
    pub(crate) fn open(&mut self, lenses: &[String], is_lent: bool) -> Result<(), SetupError> {
        self.is_lent = is_lent;
        for (position, full) in (0..).zip(lenses) {
            match model_lens_name(full) {
                Some(BRANCHES) if self.computes(BRANCHES) => self.tracker.push_branches(position),
                Some(name) if self.computes(name) => {
                    let granularity = Granularity::parse(name, &self.names());
                    let error = |why| SetupError(format!("lens `{full}`: {why}"));
                    self.tracker.push(position, granularity.map_err(error)?);
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Whether it computes the lens with this name, which has no `@model`.
    fn computes(&self, name: &str) -> bool {
        self.is_lent && (Granularity::is_named(name) || name == BRANCHES) || self.table.has_lens(name)
    }

    pub(crate) fn names(&self) -> Vec<PredicateName> {
        self.table.names(self.is_lent)
    }

    #[inline]
    pub(crate) fn begin_step(&mut self) {
        (self.taken, self.got_stale) = (0, false);
    }

    /// Looks at an action of `node` that the model is about to take.
    #[inline]
    pub(crate) fn before(
        &mut self,
        (model, state): (&M, &M::State),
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
        self.got_stale |= !self.is_lent && self.tracker.has_predicates() && self.table.got_stale(state);
    }

    /// Reads a state that did not come from actions.
    pub(crate) fn load(&mut self, state: &M::State) {
        if let Some(log) = self.table.replicas(state).filter(|_| !self.is_lent) {
            self.tracker.load(log);
        }
    }

    /// Appends the keys of a step, unless the checker lends its replicas.
    #[inline]
    pub(crate) fn end_step<S: System>(
        &mut self,
        seen: &Seen<'_, S>,
        state: &M::State,
        moved: bool,
        report: &mut Report,
    ) {
        if self.is_lent || !self.tracker.has_predicates() {
            return;
        }
        let Some(mut step) = seen.step_facts(report) else { return };
        (step.moved, step.got_stale) = (moved, self.got_stale && step.sent_at.is_some());
        let own = self.table.with(state, self.taken);
        match self.table.replicas(state) {
            Some(log) => self.tracker.step_of_log(&step, log, &own, &mut report.keys),
            None => self.tracker.step(&step, &own, &mut report.keys),
        }
    }

    /// Appends the keys of a step with the implementation's replicas, which need no state of the model.
    #[inline]
    pub(crate) fn end_lent_step<V: Replicas>(
        &mut self,
        step: &StepFacts,
        log: &V,
        state: Option<&M::State>,
        keys: &mut Vec<Key>,
    ) {
        match state {
            _ if !self.tracker.has_predicates() => {}
            Some(state) => self.tracker.step_of_log(step, log, &self.table.with(state, self.taken), keys),
            None => self.tracker.step_of_log(step, log, &(), keys),
        }
    }
}
