//! plumtree 0.1.1: a node prunes its only neighbor, and grafts one that it knows to be down.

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
    connect(nodes, 0, 1);
    connect(nodes, 1, 2);
    nodes[0].broadcast_message(Message::new(1, ()));

    // A short-lived link announces the message to 2, before the gossip arrives through 1.
    connect(nodes, 0, 2);
    flush(nodes, 0);
    nodes[0].handle_neighbor_down(&2);
    nodes[2].handle_neighbor_down(&0);
    flush(nodes, 1);

    let shows = flush(nodes, 2) == [0] && nodes[1].lazy_push_peers().contains(&2);
    if shows { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
