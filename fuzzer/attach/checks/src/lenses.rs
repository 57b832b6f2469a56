//! The lenses of replicated logs, and the facts about messages that they read.

use crate::cluster::Cluster;
use crate::whole_state::{GRANULARITIES, WholeStateLenses};
use crate::{Facts, Replicated};
use misrule_models::presets::{Delivered, Delivery, Pairs, Waiting, WaitingMessage, WaitingSet};
use misrule_models::{Key, KeyWriter, Lens, NodeId, ProjectionLenses, Replica, Replicas, relation};
use misrule_world::{Choice, Input, Seen};

/// The lenses that the kit computes, besides those of facets.
pub const LENSES: [&str; 4] = ["pairs@impl", "waiting@impl", "delivery@impl", "durable@impl"];

/// The lenses of a campaign, and what they read besides the nodes themselves.
#[derive(Default)]
pub(crate) struct Lenses {
    made: ProjectionLenses<Cluster>,
    pub(crate) whole_state: WholeStateLenses,
    pub(crate) read_deliveries: bool,
    read_waiting: bool,
}

impl Lenses {
    /// Adds the lens of that name. Returns false if there is no such lens.
    pub(crate) fn push(&mut self, position: u8, name: &str) -> bool {
        match name {
            "pairs@impl" => self.made.states.push(position, Box::new(Pairs)),
            "durable@impl" => self.made.states.push(position, Box::new(OnDisk)),
            "waiting@impl" => {
                self.read_waiting = true;
                self.made.inboxes.push(position, Box::new(Waiting));
            }
            "delivery@impl" => {
                self.read_deliveries = true;
                self.made.steps.push(position, Box::new(Delivery));
            }
            _ if GRANULARITIES.contains(&name) => self.read_waiting = true,
            _ => return self.made.states.push_facets(position, name, "impl"),
        }
        true
    }

    /// Appends the keys of a step. `before` is the earlier state of the node that ran, if it changed.
    pub(crate) fn append_keys<S: Replicated>(
        &self,
        cluster: &mut Cluster,
        seen: &Seen<'_, S>,
        before: Option<Replica>,
        keys: &mut Vec<Key>,
    ) {
        let first = seen.node.is_none() && seen.touched.count_ones() == u32::from(cluster.count());
        let states = match (first, seen.node) {
            (true, _) => seen.touched,
            (false, Some(node)) if before.is_some() => 1 << node,
            _ => 0,
        };
        cluster.delivered = None;
        if self.read_deliveries
            && let Some(node) = seen.node
        {
            let now = cluster.replica(node);
            cluster.delivered = delivered(seen, &before.unwrap_or(now), &now);
        }
        let mut inboxes = states;
        if self.read_waiting {
            for to in cluster.all() {
                if seen.links.changed_kinds(to) != 0 || states & 1 << to != 0 {
                    inboxes |= u64::from(update_waiting(cluster, seen, to)) << to;
                }
            }
        }
        self.made.keys(cluster, (states, inboxes), keys);
        self.whole_state.append_keys(cluster, seen, keys);
    }
}

/// Updates the set of messages that wait for a node. Returns whether the set has changed.
fn update_waiting<S: Replicated>(cluster: &mut Cluster, seen: &Seen<'_, S>, to: NodeId) -> bool {
    let node = &mut cluster.nodes[usize::from(to)];
    let term = node.replica.term;
    let length = node.replica.length;
    let mut set = WaitingSet::default();
    for from in 0..seen.views.len() as NodeId {
        for (message, kind) in seen.links.waiting(from, to) {
            // The kind does not identify a heartbeat: in many crates, a heartbeat is an append without
            // entries.
            let facts = seen.system.facts(message);
            let its = facts.term.unwrap_or(term);
            if !facts.heartbeat && its >= term {
                let index = facts.index.map_or(1, |index| relation(&index, &length)) as u8;
                set.insert(WaitingMessage { kind, newer: its > term, index });
            }
        }
    }
    std::mem::replace(&mut node.waiting, set) != set
}

/// The message that the step delivered, described relative to the receiver's state before the step.
fn delivered<S: Replicated>(seen: &Seen<'_, S>, before: &Replica, now: &Replica) -> Option<Delivered> {
    let Choice::Deliver(_) = seen.choice else { return None };
    let Some(Input::Message { message, .. }) = seen.input else { return None };
    let Facts { term, index, .. } = seen.system.facts(message);
    Some(Delivered {
        kind: seen.system.kind(message),
        term: term.map_or(1, |term| relation(&term, &before.term)) as u8,
        sequence: 1,
        index: index.map_or(1, |index| relation(&index, &before.length)) as u8,
        roles: (before.role, now.role),
        length: relation(&now.length, &before.length) as u8,
        commit: relation(&now.commit, &before.commit) as u8,
    })
}

/// The lens `durable`. For each touched node, one key relates its state in memory to its own disk and to the
/// disks of the other nodes.
struct OnDisk;

impl Lens<Cluster> for OnDisk {
    fn keys(&self, cluster: &Cluster, touched: u64, out: &mut Vec<Key>) {
        for node in cluster.all().filter(|node| touched & 1 << node != 0) {
            let me = cluster.replica(node);
            let mut key = KeyWriter::default();
            key.put(u64::from(me.up), 1).put(u64::from(me.role), 3).put(u64::from(me.halted), 1);
            key.relation(&me.durable.length, &me.length).relation(&me.durable.length, &me.commit);
            key.put(u64::from(me.durable.term < me.term), 1);
            key.put(u64::from(me.durable.vote != me.vote), 1);
            for length in [me.commit, me.length] {
                let others = cluster.all().filter(|other| *other != node);
                let have = others.filter(|other| cluster.replica(*other).durable.length >= length);
                key.put(have.count() as u64, 3);
            }
            out.push(Key { lens: 0, facet: 0, code: key.code() });
        }
    }
}
