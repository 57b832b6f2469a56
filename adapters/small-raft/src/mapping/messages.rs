//! Messages and entries in the model's terms.

use crate::message::{BATCH, Entry, Message, Payload};
use misrule_models::raft::{self as model, Change, LogEntry};

/// Commands get odd numbers, which the model never reads as changes of members. An entry names all members,
/// so its change adds those and removes everyone else; the model applies it only if exactly one voter
/// differs.
pub(super) fn to_entry(entry: Entry) -> LogEntry {
    let value = match entry.payload {
        Payload::Nothing => 0,
        Payload::Command(call) => call << 1 | 1,
        Payload::Members(voters) => Change { voters, removed: !voters, ..Change::default() }.value(),
    };
    LogEntry { term: entry.term, value }
}

/// An acknowledgment up to `matched`, or a rejection.
pub(super) fn reply(term: u32, matched: Option<u32>) -> model::Message {
    model::Message::AppendReply { term, matched, hint: (0, 0) }
}

/// Buffers for the entries of messages, so that a step allocates nothing.
#[derive(Debug, Default)]
pub(super) struct BufferPool(Vec<Vec<LogEntry>>);

impl BufferPool {
    pub(super) fn translate(&mut self, message: &Message) -> model::Message {
        match *message {
            Message::RequestVote { term, last_index, last_term } => {
                model::Message::Vote { term, last: (last_index, last_term) }
            }
            Message::Vote { term, granted } => model::Message::VoteReply { term, granted },
            Message::Append { term, prev_index, prev_term, commit, count, entries: theirs, .. } => {
                let mut entries = Vec::new();
                if count > 0 {
                    entries = self.0.pop().unwrap_or_else(|| Vec::with_capacity(BATCH));
                    entries.extend(theirs[..usize::from(count)].iter().copied().map(to_entry));
                }
                model::Message::Append { term, previous: (prev_index, prev_term), entries, commit }
            }
            Message::Appended { term, index, .. } => reply(term, Some(index)),
            Message::Rejected { term, .. } => reply(term, None),
        }
    }

    pub(super) fn recycle(&mut self, message: model::Message) {
        if let model::Message::Append { mut entries, .. } = message
            && !entries.is_empty()
        {
            entries.clear();
            self.0.push(entries);
        }
    }
}
