//! The safety invariants from the published proofs of replicated logs. Each step checks the node that
//! changed.
//!
//! Sources: Ongaro, Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, figure 3 and
//! section 5.4; Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 4.1 and appendix B; Ng,
//! Haridi, Carbone, "Omni-Paxos: Breaking the Barriers of Partial Connectivity", 2023, for logs that are
//! accepted in rounds.
//!
//! If a node crashes in the middle of a step, or its disk fails, its memory says nothing about its disk.
//! Until it restarts, the checks assume that it has stored everything and votes for nobody.

use crate::cluster::{Changed, Cluster, Node};
use crate::words::{Nodes, entries};
use misrule_models::{NodeId, Replica, Replicas};
use misrule_world::{Violation, bits};
use std::fmt::Debug;

/// Names a property: a position in [`PROPERTIES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SafetyProperty {
    RestartForgetsNothing,
    PromisesAreDurable,
    OneVotePerTerm,
    OneLeaderPerTerm,
    LogsMatch,
    CommitNeverShrinks,
    CommittedLogsAgree,
    CommitHasQuorum,
    LeaderHasCommitted,
    ElectionKeepsCommitted,
}

/// The properties that the kit checks, with one sentence each.
pub const PROPERTIES: [(&str, &str); 10] = [
    ("restart-forgets-nothing", "A node starts again with the term, the vote and the log that its disk had."),
    ("promises-are-durable", "A vote or an acknowledgement is on the disk before it is sent."),
    ("one-vote-per-term", "A running node does not change its vote within a term."),
    ("one-leader-per-term", "A term has at most one leader."),
    ("logs-match", "Logs with an entry of the same term at an index are equal up to it."),
    ("commit-never-shrinks", "A node keeps all entries that it has committed."),
    ("committed-logs-agree", "All nodes commit the same log."),
    ("commit-has-quorum", "A committed entry is on the disks of a majority."),
    ("leader-has-committed", "A new leader has all committed entries."),
    ("election-keeps-committed", "No node that lacks a committed entry can win an election."),
];

/// A violated property, with the message for the report.
pub(crate) type Broken = (SafetyProperty, String);

pub(crate) fn violation((property, message): Broken) -> Violation {
    Violation::new("replication", PROPERTIES[property as usize].0, message)
}

/// The violation of a node that sends `message` while its disk `lacks` what the message promises.
#[cold]
pub(crate) fn broken_promise(from: NodeId, to: NodeId, message: &dyn Debug, lacks: &str) -> Violation {
    let text = format!("n{} sends {message:?} to n{}, and {lacks}", from + 1, to + 1);
    violation((SafetyProperty::PromisesAreDurable, text))
}

const _: () = assert!(PROPERTIES.len() <= u16::BITS as usize, "sets of properties are the bits of a `u16`");

/// The safety checks, with their state in one execution.
#[derive(Debug, Default)]
pub(crate) struct Safety {
    /// Bit set of the properties that are not checked.
    without: u16,
    /// Terms with their leaders.
    leaders: Vec<(u64, NodeId)>,
    /// The first commit of each index.
    committed: Vec<Committed>,
    /// Bit set of the nodes that lack the last committed entry.
    lacking: u64,
}
misrule_world::clone_in_place!(Safety { without, leaders, committed, lacking });

/// The first commit of an index.
#[derive(Clone, Copy, Debug)]
struct Committed {
    hash: u64,
    node: NodeId,
    /// The term of `node` at that time. It is at least the term of the leader that committed the entry.
    term: u64,
}

impl Safety {
    /// Checks all properties but those of a bit set.
    pub(crate) fn without(without: u16) -> Self {
        Self { without, ..Self::default() }
    }

    /// Begins an execution.
    pub(crate) fn reset(&mut self) {
        self.leaders.clear();
        self.committed.clear();
        self.lacking = 0;
    }

    pub(crate) fn leave_out(&mut self, property: SafetyProperty) {
        self.without |= 1 << property as u16;
    }

    pub(crate) fn checks(&self, property: SafetyProperty) -> bool {
        self.without & 1 << property as u16 == 0
    }

    /// The highest commit index that any node has had.
    pub(crate) fn commit(&self) -> u64 {
        self.committed.len() as u64
    }

    /// Index and hash of the last entry that no leader can take from the node: it is on the node's disk, and
    /// was committed no later than in the term on that disk.
    pub(crate) fn last_final(&self, node: &Node) -> Option<(u64, u64)> {
        let disk = &node.replica.durable;
        (1..=disk.length.min(self.commit())).rev().find_map(|index| {
            let first = self.committed[index as usize - 1];
            (first.term <= disk.term && first.hash != 0 && node.at(index) == first.hash)
                .then_some((index, first.hash))
        })
    }

