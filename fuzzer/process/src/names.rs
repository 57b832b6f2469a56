//! The names that nodes have in the protocol.

use misrule_world::{NodeId, Settings};

/// How nodes are named: `n1`, `n2`, ..., or from `n0` as in Maelstrom.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Names {
    first: u16,
}

impl Names {
    /// The names that the setting `names` asks for.
    pub(crate) fn of(settings: &Settings) -> Self {
        Self { first: u16::from(settings.word("names") == "n1") }
    }

    pub(crate) fn name(self, node: NodeId) -> String {
        format!("n{}", self.first + u16::from(node))
    }

    /// The node of that name, among so many.
    pub(crate) fn find(self, name: &str, nodes: NodeId) -> Option<NodeId> {
        let number = name.strip_prefix('n')?.parse::<u16>().ok()?.checked_sub(self.first)?;
        NodeId::try_from(number).ok().filter(|node| *node < nodes && self.name(*node) == name)
    }
}
