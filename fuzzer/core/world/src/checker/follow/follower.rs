//! Steps a model along with the system.

use super::bookkeeping::{self, Bookkeeping, ExecutionState};
use super::{CRASH_POINT, LACKS_PROJECTION, Mapping};
use crate::adapter::setup::{Setup, SetupError};
use crate::adapter::system::System;
use crate::checker::predicates::PredicateCoverage;
use crate::checker::{Checker, Seen};
use crate::report::Report;
use crate::report::counts::Tally;
use crate::scenario::marks;
use crate::schedule::choice::Choice;
use misrule_models::predicates::{PredicateName, StepFacts, Tracker};
use misrule_models::{Event, Fields, Key, Kind, LensSet, Model, NodeId, Position, Replicas, Walk, Walked};
use std::any::Any;
use std::fmt::{Debug, Display};

/// The deviation that is counted when a model that only [guides](Mapping::judges) differs from the
/// implementation.
const DIFFERS: &str = "the implementation differs from a model that only guides";

/// This deviation and the next stop the model for the rest of an execution.
const STOPPED: &str = "the model objects while a node is stopped in the middle of a call";
const UNREADABLE: &str = "the views do not show the state that the model must go on from";

/// Checks a system against a model, and makes coverage points from the model's state.
/// [`Target::model`](crate::Target::model) makes one. A checker can also hold its own.
pub struct Follower<S: System, M: Mapping<S>> {
    mapping: M,
    /// Copies the mapping for a snapshot.
    fork: fn(&M) -> Option<M>,
    /// Whether the model runs in this execution.
    is_watched: bool,
    walk: Walk<M::Model>,
    lenses: LensSet<<M::Model as Model>::State>,
    coverage: PredicateCoverage<M::Model>,
    events: Vec<Event<<M::Model as Model>::Action>>,
    bookkeeping: Bookkeeping,
}

/// A follower's state in one execution, for the snapshot of its checker.
pub struct Followed<M, State> {
    mapping: M,
    walk: Position<State>,
    tracker: Tracker,
    execution: ExecutionState,
}

impl<S: System, M: Mapping<S> + Clone> Follower<S, M> {
    /// Copies the follower's state in this execution.
    pub fn save(&self) -> Followed<M, <M::Model as Model>::State> {
        self.saved(self.mapping.clone())
    }

    /// Restores what [`save`](Self::save) returned.
    pub fn load(&mut self, saved: &Followed<M, <M::Model as Model>::State>) {
        self.mapping.clone_from(&saved.mapping);
        self.restore(saved);
    }

    /// Copies the mapping by `Clone`, not by [`Mapping::fork`].
    pub(crate) fn cloning(self) -> Self {
        Self { fork: |mapping| Some(mapping.clone()), ..self }
    }
}

impl<S: System, M: Mapping<S>> Checker<S> for Follower<S, M> {
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        Follower::reset(self, seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        Follower::after(self, seen, report);
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        // A snapshot without the model is never restored into an execution with it.
        if !self.is_watched {
            return Some(Box::new(()));
        }
        let mapping = (self.fork)(&self.mapping);
        // A mapping without fields has nothing to copy, so it needs no `fork`.
        if mapping.is_none() && size_of::<M>() > 0 {
            return None;
        }
        Some(Box::new(self.saved(mapping)))
    }

    fn load(&mut self, saved: &dyn Any) {
        let saved = saved.downcast_ref::<Followed<Option<M>, <M::Model as Model>::State>>();
        self.is_watched = saved.is_some();
        if let Some(saved) = saved {
            if let Some(mapping) = saved.mapping.as_ref().and_then(self.fork) {
                self.mapping = mapping;
            }
            self.restore(saved);
        }
    }

    fn tally(&self) -> Tally {
        Follower::tally(self)
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        self.fields(visit);
    }

    fn tracker(&self) -> Option<&Tracker> {
        Some(&self.coverage.tracker).filter(|tracker| tracker.has_predicates())
    }
}

impl<S: System, M: Mapping<S>> Follower<S, M> {
    /// Makes a follower. The `lenses` read the model's state.
    ///
    /// # Panics
    /// If the model has no initial state.
    pub fn new(model: M::Model, mapping: M, lenses: LensSet<<M::Model as Model>::State>) -> Self {
        let walk = Walk::new(model);
        let mut bookkeeping = Bookkeeping::default();
        for property in walk.model().properties() {
            if property.kind == Kind::Sometimes && mapping.judges() {
                bookkeeping.declare_goal(property.name);
            }
        }
        Self {
            mapping,
            fork: M::fork,
            is_watched: false,
            walk,
            lenses,
            coverage: PredicateCoverage::new(),
            events: Vec::new(),
            bookkeeping,
        }
    }

