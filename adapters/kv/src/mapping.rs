//! The service in the terms of the Raft model.

use crate::entry::Entry;
use crate::message::Message;
use crate::system::Kv;
use crate::view::View;
use misrule_checks::raft::{self, LogEntry, Raft};
use misrule_world::{Call, NodeId};

/// The model tells entries apart by their calls.
fn to_model(entry: &Entry) -> LogEntry {
    LogEntry { term: entry.term, value: entry.call.map_or(0, Call::number) }
}

impl Raft for Kv {
    fn message(&self, message: &Message) -> Option<raft::Message> {
        Some(match *message {
            Message::RequestVote { term, last, last_term } => {
                raft::Message::Vote { term, last: (last as u32, last_term) }
            }
            Message::Vote { term, granted } => raft::Message::VoteReply { term, granted },
            Message::Append { term, prev, prev_term, ref entries, commit } => raft::Message::Append {
                term,
                previous: (prev as u32, prev_term),
                entries: entries.entries().iter().map(to_model).collect(),
                commit: commit as u32,
            },
            Message::Appended { term, matched } => {
                raft::Message::AppendReply { term, matched: Some(matched as u32), hint: (0, 0) }
            }
            Message::Rejected { term, .. } => {
                raft::Message::AppendReply { term, matched: None, hint: (0, 0) }
            }
            Message::Install { term, ref machine } => {
                raft::Message::Snapshot { term, last: (machine.at.index as u32, machine.at.term) }
            }
            Message::Forward { .. } => return None,
        })
    }

    fn value(&self, view: &View, index: u64) -> u32 {
        view.log.entry(index).map_or(0, |entry| to_model(&entry).value)
    }

    fn rejects_only_mismatches(&self) -> bool {
        true
    }

    fn commits_only_matches(&self) -> bool {
        self.checks_indexes
    }

    fn match_index(&self, view: &View, peer: NodeId) -> Option<u64> {
        self.checks_indexes.then_some(view.matched[usize::from(peer)])
    }

    /// Reads go through the log too.
    fn value_of_call(&self, call: Call) -> Option<u32> {
        Some(call.number())
    }
}
