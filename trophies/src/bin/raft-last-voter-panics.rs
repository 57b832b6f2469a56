//! raft 0.7.0: the last voter of a group panics when it elects itself while an entry is on its way to the
//! disk.

use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfChangeType, Entry, EntryType, Message, MessageType};
use raft::{Config, RawNode, storage::MemStorage};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;

fn main() -> ExitCode {
    let storage = MemStorage::new_with_conf_state((vec![1, 2], vec![]));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let config = Config { id: 1, ..Config::default() };
    let mut node = RawNode::new(&config, storage, &logger).expect("a valid configuration");

    // Leader 2 replicates its own removal, and behind it a write.
    let mut change = ConfChange { node_id: 2, ..ConfChange::default() };
    change.set_change_type(ConfChangeType::RemoveNode);
    let data = change.write_to_bytes().expect("a valid change").into();
    let mut removal = Entry { index: 1, term: 1, data, ..Entry::default() };
    removal.set_entry_type(EntryType::EntryConfChange);
    let write = Entry { index: 2, term: 1, data: b"write".to_vec().into(), ..Entry::default() };

    for (committed, entry) in [(0, removal), (1, write)] {
        let mut message = Message { from: 2, to: 1, term: 1, commit: committed, ..Message::default() };
        message.set_msg_type(MessageType::MsgAppend);
        (message.index, message.log_term) = (entry.index - 1, committed);
        message.entries = vec![entry].into();
        node.step(message).expect("a message that fits");

        let mut ready = node.ready();
        node.store().wl().append(ready.entries()).expect("entries without a gap");
        for _ in ready.take_committed_entries() {
            node.apply_conf_change(&change).expect("a valid change");
        }
        let number = ready.number();
        node.advance_append_async(ready);
        if committed == 0 {
            node.on_persist_ready(number); // The removal is on the disk. The write is not.
        }
        node.advance_apply();
    }

    // Node 1 is alone now. The disk takes longer than the election timeout.
    let ticks = 2 * config.election_tick;
    let panics = catch_unwind(AssertUnwindSafe(|| (0..ticks).for_each(|_| _ = node.tick()))).is_err();
    println!("{}", if panics { "Bug: the last voter panics." } else { "No bug: the last voter leads." });
    if panics { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
