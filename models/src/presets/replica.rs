//! The view of one replica that lenses and checkers read.

use crate::NodeId;

/// One node of a replicated log. Lenses compare numbers, and never put them into a key.
///
/// Only the first six fields are required. If another field keeps its default, the lenses and checkers that
/// need it report nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub struct Replica {
    /// Whether the node runs.
    pub up: bool,
    /// Role and phase, below 8; 0 for protocols without roles.
    pub role: u8,
    /// Term or ballot, as an ordered number.
    pub term: u64,
    /// Term or ballot of the last entry, or of the round in which the log was accepted.
    pub log_term: u64,
    /// Length of the log, including the entries that a snapshot has replaced.
    pub length: u64,
    /// Length of the log's committed prefix.
    pub commit: u64,
    /// Whether the node is the leader of its term.
    pub leads: bool,
    /// The node that it voted for in its current term.
    pub vote: Option<NodeId>,
    /// The node's current configuration. An empty one means that all nodes vote.
    pub members: Members,
    /// Whether the node's log can become the leader's log if it is the newest in a majority: either the node
    /// wins the election (Raft, section 5.4.1), or the winner adopts its log (Sequence Paxos).
    pub electable: bool,
    /// Whether the node has stopped working until its next restart, for example after a disk fault.
    pub halted: bool,
    /// The state that survives a crash.
    pub durable: Durable,
}

impl Replica {
    /// Marks the term, the vote and the whole log as durable. Use it for a node that syncs its writes before
    /// each step ends.
    #[must_use]
    pub fn synced(self) -> Self {
        let durable = Durable { term: self.term, vote: self.vote, length: self.length, commit: 0 };
        Self { durable, ..self }
    }
}

/// The state that a node has synced to disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Durable {
    /// Its term.
    pub term: u64,
    /// The node that it voted for in that term.
    pub vote: Option<NodeId>,
    /// How many entries of the in-memory log are durable.
    pub length: u64,
    /// The durable commit index; 0 if the node keeps that index only in memory.
    pub commit: u64,
}

/// A cluster configuration. Each set of nodes is a bit set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// The voting members.
    pub voters: u64,
    /// The old voters of a joint configuration, which still vote. Empty if the configuration is not joint.
    pub outgoing: u64,
    /// The members that receive entries but do not vote.
    pub learners: u64,
}

impl Members {
    /// A configuration in which the first `count` nodes vote.
    pub fn first(count: NodeId) -> Self {
        Self { voters: u64::MAX >> (64 - u32::from(count.clamp(1, 64))), ..Self::default() }
    }

    /// Whether `set` contains a majority of the voters and, in a joint configuration, a majority of the
    /// outgoing voters.
    pub fn is_quorum(self, set: u64) -> bool {
        let has_majority = |of: u64| of == 0 || 2 * (set & of).count_ones() > of.count_ones();
        has_majority(self.voters) && has_majority(self.outgoing)
    }

    /// A node's membership: 0 for a non-member, 1 for a learner, 2 for a voter, 3 for a node that is only an
    /// outgoing voter.
    pub(super) fn rank(self, node: NodeId) -> u64 {
        let has = |set: u64| set >> node & 1 != 0;
        match (has(self.voters), has(self.outgoing), has(self.learners)) {
            (true, ..) => 2,
            (false, true, _) => 3,
            (false, false, learns) => u64::from(learns),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Members;

    #[test]
    fn a_joint_configuration_needs_both_majorities() {
        let joint = Members { voters: 0b111, outgoing: 0b1_1100, learners: 0 };
        for (set, expected) in [(0b111, false), (0b110, false), (0b1110, true), (0b1_1100, false)] {
            assert_eq!(joint.is_quorum(set), expected, "{set:b}");
        }
        assert!(Members::first(3).is_quorum(0b101) && !Members::first(5).is_quorum(0b101));
        assert!(Members::default().is_quorum(0));
        assert_eq!(Members::first(64).voters, u64::MAX);
    }
}
