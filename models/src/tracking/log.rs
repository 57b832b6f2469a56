//! The predicates of a replicated log, over the view that models and implementations share.

use super::step::StepFacts;
use super::{PredicateName, bit_set};
use crate::{LogRelation, NodeId, Replica, Replicas};

/// Declares the names of some predicates, and a function that evaluates them all to a bit set without an
/// indirect call.
macro_rules! table {
    ($names:ident, $evaluate:ident($it:ident: $subject:ty) {
        $($class:literal $name:literal => $holds:expr,)+
    }) => {
        pub(super) const $names: &[PredicateName] = &[$(PredicateName { name: $name, class: $class }),+];

        #[inline]
        fn $evaluate($it: $subject) -> u64 {
            bit_set([$($holds),+])
        }
    };
}

/// A node among its peers.
struct NodeView<'a> {
    node: NodeId,
    me: &'a Replica,
    all: &'a Cluster,
    /// The node that it voted for, unless it voted for itself.
    voted_for: Option<&'a Replica>,
    /// For a leader whose voters are not all nodes, their number; else 0.
    voters: u32,
}

table!(STATES, states(it: &NodeView<'_>) {
    "election" "deposed" => it.me.term < it.all.led,
    "election" "backs-older-log" => it.voted_for.is_some_and(|peer| end(peer) < end(it.me)),
    "election" "backs-incomplete-log" => it.voted_for.is_some_and(|peer| peer.length < it.all.commit),
    "election" "backs-older-term" => it.voted_for.is_some_and(|peer| peer.term < it.me.term),
    "log" "lacks-committed" => it.me.length < it.all.commit,
    "log" "conflicts" => it.all.conflicts >> it.node & 1 != 0,
    "log" "long-backlog" => backlog(it.me) >= LONG_BACKLOG,
    "disk" "durable-commit" => it.me.durable.commit > 0,
    "disk" "vote-unsynced" => it.me.durable.term < it.me.term || it.me.durable.vote != it.me.vote,
    "disk" "committed-unsynced" => it.me.durable.length < it.me.commit,
    "members" "non-voter" => it.me.members.voters != 0 && it.me.members.voters >> it.node & 1 == 0,
    "members" "leads-joint" => it.me.leads && it.me.log_term == it.me.term && it.me.members.outgoing != 0,
    "members" "leads-one" => it.voters == 1,
    "members" "leads-two" => it.voters == 2,
    "members" "leads-three" => it.voters == 3,
    "members" "leads-four" => it.voters == 4,
    "members" "leads-five" => it.voters == 5,
    "members" "leads-more" => it.voters > 5,
});

/// A node before and after a step that changed it.
struct Change<'a> {
    node: NodeId,
    before: &'a Replica,
    now: &'a Replica,
    /// Its log conflicted with the newest one, and agrees with it now.
    repaired: bool,
}

table!(CHANGES, changes(it: &Change<'_>) {
    "election" "granted-vote" => it.before.vote.is_none() && it.now.vote.is_some_and(|peer| peer != it.node),
    "election" "changed-vote" =>
     it.now.term == it.before.term && it.before.vote.zip(it.now.vote).is_some_and(|(a, b)| a != b),
    "election" "became-leader" => it.now.leads && !it.before.leads,
    "election" "stepped-down" => it.before.up && it.before.leads && !it.now.leads,
    "log" "committed" => it.now.commit > it.before.commit,
    "log" "committed-several" => it.now.commit.saturating_sub(it.before.commit) > 1,
    "log" "truncated" => it.now.length < it.before.length || it.repaired,
    "members" "reconfigured" => it.now.members != it.before.members,
    "disk" "stored-commit" => it.now.durable.commit > it.before.durable.commit,
    "recovery" "restart-lost-state" =>
     !it.before.up && (it.now.length, it.now.term) != (it.before.length, it.before.term),
});

table!(MESSAGES, messages(it: (&StepFacts, Option<&Replica>)) {
    "election" "handled-older-term" => it.0.got_stale,
    "election" "wrote-to-candidate" => it.1.is_some_and(|voted_for| !voted_for.leads),
});

/// A coverage point for each doubling of a node's uncommitted entries. It is not a predicate, but a lens
/// selects it like one.
pub(super) const BACKLOG: PredicateName = PredicateName { name: "backlog", class: "log" };

/// A backlog is long if it has at least this many uncommitted entries.
const LONG_BACKLOG: u64 = 8;

fn backlog(replica: &Replica) -> u64 {
    replica.length.saturating_sub(replica.commit)
}

/// Orders logs as elections do.
fn end(replica: &Replica) -> (u64, u64) {
    (replica.log_term, replica.length)
}

