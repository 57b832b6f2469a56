//! The implementation as the lens presets see it: `pairs@impl`, `waiting@impl` and the others.
//!
//! There is one projection for each lane, so that transactions share one space of keys. It is kept up to date
//! from the nodes that a step touched.

use crate::inbox::Inboxes;
use crate::state::{COORDINATOR, LANES_MAX, Lane, Message, NODES_MAX, Phase};
use crate::system::TwoPhaseCommit;
use misrule_models::presets::{
    Delivered, Detail, Inbox, LastDelivery, LogRelation, Replicas, WaitingMessage, Whole,
};
use misrule_models::{Key, KeyWriter, Lens, NodeId, Replica, StableHasher, relation};
use misrule_world::{Input, MessageId, Seen, bits};
use std::hash::Hasher;

/// All lanes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Projection {
    lanes: [Transaction; LANES_MAX],
    count: u8,
    /// Present only if a lens reads the messages in flight.
    inboxes: Option<Inboxes>,
}

impl Projection {
    /// A projection of `count` lanes. `reads_inboxes` says whether a lens reads the messages in flight.
    pub(crate) fn new(count: u8, reads_inboxes: bool) -> Self {
        Self { count, inboxes: reads_inboxes.then(Inboxes::default), ..Self::default() }
    }

    /// Updates the nodes that a step has touched.
    pub(crate) fn refresh(&mut self, seen: &Seen<'_, TwoPhaseCommit>, sent: &[MessageId]) {
        for (at, transaction) in self.lanes[..usize::from(self.count)].iter_mut().enumerate() {
            transaction.refresh(seen, at);
        }
        let Some(inboxes) = &mut self.inboxes else { return };
        inboxes.refresh(seen, sent);
        for to in bits(seen.touched) {
            for (at, transaction) in self.lanes[..usize::from(self.count)].iter_mut().enumerate() {
                transaction.inbox(to, inboxes.waiting(to, at));
            }
        }
    }

    fn lanes(&self) -> &[Transaction] {
        &self.lanes[..usize::from(self.count)]
    }
}

/// One lane at every node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Transaction {
    nodes: [Lane; NODES_MAX],
    up: u64,
    count: NodeId,
    /// For each receiver, the waiting messages: bit `kind * 3 + relation of the rounds`.
    waiting: [u32; NODES_MAX],
    /// Nodes whose lane changed in the last step, or that stopped or started.
    changed: u64,
    /// The nodes in `changed`, and those whose set of waiting messages has changed.
    changed_with_inbox: u64,
    delivered: Option<Delivered>,
}

impl Transaction {
    /// Updates the lane numbered `at` of each node that the step has touched.
    fn refresh(&mut self, seen: &Seen<'_, TwoPhaseCommit>, at: usize) {
        self.count = seen.views.len() as NodeId;
        self.changed = self.up ^ seen.up;
        self.up = seen.up;
        self.delivered = None;
        for (node, view) in (0..).zip(seen.views) {
            if seen.touched & (1 << node) == 0 {
                continue;
            }
            let (known, now) = (&mut self.nodes[usize::from(node)], &view.lanes[at]);
            if let (Some(Input::Message { message, .. }), true) = (seen.input, seen.node == Some(node)) {
                self.delivered = delivered(node, at, *message, known, now);
            }
            if known != now {
                self.changed |= 1 << node;
                *known = *now;
            }
        }
        // The first step of an execution shows everything, changed or not.
        if seen.node.is_none() && seen.input.is_none() && seen.touched.count_ones() == u32::from(self.count) {
            self.changed = seen.touched;
        }
        self.changed_with_inbox = self.changed;
    }

    /// Records the set of messages that wait for `to`.
    fn inbox(&mut self, to: NodeId, waiting: u32) {
        if std::mem::replace(&mut self.waiting[usize::from(to)], waiting) != waiting {
            self.changed_with_inbox |= 1 << to;
        }
    }

    /// What the node knows to be the outcome: round and whether to commit.
    fn outcome(&self, node: NodeId) -> (u32, Phase) {
        let lane = &self.nodes[usize::from(node)];
        (lane.round, if lane.phase.decided() { lane.phase } else { Phase::Idle })
    }
}

/// Role of a node: managers 0 idle, 1 prepared, 2 in doubt, 3 decided; coordinator 4 idle, 5 waits for votes,
/// 6 decided, 7 decided and restarted since.
fn role(node: NodeId, lane: &Lane) -> u8 {
    match (node == COORDINATOR, lane.phase) {
        (true, Phase::Idle | Phase::Prepared) => 4,
        (true, Phase::Preparing) => 5,
        (true, _) => 6 + u8::from(lane.recovered),
        (false, Phase::Idle | Phase::Preparing) => 0,
        (false, Phase::Prepared) => 1 + u8::from(lane.recovered),
        (false, _) => 3,
    }
}

