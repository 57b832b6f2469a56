//! The nodes that take part in a liveness phase, as [`Choice::Recover`](super::Choice::Recover) names them.

use crate::support::bit_set::bits;
use misrule_models::NodeId;
use std::fmt;

/// A core can leave out only the first this many nodes, because a choice has 32 bits for it. Any further
/// nodes belong to every core.
pub const CORE_NODES_MAX: NodeId = 32;

/// The largest core in a world of `nodes` nodes.
pub fn whole_core(nodes: NodeId) -> u32 {
    u32::MAX >> (32 - u32::from(nodes.clamp(1, CORE_NODES_MAX)))
}

/// The nodes that must make progress in a recovery, as a bit set. It prints as `1,2,3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Core(pub u32);

impl Core {
    /// Bit set of the core's nodes in a world of `nodes` nodes, including those beyond [`CORE_NODES_MAX`].
    pub fn members(self, nodes: NodeId) -> u64 {
        (u64::from(self.0) | u64::MAX << CORE_NODES_MAX) & !u64::MAX.unbounded_shl(nodes.into())
    }

    /// The nodes of the set, in order. Above 32 nodes, the core has more [members](Self::members).
    pub fn nodes(self) -> impl Iterator<Item = NodeId> {
        bits(self.0)
    }

    #[inline]
    pub(crate) fn contains(self, node: NodeId) -> bool {
        node >= CORE_NODES_MAX || self.0 & (1 << node) != 0
    }
}

impl fmt::Display for Core {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, node) in self.nodes().enumerate() {
            write!(f, "{}{}", if at > 0 { "," } else { "" }, node + 1)?;
        }
        Ok(())
    }
}