    /// Checks a node that has changed.
    pub(crate) fn check(&mut self, cluster: &Cluster, changed: &Changed) -> Option<Broken> {
        let before = &changed.before;
        let now = cluster.replica(changed.node);
        if now.halted {
            return None;
        }
        let became_leader = now.leads && !(before.up && before.leads && before.term == now.term);
        let known = self.committed.len();
        let mut found = None;
        let without = self.without;
        // Every check runs, because some record what later steps need. Only the first failure is reported.
        let mut record = |broken: Option<Broken>| {
            if let Some((property, _)) = &broken
                && found.is_none()
                && without & 1 << *property as u16 == 0
            {
                found = broken;
            }
        };
        if changed.started {
            record(restart(changed, &now));
        } else {
            record(one_vote(changed, &now));
        }
        if became_leader {
            record(self.one_leader(changed.node, now.term));
        }
        record(logs_match(cluster, changed));
        record(shrinks(changed, &now));
        record(self.committed_logs(cluster, changed.node, &now));
        if self.committed.len() > known {
            record(self.quorum(cluster, changed));
        }
        if became_leader {
            record(self.completeness(cluster, changed.node, now.term));
        }
        record(self.elections(cluster, changed, known));
        found
    }

    fn one_leader(&mut self, node: NodeId, term: u64) -> Option<Broken> {
        let known = self.leaders.iter().rev().find(|(known, _)| *known == term);
        let Some((_, other)) = known else {
            self.leaders.push((term, node));
            return None;
        };
        (*other != node).then(|| {
            let text = format!("n{} and n{} both lead term {term}", other + 1, node + 1);
            (SafetyProperty::OneLeaderPerTerm, text)
        })
    }

    fn committed_logs(&mut self, cluster: &Cluster, node: NodeId, now: &Replica) -> Option<Broken> {
        let known = &cluster.nodes[usize::from(node)];
        let commit = now.commit.min(now.length);
        let last = (commit as usize).min(self.committed.len());
        for index in self.committed.len() as u64 + 1..=commit {
            self.committed.push(Committed { hash: known.at(index), node, term: now.term });
        }
        let first = self.committed.get_mut(last.checked_sub(1)?)?;
        if first.hash == 0 {
            first.hash = known.at(last as u64);
        }
        if known.agrees(last as u64, first.hash) {
            return None;
        }
        let differs = |first: &Committed, at: u64| !known.agrees(at, first.hash);
        // The first entry that differs tells the reader more than the last.
        let earliest = (1..).zip(&self.committed).find(|(at, first)| differs(first, *at));
        let (at, first) = earliest.unwrap_or((last as u64, &self.committed[last - 1]));
        let text = format!("n{} and n{} have committed different entries {at}", first.node + 1, node + 1);
        Some((SafetyProperty::CommittedLogsAgree, text))
    }

    /// Checks that a newly committed entry is on the disks of a quorum. Only the leader's view shows which
    /// configuration committed it. So the check is skipped if the leader crashed before its view showed the
    /// commit, even if it restarts as the leader.
    fn quorum(&self, cluster: &Cluster, changed: &Changed) -> Option<Broken> {
        let before = &changed.before;
        let now = cluster.replica(changed.node);
        let led = before.up && before.leads;
        if changed.resumed || (!now.leads && !led) {
            return None;
        }
        let index = self.committed.len() as u64;
        let hash = self.committed.last()?.hash;
        let set = cluster.storing(index, hash);
        // A step that commits may also change the configuration.
        if cluster.commits(now.members, set) || before.up && cluster.commits(before.members, set) {
            return None;
        }
        let text = format!(
            "n{} has committed entry {index}, which only the disks of {} have",
            changed.node + 1,
            Nodes(set)
        );
        Some((SafetyProperty::CommitHasQuorum, text))
    }

    fn completeness(&self, cluster: &Cluster, node: NodeId, term: u64) -> Option<Broken> {
        let index = self.committed.iter().rposition(|first| first.term < term)? + 1;
        let first = self.committed[index - 1];
        if cluster.nodes[usize::from(node)].agrees(index as u64, first.hash) {
            return None;
        }
        let me = node + 1;
        let other = first.node + 1;
        let text = format!("n{me} leads term {term} and lacks entry {index}, which n{other} has committed");
        Some((SafetyProperty::LeaderHasCommitted, text))
    }

