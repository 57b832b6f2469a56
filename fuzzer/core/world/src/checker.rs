//! What checks the steps of a system: checkers, mapping, model and lenses of a target.

use crate::choice::Choice;
use crate::clients::ClientEvent;
use crate::disk::DiskOperation;
use crate::links::Messages;
use crate::names;
use crate::recovery::Recovers;
use crate::report::{Report, Watch};
use crate::system::{Input, System};
use misrule_models::{NodeId, Outcomes};
use serde::{Deserialize, Serialize};
use std::any::Any;
use std::fmt::Display;

/// One step as a checker sees it.
pub struct Seen<'a, S: System> {
    /// The system.
    pub system: &'a S,
    /// What this execution computes.
    pub watch: Watch,
    /// The choice as executed.
    pub choice: Choice,
    /// The node that ran, stopped or started.
    pub node: Option<NodeId>,
    /// What the node was given; only where the watch asks for the model, or for keys and the checker
    /// [reads inputs](Checker::reads_input).
    pub input: Option<&'a Input<S::Message>>,
    /// What the node sent, in order, messages lost on the way included; only where the watch asks for keys or
    /// the model.
    pub sends: &'a [(NodeId, S::Message)],
    /// What clients did and saw, in order.
    pub clients: &'a [ClientEvent],
    /// The node's disk operations in order; only where the watch asks for the model.
    pub operations: &'a [DiskOperation],
    /// The views of all nodes after the step; the view of a stopped node is the last one it had.
    pub views: &'a [S::View],
    /// Bit set of nodes that run.
    pub up: u64,
    /// Whether the node stopped at a crash point in the middle of the step. Its view is the one it had before; what
    /// it sent and did to its disk before the point stands.
    pub died: bool,
    /// Bit set of nodes whose state or waiting messages the step changed.
    pub touched: u64,
    /// All waiting messages.
    pub links: Messages<'a, S::Message>,
}

/// Checks the steps of a system.
pub trait Checker<S: System>: 'static {
    /// A new execution: all nodes have started. `seen` tells of no input and touches every node.
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report);

    /// After each step: puts keys and the first violation into `report`.
    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report);

    /// What is promised once faults have stopped; `None` where nothing is, and then no execution ends in a recovery.
    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        None
    }

    /// Whether keys are made of [`Seen::input`]; the world then keeps a copy of each input where keys are
    /// watched. The model's input is always kept.
    fn reads_input(&self) -> bool {
        true
    }

    /// A copy of what the checker remembers of the execution, for snapshots. `None` turns snapshots off. That is the default,
    /// unless the checker has no fields and therefore nothing to copy.
    fn save(&self) -> Option<Box<dyn Any>> {
        (size_of_val(self) == 0).then(|| Box::new(()) as Box<dyn Any>)
    }

    /// Restores what [`save`](Self::save) returned.
    fn load(&mut self, _saved: &dyn Any) {}

    /// What was counted since the checker was made.
    fn tally(&self) -> Tally {
        Tally::default()
    }

    /// Shows the model's state field by field, for traces.
    fn model_fields(&self, _visit: &mut dyn FnMut(&str, &dyn Display)) {}
}

/// Checks nothing: for a target that only its [model](crate::Target::model) checks.
impl<S: System> Checker<S> for () {
    fn reset(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn reads_input(&self) -> bool {
        false
    }
}

/// What a checker counts over all executions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Outcomes of events.
    pub events: Outcomes,
    /// Steps that the model was asked to follow.
    pub steps_followed: u64,
    /// Steps of those after which the model was in step with the implementation.
    pub steps_walked: u64,
    /// Declared deviations and how often each was used.
    #[serde(deserialize_with = "names::counts")]
    pub deviations: Vec<(&'static str, u64)>,
    /// Goals, and how many executions reached each: `sometimes` properties, and the `sometimes!` calls that some execution reached.
    #[serde(deserialize_with = "names::counts")]
    pub sometimes: Vec<(&'static str, u64)>,
    /// Transitions of the model by name, and how often each was taken; empty where the model does not name them.
    #[serde(deserialize_with = "names::counts")]
    pub transitions: Vec<(&'static str, u64)>,
    /// Properties that could not decide, and in how many executions: neither pass nor fail.
    #[serde(deserialize_with = "names::counts")]
    pub undecided: Vec<(&'static str, u64)>,
    /// Whether nodes that are processes do the same again.
    pub repeats: Repeats,
}

/// How often a node was given an input that another had been given in the same situation, and how often both did the same. It
/// tells how far programs that misrule does not control are deterministic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repeats {
    /// Steps that were repeated.
    pub steps: u64,
    /// Those with the same result.
    pub same: u64,
}

impl Repeats {
    fn add(&mut self, other: Self) {
        self.steps += other.steps;
        self.same += other.same;
    }
}

impl Tally {
    /// What two checkers have counted, of which one at most follows a model.
    #[must_use]
    pub fn joined(mut self, other: Self) -> Self {
        if other.steps_followed > 0 {
            (self.events, self.transitions) = (other.events, other.transitions);
            (self.steps_followed, self.steps_walked) = (other.steps_followed, other.steps_walked);
        }
        self.deviations.extend(other.deviations);
        self.sometimes.extend(other.sometimes);
        self.undecided.extend(other.undecided);
        self.repeats.add(other.repeats);
        self
    }

    /// Adds what a checker of the same target has counted in other executions.
    pub fn add(&mut self, other: &Self) {
        self.events.join(other.events);
        self.steps_followed += other.steps_followed;
        self.steps_walked += other.steps_walked;
        self.repeats.add(other.repeats);
        for (counts, more) in [
            (&mut self.deviations, &other.deviations),
            (&mut self.sometimes, &other.sometimes),
            (&mut self.transitions, &other.transitions),
            (&mut self.undecided, &other.undecided),
        ] {
            for (name, count) in more {
                match counts.iter_mut().find(|(known, _)| known == name) {
                    Some((_, sum)) => *sum += count,
                    None => counts.push((name, *count)),
                }
            }
        }
    }
}
