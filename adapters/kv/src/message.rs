//! Messages between nodes, and answers to clients.

use crate::entry::{Entry, Op, Value};
use crate::machine::{Machine, Outcome};
use misrule_world::{Answer, Call, Context};
use std::fmt::{self, Debug};

/// The maximum number of entries in a message.
pub const BATCH_MAX: usize = 3;

/// A few entries, stored inline.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Batch {
    count: u8,
    entries: [Entry; BATCH_MAX],
}

impl Batch {
    /// The first of `entries`, as many as fit.
    pub(crate) fn of(entries: &[Entry]) -> Self {
        let mut batch = Self { count: entries.len().min(BATCH_MAX) as u8, ..Self::default() };
        for (place, entry) in batch.entries.iter_mut().zip(entries) {
            *place = *entry;
        }
        batch
    }

    /// The entries.
    pub fn entries(&self) -> &[Entry] {
        &self.entries[..usize::from(self.count)]
    }
}

impl Debug for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.entries()).finish()
    }
}

/// A message. `term` is its sender's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A candidate asks for a vote, and says how far its log goes.
    RequestVote {
        /// The candidate's term.
        term: u32,
        /// Index of its last entry.
        last: u64,
        /// Term of that entry.
        last_term: u32,
    },
    /// The answer.
    Vote {
        /// The voter's term.
        term: u32,
        /// Whether the candidate has the vote.
        granted: bool,
    },
    /// A leader's entries, perhaps none, and what is committed.
    Append {
        /// The leader's term.
        term: u32,
        /// Index of the entry before the first one.
        prev: u64,
        /// Term of that entry.
        prev_term: u32,
        /// The entries.
        entries: Batch,
        /// Index up to which the leader has committed.
        commit: u64,
    },
    /// A follower has the leader's log up to an index on its disk.
    Appended {
        /// The follower's term.
        term: u32,
        /// The index.
        matched: u64,
    },
    /// A follower does not have the entry before the first one, or is ahead in term.
    Rejected {
        /// The follower's term.
        term: u32,
        /// Index from which the leader may try.
        hint: u64,
    },
    /// A leader's state machine, for a follower that needs entries which the leader has no more.
    Install {
        /// The leader's term.
        term: u32,
        /// The state; much larger than other messages.
        machine: Box<Machine>,
    },
    /// A request on its way to the leader.
    Forward {
        /// The call.
        call: Option<Call>,
        /// What it asks for.
        op: Op,
    },
}

impl Message {
    /// Names of the kinds, in the order of [`kind`](Self::kind).
    pub const KINDS: [&'static str; 9] = [
        "RequestVote",
        "Vote",
        "Refuse",
        "Append",
        "Appended",
        "Rejected",
        "Install",
        "Forward",
        "Heartbeat",
    ];

    /// The kind of an append without entries.
    pub(crate) const HEARTBEAT: u8 = 8;

    /// Position in [`KINDS`](Self::KINDS).
    pub fn kind(&self) -> u8 {
        match self {
            Self::RequestVote { .. } => 0,
            Self::Vote { granted: true, .. } => 1,
            Self::Vote { granted: false, .. } => 2,
            Self::Append { entries: Batch { count: 0, .. }, .. } => Self::HEARTBEAT,
            Self::Append { .. } => 3,
            Self::Appended { .. } => 4,
            Self::Rejected { .. } => 5,
            Self::Install { .. } => 6,
            Self::Forward { .. } => 7,
        }
    }
}

/// Answers a client. All answers go through this function.
pub(crate) fn answer(call: Option<Call>, outcome: Outcome, cx: &mut Context<Message>) {
    let Some(call) = call else { return };
    let answer = match outcome {
        Outcome::Done | Outcome::Found(Value(0)) => Answer::Nothing,
        Outcome::Swapped(swapped) => Answer::Bool(swapped),
        Outcome::Found(value) => Answer::Number(value.0),
        Outcome::Ring(packed) => Answer::Number(packed),
        Outcome::Refused => Answer::Failed,
    };
    cx.answer(call, answer);
}
