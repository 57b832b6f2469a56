//! raft 0.7.0: a read request that is delivered twice lets a deposed leader confirm a stale read in `Safe`
//! mode.

use raft::eraftpb::{Message, MessageType};
use raft::{Config, RawNode, storage::MemStorage};
use std::{collections::VecDeque, process::ExitCode};

type Node = RawNode<MemStorage>;

fn node(id: u64) -> Node {
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    RawNode::new(&Config { id, ..Config::default() }, storage, &logger).expect("a valid configuration")
}

/// Handles what the node has ready, as the crate's documentation shows it. Returns the messages to send.
fn handle_ready(node: &mut Node) -> VecDeque<Message> {
    let mut ready = node.ready();
    let mut messages = VecDeque::from(ready.take_messages());
    node.store().wl().append(ready.entries()).expect("entries without a gap");
    messages.extend(ready.take_persisted_messages());
    messages.extend(node.advance(ready).take_messages());
    messages
}

/// Delivers messages until none is left, except those that `is_held` picks. Returns those.
fn deliver(nodes: &mut [Node; 3], is_held: impl Fn(&Message) -> bool) -> Vec<Message> {
    let (mut network, mut held): (VecDeque<_>, _) =
        (nodes.iter_mut().flat_map(handle_ready).collect(), vec![]);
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

fn main() -> ExitCode {
    let mut nodes = [1, 2, 3].map(node);
    nodes[0].campaign().expect("node 1 may stand for election");
    deliver(&mut nodes, |_| false);
    nodes[2].read_index(b"first".to_vec()); // Node 3 forwards and confirms it. Node 2 responds late.
    let request = deliver(&mut nodes, |message| message.msg_type == MessageType::MsgReadIndex).remove(0);
    nodes[0].step(request.clone()).expect("a read request");
    let late = deliver(&mut nodes, |message| message.from == 2).remove(0);
    nodes[1].campaign().expect("node 2 may stand for election");
    deliver(&mut nodes, |message| message.to == 1); // Node 2 leads and commits, and node 1 does not know.
    nodes[0].read_index(b"second".to_vec());
    nodes[0].step(request).expect("the duplicate");
    nodes[0].step(late).expect("a heartbeat response");
    let committed = nodes[1].raft.raft_log.committed;
    let is_stale = nodes[0].ready().read_states().iter().any(|read| read.index < committed);
    println!("{}", if is_stale { "Bug: the second read is stale." } else { "No bug: no read is stale." });
    if is_stale { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
