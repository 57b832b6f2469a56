//! Lenses from closures: abstract states, and quantities to push up or down.

use crate::adapter::live_nodes::LiveNodes;
use crate::checker::quantity::quantity_level;
use crate::support::bit_set::bits;
use crate::support::rng::mix;
use misrule_models::{Key, NodeId};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// Reports the codes of the points that a step of the node may have changed.
type Points<V> = dyn Fn(NodeId, &LiveNodes<'_, V>, &mut Output<'_>) + Send + Sync;

#[derive(Clone)]
pub(super) struct Abstraction<V> {
    /// The full name, with `@impl`.
    pub(super) name: &'static str,
    pub(super) facet: u8,
    pub(super) points: Arc<Points<V>>,
}

/// The points that an execution has reported lately. Most steps repeat one, and the search needs each once.
#[derive(Clone)]
pub(super) struct Recent([u64; 128]);

impl Default for Recent {
    fn default() -> Self {
        Self([0; 128])
    }
}

/// Takes the points of one lens.
pub(super) struct Output<'a> {
    pub(super) lens: u8,
    pub(super) facet: u8,
    pub(super) recent: &'a mut Recent,
    pub(super) keys: &'a mut Vec<Key>,
}

impl Output<'_> {
    #[inline]
    fn put(&mut self, code: u64) {
        let mark = code ^ mix(u64::from(self.lens) + 1);
        if std::mem::replace(&mut self.recent.0[mark as usize % 128], mark) != mark {
            self.keys.push(Key { lens: self.lens, facet: self.facet, code });
        }
    }

    #[inline]
    pub(super) fn state(&mut self, state: &impl Hash) {
        let mut hasher = SmallHasher(0);
        state.hash(&mut hasher);
        self.put(hasher.finish());
    }

    /// The states of the pairs that the node is in.
    #[inline]
    pub(super) fn pairs<V, T: Hash>(
        &mut self,
        node: NodeId,
        all: &LiveNodes<'_, V>,
        of: impl Fn(&V, &V) -> T,
    ) {
        for other in bits(all.set & !(1 << node)) {
            self.state(&of(&all[node], &all[other]));
            self.state(&of(&all[other], &all[node]));
        }
    }

    /// A quantity of which more is better.
    #[inline]
    pub(super) fn quantity(&mut self, value: i64) {
        self.put(quantity_level(value));
    }
}

/// A stable hash of a few words. Setting up xxh3 would take longer than a step of a small protocol.
struct SmallHasher(u64);

impl Hasher for SmallHasher {
    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            let product = u128::from(self.0 ^ u64::from_le_bytes(word) ^ 0x243F_6A88_85A3_08D3) * MULTIPLIER;
            self.0 = product as u64 ^ (product >> 64) as u64;
        }
    }
}

const MULTIPLIER: u128 = 0x9E37_79B9_7F4A_7C15;

#[cfg(test)]
mod tests {
    use super::SmallHasher;
    use std::collections::BTreeSet;
    use std::hash::{Hash, Hasher};

    #[test]
    fn small_states_have_different_hashes() {
        let hash = |number: usize| {
            let mut hasher = SmallHasher(0);
            (number % 16, (number / 16 % 16) as u8, vec![0_u8; number / 256]).hash(&mut hasher);
            hasher.finish()
        };
        assert_eq!((0..4_096).map(hash).collect::<BTreeSet<_>>().len(), 4_096);
    }
}
