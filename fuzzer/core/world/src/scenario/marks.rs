//! Collects the events of a step that a scenario names. Outside such a step, each function returns at once.

use super::chosen::Chosen;
use super::course::{Course, Scenario};
use super::stages::{Subject, contains, fits};
use crate::schedule::choice::ChoiceKind;
use crate::schedule::choice::failpoint::Failpoint;
use crate::schedule::choice::server_fault::ServerFault;
use misrule_models::NodeId;
use std::cell::{Cell, RefCell};
use std::fmt::{Debug, Display};
use std::sync::Arc;

/// The most events of one step. A server may log a line in a loop, and no scenario has as many stages.
const HEARD_MAX: usize = 4_096;

/// When an event happens within its step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Moment {
    /// It is the step's choice.
    Choice,
    /// It happens while nodes run, in this order.
    During(u32),
    /// It holds after the step.
    End,
}

/// An event that has happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Heard {
    pub(super) subject: u8,
    /// `None` for the node that the step ran.
    pub(super) node: Option<NodeId>,
    pub(super) peer: Option<NodeId>,
    /// The value of a failpoint, or the argument of a request or of the request that is answered.
    pub(super) argument: u32,
    pub(super) moment: Moment,
}

/// The marks of one step.
pub(crate) struct Marks {
    scenario: Arc<Scenario>,
    pub(super) heard: Vec<Heard>,
    /// For each change of the model, the states that it may be in.
    pub(super) states: Vec<Vec<Vec<u64>>>,
    moments: u32,
}

thread_local! {
    /// Whether `MARKS` holds anything. Most steps read only this.
    static IS_ON: Cell<bool> = const { Cell::new(false) };
    static MARKS: RefCell<Option<Marks>> = const { RefCell::new(None) };
}

/// Whether a scenario watches this step. Ask first if a mark is expensive to prepare.
#[inline]
pub fn is_on() -> bool {
    IS_ON.get()
}

pub(crate) fn begin(scenario: Arc<Scenario>) {
    swap(&mut Some(Marks { scenario, heard: Vec::new(), states: Vec::new(), moments: 0 }));
}

pub(crate) fn take() -> Option<Marks> {
    IS_ON.set(false);
    MARKS.take()
}

pub(crate) fn swap(other: &mut Option<Marks>) {
    IS_ON.set(other.is_some());
    *other = MARKS.replace(other.take());
}

/// The subjects of the scenario that watches this step.
pub fn with_subjects<R: Default>(read: impl FnOnce(&[Subject]) -> R) -> R {
    MARKS.with_borrow(|marks| marks.as_ref().map_or_default(|it| read(it.scenario.subjects())))
}

/// Notes an event for each subject that `is_it` accepts.
#[inline]
fn note(event: Heard, is_it: &dyn Fn(&Subject) -> bool) {
    if is_on() {
        MARKS.with_borrow_mut(|marks| marks.iter_mut().for_each(|it| it.note(event, is_it)));
    }
}

/// An event while a node runs. [`note`] gives it its subject and its place among such events.
fn during(node: impl Into<Option<NodeId>>) -> Heard {
    Heard { subject: 0, node: node.into(), peer: None, argument: 0, moment: Moment::During(0) }
}

/// An event that holds of a node after the step.
fn after(node: NodeId) -> Heard {
    Heard { moment: Moment::End, ..during(node) }
}

impl Marks {
    #[cold]
    fn note(&mut self, mut event: Heard, is_it: &dyn Fn(&Subject) -> bool) {
        if let Moment::During(number) = &mut event.moment {
            if self.heard.len() >= HEARD_MAX {
                return;
            }
            self.moments = self.moments.saturating_add(1);
            *number = self.moments;
        }
        let subjects = (0..).zip(self.scenario.subjects()).filter(|(_, subject)| is_it(subject));
        self.heard.extend(subjects.map(|(subject, _)| Heard { subject, ..event }));
    }
}

fn is_named(wanted: Option<&String>, name: &str) -> bool {
    wanted.is_none_or(|wanted| wanted == name)
}

/// A node reaches a goal. `None` stands for the node that the step ran.
#[inline]
pub fn goal(name: &str, node: Option<NodeId>) {
    note(during(node), &|subject| matches!(subject, Subject::Goal(wanted) if wanted == name));
}

