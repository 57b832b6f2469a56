//! The inputs that predicates get for one step, from the world and from the model.

use crate::NodeId;

/// Facts about a step that do not depend on the protocol.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub struct StepFacts {
    /// The node that ran, stopped or started.
    pub node: NodeId,
    /// Bit set of the nodes that run after the step.
    pub up: u64,
    /// The number of the step, counted as `sent_at` is.
    pub number: u32,
    /// The step that sent the delivered message.
    pub sent_at: Option<u32>,
    /// The receiver of the last message that the node sent.
    pub sent_to: Option<NodeId>,
    /// The node's state may have changed.
    pub moved: bool,
    /// The node started again.
    pub restarted: bool,
    /// The input was a client's retry.
    pub retried: bool,
    /// A client got an answer other than a refusal.
    pub answered: bool,
    /// The delivered message has an older term than its receiver had.
    pub got_stale: bool,
}

impl StepFacts {
    #[inline]
    pub(super) fn has_output(&self) -> bool {
        self.sent_to.is_some() || self.answered
    }
}

/// A model's own predicates after a step, as bit sets; see [`Predicates::with`](crate::Predicates::with).
/// `()` has none.
pub trait ModelPart {
    /// The state predicates that hold of a node.
    fn states(&self, _node: NodeId) -> u64 {
        0
    }

    /// The action predicates that held in the step.
    fn deeds(&self) -> u64 {
        0
    }

    /// The role of a node.
    fn role(&self, _node: NodeId) -> u8 {
        0
    }
}

impl ModelPart for () {}
