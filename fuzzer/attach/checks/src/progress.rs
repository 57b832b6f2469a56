//! Liveness of a replicated log: once faults have stopped, a leader is elected and client requests are
//! committed.

use crate::cluster::Cluster;
use misrule_models::presets::Members;
use misrule_models::{NodeId, Replica, Replicas};
use misrule_world::{Answer, ClientEvent, Core, Recovery, bits};

/// Counts as work left until [`Progress::wanted`] is known. More than any backlog.
const NOTHING_NEW: u64 = 1 << 62;

/// A recovery policy, and how far a recovery has come.
#[derive(Clone, Debug)]
pub(crate) struct Progress {
    pub(crate) policy: Recovery,
    /// Whether a majority is enough even if all nodes are back.
    pub(crate) lets_minority_lag: bool,
    /// The number of the last call that a client has made.
    calls: u32,
    /// That number when the recovery began.
    calls_before: Option<u32>,
    /// For a target without clients: how much was committed when the recovery began.
    committed_before: Option<u64>,
    /// The commit index that nodes must reach: the highest one when a client first got an answer. Without
    /// clients, it is one more than the length of the log that first committed something new, because only
    /// then is it known which log survives.
    wanted: Option<u64>,
    /// The length of the longest log when the recovery began, and then when its first new call was made. That
    /// call commits only after these, and retries of older calls may have added many.
    backlog: u64,
}

impl Progress {
    pub(crate) fn new(policy: Recovery) -> Self {
        Self {
            policy,
            lets_minority_lag: false,
            calls: 0,
            calls_before: None,
            committed_before: None,
            wanted: None,
            backlog: 0,
        }
    }

    /// Begins an execution.
    pub(crate) fn reset(&mut self) {
        *self =
            Self { lets_minority_lag: self.lets_minority_lag, ..Self::new(std::mem::take(&mut self.policy)) };
    }

    /// Whether [`after`](Self::after) must see every step. That is so in a recovery without clients, until
    /// `wanted` is known.
    pub(crate) fn needs_every_step(&self) -> bool {
        self.committed_before.is_some() && self.wanted.is_none()
    }

    /// Takes note that a recovery begins.
    pub(crate) fn begin(&mut self, cluster: &Cluster, has_clients: bool) {
        self.calls_before = Some(self.calls);
        self.backlog = longest(cluster);
        self.committed_before = (!has_clients).then(|| most_committed(cluster).commit);
        self.wanted = None;
    }

    /// Records a step and its client events.
    pub(crate) fn after(&mut self, cluster: &Cluster, clients: &[ClientEvent]) {
        if self.needs_every_step() {
            let most_committed = most_committed(cluster);
            if self.committed_before < Some(most_committed.commit) {
                self.wanted = Some(most_committed.length + 1);
            }
        }
        for event in clients {
            match *event {
                ClientEvent::Asked { call, .. } => {
                    if self.calls_before == Some(self.calls) {
                        self.backlog = longest(cluster);
                    }
                    self.calls = call.number();
                }
                ClientEvent::Answered { call, answer } => {
                    // An older call may have been committed before the faults stopped, so its answer proves
                    // nothing.
                    let is_new = self.calls_before.is_some_and(|before| call.number() > before);
                    if is_new && answer != Answer::Failed && self.wanted.is_none() {
                        self.wanted = Some(most_committed(cluster).commit);
                    }
                }
                _ => {}
            }
        }
    }

    /// Whether enough nodes of `core` have committed the index `wanted`: all members if all nodes are back,
    /// and otherwise a majority.
    pub(crate) fn is_made(&self, cluster: &Cluster, core: u32) -> bool {
        let Some(wanted) = self.wanted else { return false };
        let has_committed = |node: &NodeId| cluster.replica(*node).commit >= wanted;
        let core = Core(core).members(cluster.count());
        let done = bits(core).filter(has_committed).fold(0, |set, node| set | 1_u64 << node);
        let members = members(cluster);
        if core.count_ones() == u32::from(cluster.count()) && !self.lets_minority_lag {
            (members.voters | members.outgoing | members.learners) & !done == 0
        } else {
            cluster.commits(members, done)
        }
    }

    /// The entries that the nodes of `core` have yet to store and to commit, first up to `backlog` and then
    /// up to `wanted`. These goals are fixed, so terms and logs that grow forever do not count as advancing.
    pub(crate) fn remaining(&self, cluster: &Cluster, core: u32) -> u64 {
        let goal = self.wanted.unwrap_or(self.backlog);
        // Each later goal has a lower base, so the result still falls when the goal changes.
        let base = match self.wanted {
            None if self.calls_before == Some(self.calls) => NOTHING_NEW,
            None => NOTHING_NEW / 2,
            Some(_) => 0,
        };
        // A new leader commits nothing until a majority has its whole log.
        let replicas = bits(Core(core).members(cluster.count())).map(|node| cluster.replica(node));
        let reached = replicas.flat_map(|replica| [replica.length, replica.commit]);
        reached.map(|index| goal.saturating_sub(index)).fold(base, u64::saturating_add)
    }

