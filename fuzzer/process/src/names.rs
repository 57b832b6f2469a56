//! The names that nodes have in the protocol.

use misrule_world::{NodeId, Numbering, Settings};

/// How nodes are named: `n1`, `n2`, ..., or from `n0` as in Maelstrom.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Names(pub(crate) Numbering);

impl Names {
    /// The names that the setting `names` asks for.
    pub(crate) fn of(settings: &Settings) -> Self {
        Self(if settings.word("names") == "n0" { Numbering::FromZero } else { Numbering::FromOne })
    }

    pub(crate) fn name(self, node: NodeId) -> String {
        self.0.name(node)
    }

    /// The node of that name, among so many.
    pub(crate) fn find(self, name: &str, nodes: NodeId) -> Option<NodeId> {
        let node = self.0.node(name.strip_prefix('n')?.parse().ok()?)?;
        (node < nodes && self.name(node) == name).then_some(node)
    }
}
