//! The facts about a step that the world knows for every target.

use crate::schedule::choice::Choice;
use crate::schedule::choice::outcome::DiskEvents;
use misrule_models::NodeId;

/// The last executed step. It needs no code in an adapter, so a search can tell rare steps from common ones
/// in any target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LastStep {
    /// Its number, counted from 1; 0 at the start.
    pub number: u32,
    /// Its choice. `None` at the start.
    pub choice: Option<Choice>,
    /// The node that it ran or stopped.
    pub node: Option<NodeId>,
    /// Whether the node passed a crash point.
    pub died: bool,
    /// Bit set of the message kinds that the node sent, lost messages included. Kinds above 63 share bits.
    pub sent: u64,
    /// Whether a client got a result.
    pub answered: bool,
    /// Whether a client got a refusal.
    pub refused: bool,
    /// Disk operations other than reads.
    pub writes: u32,
    /// A hash of the kinds of these operations, in order. Repeats of a kind count once.
    pub disk: u32,
    /// Bit set of the nodes that made them, if the target has waits.
    pub(crate) writers: u64,
    /// What happened to disks inside the step.
    #[doc(hidden)]
    pub disk_events: DiskEvents,
}

/// What the last call into an actor got besides its input.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LastCall {
    pub(crate) now: std::time::Duration,
    pub(crate) disconnected: Option<NodeId>,
}
