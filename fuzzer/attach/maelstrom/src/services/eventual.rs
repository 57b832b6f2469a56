//! `lww-kv`. Two replicas answer independently, and now and then gossip to each other. Of two writes of a
//! key, the one with the later timestamp wins. Timestamps come from Lamport clocks, so that may be the
//! earlier write.

use super::Request;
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

#[derive(Default)]
pub(super) struct Eventual([Replica; 2]);

impl Eventual {
    fn gossip(&mut self, from: usize) {
        let to = 1 - from;
        for key in std::mem::take(&mut self.0[from].dirty) {
            let (stamp, value) = self.0[from].values[&key].clone();
            self.0[to].put(key, stamp, value);
        }
    }

    /// Brings the first replica, which answers the draw 0, up to date.
    pub(super) fn converge(&mut self) {
        self.gossip(1);
    }

    /// The lowest bit of `draw` picks the replica that answers, and the next two bits which replica gossips
    /// first, if any.
    pub(super) fn answer(&mut self, request: &Request<'_>, draw: usize) -> Value {
        if draw & 4 != 0 {
            self.gossip(draw / 2 % 2);
        }
        let replica = &mut self.0[draw % 2];
        let (reply, written) = request.apply(replica.values.get(&request.key).map(|(_, value)| value));
        if let Some(value) = written {
            let time = replica.clock + 1;
            replica.put(request.key.clone(), (time, draw % 2), value.clone());
        }
        reply
    }
}