/// Like [`goal`], unless the step has reached the goal already.
pub(crate) fn goal_unless_heard(name: &str) {
    let is_it = |subject: &Subject| matches!(subject, Subject::Goal(wanted) if wanted == name);
    let has = |marks: &Marks| {
        marks.heard.iter().any(|it| is_it(&marks.scenario.subjects()[usize::from(it.subject)]))
    };
    if !MARKS.with_borrow(|marks| marks.as_ref().is_some_and(has)) {
        goal(name, None);
    }
}

/// Whether the scenario names this goal.
pub(crate) fn wants_goal(name: &str) -> bool {
    is_on() && with_subjects(|all| all.iter().any(|it| matches!(it, Subject::Goal(wanted) if wanted == name)))
}

/// The model takes an action. `transition` is the name under which the model lists it, if it does.
#[inline]
pub(crate) fn action(transition: Option<&str>, action: &dyn Debug) {
    note(during(None), &|subject| {
        let Subject::Action(wanted) = subject else { return false };
        let text = || format!("{action:?}");
        match transition {
            _ if wanted.contains(['*', '(', '{']) => fits(wanted, &text()),
            Some(listed) => listed == wanted || listed.split(' ').next() == Some(wanted),
            None => text().split(['(', ' ']).next() == Some(wanted),
        }
    });
}

/// The specification takes these actions in a step of the node. Their order is not known.
pub fn actions<'a>(names: &(impl Iterator<Item = &'a str> + Clone), node: NodeId) {
    let is_taken = |wanted: &str| names.clone().any(|name| fits(wanted, name));
    note(during(node), &|subject| matches!(subject, Subject::Action(wanted) if is_taken(wanted)));
}

/// The model is in one of these states, each given as the digests of its [parts](super::Behavior).
pub fn states(candidates: Vec<Vec<u64>>) {
    MARKS.with_borrow_mut(|marks| {
        let follows = |marks: &&mut Marks| matches!(marks.scenario.course, Course::Behavior(_));
        marks.as_mut().filter(follows).map(|marks| marks.states.push(candidates))
    });
}

/// A server logs a line.
pub fn line(text: &str, node: NodeId) {
    note(during(node), &|subject| matches!(subject, Subject::Log(wanted) if contains(wanted, text)));
}

/// A server calls the function whose name `is_called` accepts.
pub fn function(is_called: &dyn Fn(&str) -> bool, node: NodeId) {
    note(during(node), &|subject| matches!(subject, Subject::Function(name) if is_called(name)));
}

/// A failpoint begins to hold a thread.
pub fn failpoint(failpoint: Failpoint, node: NodeId) {
    note(during(node), &|subject| match subject {
        Subject::Fault(ServerFault::Failpoint, wanted) => wanted
            .as_ref()
            .is_none_or(|(name, named)| name == failpoint.name() && named.put_into(failpoint) == failpoint),
        _ => false,
    });
}

/// The choice of the step.
pub(crate) fn choice(chosen: &Chosen) {
    let Chosen { node, peer, argument, .. } = *chosen;
    note(Heard { peer, argument, moment: Moment::Choice, ..during(node) }, &|subject| chosen.has(subject));
}

/// A crash or a disk fault takes effect.
#[inline]
pub(crate) fn fault(kind: ChoiceKind, is_in_call: bool, node: NodeId) {
    note(during(node), &|subject| match subject {
        Subject::Choice(wanted, _) => *wanted == kind,
        Subject::CrashPoint => kind == ChoiceKind::Crash && is_in_call,
        _ => false,
    });
}

pub(crate) fn send(kind: &str, from: NodeId, to: NodeId) {
    let is_it = |it: &Subject| matches!(it, Subject::Send(wanted) if is_named(wanted.as_ref(), kind));
    note(Heard { peer: Some(to), ..during(from) }, &is_it);
}

pub(crate) fn answer(operation: &str, argument: u32, node: NodeId) {
    let is_it = |it: &Subject| matches!(it, Subject::Answer(wanted) if is_named(wanted.as_ref(), operation));
    note(Heard { argument, ..during(node) }, &is_it);
}

/// The predicates that `holds` accepts hold of the node after the step.
pub(crate) fn predicates(holds: &dyn Fn(&str) -> bool, node: NodeId) {
    note(after(node), &|it| matches!(it, Subject::Predicate(name) if holds(name)));
}

/// A field of the node's view after the step.
pub(crate) fn field(name: &str, value: &dyn Display, node: NodeId) {
    note(after(node), &|subject| {
        matches!(subject, Subject::Field(own, relation, wanted)
            if own == name && relation.holds(&value.to_string(), wanted))
    });
}
