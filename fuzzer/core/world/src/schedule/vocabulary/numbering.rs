//! The numbers that nodes have in text.

use crate::schedule::vocabulary::Vocabulary;
use crate::support::bit_set::bits;
use misrule_models::NodeId;

/// Marks a vocabulary whose nodes count from 0. `Vocabulary` is released and cannot gain a field, so the mark
/// goes into `kinds`, which is unused if kinds are open.
const FROM_ZERO: &str = "nodes from n0";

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

impl Vocabulary {
    /// How text numbers the nodes.
    #[doc(hidden)]
    pub fn numbering(&self) -> Numbering {
        if self.open_kinds && self.kinds == [FROM_ZERO] { Numbering::FromZero } else { Numbering::FromOne }
    }

    /// The same vocabulary with [open kinds](Self::open_kinds), and this numbering of nodes.
    #[doc(hidden)]
    #[must_use]
    pub fn open_with(self, numbering: Numbering) -> Self {
        let kinds = if numbering == Numbering::FromZero { vec![FROM_ZERO] } else { Vec::new() };
        Self { kinds, open_kinds: true, ..self }
    }
}