    /// Checks that no node that lacks a committed entry could win an election. It could get the vote of each
    /// node whose durable log is no newer than its own log, because a crash leaves only the durable part.
    fn elections(&mut self, cluster: &Cluster, changed: &Changed, known: usize) -> Option<Broken> {
        let index = self.committed.len() as u64;
        let last = self.committed.last()?;
        let lacks = |node: NodeId| {
            let lacks = !cluster.nodes[usize::from(node)].agrees(index, last.hash);
            u64::from(lacks) << node
        };
        self.lacking = if self.committed.len() > known {
            cluster.all().map(lacks).sum()
        } else {
            self.lacking & !(1 << changed.node) | lacks(changed.node)
        };
        for candidate in bits(self.lacking) {
            let node = &cluster.nodes[usize::from(candidate)];
            let replica = &node.replica;
            if !replica.up || !replica.electable || node.is_disk_unknown {
                continue;
            }
            let log = (replica.log_term, replica.length);
            let votes = |voter: &NodeId| {
                let its = &cluster.nodes[usize::from(*voter)];
                *voter == candidate || !its.is_disk_unknown && its.durable_end().is_some_and(|end| end <= log)
            };
            let set = cluster.all().filter(votes).fold(0, |set, node| set | 1 << node);
            if replica.members.is_quorum(set) {
                let me = candidate + 1;
                let other = last.node + 1;
                let text = format!(
                    "n{me} lacks entry {index}, which n{other} has committed, and can be elected by {}",
                    Nodes(set)
                );
                return Some((SafetyProperty::ElectionKeepsCommitted, text));
            }
        }
        None
    }
}

fn restart(changed: &Changed, now: &Replica) -> Option<Broken> {
    let node = changed.node + 1;
    let disk = &changed.before.durable;
    let text = if now.term < disk.term {
        format!("n{node} had term {} on its disk, and starts in term {}", disk.term, now.term)
    } else if now.term == disk.term && disk.vote.is_some() && now.vote != disk.vote {
        format!("n{node} had voted in term {}, and starts with another vote", disk.term)
    } else if !changed.kept {
        format!("n{node} had {} on its disk, and starts without", entries(disk.length))
    } else if now.commit < disk.commit {
        format!("n{node} had committed {}, and starts with {}", entries(disk.commit), entries(now.commit))
    } else {
        return None;
    };
    Some((SafetyProperty::RestartForgetsNothing, text))
}

fn one_vote(changed: &Changed, now: &Replica) -> Option<Broken> {
    let before = &changed.before;
    let node = changed.node + 1;
    let vote = before.vote.filter(|_| now.term == before.term && now.vote != before.vote)?;
    let text = format!("n{node} has voted for n{} in term {}, and goes back on it", vote + 1, now.term);
    Some((SafetyProperty::OneVotePerTerm, text))
}

fn logs_match(cluster: &Cluster, changed: &Changed) -> Option<Broken> {
    let node = &cluster.nodes[usize::from(changed.node)];
    let length = node.replica.length;
    let round = node.replica.log_term;
    // If entries have no term, the whole log has the term of the round in which it was accepted.
    if node.entry(length).is_some_and(|entry| entry.term == 0 && entry.hash != 0) {
        let differs = |other: &NodeId| {
            let its = &cluster.nodes[usize::from(*other)];
            let shared = length.min(its.replica.length);
            its.replica.log_term == round && !node.agrees(shared, its.at(shared))
        };
        let me = changed.node + 1;
        let other = cluster.all().find(differs)? + 1;
        let text = format!("n{other} and n{me} have accepted different logs in round {round}");
        return Some((SafetyProperty::LogsMatch, text));
    }
    for index in changed.from..=node.replica.length {
        let Some(entry) = node.entry(index).filter(|entry| entry.term > 0) else { continue };
        for other in cluster.all() {
            let its = cluster.nodes[usize::from(other)].entry(index);
            if its.is_some_and(|its| its.term == entry.term && its.hash != entry.hash) {
                let me = changed.node + 1;
                let other = other + 1;
                let term = entry.term;
                let text =
                    format!("n{other} and n{me} have entry {index} of term {term}, and differ up to it");
                return Some((SafetyProperty::LogsMatch, text));
            }
        }
    }
    None
}

fn shrinks(changed: &Changed, now: &Replica) -> Option<Broken> {
    let node = changed.node + 1;
    let before = &changed.before;
    let text = if now.commit > now.length {
        format!("n{node} has committed {}, but its log has {}", entries(now.commit), entries(now.length))
    } else if before.up && now.commit < before.commit {
        format!("n{node} had committed {}, and now only {}", entries(before.commit), now.commit)
    } else {
        return None;
    };
    Some((SafetyProperty::CommitNeverShrinks, text))
}
