//! Clients as the world simulates them, their calls, and what they see.
//!
//! A client has at most one call open. It waits until a node answers, hands the call to some node again, or gives
//! up and goes on with another call; nobody will ever know then what became of the first. What clients saw in a
//! step is a list of [`ClientEvent`]s: all that a checker of histories needs.

use misrule_models::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU32;

/// The client of a request that nobody waits for: the target gets no call and nothing is told of an answer.
pub const NO_CLIENT: u8 = u8::MAX;

/// How many clients a vocabulary may have.
pub const CLIENTS_MAX: u8 = 64;

/// One call of a client; a retry has the number of the call. Of one client a later call has a greater number.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Call(NonZeroU32);

impl Call {
    /// Calls of one execution, all clients together.
    pub const NUMBER_MAX: u32 = (1 << 24) - 1;

    /// The call of a client, counted from 0, with a number from 1 to [`Call::NUMBER_MAX`]; `None` beyond. Targets
    /// that write calls to their disk read them back with this.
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

/// What a node answers a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// Done, or: there is no such value.
    Nothing,
    /// Whether it was done, such as a comparison that failed; or a truth that was asked for.
    Bool(bool),
    /// The value that was asked for.
    Number(u32),
    /// It did not happen, and never will: a node that does not lead refuses. Never for a call that may still take
    /// effect; such a call is not answered.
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
    /// It asked.
    Asked {
        /// The call.
        call: Call,
        /// The node asked.
        node: NodeId,
        /// Position in the vocabulary's operations.
        operation: u8,
        /// Its argument; 0 where it has none.
        argument: u32,
    },
    /// It asked again.
    Retried {
        /// The call, still open.
        call: Call,
        /// The node asked.
        node: NodeId,
    },
    /// It was answered; the call is open no more.
    Answered {
        /// The call.
        call: Call,
        /// The answer.
        answer: Answer,
    },
    /// It gave up. The call may have taken effect, may still do so at any later time, or never.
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
    /// Answers to open calls; [`Answer::Failed`] among them.
    pub answered: u64,
    /// Those that were [`Answer::Failed`].
    pub failed: u64,
    /// Answers to calls that were not open: given up, or answered before. They change nothing.
    pub ignored: u64,
}

impl CallCounts {
    /// Adds what was counted elsewhere.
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
