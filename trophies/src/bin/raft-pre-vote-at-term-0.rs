//! raft 0.7.0: a node that crashed between saving its first entry and its first term panics on a pre-vote.

use raft::{Config, RawNode, eraftpb::Message, storage::MemStorage};
use std::{panic, process::ExitCode};

type Node = RawNode<MemStorage>;

fn start(id: u64, storage: MemStorage) -> Node {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let config = Config { id, pre_vote: true, ..Config::default() };
    RawNode::new(&config, storage, &logger).expect("a valid configuration")
}

/// Handles a `Ready` in the documented order: entries, then the hard state. Returns the first message for
/// node `to`.
fn handle_ready(node: &mut Node, to: u64) -> Message {
    let mut ready = node.ready();
    let mut messages = ready.take_messages();
    node.store().wl().append(ready.entries()).expect("entries without a gap");
    if let Some(state) = ready.hs() {
        node.store().wl().set_hardstate(state.clone());
    }
    messages.extend(ready.take_persisted_messages());
    messages.extend(node.advance(ready).take_messages());
    messages.into_iter().find(|message| message.to == to).expect("a message")
}

fn main() -> ExitCode {
    let empty = || MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    let [mut one, mut two, mut three] = [1, 2, 3].map(|id| start(id, empty()));
    // Node 2 elects node 1: a pre-vote and a vote. Both requests to node 3 are lost.
    one.campaign().expect("node 1 may stand for election");
    for _ in 0..2 {
        two.step(handle_ready(&mut one, 2)).expect("a request");
        one.step(handle_ready(&mut two, 1)).expect("a response");
    }
    // Only node 3 gets the first entry. It saves the entry and crashes before it saves the term.
    three.step(handle_ready(&mut one, 3)).expect("an append");
    let (ready, storage) = (three.ready(), three.store().clone());
    storage.wl().append(ready.entries()).expect("the first entry");
    let mut three = start(3, storage);
    // Node 2 hears no more from node 1, and asks for pre-votes.
    two.campaign().expect("node 2 may stand for election");
    let request = handle_ready(&mut two, 3);
    let panics = panic::catch_unwind(panic::AssertUnwindSafe(|| three.step(request))).is_err();
    println!("{}", if panics { "Bug: the restarted node panics." } else { "No bug: node 3 answers." });
    if panics { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