    /// Also computes the lenses `predicates@model` and `branches@model`, if the setup asks for them and the
    /// model has them.
    ///
    /// # Errors
    /// A lens picks predicates that the model lacks.
    pub fn with_predicates(mut self, setup: &Setup) -> Result<Self, SetupError> {
        self.coverage.open(&setup.lenses, false)?;
        Ok(self)
    }

    /// Like [`with_predicates`](Self::with_predicates), inside a checker that sees the implementation as a
    /// replicated log. The predicates of a log then read the checker's replicas, and the model adds its own.
    /// The checker calls [`load_replicas`](Self::load_replicas) after `reset`, and
    /// [`step_of_replicas`](Self::step_of_replicas) after `after`.
    ///
    /// # Errors
    /// A lens picks predicates that do not exist.
    pub fn with_replicas(mut self, setup: &Setup) -> Result<Self, SetupError> {
        self.coverage.open(&setup.lenses, true)?;
        Ok(self)
    }

    /// Reads the implementation's replicas at the start of an execution.
    pub fn load_replicas(&mut self, replicas: &impl Replicas) {
        self.coverage.tracker.load(replicas);
    }

    /// Appends the keys of `predicates@model` for a step that the model has followed.
    #[inline]
    pub fn step_of_replicas(&mut self, step: &StepFacts, replicas: &impl Replicas, keys: &mut Vec<Key>) {
        self.coverage.end_step_with_replicas(step, replicas, self.walk.state(), keys);
    }

    /// The predicates that `predicates@model` picks from.
    pub fn predicates(&self) -> Vec<PredicateName> {
        self.coverage.names()
    }

    fn saved<T>(&self, mapping: T) -> Followed<T, <M::Model as Model>::State> {
        let walk = self.walk.position();
        let tracker = self.coverage.tracker.clone();
        Followed { mapping, walk, tracker, execution: self.bookkeeping.execution.clone() }
    }

    /// Restores all but the mapping.
    fn restore<T>(&mut self, saved: &Followed<T, <M::Model as Model>::State>) {
        self.walk.go_to(&saved.walk);
        self.coverage.tracker.clone_from(&saved.tracker);
        self.bookkeeping.execution.clone_from(&saved.execution);
    }

