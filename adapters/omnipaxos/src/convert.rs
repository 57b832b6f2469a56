//! Converts the crate's messages to the model's.

use crate::value::Value;
use misrule_models::sequence_paxos::{Ballot, LogSync, Message, Sequence};
use omnipaxos::ballot_leader_election;
use omnipaxos::messages::sequence_paxos::PaxosMsg;
use omnipaxos::util::{self, SequenceNumber};

/// Unused buffers for entries, kept to avoid allocations.
#[derive(Debug, Default)]
pub(crate) struct BufferPool(Vec<Vec<u32>>);

impl BufferPool {
    fn copy(&mut self, entries: &[Value]) -> Vec<u32> {
        let mut space = self.0.pop().unwrap_or_default();
        space.extend(entries.iter().map(|entry| entry.0));
        space
    }

    fn sync(&mut self, sync: &util::LogSync<Value>) -> LogSync {
        LogSync { at: sync.sync_idx as u32, entries: self.copy(&sync.suffix) }
    }

    /// Takes back the buffer of a message.
    pub(crate) fn recycle(&mut self, message: Message) {
        if let Some(mut space) = message.into_entries() {
            space.clear();
            self.0.push(space);
        }
    }
}

/// A ballot of the model. Configuration and priority are the same everywhere.
pub(crate) fn ballot(ballot: ballot_leader_election::Ballot) -> Ballot {
    Ballot { n: ballot.n, pid: ballot.pid as u8 }
}

fn sequence(number: SequenceNumber) -> Sequence {
    Sequence { session: number.session as u32, counter: number.counter as u32 }
}

/// Converts a message. Returns `None` for compaction and stop signs, which the model lacks.
pub(crate) fn to_model(message: &PaxosMsg<Value>, spare: &mut BufferPool) -> Option<Message> {
    Some(match message {
        PaxosMsg::Prepare(m) => Message::Prepare {
            n: ballot(m.n),
            accepted_round: ballot(m.n_accepted),
            accepted: m.accepted_idx as u32,
            decided: m.decided_idx as u32,
        },
        PaxosMsg::Promise(m) => Message::Promise {
            n: ballot(m.n),
            accepted_round: ballot(m.n_accepted),
            accepted: m.accepted_idx as u32,
            decided: m.decided_idx as u32,
            sync: m.log_sync.as_ref().map(|sync| spare.sync(sync)),
        },
        PaxosMsg::AcceptSync(m) => Message::AcceptSync {
            n: ballot(m.n),
            sequence: sequence(m.seq_num),
            decided: m.decided_idx as u32,
            sync: spare.sync(&m.log_sync),
        },
        PaxosMsg::AcceptDecide(m) => Message::AcceptDecide {
            n: ballot(m.n),
            sequence: sequence(m.seq_num),
            decided: m.decided_idx as u32,
            entries: spare.copy(&m.entries),
        },
        PaxosMsg::Accepted(m) => Message::Accepted { n: ballot(m.n), accepted: m.accepted_idx as u32 },
        PaxosMsg::Decide(m) => {
            Message::Decide { n: ballot(m.n), sequence: sequence(m.seq_num), decided: m.decided_idx as u32 }
        }
        PaxosMsg::ProposalForward(entries) => Message::ProposalForward { entries: spare.copy(entries) },
        PaxosMsg::PrepareReq(m) => Message::PrepareReq { n: ballot(m.n) },
        PaxosMsg::NotAccepted(m) => Message::NotAccepted { n: ballot(m.n) },
        PaxosMsg::Compaction(_) | PaxosMsg::AcceptStopSign(_) | PaxosMsg::ForwardStopSign(_) => return None,
    })
}
