//! The numbers that nodes have in text.

use crate::support::bit_set::bits;
use misrule_models::NodeId;

/// How schedules, reports and pages number nodes. It follows the names that the nodes use themselves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Numbering {
    /// `n1`, `n2`, ...
    #[default]
    FromOne,
    /// `n0`, `n1`, ..., as in Maelstrom.
    FromZero,
}

impl Numbering {
    /// The number of a node.
    pub fn number(self, node: NodeId) -> u16 {
        u16::from(node) + u16::from(self == Self::FromOne)
    }

    /// The node with that number.
    pub fn node(self, number: u16) -> Option<NodeId> {
        NodeId::try_from(number.checked_sub(self.number(0))?).ok()
    }

    /// The name of a node, such as `n2`.
    pub fn name(self, node: NodeId) -> String {
        format!("n{}", self.number(node))
    }

    /// The name of a link, such as `1->2`.
    pub fn link(self, from: NodeId, to: NodeId) -> String {
        format!("{}->{}", self.number(from), self.number(to))
    }

    /// A bit set of nodes as a list, such as `1,2,3`.
    pub fn set(self, nodes: u32) -> String {
        bits(u64::from(nodes)).map(|node| self.number(node).to_string()).collect::<Vec<_>>().join(",")
    }
}
