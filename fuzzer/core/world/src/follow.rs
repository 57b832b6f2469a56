//! Joins a model to a world: a mapping turns steps into actions, and the model follows.

use crate::checker::{Checker, Seen};
use crate::choice::Choice;
use crate::predicates::ModelCells;
use crate::report::{Report, Violation};
use crate::setup::{Setup, SetupError};
use crate::system::System;
use crate::tally::Tally;
use misrule_models::predicates::{PredicateName, StepFacts, Tracker};
use misrule_models::{Event, Fields, Key, Kind, LensSet, Model, NodeId, Position, Replicas, Walk, Walked};
use std::any::Any;
use std::fmt::{Debug, Display};

/// A refinement mapping: translates steps of a system into actions of a model.
pub trait Mapping<S: System>: 'static {
    /// The model.
    type Model: Model;

    /// A new execution: all nodes have started. A mapping that remembers views takes them here.
    fn reset(&mut self, _seen: &Seen<'_, S>) {}

    /// Appends the step's events, in order. For a step that the model does not describe, append nothing or an
    /// [`Event::Ignored`].
    ///
    /// If the node [died](Seen::died) at a crash point, append the model's actions for a crash before the call; nothing if the
    /// call was a start. The node's next start is the deviation [`CRASH_POINT`], and its events are discarded.
    fn events(&mut self, seen: &Seen<'_, S>, out: &mut Vec<Event<<Self::Model as Model>::Action>>);

    /// Clears the events of the last step. Override it to reuse their memory.
    fn recycle(&mut self, events: &mut Vec<Event<<Self::Model as Model>::Action>>) {
        events.clear();
    }

    /// Sets the model's state from the views, after any event but an action or [`Event::Ignored`]. After a [`CRASH_POINT`],
    /// `only` is the restarted node; the model's state of the other nodes is still right and can stay.
    fn project(&self, seen: &Seen<'_, S>, state: &mut <Self::Model as Model>::State, only: Option<NodeId>);

    /// Describes the first difference between the model's state and the implementation, as `VARIABLE: TEXT`; [`differ`] writes
    /// that. The part before the colon becomes the failure's property and enters its fingerprint, so keep values out of it.
    ///
    /// With `full`, compare every variable that the views show. Otherwise compare only what the model's verdicts depend on,
    /// such as the messages sent in this step. The default compares nothing.
    fn compare(
        &self,
        _seen: &Seen<'_, S>,
        _state: &<Self::Model as Model>::State,
        _full: bool,
    ) -> Option<String> {
        None
    }

    /// A copy for snapshots, usually `Some(self.clone())`. Only a [`Follower`] inside a checker needs it, and only if the mapping
    /// has fields: without a copy, executions that run the model are replayed instead of saved.
    /// [`Target::model`](crate::Target::model) clones the mapping itself.
    fn fork(&self) -> Option<Self>
    where
        Self: Sized,
    {
        None
    }

    /// Whether the model's objections are failures. If not, the model only guides: it runs only in executions that make keys,
    /// its properties are not checked, and after a refusal or a difference it continues from
    /// [`project`](Self::project).
    fn judges(&self) -> bool {
        true
    }
}

/// The result of [`Mapping::compare`] for one variable of a node. `theirs` is the implementation's value, `ours` the model's.
pub fn differ<T: PartialEq + Debug>(node: NodeId, variable: &str, theirs: &T, ours: &T) -> Option<String> {
    let text = || format!("{variable}: n{} has {theirs:?}, the model {ours:?}", node + 1);
    (theirs != ours).then(text)
}

/// The deviation that every follower declares: a node starts after it crashed in the middle of a call. No model action
/// describes a partial call, so the model continues from the node's view.
pub const CRASH_POINT: &str = "a node starts after it stopped in the middle of a call";

/// The deviation that is counted when a model that only [guides](Mapping::judges) differs from the implementation.
const DIFFERS: &str = "the implementation differs from a model that only guides";

/// Checks a system against a model: refusals, differences, properties, keys. [`Target::model`](crate::Target::model) makes one;
/// a checker can also hold its own.
pub struct Follower<S: System, M: Mapping<S>> {
    mapping: M,
    /// Copies the mapping for a snapshot.
    fork: fn(&M) -> Option<M>,
    /// Whether the model runs in this execution.
    is_watched: bool,
    walk: Walk<M::Model>,
    lenses: LensSet<<M::Model as Model>::State>,
    cells: ModelCells<M::Model>,
    events: Vec<Event<<M::Model as Model>::Action>>,
    tally: Tally,
    /// Bit set of nodes that stopped at a crash point and have not started again.
    cut_short: u64,
    /// For each `sometimes` property, whether this execution has seen it.
    seen_now: Vec<bool>,
}

/// What a follower remembers of an execution, for the snapshot of its checker.
pub struct Followed<M, State> {
    mapping: M,
    walk: Position<State>,
    tracker: Tracker,
    cut_short: u64,
    seen_now: Vec<bool>,
}

impl<S: System, M: Mapping<S> + Clone> Follower<S, M> {
    /// A copy of what it remembers of the execution.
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

    fn save(&self) -> Option<Box<dyn Any>> {
        // A snapshot without the model is never restored into an execution with it.
        if !self.is_watched {
            return Some(Box::new(()));
        }
        let mapping = (self.fork)(&self.mapping);
        (mapping.is_some() || size_of::<M>() == 0).then(|| Box::new(self.saved(mapping)) as Box<dyn Any>)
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
}

impl<S: System, M: Mapping<S>> Follower<S, M> {
    /// A follower of `model` through `mapping` with lenses over the model's state.
    ///
    /// # Panics
    /// When the model has no initial state: an error of the model.
    pub fn new(model: M::Model, mapping: M, lenses: LensSet<<M::Model as Model>::State>) -> Self {
        let walk = Walk::new(model);
        let sometimes =
            walk.model().properties().iter().filter(|p| p.kind == Kind::Sometimes && mapping.judges());
        let tally = Tally { sometimes: sometimes.map(|p| (p.name, 0)).collect(), ..Tally::default() };
        let seen_now = vec![false; tally.sometimes.len()];
        Self {
            mapping,
            fork: M::fork,
            is_watched: false,
            walk,
            lenses,
            cells: ModelCells::new(),
            events: Vec::new(),
            tally,
            cut_short: 0,
            seen_now,
        }
    }

    /// Also computes the lenses `predicates@model` and `branches@model`, if the setup asks for them and the model has them.
    ///
    /// # Errors
    /// A lens picks predicates that the model lacks.
    pub fn with_predicates(mut self, setup: &Setup) -> Result<Self, SetupError> {
        self.cells.open(&setup.lenses, false).map(|()| self)
    }

    /// Like [`with_predicates`](Self::with_predicates), inside a checker that sees the implementation as a replicated log. The
    /// predicates of a log then read the checker's replicas, and the model adds its own. The checker calls
    /// [`load_replicas`](Self::load_replicas) after `reset`, and [`step_of_replicas`](Self::step_of_replicas) after `after`.
    ///
    /// # Errors
    /// A lens picks predicates that do not exist.
    pub fn with_replicas(mut self, setup: &Setup) -> Result<Self, SetupError> {
        self.cells.open(&setup.lenses, true).map(|()| self)
    }

    /// Reads the implementation's replicas at the start of an execution.
    pub fn load_replicas(&mut self, replicas: &impl Replicas) {
        self.cells.tracker.load(replicas);
    }

    /// Appends the keys of `predicates@model` for a step that the model has followed.
    #[inline]
    pub fn step_of_replicas(&mut self, step: &StepFacts, replicas: &impl Replicas, keys: &mut Vec<Key>) {
        self.cells.end_lent_step(step, replicas, self.walk.state(), keys);
    }

    /// The predicates that `predicates@model` picks from.
    pub fn predicates(&self) -> Vec<PredicateName> {
        self.cells.names()
    }

    fn saved<T>(&self, mapping: T) -> Followed<T, <M::Model as Model>::State> {
        let (walk, seen_now) = (self.walk.position(), self.seen_now.clone());
        let tracker = self.cells.tracker.clone();
        Followed { mapping, walk, tracker, cut_short: self.cut_short, seen_now }
    }

    /// Restores all but the mapping.
    fn restore<T>(&mut self, saved: &Followed<T, <M::Model as Model>::State>) {
        self.walk.go_to(&saved.walk);
        self.cells.tracker.clone_from(&saved.tracker);
        self.cut_short = saved.cut_short;
        self.seen_now.clone_from(&saved.seen_now);
    }

    /// A new execution. Call it from the checker's `reset`.
    pub fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.is_watched = self.runs(seen);
        if self.is_watched {
            self.walk.reset();
            self.mapping.reset(seen);
            self.cut_short = 0;
            self.seen_now.fill(false);
            self.cells.tracker.reset(seen.views.len());
            self.load_cells(seen);
            self.inspect(seen, true, true, report);
        }
    }

    /// Follows one step. Call it from the checker's `after`, also when another checker has failed, so that a
    /// failure can be classified; it does nothing where the watch does not ask for the model.
    #[inline]
    pub fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        if self.runs(seen) {
            self.step(seen, report);
        }
    }

    #[inline]
    fn runs(&self, seen: &Seen<'_, S>) -> bool {
        seen.watch.model && (seen.watch.keys || self.mapping.judges())
    }

    fn step(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.tally.steps_followed += 1;
        self.mapping.recycle(&mut self.events);
        self.mapping.events(seen, &mut self.events);
        let resumes = self.resumes(seen);
        let starts = matches!(seen.choice, Choice::Restart { .. });
        if resumes || seen.died && starts {
            self.mapping.recycle(&mut self.events);
        }
        if resumes {
            self.events.push(Event::Deviation(CRASH_POINT));
        }
        let only = seen.node.filter(|_| resumes && self.walk.state().is_some());
        self.cells.begin_step();
        if !self.follow(seen.node.filter(|_| seen.watch.keys), report) {
            return;
        }
        let lost = self.walk.lost();
        if lost {
            self.walk.resync(|state| self.mapping.project(seen, state, only));
            self.load_cells(seen);
        } else {
            self.tally.steps_walked += 1;
        }
        let moved = lost || self.events.iter().any(|event| matches!(event, Event::Action(_)));
        self.inspect(seen, moved, !(resumes || seen.died), report);
    }

    /// Lets the predicates read a state that did not come from actions.
    fn load_cells(&mut self, seen: &Seen<'_, S>) {
        if let Some(state) = self.walk.state().filter(|_| seen.watch.keys) {
            self.cells.load(state);
        }
    }

    /// Whether the step is the start of a node that stopped in the middle of a call.
    fn resumes(&mut self, seen: &Seen<'_, S>) -> bool {
        let bit = seen.node.map_or(0, |node| 1 << node);
        let stopped = self.cut_short & bit != 0;
        if seen.died {
            self.cut_short |= bit;
        } else if seen.up & bit != 0 {
            self.cut_short &= !bit;
        }
        stopped && !seen.died
    }

    /// Takes the events through the model; false if it refuses one and judges. `watched` is the node that ran, if lenses make keys.
    fn follow(&mut self, watched: Option<NodeId>, report: &mut Report) -> bool {
        for at in 0..self.events.len() {
            if let Event::Deviation(name) = self.events[at] {
                self.count_deviation(name);
            }
            if let (Some(node), Event::Action(action), Some(state)) =
                (watched, &self.events[at], self.walk.state())
            {
                self.cells.before((self.walk.model(), state), node, action, &mut report.keys);
            }
            if let Walked::Refused(refusal) = self.walk.follow(&self.events[at]) {
                // The walk is lost, so the step ends with a projection.
                if !self.mapping.judges() {
                    break;
                }
                let text = format!("the model refuses {}: {}", self.told(at), refusal.0);
                report.violation.get_or_insert(Violation::new("model", kebab(refusal.0), text));
                return false;
            }
            if let (Some(_), Event::Action(_), Some(state)) = (watched, &self.events[at], self.walk.state()) {
                self.cells.after(state);
            }
        }
        true
    }

    fn told(&self, at: usize) -> String {
        match &self.events[at] {
            Event::Action(action) => format!("{action:?}"),
            _ => "an event".to_owned(),
        }
    }

    fn count_deviation(&mut self, name: &'static str) {
        match self.tally.deviations.iter_mut().find(|(known, _)| *known == name) {
            Some((_, count)) => *count += 1,
            None => self.tally.deviations.push((name, 1)),
        }
    }

    /// Checks the model's state. Properties are skipped if the state is unchanged. The comparison with the implementation
    /// is skipped if the mapping could not describe the whole step.
    fn inspect(&mut self, seen: &Seen<'_, S>, moved: bool, told: bool, report: &mut Report) {
        let mut difference = None;
        // Narrowing may settle which state it is.
        let moved = moved || self.walk.candidates().len() > 1;
        let (mapping, full) = (&self.mapping, seen.watch.conformance);
        let narrowed = self.walk.narrow(|state| {
            let found = if told { mapping.compare(seen, state, full) } else { None };
            let same = found.is_none();
            difference = found;
            same
        });
        let judges = mapping.judges();
        if !narrowed && !judges {
            self.walk.resync(|state| mapping.project(seen, state, None));
            self.count_deviation(DIFFERS);
            self.load_cells(seen);
        } else if let (false, Some(what)) = (narrowed, difference) {
            let variable = what.split(':').next().unwrap_or_default();
            let text = format!("model and implementation differ in {what}");
            report.violation.get_or_insert(Violation::new("conformance", kebab(variable), text));
            return;
        }
        let Some(state) = self.walk.state() else { return };
        let properties = if moved && judges { self.walk.model().properties() } else { &[] };
        let mut sometimes = 0;
        for property in properties {
            match property.kind {
                Kind::Always => {
                    if !(property.holds)(self.walk.model(), state) {
                        report.model_property = Some(property.name);
                        let text = format!("the model's property {} does not hold", property.name);
                        report.violation.get_or_insert(Violation::new("model-property", property.name, text));
                    }
                }
                Kind::Sometimes => {
                    if !self.seen_now[sometimes] && (property.holds)(self.walk.model(), state) {
                        self.seen_now[sometimes] = true;
                        crate::step_goals::model_reaches(property.name);
                        self.tally.sometimes[sometimes].1 += 1;
                    }
                    sometimes += 1;
                }
            }
        }
        if seen.watch.keys && seen.touched != 0 {
            self.lenses.keys(state, seen.touched, &mut report.keys);
            self.cells.end_step(seen, state, moved, report);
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

    /// What was counted.
    pub fn tally(&self) -> Tally {
        let transitions = self.walk.taken().collect();
        Tally { events: *self.walk.outcomes(), transitions, ..self.tally.clone() }
    }
}

/// A sentence fragment as a property name.
fn kebab(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_ascii_lowercase).collect::<Vec<_>>().join("-")
}
