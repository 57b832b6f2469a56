//! What some programs over raft share: three nodes on the crate's own storage in memory.

use raft::eraftpb::Message;
use raft::{Config, RawNode, storage::MemStorage};
use std::collections::VecDeque;

/// One of nodes 1, 2 and 3.
pub type Node = RawNode<MemStorage>;

/// Starts the nodes. `config` gets each one's default configuration.
pub fn start(config: impl Fn(Config) -> Config) -> [Node; 3] {
    [1, 2, 3].map(|id| {
        let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        RawNode::new(&config(Config::new(id)), storage, &logger).expect("a valid configuration")
    })
}

/// Handles what the node has ready, in the order of the crate's documentation. Returns the messages to send.
pub fn handle_ready(node: &mut Node) -> Vec<Message> {
    let mut ready = node.ready();
    let mut messages = ready.take_messages();
    if !ready.snapshot().is_empty() {
        node.store().wl().apply_snapshot(ready.snapshot().clone()).expect("a newer snapshot");
    }
    node.store().wl().append(ready.entries()).expect("entries without a gap");
    node.store().wl().set_hardstate(node.raft.hard_state());
    messages.extend(ready.take_persisted_messages());
    messages.extend(node.advance(ready).take_messages());
    messages
}

/// Delivers messages until none is left, except those that `is_held` picks. Returns those.
pub fn deliver(nodes: &mut [Node; 3], is_held: impl Fn(&Message) -> bool) -> Vec<Message> {
    let mut network: VecDeque<_> = nodes.iter_mut().flat_map(handle_ready).collect();
    let mut held = Vec::new();
    while let Some(message) = network.pop_front() {
        if is_held(&message) {
            held.push(message);
        } else {
            let receiver = &mut nodes[message.to as usize - 1];
            receiver.step(message).expect("a message that fits");
            network.extend(handle_ready(receiver));
        }
    }
    held
}
