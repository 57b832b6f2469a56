//! The numbers of nodes.

use misrule_models::NodeId;

/// The number by which openraft knows a node: they count from 1.
pub(crate) fn number(node: NodeId) -> u64 {
    u64::from(node) + 1
}

/// The node of a number; `None` for 0, which stands for nobody.
pub(crate) fn node(number: u64) -> Option<NodeId> {
    number.checked_sub(1).map(|node| node as NodeId)
}
