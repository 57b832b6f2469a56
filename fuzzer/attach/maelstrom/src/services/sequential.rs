//! `seq-kv`. All nodes see one order of states, each at its own pace. A request that changes nothing in a
//! past state may be answered there, even a write; any other acts on the newest.

use super::{Request, STATES};
use serde_json::Value;
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Copy, Default)]
struct Seen {
    /// The number of the last state that the node has observed. It never decreases.
    state: usize,
    /// How many answers in a row came from a past state.
    stale: u32,
}

#[derive(Default)]
pub(super) struct Sequential {
    /// The last values of each key, each with the number of the state that first had it.
    versions: BTreeMap<String, VecDeque<(usize, Value)>>,
    newest: usize,
    seen: BTreeMap<u8, Seen>,
}

impl Sequential {
    fn value(&self, key: &str, state: usize) -> Option<&Value> {
        self.versions.get(key)?.iter().rev().find(|(since, _)| *since <= state).map(|(_, value)| value)
    }

    /// `draw` says how far back the state lies.
    pub(super) fn answer(&mut self, node: u8, request: &Request<'_>, draw: usize) -> Value {
        let seen = self.seen.get(&node).copied().unwrap_or_default();
        let behind = self.newest - seen.state;
        let back = if seen.stale < STATES { draw % (behind + 1) } else { 0 };
        let state = self.newest - back;
        let current = self.value(&request.key, state);
        let (reply, written) = request.apply(current);
        if written.is_none() || written == current {
            self.seen.insert(node, Seen { state, stale: if back > 0 { seen.stale + 1 } else { 0 } });
            return reply;
        }
        let (reply, written) = request.apply(self.value(&request.key, self.newest));
        self.newest += 1;
        self.seen.insert(node, Seen { state: self.newest, stale: 0 });
        if let Some(value) = written {
            let versions = self.versions.entry(request.key.clone()).or_default();
            versions.push_back((self.newest, value.clone()));
            if versions.len() > STATES as usize {
                versions.pop_front();
            }
        }
        reply
    }
}