/// How many yes votes a node knows of.
fn votes(node: NodeId, lane: &Lane) -> u64 {
    if node == COORDINATOR { u64::from(lane.votes.count_ones()) } else { u64::from(lane.voted) }
}

fn delivered(node: NodeId, at: usize, message: Message, before: &Lane, after: &Lane) -> Option<Delivered> {
    let txn = message.txn().filter(|txn| usize::from(txn.lane) == at)?;
    let decided = |lane: &Lane| (lane.round, lane.phase.decided() || lane.pending.is_some());
    Some(Delivered {
        kind: message.kind(),
        term: relation(&txn.round, &before.round) as u8,
        sequence: 1,
        // How many have acknowledged, before and after.
        index: relation(&after.acks.count_ones(), &before.acks.count_ones()) as u8,
        roles: (role(node, before), role(node, after)),
        length: relation(&votes(node, after), &votes(node, before)) as u8,
        commit: relation(&decided(after), &decided(before)) as u8,
    })
}

/// `term` is the round, `log_term` whether a record waits for the disk, `length` the number of yes votes
/// known, `commit` whether the outcome is known.
impl Replicas for Transaction {
    fn count(&self) -> NodeId {
        self.count
    }

    fn replica(&self, node: NodeId) -> Replica {
        let lane = &self.nodes[usize::from(node)];
        Replica {
            up: self.up & (1 << node) != 0,
            role: role(node, lane),
            term: u64::from(lane.round),
            log_term: u64::from(lane.pending.is_some()),
            length: votes(node, lane),
            commit: u64::from(lane.phase.decided()),
            ..Replica::default()
        }
    }

    fn logs(&self, a: NodeId, b: NodeId) -> LogRelation {
        let ((round_a, a), (round_b, b)) = (self.outcome(a), self.outcome(b));
        if round_a != round_b || a != b && !(a.decided() && b.decided()) {
            LogRelation::Prefix
        } else if a == b {
            LogRelation::Equal
        } else {
            LogRelation::DecidedConflict
        }
    }
}

/// Messages of older rounds are kept, as relation 0, because acting on them is a typical bug of this
/// protocol.
impl Inbox for Transaction {
    fn waiting(&self, to: NodeId, each: &mut dyn FnMut(WaitingMessage)) {
        let set = self.waiting[usize::from(to)];
        for bit in (0..24_u8).filter(|bit| set & (1 << bit) != 0) {
            let index = bit % 3;
            each(WaitingMessage { kind: bit / 3, newer: index == 2, index });
        }
    }
}

impl LastDelivery for Transaction {
    fn delivered(&self) -> Option<Delivered> {
        self.delivered
    }
}

/// Rounds count by their distance from the newest. A node's timers follow from its phase.
impl Whole for Projection {
    fn digest(&self, detail: Detail, hasher: &mut StableHasher) {
        /// The messages of the receiver's round or a later one.
        const CURRENT: u32 = 0o6666_6666;
        for transaction in self.lanes() {
            let nodes = &transaction.nodes[..usize::from(transaction.count)];
            let newest = nodes.iter().map(|lane| lane.round).max().unwrap_or(0);
            for (node, (lane, waiting)) in nodes.iter().zip(transaction.waiting).enumerate() {
                let mut key = KeyWriter::default();
                key.put(transaction.up >> node & 1, 1).put((newest - lane.round).into(), 2);
                key.put(lane.phase as u64, 3).put((waiting & CURRENT).into(), 24);
                if detail >= Detail::Persistence {
                    key.put(lane.pending.map_or(0, |record| record as u64), 3).put(lane.recovered.into(), 1);
                }
                if detail == Detail::Detailed {
                    key.put(lane.votes.into(), 7).put(lane.acks.into(), 7);
                    key.put(lane.voted.into(), 1).put(lane.told.into(), 1);
                    key.put((waiting & !CURRENT).count_ones().into(), 2);
                }
                hasher.write_u64(key.code());
            }
        }
    }
}

/// The lens over every transaction: one key space. A node that a step touched without changing it in a
/// transaction makes no keys there.
pub(crate) struct Each<L> {
    lens: L,
    touched: fn(&Transaction) -> u64,
}

impl<L> Each<L> {
    /// A lens over the states of nodes.
    pub(crate) fn node(lens: L) -> Self {
        Self { lens, touched: |transaction| transaction.changed }
    }

    /// A lens over nodes and what waits for them.
    pub(crate) fn inbox(lens: L) -> Self {
        Self { lens, touched: |transaction| transaction.changed_with_inbox }
    }
}

impl<L: Lens<Transaction>> Lens<Projection> for Each<L> {
    fn keys(&self, view: &Projection, touched: u64, out: &mut Vec<Key>) {
        for transaction in view.lanes() {
            self.lens.keys(transaction, touched & (self.touched)(transaction), out);
        }
    }
}
