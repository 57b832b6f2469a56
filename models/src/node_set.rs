//! A set of nodes in one word.

use crate::node_names::AsNodes;
use crate::state::NodeId;
use std::fmt;

/// A set of the nodes `0..64`. It prints their names as reports do, so node 0 is `n1`.
///
/// ```
/// use misrule_models::NodeSet;
///
/// let mut neighbors = NodeSet::from_iter([2]);
/// neighbors.insert(0);
/// assert!(neighbors.contains(2));
/// assert_eq!(format!("{neighbors:?}"), "{n1, n3}");
/// ```
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeSet(u64);

impl NodeSet {
    /// The empty set.
    pub const fn new() -> Self {
        Self(0)
    }

    /// Adds a node, and returns whether it is new.
    ///
    /// # Panics
    /// If `node` is 64 or more.
    #[inline]
    #[track_caller]
    pub fn insert(&mut self, node: NodeId) -> bool {
        assert!(bit(node) != 0, "a `NodeSet` holds the nodes 0 to 63, not {node}");
        let is_new = !self.contains(node);
        self.0 |= bit(node);
        is_new
    }

    /// Removes a node, and returns whether it was in the set.
    #[inline]
    pub fn remove(&mut self, node: NodeId) -> bool {
        let was_present = self.contains(node);
        self.0 &= !bit(node);
        was_present
    }

    /// Whether the node is in the set.
    #[inline]
    pub fn contains(self, node: NodeId) -> bool {
        self.0 & bit(node) != 0
    }

    /// The number of nodes.
    pub fn len(self) -> usize {
        self.0.count_ones() as usize
    }

    /// Whether the set has no node.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The nodes in ascending order. The iterator holds a copy, so the set may change meanwhile.
    pub fn iter(self) -> NodeSetIter {
        NodeSetIter(self)
    }
}

/// 0 for a node that no set can hold.
#[inline]
fn bit(node: NodeId) -> u64 {
    1_u64.unbounded_shl(node.into())
}

/// The nodes of a [`NodeSet`], in ascending order.
#[derive(Clone, Debug)]
pub struct NodeSetIter(NodeSet);

impl Iterator for NodeSetIter {
    type Item = NodeId;

    #[inline]
    fn next(&mut self) -> Option<NodeId> {
        let Self(left) = self;
        let lowest = left.0.trailing_zeros() as NodeId;
        left.remove(lowest).then_some(lowest)
    }
}

impl IntoIterator for NodeSet {
    type Item = NodeId;
    type IntoIter = NodeSetIter;

    fn into_iter(self) -> NodeSetIter {
        self.iter()
    }
}

impl Extend<NodeId> for NodeSet {
    fn extend<I: IntoIterator<Item = NodeId>>(&mut self, nodes: I) {
        for node in nodes {
            self.insert(node);
        }
    }
}

impl FromIterator<NodeId> for NodeSet {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut set = Self::new();
        set.extend(nodes);
        set
    }
}

impl fmt::Debug for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter().map(AsNodes)).finish()
    }
}

impl fmt::Display for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::NodeSet;
    use std::collections::BTreeSet;

    #[test]
    fn it_behaves_like_a_set_of_numbers() {
        let mut set = NodeSet::new();
        let mut plain = BTreeSet::new();
        for node in [63, 0, 32, 0, 31] {
            assert_eq!(set.insert(node), plain.insert(node));
        }
        assert_eq!(set.to_string(), "{n1, n32, n33, n64}");
        for node in (0..=255).rev() {
            assert_eq!(set.contains(node), plain.contains(&node));
            assert_eq!(set.remove(node), plain.remove(&node));
            assert_eq!((set.len(), set.is_empty()), (plain.len(), plain.is_empty()));
            assert!(set.iter().eq(plain.iter().copied()));
        }
    }

    #[test]
    #[should_panic(expected = "0 to 63, not 64")]
    fn a_node_beyond_the_largest_cluster_is_refused() {
        NodeSet::new().insert(64);
    }
}
