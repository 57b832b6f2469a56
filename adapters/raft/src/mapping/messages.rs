//! Converts the crate's messages and entries to the model's.

use crate::machine::chain;
use crate::steps::number_of;
use misrule_models::raft::{Change, ChangeKind, LogEntry, Message};
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeTransition, ConfChangeType, ConfChangeV2, Entry, EntryType, Message as RaftMessage, MessageType,
};

/// Unused buffers for entries, kept to avoid allocations.
pub(super) type BufferPool = Vec<Vec<LogEntry>>;

/// Converts an entry. Its value is 0 if it is empty, the model's code if it is a configuration change, and
/// otherwise a hash of its content.
pub(super) fn to_entry(entry: &Entry) -> LogEntry {
    let value = match change(entry) {
        Some(change) => change.value(),
        None if entry.data.is_empty() => 0,
        None => chain(0, entry) as u32 | 1,
    };
    LogEntry { term: entry.term as u32, value }
}

/// Converts a configuration change. If it changes a node several times, the last change counts.
fn change(entry: &Entry) -> Option<Change> {
    if entry.entry_type != EntryType::EntryConfChangeV2 {
        return None;
    }
    let theirs = ConfChangeV2::parse_from_bytes(&entry.data).ok()?;
    let kind = match (theirs.transition, theirs.changes.len()) {
        (ConfChangeTransition::Auto, 0) => ChangeKind::Leave,
        (ConfChangeTransition::Auto, 1) => ChangeKind::Simple,
        (transition, _) => ChangeKind::Enter { leaves_itself: transition != ConfChangeTransition::Explicit },
    };
    let mut change = Change { kind, ..Change::default() };
    for single in &theirs.changes {
        let node = 1 << (single.node_id - 1);
        for set in [&mut change.voters, &mut change.learners, &mut change.removed] {
            *set &= !node;
        }
        *match single.change_type {
            ConfChangeType::AddNode => &mut change.voters,
            ConfChangeType::AddLearnerNode => &mut change.learners,
            ConfChangeType::RemoveNode => &mut change.removed,
        } |= node;
    }
    Some(change)
}

/// Whether it answers another message.
pub(super) fn is_answer(theirs: &RaftMessage) -> bool {
    matches!(
        theirs.msg_type,
        MessageType::MsgAppendResponse
            | MessageType::MsgRequestVoteResponse
            | MessageType::MsgHeartbeatResponse
            | MessageType::MsgRequestPreVoteResponse
    )
}

/// Converts a message. Returns `None` if the model has no such message.
pub(super) fn to_model(theirs: &RaftMessage, spare: &mut BufferPool) -> Option<Message> {
    let term = theirs.term as u32;
    let commit = theirs.commit as u32;
    let granted = !theirs.reject;
    let last = (theirs.index as u32, theirs.log_term as u32);
    let read = number_of(&theirs.context);
    Some(match theirs.msg_type {
        MessageType::MsgRequestVote => Message::Vote { term, last },
        MessageType::MsgRequestVoteResponse => Message::VoteReply { term, granted },
        MessageType::MsgRequestPreVote => Message::PreVote { term, last },
        MessageType::MsgRequestPreVoteResponse => Message::PreVoteReply { term, granted },
        MessageType::MsgAppend => {
            let mut entries = spare.pop().unwrap_or_default();
            entries.clear();
            entries.extend(theirs.entries.iter().map(to_entry));
            Message::Append { term, previous: last, entries, commit }
        }
        // The open model lets a leader continue at any index, so it needs no hint.
        MessageType::MsgAppendResponse => {
            Message::AppendReply { term, matched: granted.then_some(last.0), hint: (0, 0) }
        }
        MessageType::MsgHeartbeat => Message::Heartbeat { term, commit, read },
        MessageType::MsgHeartbeatResponse => Message::HeartbeatReply { term, read },
        MessageType::MsgTimeoutNow => Message::TimeoutNow { term },
        MessageType::MsgSnapshot => {
            let metadata = theirs.get_snapshot().get_metadata();
            Message::Snapshot { term, last: (metadata.index as u32, metadata.term as u32) }
        }
        // The model knows only the term of a forwarded transfer request and of the reply to a forwarded read.
        MessageType::MsgTransferLeader | MessageType::MsgReadIndexResp => Message::Note { term },
        _ => return None,
    })
}
