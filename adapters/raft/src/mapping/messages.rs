//! Messages and entries of the crate as those of the model.

use crate::machine::chain;
use crate::steps::number_of;
use misrule_models::raft::{Change, ChangeKind, LogEntry, Message};
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeTransition, ConfChangeType, ConfChangeV2, Entry, EntryType, Message as Theirs, MessageType,
};

/// Lists of entries that are not used any more: their memory is for the next ones.
pub(super) type Spare = Vec<Vec<LogEntry>>;

/// An entry as the model has it: an empty one is 0, a change of the configuration is the model's, and any
/// other is told by a hash of its content.
pub(super) fn to_entry(entry: &Entry) -> LogEntry {
    let value = match change(entry) {
        Some(change) => change.value(),
        None if entry.data.is_empty() => 0,
        None => chain(0, entry) as u32 | 1,
    };
    LogEntry { term: entry.term as u32, value }
}

/// A change of the configuration as the model has it. Of several changes of a node the last one counts.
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
pub(super) fn is_answer(theirs: &Theirs) -> bool {
    matches!(
        theirs.msg_type,
        MessageType::MsgAppendResponse
            | MessageType::MsgRequestVoteResponse
            | MessageType::MsgHeartbeatResponse
            | MessageType::MsgRequestPreVoteResponse
    )
}

/// The message as the model has it; `None` where it has none such.
pub(super) fn to_model(theirs: &Theirs, spare: &mut Spare) -> Option<Message> {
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
        // Where to go on is the leader's own affair in an open network.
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
        // Requests to the leader that others pass on. What they ask for is none of the model's.
        MessageType::MsgTransferLeader | MessageType::MsgReadIndexResp => Message::Note { term },
        _ => return None,
    })
}
