//! Messages and entries.

use crate::NodeId;

/// An entry of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogEntry {
    /// The term in which a leader appended the entry.
    pub term: u32,
    /// Identifies the entry; 0 for a new leader's empty entry.
    pub value: u32,
}

impl From<LogEntry> for u64 {
    fn from(entry: LogEntry) -> Self {
        Self::from(entry.term) << 32 | Self::from(entry.value)
    }
}

/// A message with its contents. Indices count from 1; 0 stands for the beginning of the log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    /// A candidate asks for a vote.
    Vote {
        /// The candidate's term.
        term: u32,
        /// Index and term of its last entry.
        last: (u32, u32),
    },
    /// The answer to `Vote`.
    VoteReply {
        /// The voter's term.
        term: u32,
        /// Whether the candidate has the vote.
        granted: bool,
    },
    /// A leader sends entries, or a heartbeat.
    Append {
        /// The leader's term.
        term: u32,
        /// Index and term of the entry that precedes `entries`.
        previous: (u32, u32),
        /// The entries to append.
        entries: Vec<LogEntry>,
        /// The leader's commit index, capped at the message's last entry.
        commit: u32,
    },
    /// The answer to `Append`.
    AppendReply {
        /// The follower's term.
        term: u32,
        /// The index up to which the logs match; `None` if the follower rejects the `Append`.
        matched: Option<u32>,
        /// In a rejection with [`Rules::hints`](super::Rules::hints), the index and term of the follower's
        /// last entry that may be in the leader's log. Otherwise zeros.
        hint: (u32, u32),
    },
    /// A leader says that it leads; see [`Rules::heartbeats`](super::Rules::heartbeats) and
    /// [`Rules::reads`](super::Rules::reads).
    Heartbeat {
        /// The leader's term.
        term: u32,
        /// The leader's commit index, as far as the follower's log is known to agree.
        commit: u32,
        /// The leader's newest pending read; 0 if there is none.
        read: u32,
    },
    /// The answer to `Heartbeat`.
    HeartbeatReply {
        /// The follower's term.
        term: u32,
        /// The read that the heartbeat carried; 0 if it carried none or had an older term.
        read: u32,
    },
    /// A node asks whether it would get a vote; see [`Rules::pre_vote`](super::Rules::pre_vote).
    PreVote {
        /// The term in which it would ask.
        term: u32,
        /// Index and term of its last entry.
        last: (u32, u32),
    },
    /// The answer to `PreVote`.
    PreVoteReply {
        /// The request's term if the pre-vote is granted, and otherwise the voter's term.
        term: u32,
        /// Whether the node would get the vote.
        granted: bool,
    },
    /// A leader asks a node to take over; see [`Rules::transfer`](super::Rules::transfer).
    TimeoutNow {
        /// The leader's term.
        term: u32,
    },
    /// A leader sends a snapshot of committed entries; see [`Rules::snapshots`](super::Rules::snapshots).
    Snapshot {
        /// The leader's term.
        term: u32,
        /// Index and term of the last of these entries.
        last: (u32, u32),
    },
    /// Any other message. The model reads only its term. Only in an open network.
    Note {
        /// The sender's term.
        term: u32,
    },
}

impl Message {
    /// The term of the message.
    pub fn term(&self) -> u32 {
        match *self {
            Self::Vote { term, .. }
            | Self::VoteReply { term, .. }
            | Self::Append { term, .. }
            | Self::AppendReply { term, .. }
            | Self::Heartbeat { term, .. }
            | Self::HeartbeatReply { term, .. }
            | Self::PreVote { term, .. }
            | Self::PreVoteReply { term, .. }
            | Self::TimeoutNow { term }
            | Self::Snapshot { term, .. }
            | Self::Note { term } => term,
        }
    }

    /// The kind as a number, for keys.
    pub fn kind(&self) -> u8 {
        match self {
            Self::Vote { .. } => 0,
            Self::VoteReply { .. } => 1,
            Self::Append { .. } => 2,
            Self::AppendReply { .. } => 3,
            Self::Heartbeat { .. } => 4,
            Self::HeartbeatReply { .. } => 5,
            Self::PreVote { .. } => 6,
            Self::PreVoteReply { .. } => 7,
            Self::TimeoutNow { .. } => 8,
            Self::Snapshot { .. } => 9,
            Self::Note { .. } => 10,
        }
    }

    /// The log index that the message refers to: the last entry that it carries or that its sender has, or a
    /// heartbeat's commit index.
    pub fn index(&self) -> Option<u32> {
        match *self {
            Self::Vote { last, .. } | Self::PreVote { last, .. } | Self::Snapshot { last, .. } => {
                Some(last.0)
            }
            Self::Append { previous, ref entries, .. } => Some(previous.0 + entries.len() as u32),
            Self::AppendReply { matched, .. } => matched,
            Self::Heartbeat { commit, .. } => Some(commit),
            _ => None,
        }
    }

    /// Whether the message is a heartbeat, a reply to one, or an empty `Append`.
    pub fn is_heartbeat(&self) -> bool {
        match self {
            Self::Append { entries, .. } => entries.is_empty(),
            Self::Heartbeat { .. } | Self::HeartbeatReply { .. } => true,
            _ => false,
        }
    }

    /// Whether the message makes its receiver a follower of the sender.
    pub(super) fn leads(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::Heartbeat { .. } | Self::Snapshot { .. })
    }

    /// Whether a receiver with an older term adopts the message's term. It does not for a pre-vote, whose
    /// term has not begun.
    pub(super) fn begins_term(&self) -> bool {
        !matches!(self, Self::PreVote { .. } | Self::PreVoteReply { granted: true, .. })
    }
}

/// A message with its sender and receiver.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Envelope {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The contents.
    pub message: Message,
}
