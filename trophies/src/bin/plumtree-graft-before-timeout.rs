//! plumtree 0.1.1: a node in the tree answers an announcement with a graft at once, not after
//! `ihave_timeout`.

use plumtree::message::{Message, ProtocolMessage};
use plumtree::{Action, Node, System};
use std::process::ExitCode;

struct Types;

impl System for Types {
    type NodeId = usize;
    type MessageId = u8;
    type MessagePayload = ();
}

fn connect(nodes: &mut [Node<Types>], a: usize, b: usize) {
    nodes[a].handle_neighbor_up(&b);
    nodes[b].handle_neighbor_up(&a);
}

/// Delivers all that a node wants sent, and returns the peers that it grafts.
fn flush(nodes: &mut [Node<Types>], from: usize) -> Vec<usize> {
    let mut grafted = Vec::new();
    while let Some(action) = nodes[from].poll_action() {
        if let Action::Send { destination, message } = action {
            println!("to {destination}: {message:?}");
            if matches!(message, ProtocolMessage::Graft(_)) {
                grafted.push(destination);
            }
            nodes[destination].handle_protocol_message(message);
        }
    }
    grafted
}

fn main() -> ExitCode {
    let nodes = &mut [0, 1, 2].map(Node::new);
    for (a, b) in [(0, 1), (0, 2), (1, 2)] {
        connect(nodes, a, b);
    }
    // The first broadcast prunes the link between 1 and 2.
    nodes[0].broadcast_message(Message::new(1, ()));
    for node in [0, 1, 2, 1] {
        flush(nodes, node);
    }
    nodes[1].broadcast_message(Message::new(2, ()));
    flush(nodes, 1);

    // No clock has ticked, and the gossip is on its way through 0.
    let shows = nodes[2].eager_push_peers().contains(&0) && flush(nodes, 2) == [1];
    if shows { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
