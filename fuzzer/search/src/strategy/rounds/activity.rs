//! Whether a node reacted to a timer or a request, judged without knowing its protocol.

use misrule_world::{Enabled, NodeId};

/// What changes when a node acts: its local steps, its unsynced data, or its outgoing messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Activity {
    pub(super) node: NodeId,
    locals: u32,
    unsynced: u16,
    outgoing: usize,
}

impl Activity {
    pub(super) fn of(node: NodeId, enabled: &Enabled) -> Self {
        let at = usize::from(node);
        let outgoing = (0..enabled.nodes).map(|to| enabled.links.get(node, to).len()).sum();
        Self { node, locals: enabled.locals[at], unsynced: enabled.unsynced[at], outgoing }
    }

    pub(super) fn has_changed(&self, enabled: &Enabled) -> bool {
        Self::of(self.node, enabled) != *self
    }
}
