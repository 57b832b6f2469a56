//! What the programs over raftbare share: a network between two nodes.

use raftbare::{Action, Node};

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
