//! raft 0.7.0: a leader that is removed from its group while it replicates a write panics.

use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfChangeType, Entry, EntryType, Message};
use raft::{Config, RawNode, storage::MemStorage};
use std::{collections::VecDeque, panic, process::ExitCode};

type Node = RawNode<MemStorage>;

fn node(id: u64) -> Node {
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    RawNode::new(&Config { id, ..Config::default() }, storage, &logger).expect("a valid configuration")
}

fn apply(node: &mut Node, entries: &[Entry]) {
    for entry in entries.iter().filter(|entry| entry.get_entry_type() == EntryType::EntryConfChange) {
        let change = ConfChange::parse_from_bytes(&entry.data).expect("a change of the configuration");
        node.apply_conf_change(&change).expect("a valid change");
    }
}

/// Handles what the node has ready, as the crate's documentation shows it. Returns the messages to send.
fn handle_ready(node: &mut Node) -> VecDeque<Message> {
    let mut ready = node.ready();
    let mut messages = VecDeque::from(ready.take_messages());
    apply(node, &ready.take_committed_entries());
    node.store().wl().append(ready.entries()).expect("entries without a gap");
    messages.extend(ready.take_persisted_messages());
    let mut rest = node.advance(ready);
    messages.extend(rest.take_messages());
    apply(node, &rest.take_committed_entries());
    node.advance_apply();
    messages
}

/// Delivers all messages in the order in which they were sent.
fn deliver(nodes: &mut [Node; 3], mut network: VecDeque<Message>) {
    while let Some(message) = network.pop_front() {
        let receiver = &mut nodes[message.to as usize - 1];
        receiver.step(message).expect("a message that fits");
        network.extend(handle_ready(receiver));
    }
}

fn main() -> ExitCode {
    let mut nodes = [1, 2, 3].map(node);
    nodes[0].campaign().expect("node 1 may stand for election");
    let network = handle_ready(&mut nodes[0]);
    deliver(&mut nodes, network);
    let mut remove = ConfChange { node_id: 1, ..ConfChange::default() };
    remove.set_change_type(ConfChangeType::RemoveNode);
    nodes[0].propose_conf_change(vec![], remove).expect("node 1 leads");
    let mut network = handle_ready(&mut nodes[0]);
    nodes[0].propose(vec![], b"write".to_vec()).expect("node 1 leads until the removal is applied");
    network.extend(handle_ready(&mut nodes[0]));
    let panics = panic::catch_unwind(panic::AssertUnwindSafe(|| deliver(&mut nodes, network))).is_err();
    println!("{}", if panics { "Bug: the removed leader panics." } else { "No bug: all nodes run." });
    if panics { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