/// All nodes after the last step, and how they compare.
#[derive(Clone, Debug, Default)]
pub(super) struct Cluster {
    nodes: Vec<Replica>,
    /// The highest commit index.
    commit: u64,
    /// The highest term that is known to have had a leader.
    led: u64,
    /// Bit set of nodes whose logs conflict with the newest one.
    conflicts: u64,
}

/// The effect of a step on the node that ran.
#[derive(Clone, Copy, Default)]
pub(super) struct Changed {
    /// Whether the node is different in any way.
    pub(super) at_all: bool,
    /// Whether that may change the predicates of its peers.
    pub(super) for_peers: bool,
    /// Bit set of [`CHANGES`].
    pub(super) actions: u64,
}

impl Cluster {
    /// Reads all nodes.
    pub(super) fn load<V: Replicas + ?Sized>(&mut self, view: &V) {
        self.nodes.clear();
        self.nodes.extend((0..view.count()).map(|node| view.replica(node)));
        self.rank(view);
    }

    pub(super) fn is_loaded(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// Reads a node that may have changed.
    #[inline]
    pub(super) fn update<V: Replicas + ?Sized>(&mut self, view: &V, node: NodeId) -> Changed {
        let Some(known) = self.nodes.get_mut(usize::from(node)) else { return Changed::default() };
        let now = view.replica(node);
        if now == *known {
            return Changed::default();
        }
        let before = std::mem::replace(known, now);
        let outline = |it: &Replica| (it.role, it.leads, it.term, end(it), it.commit, it.members);
        let for_peers = outline(&before) != outline(&now);
        let conflicted = self.conflicts;
        // Ranking compares all logs, so it runs only if something changed that it reads.
        if for_peers {
            self.rank(view);
        }
        let repaired = (conflicted & !self.conflicts) >> node & 1 != 0;
        let actions = changes(&Change { node, before: &before, now: &now, repaired });
        Changed { at_all: true, for_peers, actions }
    }

    fn rank<V: Replicas + ?Sized>(&mut self, view: &V) {
        // The node with the newest log, and the end of that log.
        let mut top = 0;
        let mut newest = (0, 0);
        self.commit = 0;
        self.led = 0;
        self.conflicts = 0;
        for (node, it) in (0..).zip(&self.nodes) {
            if end(it) > newest {
                top = node;
                newest = end(it);
            }
            self.commit = self.commit.max(it.commit);
            // Only a leader makes entries, so the term of a log has had one.
            self.led = self.led.max(if it.leads { it.term } else { it.log_term });
        }
        // Logs that end in the same term agree.
        for (node, _) in (0..).zip(&self.nodes).filter(|(_, it)| it.log_term != newest.0) {
            let differs =
                matches!(view.logs(node, top), LogRelation::Conflict | LogRelation::DecidedConflict);
            self.conflicts |= u64::from(differs) << node;
        }
    }

    /// The node, if it runs and has not halted.
    #[inline]
    pub(super) fn working(&self, node: NodeId) -> Option<&Replica> {
        self.nodes.get(usize::from(node)).filter(|it| it.up && !it.halted)
    }

    /// The nodes that lead.
    pub(super) fn leaders(&self) -> impl Iterator<Item = NodeId> {
        (0..).zip(&self.nodes).filter(|(_, it)| it.up && it.leads).map(|(node, _)| node)
    }

    /// 2 for a leader, 1 for a candidate, else 0.
    pub(super) fn role(&self, node: NodeId) -> u8 {
        let me = &self.nodes[usize::from(node)];
        if me.leads { 2 } else { u8::from(me.vote == Some(node)) }
    }

    /// Bit set of [`STATES`].
    #[inline]
    pub(super) fn states(&self, node: NodeId) -> u64 {
        let me = &self.nodes[usize::from(node)];
        let voted_for =
            me.vote.filter(|peer| *peer != node).and_then(|peer| self.nodes.get(usize::from(peer)));
        let voters = me.members.voters.count_ones();
        let voters = if me.leads && voters as usize != self.nodes.len() { voters } else { 0 };
        states(&NodeView { node, me, all: self, voted_for, voters })
    }

    /// Bit set of [`MESSAGES`].
    #[inline]
    pub(super) fn messages(&self, me: &Replica, step: &StepFacts) -> u64 {
        let receiver = me.vote.filter(|peer| step.sent_to == Some(*peer));
        messages((step, receiver.and_then(|peer| self.nodes.get(usize::from(peer)))))
    }

    /// The coverage point of [`BACKLOG`].
    pub(super) fn backlog(&self, node: NodeId) -> u64 {
        let me = &self.nodes[usize::from(node)];
        let doublings = u64::from(backlog(me).bit_width());
        doublings << 2 | (self.conflicts >> node & 1) << 1 | u64::from(me.leads)
    }
}
