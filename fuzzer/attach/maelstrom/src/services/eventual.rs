//! `lww-kv`. Replicas answer independently, and now and then gossip to the next replica. Of two writes of a
//! key, the one with the later timestamp wins. Timestamps come from Lamport clocks, so that may be the
//! earlier write.

use super::{FEW_STATES, Request};
use crate::rules::Rules;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default)]
struct Replica {
    /// Each value with its timestamp, and the replica that gave it.
    values: BTreeMap<String, ((u64, usize), Value)>,
    /// The keys that have changed since this replica last gossiped.
    dirty: BTreeSet<String>,
    clock: u64,
}

impl Replica {
    fn put(&mut self, key: String, stamp: (u64, usize), value: Value) {
        self.clock = self.clock.max(stamp.0);
        if self.values.get(&key).is_none_or(|(known, _)| *known < stamp) {
            self.dirty.insert(key.clone());
            self.values.insert(key, (stamp, value));
        }
    }
}

pub(super) struct Eventual(Vec<Replica>);

impl Eventual {
    pub(super) fn new(rules: Rules) -> Self {
        Self(vec![Replica::default(); if rules.lww_draws_gossip { 2 } else { FEW_STATES }])
    }

    fn gossip(&mut self, from: usize) {
        let to = (from + 1) % self.0.len();
        for key in std::mem::take(&mut self.0[from].dirty) {
            let (stamp, value) = self.0[from].values[&key].clone();
            self.0[to].put(key, stamp, value);
        }
    }

    /// Brings the first replica, which answers the draw 0, up to date.
    pub(super) fn converge(&mut self) {
        for from in 1..self.0.len() {
            self.gossip(from);
        }
    }

    /// The lowest bit of `draw` picks the replica that answers, and the next two bits which replica gossips
    /// first, if any. With `rules=1`, the count of `requests` picks the replica that gossips, and is the
    /// timestamp.
    pub(super) fn answer(&mut self, request: &Request<'_>, draw: usize, requests: u64) -> Value {
        let count = self.0.len();
        if !request.rules.lww_draws_gossip {
            self.gossip(requests as usize % count);
        } else if draw & 4 != 0 {
            self.gossip(draw / 2 % 2);
        }
        let replica = &mut self.0[draw % count];
        let (reply, written) = request.apply(replica.values.get(&request.key).map(|(_, value)| value));
        if let Some(value) = written {
            let time = if request.rules.lww_draws_gossip { replica.clock + 1 } else { requests };
            replica.put(request.key.clone(), (time, draw % count), value.clone());
        }
        reply
    }
}
