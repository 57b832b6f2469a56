//! Clients as the world simulates them, their calls, and what they see.
//!
//! A client has at most one call open. It waits for an answer, retries the call at some node, or abandons it.
//! After abandoning a call, it never learns whether that took effect. A checker of histories needs only the
//! [`ClientEvent`]s of each step.

use misrule_models::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU32;

/// How many clients a vocabulary may have.
pub const CLIENTS_MAX: u8 = 64;

/// One call of a client. A retry is the same call. A client's later calls have higher numbers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Call(NonZeroU32);

impl Call {
    /// The most calls in one execution, by all clients together.
    pub const NUMBER_MAX: u32 = (1 << 24) - 1;

    /// Makes a call from its client, counted from 0, and its number. `None` unless the number is from 1 to
    /// [`Call::NUMBER_MAX`]. Use it to read back a call that a node wrote to its disk.
    pub fn new(client: u8, number: u32) -> Option<Self> {
        if !(1..=Self::NUMBER_MAX).contains(&number) {
            return None;
        }
        NonZeroU32::new(u32::from(client) << 24 | number).map(Self)
    }

    /// The client, counted from 0.
    pub fn client(self) -> u8 {
        (self.0.get() >> 24) as u8
    }

    /// The number: calls of all clients are numbered from 1 in the order in which they are made.
    pub fn number(self) -> u32 {
        self.0.get() & Self::NUMBER_MAX
    }
}

impl fmt::Display for Call {
    /// Client, counted from 1, and number: `c2#17`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}#{}", u16::from(self.client()) + 1, self.number())
    }
}

impl fmt::Debug for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A node's answer to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// The operation is done, or the value does not exist.
    Nothing,
    /// Whether a conditional operation took effect, or a boolean that the client asked for.
    Bool(bool),
    /// The value that was asked for.
    Number(u32),
    /// The operation did not take effect and never will, as when a follower refuses it. If it may still take
    /// effect, do not answer.
    Failed,
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => f.write_str("nothing"),
            Self::Bool(value) => value.fmt(f),
            Self::Number(value) => value.fmt(f),
            Self::Failed => f.write_str("failed"),
        }
    }
}

/// Something that a client did or saw.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientEvent {
    /// The client sent a request.
    Asked {
        /// The call.
        call: Call,
        /// The node asked.
        node: NodeId,
        /// An index into the vocabulary's operations.
        operation: u8,
        /// Its argument, or 0 if it takes none.
        argument: u32,
    },
    /// The client sent the request of its open call again.
    Retried {
        /// The call, still open.
        call: Call,
        /// The node asked.
        node: NodeId,
    },
    /// The client got an answer, which closes the call.
    Answered {
        /// The call.
        call: Call,
        /// The answer.
        answer: Answer,
    },
    /// The client gave up. The call may have taken effect, may still do so at any later time, or never.
    Abandoned {
        /// The call.
        call: Call,
    },
}

/// How often clients did something, over all executions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallCounts {
    /// Calls made.
    pub asked: u64,
    /// Calls handed to a node again.
    pub retried: u64,
    /// Calls given up.
    pub abandoned: u64,
    /// Answers to open calls, including [`Answer::Failed`].
    pub answered: u64,
    /// The answers to open calls that were [`Answer::Failed`].
    pub failed: u64,
    /// Answers to calls that were not open: given up, or answered before. They change nothing.
    pub ignored: u64,
}

impl CallCounts {
    /// Answers other than [`Answer::Failed`].
    pub fn succeeded(self) -> u64 {
        self.answered.saturating_sub(self.failed)
    }

    /// The increase of each count since `earlier`.
    #[must_use]
    pub fn since(self, earlier: Self) -> Self {
        Self {
            asked: self.asked - earlier.asked,
            retried: self.retried - earlier.retried,
            abandoned: self.abandoned - earlier.abandoned,
            answered: self.answered - earlier.answered,
            failed: self.failed - earlier.failed,
            ignored: self.ignored - earlier.ignored,
        }
    }

    /// Adds other counts to these.
    pub fn add(&mut self, other: Self) {
        self.asked += other.asked;
        self.retried += other.retried;
        self.abandoned += other.abandoned;
        self.answered += other.answered;
        self.failed += other.failed;
        self.ignored += other.ignored;
    }
}

#[cfg(test)]
mod tests {
    use super::{CLIENTS_MAX, Call};

    #[test]
    fn a_call_is_small_and_keeps_its_parts() {
        assert_eq!(size_of::<Option<Call>>(), 4);
        for client in [0, 1, CLIENTS_MAX - 1, u8::MAX] {
            for number in [1, 2, Call::NUMBER_MAX] {
                let call = Call::new(client, number).expect("within bounds");
                assert_eq!((call.client(), call.number()), (client, number));
            }
            assert_eq!(Call::new(client, 0), None);
            assert_eq!(Call::new(client, Call::NUMBER_MAX + 1), None);
        }
        let call = Call::new(1, 17).expect("within bounds");
        assert_eq!(format!("{call} {call:?}"), "c2#17 c2#17");
    }
}
