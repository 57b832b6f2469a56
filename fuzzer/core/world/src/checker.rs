//! What checks the steps of a system: checkers, mapping, model and lenses of a target.

use crate::choice::Choice;
use crate::clients::ClientEvent;
use crate::disk::DiskOperation;
use crate::links::Messages;
use crate::recovery::Recovers;
use crate::report::{Report, Watch};
use crate::system::{Input, System};
use crate::tally::Tally;
use misrule_models::NodeId;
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
