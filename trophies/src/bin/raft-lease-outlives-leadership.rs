//! raft 0.7.0: a leader answers stale reads by its lease, although all clocks run at the same speed.

use raft::{Config, RawNode, ReadOnlyOption, eraftpb::Message, storage::MemStorage};
use std::{collections::VecDeque, process::ExitCode};

type Node = RawNode<MemStorage>;

fn node(id: u64) -> Node {
    let mut config = Config { id, check_quorum: true, ..Config::default() };
    config.read_only_option = ReadOnlyOption::LeaseBased;
    // Election timeouts are random, from 20 ticks on. Node 2 draws the shortest one.
    config.min_election_tick = if id == 2 { 20 } else { 30 };
    config.max_election_tick = config.min_election_tick + 1;
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!()))
        .expect("a valid configuration")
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

/// Delivers all messages, but none from or to node `cut`.
fn deliver(nodes: &mut [Node; 3], cut: u64) {
    let mut network: VecDeque<_> = nodes.iter_mut().flat_map(handle_ready).collect();
    while let Some(message) = network.pop_front() {
        if message.from != cut && message.to != cut {
            let receiver = &mut nodes[message.to as usize - 1];
            receiver.step(message).expect("a message that fits");
            network.extend(handle_ready(receiver));
        }
    }
}

fn main() -> ExitCode {
    let mut nodes = [1, 2, 3].map(node);
    nodes[0].campaign().expect("node 1 may stand for election");
    for tick in 0..45 {
        deliver(&mut nodes, if tick > 22 { 1 } else { 0 }); // Node 1 is cut off after 22 ticks.
        nodes.iter_mut().for_each(|node| _ = node.tick());
    }
    nodes[1].propose(vec![], b"write".to_vec()).expect("node 2 leads");
    deliver(&mut nodes, 1);
    nodes[0].read_index(b"read".to_vec());
    let (read, committed) = (nodes[0].ready().read_states()[0].index, nodes[1].raft.raft_log.committed);
    println!("node 2 has committed entry {committed}, node 1 reads at entry {read}");
    println!(
        "{}",
        if read < committed { "Bug: the read is stale." } else { "No bug: the read is not stale." }
    );
    if read < committed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
