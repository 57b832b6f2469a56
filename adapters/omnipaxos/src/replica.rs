//! Describes a server to the checkers for replicated logs in `misrule_checks`. A ballot is a term, its owner
//! has the vote, and decided entries are committed. Each write syncs the disk before it returns, so memory
//! and disk always agree.

use crate::message::Wire;
use crate::system::{Omnipaxos, Role, View};
use misrule_checks::{Durable, Entry, Facts, Promise, Replica, Replicated};
use misrule_models::{Log, NodeId};
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::ballot_leader_election::HeartbeatMsg;
use omnipaxos::messages::sequence_paxos::{Compaction, PaxosMsg};

/// A ballot as a number in the order of ballots. The priority is 0 everywhere.
fn rank(ballot: Ballot) -> u64 {
    u64::from(ballot.n) << 8 | ballot.pid
}

impl Replicated for Omnipaxos {
    fn replica(&self, view: &View) -> Replica {
        let image = view.image();
        let durable = Durable {
            term: image.promise().map_or(0, rank),
            vote: image.promise().and_then(|ballot| ballot.pid.checked_sub(1)).map(|node| node as NodeId),
            length: image.length() as u64 + u64::from(image.stop().is_some()),
            commit: image.decided() as u64,
        };
        Replica {
            role: view.role() as u8,
            // Only in this role has the server adopted the log of a majority.
            leads: view.role() == Role::Leading,
            term: durable.term,
            vote: durable.vote,
            log_term: image.accepted_round().map_or(0, rank),
            length: durable.length,
            commit: durable.commit,
            electable: true,
            durable,
            ..Replica::default()
        }
    }

    /// Includes trimmed entries, which the image keeps. Entries have no ballot; only the log has one.
    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        let image = view.image();
        let hash = image.prefix_hash(index as usize);
        let stop = image.stop().filter(|_| index as usize > image.length());
        Some(Entry { term: 0, hash: stop.map_or(hash, |stop| Log::chain(hash, !stop)) })
    }

    fn timers_and_buffers(&self, view: &View) -> u64 {
        view.tick().into()
    }

    fn facts(&self, message: &Wire) -> Facts {
        let number = |index: usize| Some(index as u64);
        let (ballot, index, promise) = match message {
            Wire::Heartbeat(message) => match &message.msg {
                HeartbeatMsg::Request(_) => (None, None, Promise::Nothing),
                HeartbeatMsg::Reply(reply) => (Some(reply.ballot), None, Promise::Nothing),
            },
            Wire::Paxos(message) => match &message.msg {
                PaxosMsg::Prepare(m) => (Some(m.n), number(m.accepted_idx), Promise::Term),
                PaxosMsg::Promise(m) => (Some(m.n), number(m.accepted_idx), Promise::Vote),
                PaxosMsg::AcceptSync(m) => {
                    (Some(m.n), number(m.log_sync.sync_idx + m.log_sync.suffix.len()), Promise::Nothing)
                }
                PaxosMsg::AcceptDecide(m) => (Some(m.n), number(m.decided_idx), Promise::Nothing),
                PaxosMsg::Accepted(m) => {
                    let stored = m.accepted_idx as u64;
                    (Some(m.n), Some(stored), Promise::Stored(stored))
                }
                PaxosMsg::Decide(m) => (Some(m.n), number(m.decided_idx), Promise::Nothing),
                PaxosMsg::Compaction(Compaction::Trim(to)) => (None, number(*to), Promise::Nothing),
                // These two carry the sender's own promise.
                PaxosMsg::PrepareReq(m) => (Some(m.n), None, Promise::Term),
                PaxosMsg::NotAccepted(m) => (Some(m.n), None, Promise::Term),
                _ => (None, None, Promise::Term),
            },
        };
        Facts { term: ballot.map(rank), index, heartbeat: message.kind().is_heartbeat(), promise }
    }
}
