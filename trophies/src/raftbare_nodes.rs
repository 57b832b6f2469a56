//! What the programs over raftbare share: three nodes, and a network between two of them.

use raftbare::{Action, Node, NodeId};

/// Starts three nodes. The first creates the cluster; the others do not know it yet.
pub fn start() -> [Node; 3] {
    let ids = [1, 2, 3].map(NodeId::new);
    let mut nodes = ids.map(Node::start);
    nodes[0].create_cluster(&ids);
    nodes
}

/// Does what `from` asks for. Its messages to `to` arrive, and all others are lost.
pub fn deliver(from: &mut Node, to: &mut Node) {
    while let Some(action) = from.actions_mut().next() {
        match action {
            Action::BroadcastMessage(message) => to.handle_message(message),
            Action::SendMessage(id, message) if id == to.id() => to.handle_message(message),
            _ => {}
        }
    }
}

/// Two nodes talk until they have nothing to say; the third hears nothing.
pub fn talk(a: &mut Node, b: &mut Node) {
    while !a.actions().is_empty() || !b.actions().is_empty() {
        deliver(a, b);
        deliver(b, a);
    }
}
