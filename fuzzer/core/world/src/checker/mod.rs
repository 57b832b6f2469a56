//! The trait for code that checks each step, and the data that it sees.

pub(crate) mod follow;
pub mod histories;
pub(crate) mod predicates;
pub(crate) mod quantity;
pub(crate) mod stale;

use crate::adapter::live_nodes::LiveNodes;
use crate::adapter::system::{Input, System};
use crate::liveness::Recovers;
use crate::liveness::eventually::Eventually;
use crate::report::counts::Tally;
use crate::report::{Report, Violation, Watch};
use crate::schedule::choice::Choice;
use crate::state::clients::ClientEvent;
use crate::state::disk::DiskOperation;
use crate::state::enabled::Enabled;
use crate::state::links::Messages;
use misrule_models::NodeId;
use misrule_models::predicates::Tracker;
use std::any::Any;
use std::fmt::Display;

/// One step as a checker sees it.
pub struct Seen<'a, S: System> {
    /// The system.
    pub system: &'a S,
    /// The optional work that this execution does: coverage, the model, conformance and tracing.
    pub watch: Watch,
    /// The choice as executed.
    pub choice: Choice,
    /// The node that ran, stopped or started.
    pub node: Option<NodeId>,
    /// The node's input. It may be missing if the checker opts out of [`Checker::reads_io`].
    pub input: Option<&'a Input<S::Message>>,
    /// The messages that the node sent, in order, lost ones included. It may be empty if the checker opts
    /// out of [`Checker::reads_io`].
    pub sends: &'a [(NodeId, S::Message)],
    /// The events of clients in this step, in order.
    pub clients: &'a [ClientEvent],
    /// The node's disk operations in order. It may be empty if the checker opts out of
    /// [`Checker::reads_io`].
    pub operations: &'a [DiskOperation],
    /// The views of all nodes after the step. A node that is down keeps its last view.
    pub views: &'a [S::View],
    /// Bit set of nodes that run.
    pub up: u64,
    /// Whether the node stopped at a crash point in the middle of the step. It keeps its view from before the
    /// step. Its messages and disk operations before the crash point take effect.
    pub died: bool,
    /// Bit set of nodes whose state or waiting messages the step changed.
    pub touched: u64,
    /// All waiting messages.
    pub links: Messages<'a, S::Message>,
    pub(crate) enabled: &'a Enabled,
}

impl<'a, S: System> Seen<'a, S> {
    /// The nodes that run and belong to the cluster.
    #[inline]
    pub fn members(&self) -> LiveNodes<'a, S::View> {
        LiveNodes::new(self.views, self.up & !self.enabled.outsiders())
    }
}

/// Checks the properties of a system after each step. A checker may also compute coverage keys.
pub trait Checker<S: System>: 'static {
    /// Begins an execution, after all nodes have started. `seen` has no input, and marks every node as
    /// touched.
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report);

    /// Checks a step. Put the first violation, and any coverage keys, into `report`.
    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report);

    /// The system's liveness property: the progress that it must make once faults stop. With `None`, no
    /// execution ends in a liveness phase (a *recovery*).
    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        None
    }

    /// The properties of [`eventually`](crate::TargetBuilder::eventually), whose recovery the world directs.
    #[doc(hidden)]
    fn eventually(&self) -> Option<&Eventually<S::View>> {
        None
    }

    /// Replaces the violation of a specification by an error, if the simulation may have caused it.
    #[doc(hidden)]
    fn excuse_violation(&self, violation: Violation) -> Violation {
        violation
    }

    /// Whether a verdict depends on [`Seen::input`], [`Seen::sends`] or [`Seen::operations`]. If so, every
    /// step has them, at the cost of a clone of each message. Return false for speed if the checker reads
    /// them only for keys or for a model, or not at all. The world asks once.
    fn reads_io(&self) -> bool {
        true
    }

    /// Whether a checker that opts out of [`reads_io`](Self::reads_io) makes keys from [`Seen::input`]. If
    /// so, the world clones each input in executions that make keys. In executions with the model, it always
    /// does.
    fn reads_input(&self) -> bool {
        true
    }

    /// A copy of the checker's state in this execution, for snapshots. `None` turns snapshots off. That is
    /// the default, unless the checker has no fields and therefore nothing to copy.
    fn save(&self) -> Option<Box<dyn Any>> {
        (size_of_val(self) == 0).then(|| Box::new(()) as Box<dyn Any>)
    }

    /// Restores what [`save`](Self::save) returned.
    fn load(&mut self, _saved: &dyn Any) {}

    /// The checker's counts over all executions.
    fn tally(&self) -> Tally {
        Tally::default()
    }

    /// Shows the model's state field by field, for traces.
    fn model_fields(&self, _visit: &mut dyn FnMut(&str, &dyn Display)) {}

    /// The tracker that computes the checker's lens `predicates`, if the campaign uses that lens. The search
    /// reads it to pick the node that it acts on next.
    fn tracker(&self) -> Option<&Tracker> {
        None
    }
}

/// Checks nothing: for a target that only its [model](crate::Target::model) checks.
impl<S: System> Checker<S> for () {
    fn reset(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }
}
