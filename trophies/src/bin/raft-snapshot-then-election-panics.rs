//! raft 0.7.0: a follower panics if its election timeout passes while a snapshot is on its way to the disk.

use raft::eraftpb::{Message, MessageType, Snapshot};
use raft::{Config, RawNode, storage::MemStorage};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;

fn main() -> ExitCode {
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let config = Config { id: 1, ..Config::default() };
    let mut node = RawNode::new(&config, storage, &logger).expect("a valid configuration");

    // Leader 2 sends a snapshot of its first ten entries.
    let mut snapshot = Snapshot::default();
    snapshot.mut_metadata().index = 10;
    snapshot.mut_metadata().term = 1;
    snapshot.mut_metadata().mut_conf_state().voters = vec![1, 2, 3];
    let mut message = Message { from: 2, to: 1, term: 1, ..Message::default() };
    message.set_msg_type(MessageType::MsgSnapshot);
    message.set_snapshot(snapshot);
    node.step(message).expect("a message that fits");

    // As `advance_append_async` asks for, the storage has the snapshot, but it is not on the disk yet.
    let ready = node.ready();
    node.store().wl().apply_snapshot(ready.snapshot().clone()).expect("a newer snapshot");
    node.advance_append_async(ready);

    // The leader fails. The disk takes longer than the election timeout.
    let ticks = 2 * config.election_tick;
    let panics = catch_unwind(AssertUnwindSafe(|| (0..ticks).for_each(|_| _ = node.tick()))).is_err();
    println!(
        "{}",
        if panics { "Bug: the follower panics." } else { "No bug: the follower stands for election." }
    );
    if panics { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