    /// What a node waits for, as the message of a stall says it.
    pub(crate) fn waits_for(&self, cluster: &Cluster, node: NodeId) -> String {
        let replica = cluster.replica(node);
        // A leader of an older term cannot help this node.
        let leader = cluster.all().find(|other| {
            let other = cluster.replica(*other);
            other.up && other.leads && other.term >= replica.term
        });
        let what = match leader {
            _ if self.wanted.is_some_and(|wanted| replica.commit >= wanted) => "nothing".to_owned(),
            Some(leader) if leader == node => "a majority to store its entries".to_owned(),
            Some(leader) => format!("entries of n{}", leader + 1),
            None => "a leader".to_owned(),
        };
        format!("{what} ({} of {} entries committed)", replica.commit, replica.length)
    }
}

fn longest(cluster: &Cluster) -> u64 {
    cluster.all().map(|node| cluster.replica(node).length).max().unwrap_or(0)
}

/// The node that has committed the most.
fn most_committed(cluster: &Cluster) -> Replica {
    let replicas = cluster.all().map(|node| cluster.replica(node));
    replicas.max_by_key(|replica| replica.commit).unwrap_or_default()
}

/// The configuration of the node that has committed the most. In a tie, the leader's wins.
pub(crate) fn members(cluster: &Cluster) -> Members {
    let replicas = cluster.all().map(|node| cluster.replica(node));
    let best =
        replicas.max_by_key(|replica| (replica.commit, replica.up && replica.leads)).unwrap_or_default();
    if best.members == Members::default() { Members::first(cluster.count()) } else { best.members }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_in_front_of_the_first_new_call_are_work_left() {
        let mut cluster = Cluster::default();
        cluster.reset(1);
        let mut progress = Progress::new(Recovery::default());
        progress.begin(&cluster, true);
        let mut left = vec![progress.remaining(&cluster, 1)];
        for (number, length, commit) in [(1, 50, 10), (2, 90, 30), (3, 130, 50), (4, 170, 70)] {
            cluster.nodes[0].replica = Replica { length, commit, ..Replica::default() };
            let call = misrule_world::Call::new(0, number).unwrap();
            progress.after(&cluster, &[ClientEvent::Asked { call, node: 0, operation: 0, argument: 0 }]);
            left.push(progress.remaining(&cluster, 1));
        }
        assert!(left[..4].is_sorted_by(|before, after| before > after) && left[4] == left[3], "{left:?}");
    }

    #[test]
    fn a_follower_that_stores_the_backlog_advances_before_any_commit() {
        let mut cluster = Cluster::default();
        cluster.reset(2);
        cluster.nodes[0].replica.length = 100;
        let mut progress = Progress::new(Recovery::default());
        progress.begin(&cluster, true);
        let left = [0, 60, 100, 140].map(|length| {
            cluster.nodes[1].replica.length = length;
            progress.remaining(&cluster, 0b11)
        });
        assert!(left[0] > left[1] && left[1] > left[2] && left[2] == left[3], "{left:?}");
    }

    #[test]
    fn a_node_that_has_committed_enough_waits_for_nothing() {
        let progress = Progress { wanted: Some(2), ..Progress::new(Recovery::default()) };
        let mut cluster = Cluster::default();
        cluster.reset(2);
        cluster.nodes[0].replica =
            Replica { up: true, leads: true, length: 3, commit: 2, ..Replica::default() };
        assert_eq!(progress.waits_for(&cluster, 0), "nothing (2 of 3 entries committed)");
        assert_eq!(progress.waits_for(&cluster, 1), "entries of n1 (0 of 0 entries committed)");
    }

    #[test]
    fn a_flexible_quorum_is_progress() {
        let progress = Progress { wanted: Some(1), ..Progress::new(Recovery::default()) };
        for (commit_quorum, is_made) in [(None, false), (Some(2), true), (Some(3), false)] {
            let mut cluster = Cluster { commit_quorum, ..Cluster::default() };
            cluster.reset(5);
            cluster.nodes[..2].iter_mut().for_each(|node| node.replica.commit = 1);
            assert_eq!(progress.is_made(&cluster, 0b1111), is_made, "{commit_quorum:?}");
        }
    }

    #[test]
    fn nodes_beyond_the_bits_of_a_core_must_make_progress_too() {
        let progress = Progress { wanted: Some(1), ..Progress::new(Recovery::default()) };
        let is_made_by = |committed: std::ops::Range<usize>| {
            let mut cluster = Cluster::default();
            cluster.reset(40);
            cluster.nodes[committed].iter_mut().for_each(|node| node.replica.commit = 1);
            progress.is_made(&cluster, u32::MAX)
        };
        assert!(is_made_by(0..40));
        assert!(!is_made_by(0..39));
    }
}
