//! What a replicated log promises once faults have stopped: a leader is elected, and what clients ask for is committed.

use crate::cluster::Cluster;
use crate::{Replicated, Replication};
use misrule_models::{NodeId, Replicas};
use misrule_world::{Answer, Choice, ClientEvent, Core, Recovering, Recovers, Recovery, Seen};

/// Counts as work left until [`Progress::wanted`] is known. More than any backlog.
const NOTHING_NEW: u64 = 1 << 62;

/// A recovery policy, and how far a recovery has come.
#[derive(Clone, Debug)]
pub(crate) struct Progress {
    policy: Recovery,
    /// The number of the last call that a client has made.
    calls: u32,
    /// Of a recovery, that number when it began.
    calls_before: Option<u32>,
    /// Where no client waits for answers: what was committed when a recovery began.
    committed_before: Option<u64>,
    /// Each node must commit so much: what was committed when a client was first answered. Where no client waits for
    /// answers, one entry more than the log had when something new was first committed: only from then on is it known which
    /// log goes on.
    wanted: Option<u64>,
    /// The length of the longest log when the recovery began. New entries commit only after these.
    backlog: u64,
}

impl Progress {
    pub(crate) fn new(policy: Recovery) -> Self {
        Self { policy, calls: 0, calls_before: None, committed_before: None, wanted: None, backlog: 0 }
    }

    /// A new execution.
    pub(crate) fn reset(&mut self) {
        *self = Self::new(std::mem::take(&mut self.policy));
    }

    /// Whether it must see each step: in a recovery, until it knows what is wanted.
    pub(crate) fn looks(&self) -> bool {
        self.committed_before.is_some() && self.wanted.is_none()
    }

    /// Takes note of what clients did and saw, and of the beginning of a recovery.
    pub(crate) fn after<S: Replicated>(&mut self, cluster: &Cluster, seen: &Seen<'_, S>) {
        let farthest = || {
            let replicas = cluster.all().map(|node| cluster.replica(node));
            replicas.max_by_key(|replica| replica.commit).unwrap_or_default()
        };
        if let Choice::Recover { .. } = seen.choice {
            self.calls_before = Some(self.calls);
            self.backlog = cluster.all().map(|node| cluster.replica(node).length).max().unwrap_or(0);
            let waits = seen.system.vocabulary().clients > 0;
            (self.committed_before, self.wanted) = ((!waits).then(|| farthest().commit), None);
        }
        if self.looks() {
            let farthest = farthest();
            if self.committed_before < Some(farthest.commit) {
                self.wanted = Some(farthest.length + 1);
            }
        }
        for event in seen.clients {
            match *event {
                ClientEvent::Asked { call, .. } => self.calls = call.number(),
                ClientEvent::Answered { call, answer }
                    if answer != Answer::Failed
                        && self.wanted.is_none()
                        && self.calls_before.is_some_and(|before| call.number() > before) =>
                {
                    self.wanted = Some(farthest().commit);
                }
                _ => {}
            }
        }
    }
}

impl<S: Replicated> Recovers<S> for Replication<S> {
    fn policy(&self) -> Recovery {
        self.progress.as_ref().map_or_else(Recovery::default, |progress| progress.policy.clone())
    }

    /// Where all nodes are back, each has committed what is new; else a majority.
    fn progressed(&self, now: &Recovering<'_, S>) -> bool {
        let Some(wanted) = self.progress.as_ref().and_then(|progress| progress.wanted) else { return false };
        let (count, core) = (u32::from(self.cluster.count()), now.core.count_ones());
        let has = self
            .cluster
            .all()
            .filter(|node| now.core >> node & 1 != 0 && self.cluster.replica(*node).commit >= wanted);
        has.count() as u32 >= if core == count { count } else { count / 2 + 1 }
    }

    /// The entries that nodes have yet to commit: first of the backlog, then of what is wanted. Both goals are fixed, so
    /// terms and logs that grow forever do not count as advancing.
    fn remaining(&self, now: &Recovering<'_, S>) -> Option<u64> {
        let progress = self.progress.as_ref()?;
        let (goal, base) = progress.wanted.map_or((progress.backlog, NOTHING_NEW), |wanted| (wanted, 0));
        let lacks = Core(now.core).nodes().map(|node| goal.saturating_sub(self.cluster.replica(node).commit));
        Some(lacks.fold(base, u64::saturating_add))
    }

    fn waits_for(&self, _: &Recovering<'_, S>, node: NodeId) -> String {
        let replica = self.cluster.replica(node);
        let leader = self.cluster.all().find(|other| {
            let other = self.cluster.replica(*other);
            other.up && other.leads && other.term >= replica.term
        });
        let what = match leader {
            Some(leader) if leader == node => "a majority to store its entries".to_owned(),
            Some(leader) => format!("entries of n{}", leader + 1),
            None => "a leader".to_owned(),
        };
        format!("{what} ({} of {} entries committed)", replica.commit, replica.length)
    }

    fn stopped(&self, _: &Recovering<'_, S>, node: NodeId) -> bool {
        self.cluster.replica(node).halted
    }
}
