//! Clients as the world simulates them, their calls, and what they see.
//!
//! A client has at most one call open. It waits until a node answers, hands the call to some node again, or gives
//! up and goes on with another call; nobody will ever know then what became of the first. What clients saw in a
//! step is a list of [`ClientEvent`]s: all that a checker of histories needs.

use crate::enabled::Enabled;
use crate::vocabulary::Vocabulary;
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

/// A call that waits for its answer.
#[derive(Clone, Copy)]
pub(crate) struct Open {
    pub(crate) call: Call,
    pub(crate) operation: u8,
    pub(crate) argument: u32,
}

/// The clients of a world.
#[derive(Clone)]
pub(crate) struct Clients {
    open: Vec<Option<Open>>,
    /// Calls made in this execution.
    number: u32,
    /// What clients did and saw in this step.
    pub(crate) events: Vec<ClientEvent>,
    pub(crate) counts: CallCounts,
}

impl Clients {
    pub(crate) fn new(vocabulary: &Vocabulary) -> Self {
        Self {
            open: vec![None; usize::from(vocabulary.clients)],
            number: 0,
            events: Vec::new(),
            counts: CallCounts::default(),
        }
    }

    /// Goes on from the calls of `other`; what is counted over all executions stays.
    pub(crate) fn copy_from(&mut self, other: &Self) {
        self.open.clone_from(&other.open);
        self.number = other.number;
        self.events.clear();
    }

    /// A new execution.
    pub(crate) fn clear(&mut self) {
        self.open.fill(None);
        self.number = 0;
        self.events.clear();
    }

    /// Why a client cannot ask now.
    pub(crate) fn check_free(&self, client: u8) -> Result<(), &'static str> {
        match self.open.get(usize::from(client)) {
            Some(None) if self.number == Call::NUMBER_MAX => Err("too many calls"),
            Some(None) => Ok(()),
            Some(Some(_)) => Err("the client waits for an answer"),
            None => Err("no such client"),
        }
    }

    /// Why a client cannot retry or abandon now.
    pub(crate) fn check_waits(&self, client: u8) -> Result<(), &'static str> {
        match self.open.get(usize::from(client)) {
            Some(Some(_)) => Ok(()),
            Some(None) => Err("the client has no call open"),
            None => Err("no such client"),
        }
    }

    /// Opens a call of a client that is free.
    pub(crate) fn ask(
        &mut self,
        enabled: &mut Enabled,
        client: u8,
        operation: u8,
        argument: u32,
    ) -> Option<Call> {
        let open = self.open.get_mut(usize::from(client))?;
        self.number += 1;
        let call = Call::new(client, self.number)?;
        *open = Some(Open { call, operation, argument });
        enabled.asked(client);
        self.counts.asked += 1;
        Some(call)
    }

    /// The call of a client that asks again.
    pub(crate) fn retry(&mut self, client: u8) -> Option<Open> {
        let open = (*self.open.get(usize::from(client))?)?;
        self.counts.retried += 1;
        Some(open)
    }

    /// Closes the call of a client that gives up.
    pub(crate) fn abandon(&mut self, enabled: &mut Enabled, client: u8) -> Option<Call> {
        let open = self.open.get_mut(usize::from(client))?.take()?;
        enabled.ended(client, None);
        self.counts.abandoned += 1;
        self.events.push(ClientEvent::Abandoned { call: open.call });
        Some(open.call)
    }

    /// Takes an answer of a node; returns whether the call was open.
    pub(crate) fn answer(
        &mut self,
        enabled: &mut Enabled,
        from: NodeId,
        (call, answer): (Call, Answer),
    ) -> bool {
        let waits = self.open.get_mut(usize::from(call.client()));
        let Some(open) = waits.filter(|open| open.is_some_and(|open| open.call == call)) else {
            self.counts.ignored += 1;
            return false;
        };
        *open = None;
        enabled.ended(call.client(), Some(from).filter(|_| answer != Answer::Failed));
        self.counts.answered += 1;
        self.counts.failed += u64::from(answer == Answer::Failed);
        self.events.push(ClientEvent::Answered { call, answer });
        true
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
