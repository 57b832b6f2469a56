//! A message on its way, and its kind.

use crate::value::Value;
use misrule_models::NodeId;
use omnipaxos::messages::Message;
use omnipaxos::messages::ballot_leader_election::{BLEMessage, HeartbeatMsg};
use omnipaxos::messages::sequence_paxos::{PaxosMessage, PaxosMsg};
use std::fmt;
use std::rc::Rc;

/// A message in flight. Most are heartbeats, which are small. The crate's type for the others is large, so it
/// is behind a pointer that links can move and copy cheaply.
#[derive(Clone)]
pub enum Wire {
    /// A message of the ballot leader election.
    Heartbeat(BLEMessage),
    /// A message of Sequence Paxos.
    Paxos(Rc<PaxosMessage<Value>>),
}

impl Wire {
    /// The receiver and the message for it; `None` for an address that no node can have.
    #[inline]
    pub(crate) fn pack(message: Message<Value>) -> (Option<NodeId>, Self) {
        let (to, wire) = match message {
            Message::BLE(message) => (message.to, Self::Heartbeat(message)),
            Message::SequencePaxos(message) => (message.to, Self::Paxos(Rc::new(message))),
        };
        (to.checked_sub(1).and_then(|node| NodeId::try_from(node).ok()), wire)
    }

    /// The crate's message. It is cloned only if it is still shared.
    #[inline]
    pub(crate) fn unpack(self) -> Message<Value> {
        match self {
            Self::Heartbeat(message) => Message::BLE(message),
            Self::Paxos(message) => Message::SequencePaxos(Rc::unwrap_or_clone(message)),
        }
    }

    /// The message's kind.
    #[inline]
    pub fn kind(&self) -> Kind {
        Kind::of(self)
    }
}

impl fmt::Debug for Wire {
    /// Shows only the content, because traces add sender and receiver.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Heartbeat(message) => message.msg.fmt(f),
            Self::Paxos(message) => message.msg.fmt(f),
        }
    }
}

/// The kinds of messages; the numbers are positions in the vocabulary.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
#[allow(missing_docs, reason = "named after the crate's messages")]
pub enum Kind {
    HeartbeatRequest,
    HeartbeatReply,
    PrepareReq,
    Prepare,
    Promise,
    AcceptSync,
    AcceptDecide,
    Accepted,
    NotAccepted,
    Decide,
    ProposalForward,
    Compaction,
    AcceptStopSign,
    ForwardStopSign,
}

/// The names of the kinds.
pub(crate) const KINDS: [&str; 14] = [
    "HeartbeatRequest",
    "HeartbeatReply",
    "PrepareReq",
    "Prepare",
    "Promise",
    "AcceptSync",
    "AcceptDecide",
    "Accepted",
    "NotAccepted",
    "Decide",
    "ProposalForward",
    "Compaction",
    "AcceptStopSign",
    "ForwardStopSign",
];

impl Kind {
    /// The kind of `message`.
    #[inline]
    pub fn of(message: &Wire) -> Self {
        match message {
            Wire::Heartbeat(message) => match message.msg {
                HeartbeatMsg::Request(_) => Self::HeartbeatRequest,
                HeartbeatMsg::Reply(_) => Self::HeartbeatReply,
            },
            Wire::Paxos(message) => match message.msg {
                PaxosMsg::PrepareReq(_) => Self::PrepareReq,
                PaxosMsg::Prepare(_) => Self::Prepare,
                PaxosMsg::Promise(_) => Self::Promise,
                PaxosMsg::AcceptSync(_) => Self::AcceptSync,
                PaxosMsg::AcceptDecide(_) => Self::AcceptDecide,
                PaxosMsg::Accepted(_) => Self::Accepted,
                PaxosMsg::Decide(_) => Self::Decide,
                PaxosMsg::ProposalForward(_) => Self::ProposalForward,
                PaxosMsg::Compaction(_) => Self::Compaction,
                PaxosMsg::AcceptStopSign(_) => Self::AcceptStopSign,
                PaxosMsg::ForwardStopSign(_) => Self::ForwardStopSign,
                PaxosMsg::NotAccepted(_) => Self::NotAccepted,
            },
        }
    }

    /// Whether this is one of the leader election's periodic messages.
    pub fn is_heartbeat(self) -> bool {
        matches!(self, Self::HeartbeatRequest | Self::HeartbeatReply)
    }
}
