//! Prints node indices as the names that reports use. This is opt-in: a `NodeId` is a plain number, and the
//! text of a view is part of the trace hash.

use crate::state::NodeId;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::{Debug, Display, Formatter, Result};

/// Prints each [`NodeId`] in a value as the node's name. In [`fields!`](crate::fields), write `as nodes`.
///
/// ```
/// use misrule_models::AsNodes;
///
/// assert_eq!(AsNodes(Some(0)).to_string(), "Some(n1)");
/// assert_eq!(AsNodes(&vec![2, 1]).to_string(), "[n3, n2]");
/// ```
#[derive(Clone, Copy)]
pub struct AsNodes<T>(pub T);

impl<T: HoldsNodes> Debug for AsNodes<T> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        self.0.fmt_nodes(f)
    }
}

impl<T: HoldsNodes> Display for AsNodes<T> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        self.0.fmt_nodes(f)
    }
}

/// A value that [`AsNodes`] can print: a node, a collection of nodes, or a map whose keys are nodes.
#[diagnostic::on_unimplemented(
    message = "misrule cannot print `{Self}` as nodes",
    note = "use `NodeId`, alone or in an `Option`, a list, a `BTreeSet` or the keys of a `BTreeMap`",
    note = "a `NodeSet` prints names without `as nodes`"
)]
pub trait HoldsNodes {
    /// Writes the value as `Debug` does, but with `n1` for node 0.
    ///
    /// # Errors
    /// The formatter failed.
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result;
}

impl HoldsNodes for NodeId {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "n{}", u16::from(*self) + 1)
    }
}

impl<T: HoldsNodes + ?Sized> HoldsNodes for &T {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        (**self).fmt_nodes(f)
    }
}

impl<T: HoldsNodes> HoldsNodes for Option<T> {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        self.as_ref().map(AsNodes).fmt(f)
    }
}

impl<T: HoldsNodes> HoldsNodes for [T] {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        f.debug_list().entries(self.iter().map(AsNodes)).finish()
    }
}

impl<T: HoldsNodes, const N: usize> HoldsNodes for [T; N] {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        self.as_slice().fmt_nodes(f)
    }
}

impl<T: HoldsNodes> HoldsNodes for Vec<T> {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        self.as_slice().fmt_nodes(f)
    }
}

impl<T: HoldsNodes> HoldsNodes for VecDeque<T> {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        f.debug_list().entries(self.iter().map(AsNodes)).finish()
    }
}

impl<T: HoldsNodes> HoldsNodes for BTreeSet<T> {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        f.debug_set().entries(self.iter().map(AsNodes)).finish()
    }
}

impl<K: HoldsNodes, V: Debug> HoldsNodes for BTreeMap<K, V> {
    fn fmt_nodes(&self, f: &mut Formatter<'_>) -> Result {
        f.debug_map().entries(self.iter().map(|(node, value)| (AsNodes(node), value))).finish()
    }
}

#[cfg(test)]
mod tests {
    use crate::{Fields, NodeId};
    use std::collections::{BTreeMap, BTreeSet};

    struct View {
        vote: Option<NodeId>,
        term: u8,
        links: Vec<BTreeSet<NodeId>>,
        acked: BTreeMap<NodeId, u8>,
    }
    crate::fields!(View { vote as nodes, term, links as nodes, acked as nodes, });

    #[test]
    fn only_marked_fields_print_names() {
        let view = View { vote: Some(0), term: 0, links: vec![[1, 255].into()], acked: [(2, 2)].into() };
        let mut shown = Vec::new();
        view.fields(&mut |name, value| shown.push(format!("{name}={value}")));
        assert_eq!(shown, ["vote=Some(n1)", "term=0", "links=[{n2, n256}]", "acked={n3: 2}"]);
    }
}
