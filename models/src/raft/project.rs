//! The state of an implementation, as the model reads it.

use super::configuration::Configuration;
use super::message::LogEntry;
use super::state::{Role, State};
use super::step::commit;
use crate::NodeId;

/// The observable state of one node of an implementation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Projection {
    /// Whether the node is running.
    pub up: bool,
    /// The node's role.
    pub role: Role,
    /// The current term.
    pub term: u32,
    /// The node that it voted for in that term.
    pub vote: Option<NodeId>,
    /// The commit index.
    pub commit: u32,
    /// The length of the log.
    pub length: u32,
    /// The hash of the log, as [`Log`](crate::Log) computes it.
    pub log: u64,
}

/// The part of a running node's state that a [`Projection`] omits; see [`State::resync_volatile`].
#[derive(Clone, Copy, Debug)]
pub struct Volatile<'a> {
    /// The term and the vote on its disk.
    pub synced: (u32, Option<NodeId>),
    /// How many entries of its log are on its disk.
    pub durable: u32,
    /// Bit set of the votes that it has as a candidate.
    pub votes: u64,
    /// For each node, the highest index that it has acknowledged to this leader.
    pub matched: &'a [u32],
}

impl State {
    /// The model's state of `node`, for comparison with the implementation.
    pub fn projection(&self, node: NodeId) -> Projection {
        let node = self.node(node);
        Projection {
            up: node.up,
            role: node.role,
            term: node.term,
            vote: node.vote,
            commit: node.commit,
            length: node.length(),
            log: node.log.digest(),
        }
    }

    /// Overwrites `node` with the implementation's state and log. All of it counts as durable, which is exact
    /// for a node that has just started. Unobservable state is reset. For a leader, the prefix that it shares
    /// with each follower's disk counts as acknowledged.
    pub fn resync_node(&mut self, node: NodeId, seen: &Projection, log: &[LogEntry]) {
        self.marks.resynced |= 1 << node;
        let ours = self.node_mut(node);
        ours.enter(seen.term, seen.vote);
        ours.up = seen.up;
        ours.role = seen.role;
        ours.log.assign(log);
        ours.drop_waiting();
        let disk = &mut ours.disk;
        disk.term = seen.term;
        disk.vote = seen.vote;
        disk.commit = seen.commit;
        disk.led = if seen.role == Role::Leader { seen.term } else { 0 };
        disk.log.follow(&ours.log);
        let reached = seen.commit.min(ours.log.len());
        let commits_more = reached > self.committed.len();
        commit(self, node, reached);
        if commits_more {
            // The model has not seen the step that committed this, and that step may have changed the members
            // too. Without members, `commit-needs-durable-quorum` holds until the next commit.
            self.committed_in = Configuration::default();
        }
        if seen.role == Role::Leader {
            for peer in 0..self.count() {
                let agreed = self.node(node).log.common(&self.node(peer).disk.log);
                self.node_mut(node).matched[usize::from(peer)] = agreed;
            }
        }
    }

    /// Corrects [`resync_node`](Self::resync_node) for a node that has not just started: its disk may lag
    /// behind its memory, and it may have counted votes or acknowledgments.
    pub fn resync_volatile(&mut self, node: NodeId, seen: &Volatile<'_>) {
        let ours = self.node_mut(node);
        (ours.disk.term, ours.disk.vote) = seen.synced;
        ours.disk.log.truncate(seen.durable);
        match ours.role {
            Role::Candidate | Role::PreCandidate => ours.votes = seen.votes,
            Role::Leader => {
                ours.matched.iter_mut().zip(seen.matched).for_each(|(ours, theirs)| *ours = *theirs);
                ours.matched[usize::from(node)] = ours.disk.log.len();
            }
            Role::Follower => {}
        }
    }
}
