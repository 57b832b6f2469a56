//! What Stateright's states need and small-raft does not derive: equality, order and hashes.

use crate::message::{Entry, Message, Payload};
use crate::node::Node;
use crate::server::Server;
use std::cmp::Ordering;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

/// A message with order and hash.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Said(pub Message);

impl Said {
    fn key(&self) -> [u32; 13] {
        let entry = |entry: Entry| match entry.payload {
            Payload::Nothing => [entry.term, 0, 0],
            Payload::Command(number) => [entry.term, 1, number],
            Payload::Members(members) => [entry.term, 2, members.into()],
        };
        let mut key = [0; 13];
        let mut fill = |numbers: &[u32]| key[..numbers.len()].copy_from_slice(numbers);
        match self.0 {
            Message::RequestVote { term, last_index, last_term } => fill(&[0, term, last_index, last_term]),
            Message::Vote { term, granted } => fill(&[1, term, granted.into()]),
            Message::Appended { term, index, round } => fill(&[2, term, index, round]),
            Message::Rejected { term, index } => fill(&[3, term, index]),
            Message::Append { term, prev_index, prev_term, commit, round, count, entries } => {
                let ([a, b, c], [d, e, f]) = (entry(entries[0]), entry(entries[1]));
                fill(&[4 + u32::from(count), term, prev_index, prev_term, commit, round, a, b, c, d, e, f]);
            }
        }
        key
    }
}

impl Debug for Said {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Hash for Said {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.key().hash(hasher);
    }
}

impl Ord for Said {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl PartialOrd for Said {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Node {
    fn key(&self) -> impl Hash + PartialEq {
        let s = &self.server;
        let flags = (s.hard_changed, s.dirty, s.role as u8, s.quiet, s.votes);
        let numbers = (s.term, s.vote, s.commit, s.durable, s.round, s.written, s.synced);
        let peers = s.peers.map(|peer| (peer.next, peer.matched, peer.confirmed));
        let held: Vec<_> = s.held.iter().map(|(to, message)| (*to, Said(*message))).collect();
        let log = (self.log.len(), self.log.last().map(|slot| slot.hash));
        (flags, numbers, peers, held, log, self.cx.disk.clone(), self.committed.last().copied(), self.asked)
    }
}

impl PartialEq for Node {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Hash for Node {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.key().hash(hasher);
    }
}

impl Clone for Node {
    fn clone(&self) -> Self {
        let mut server = Server::default();
        server.copy(&self.server);
        let (cx, log) = (self.cx.clone(), self.log.clone());
        Self { server, cx, log, committed: self.committed.clone(), asked: self.asked }
    }
}