    /// Begins an execution. Call it from the checker's `reset`.
    pub fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.is_watched = self.runs(seen);
        if self.is_watched {
            self.walk.reset();
            self.mapping.reset(seen);
            self.bookkeeping.reset();
            self.coverage.tracker.reset(seen.views.len());
            self.load_cells(seen);
            self.inspect(seen, true, true, report);
        }
    }

    /// Follows one step. Call it from the checker's `after`, even if another checker has failed: the model's
    /// verdict decides that failure's cause. It does nothing in an execution that runs without the model.
    #[inline]
    pub fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        if !self.runs(seen) {
            return;
        }
        self.bookkeeping.tally.steps_followed += 1;
        if self.bookkeeping.execution.has_stopped {
            return;
        }
        let is_unsure = self.bookkeeping.execution.stale.any_after(seen) && report.violation.is_none();
        self.step(seen, report);
        if is_unsure && report.violation.take().is_some() {
            report.model_property = None;
            self.stop(STOPPED);
        }
    }

    fn stop(&mut self, deviation: &'static str) {
        self.bookkeeping.execution.has_stopped = true;
        self.bookkeeping.count_deviation(deviation);
        self.coverage.begin_step();
    }

    #[inline]
    fn runs(&self, seen: &Seen<'_, S>) -> bool {
        seen.watch.model && (seen.watch.keys || self.mapping.judges())
    }

    fn step(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.mapping.recycle(&mut self.events);
        self.mapping.events(seen, &mut self.events);
        // No action of the model describes a partial call, nor a start from the disk that it left.
        let is_plain_crash = seen.died && self.mapping.crashed_without_effect(seen);
        let resumes = !is_plain_crash && self.bookkeeping.resumes(seen.node, seen.died, seen.up);
        let died_starting = seen.died && matches!(seen.choice, Choice::Restart { .. });
        if resumes || died_starting {
            self.mapping.recycle(&mut self.events);
        }
        if resumes {
            self.events.push(Event::Deviation(CRASH_POINT));
        }
        // If the model knew its state until here, it is still right about the other nodes.
        let only = if resumes && self.walk.state().is_some() { seen.node } else { None };
        let watched = if seen.watch.keys { seen.node } else { None };
        self.coverage.begin_step();
        if !self.follow(watched, report) {
            return;
        }
        let lost = self.walk.lost();
        if lost {
            if !self.project(seen, only) {
                return;
            }
        } else {
            self.bookkeeping.tally.steps_walked += 1;
        }
        let moved = lost || self.events.iter().any(|event| matches!(event, Event::Action(_)));
        let is_described = !resumes && !seen.died;
        self.inspect(seen, moved, is_described, report);
    }

    /// Rebuilds the model's state from the views. If they do not show enough, stops and returns false.
    fn project(&mut self, seen: &Seen<'_, S>, only: Option<NodeId>) -> bool {
        self.walk.resync(|state| self.mapping.project(seen, state, only));
        let has_projected = !LACKS_PROJECTION.take() && self.mapping.has_projected();
        if has_projected {
            self.load_cells(seen);
        } else {
            self.stop(UNREADABLE);
        }
        has_projected
    }

    /// Lets the predicates read a state that did not come from actions.
    fn load_cells(&mut self, seen: &Seen<'_, S>) {
        if let Some(state) = self.walk.state().filter(|_| seen.watch.keys) {
            self.coverage.load(state);
        }
    }

    /// Takes the events through the model. Returns false if it refuses one and that is a failure. `watched`
    /// is the node that ran, if lenses make keys.
    fn follow(&mut self, watched: Option<NodeId>, report: &mut Report) -> bool {
        for event in &self.events {
            if let Event::Deviation(name) = event {
                self.bookkeeping.count_deviation(name);
            }
            let action = if let Event::Action(action) = event { Some(action) } else { None };
            if let (Some(node), Some(action), Some(state)) = (watched, action, self.walk.state()) {
                self.coverage.before(self.walk.model(), state, node, action, &mut report.keys);
                self.lenses.action_keys(state, action, &mut report.keys);
            }
            if let Some(action) = action.filter(|_| marks::is_on()) {
                let model = self.walk.model();
                marks::action(model.transitions().get(model.transition(action)).copied(), action);
            }
            if let Walked::Refused(refusal) = self.walk.follow(event) {
                // The walk is lost, so the step ends with a projection.
                if !self.mapping.judges() {
                    break;
                }
                bookkeeping::report_refusal(action.map(|action| action as &dyn Debug), refusal.0, report);
                return false;
            }
            if let (Some(_), Some(_), Some(state)) = (watched, action, self.walk.state()) {
                self.coverage.after(state);
            }
        }
        true
    }

    /// Checks the model's state. Properties are skipped if the state is unchanged. The comparison with the
    /// implementation is skipped unless the events describe the whole step.
    fn inspect(&mut self, seen: &Seen<'_, S>, moved: bool, is_described: bool, report: &mut Report) {
        // Narrowing several candidates down to one yields a state that no property has seen.
        let moved = moved || self.walk.candidates().len() > 1;
        let mut difference = None;
        let agrees = self.walk.narrow(|state| {
            if is_described {
                difference = self.mapping.compare(seen, state, seen.watch.conformance);
            }
            difference.is_none()
        });
        let judges = self.mapping.judges();
        if !agrees && !judges {
            if !self.project(seen, None) {
                return;
            }
            self.bookkeeping.count_deviation(DIFFERS);
        } else if !agrees && let Some(difference) = difference {
            return bookkeeping::report_difference(&difference, report);
        }
        let Some(state) = self.walk.state() else { return };
        let model = self.walk.model();
        let properties = if moved && judges { model.properties() } else { &[] };
        let mut goal = 0;
        for property in properties {
            match property.kind {
                Kind::Always => {
                    if !(property.holds)(model, state) {
                        bookkeeping::report_property(property.name, report);
                    }
                }
                Kind::Sometimes => {
                    if !self.bookkeeping.execution.reached[goal] && (property.holds)(model, state) {
                        self.bookkeeping.reach_goal(goal, property.name);
                    }
                    // For a scenario, a goal happens each time that it becomes true.
                    if marks::wants_goal(property.name) {
                        let holds = (property.holds)(model, state);
                        if !std::mem::replace(&mut self.bookkeeping.execution.holding[goal], holds) && holds {
                            marks::goal(property.name, None);
                        }
                    }
                    goal += 1;
                }
            }
        }
        if seen.watch.keys && seen.touched != 0 {
            self.lenses.keys(state, seen.touched, &mut report.keys);
            self.coverage.end_step(seen, state, moved, report);
        }
    }

    /// The model's state, or `None` while it is lost or ambiguous.
    pub fn state(&self) -> Option<&<M::Model as Model>::State> {
        self.walk.state()
    }

    /// Shows the model's state.
    pub fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        if let Some(state) = self.walk.state() {
            state.fields(visit);
        }
    }

    /// The counts over all executions.
    pub fn tally(&self) -> Tally {
        self.bookkeeping.tally_with(*self.walk.outcomes(), &mut self.walk.taken())
    }
}
