//! `message`, `persistence` and `detailed`: one key for the state of the whole cluster, at three
//! granularities.
//!
//! Each granularity refines the one before. Terms count by their order and indexes by their distance from the
//! longest log, so a cluster that repeats itself in later terms adds no keys.
//!
//! `openraft` shows no timers. `two-phase-commit` has phases instead of terms, and its `@model` lenses see no
//! queues.

use super::Replicas;
use crate::{Key, KeyWriter, Lens, ModelLens, NodeId, StableHasher};
use std::hash::Hasher;

/// The granularity of a whole-state key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Detail {
    /// Who runs, who leads in which term, logs, commit indexes and members. As in the Raft abstraction of
    /// `ModelFuzz` (Gulcan et al., 2025), a node that does not lead has no role or term, and votes do not
    /// count.
    Message,
    /// Adds what a node must persist, its term and its vote, and how far its disk lags behind its memory.
    Persistence,
    /// Adds roles, timers and buffers.
    Detailed,
}

impl Detail {
    /// All granularities with the names of their lenses.
    pub const ALL: [(Self, &'static str); 3] =
        [(Self::Message, "message"), (Self::Persistence, "persistence"), (Self::Detailed, "detailed")];

    /// The granularity of the lens with this name, which has no `@`.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(_, known)| *known == name).map(|(detail, _)| *detail)
    }

    /// The three lenses, for [`Model::lenses`](crate::Model::lenses).
    pub fn lenses<State: Whole + 'static>() -> [ModelLens<State>; 3] {
        Self::ALL.map(|(detail, name)| ModelLens::of(name, detail))
    }

    /// Hashes the nodes of a replicated log at this granularity. `more` returns a code for whatever else a
    /// node has at this granularity.
    pub fn digest_replicas<V: Replicas + ?Sized>(
        self,
        view: &V,
        more: impl Fn(NodeId) -> u64,
        hasher: &mut StableHasher,
    ) {
        let mut led = HighestTerms::default();
        let mut terms = HighestTerms::default();
        let mut longest = 0;
        let mut best = ((0, 0), 0);
        for at in 0..view.count() {
            let it = view.replica(at);
            led.add(it.log_term);
            if it.up && it.leads {
                led.add(it.term);
            }
            terms.add(it.term);
            longest = longest.max(it.length);
            best = best.max(((it.log_term, it.length), at));
        }
        for at in 0..view.count() {
            let it = view.replica(at);
            let leads = it.up && it.leads;
            let mut key = KeyWriter::default();
            key.put(it.up.into(), 1).put(if leads { 1 + led.age(it.term) } else { 0 }, 3);
            key.put(led.age(it.log_term), 2).put(view.logs(at, best.1) as u64, 2);
            key.put(longest - it.length, 2).put(it.length.saturating_sub(it.commit), 2);
            key.put((it.length == 0).into(), 1).put(it.members.rank(at), 2);
            if self >= Self::Persistence {
                let disk = it.durable;
                key.put(terms.age(it.term), 2).put(it.vote.map_or(0, |vote| 1 + u64::from(vote == at)), 2);
                key.put((disk.term != it.term).into(), 1).put((disk.vote != it.vote).into(), 1);
                key.put(it.length.saturating_sub(disk.length), 2).put(it.halted.into(), 1);
            }
            if self == Self::Detailed {
                key.put(if it.up { it.role.into() } else { 0 }, 3);
            }
            hasher.write(&(u128::from(key.code()) << 64 | u128::from(more(at))).to_le_bytes());
        }
    }
}

/// The three highest terms, highest first.
#[derive(Default)]
struct HighestTerms([u64; 3]);

impl HighestTerms {
    fn add(&mut self, mut term: u64) {
        for known in &mut self.0 {
            if term == *known {
                return;
            }
            (*known, term) = (term.max(*known), term.min(*known));
        }
    }

    /// How many of the three terms are higher than `term`.
    fn age(&self, term: u64) -> u64 {
        self.0.iter().map(|known| u64::from(*known > term)).sum()
    }
}

/// A state that can be hashed at each granularity.
pub trait Whole {
    /// Writes everything at `detail` into `hasher`, in a fixed order. Numbers that keep growing must be
    /// normalized.
    fn digest(&self, detail: Detail, hasher: &mut StableHasher);
}

impl<V: Whole + ?Sized> Lens<V> for Detail {
    fn keys(&self, view: &V, _touched: u64, out: &mut Vec<Key>) {
        let mut hasher = StableHasher::default();
        view.digest(*self, &mut hasher);
        out.push(Key { lens: 0, facet: 0, code: hasher.finish() });
    }
}

#[cfg(test)]
mod tests {
    use super::Detail;
    use crate::fixtures::Two;
    use crate::presets::Durable;
    use crate::{Replica, StableHasher};
    use std::hash::Hasher;

    fn codes(nodes: [Replica; 2]) -> [u64; 3] {
        Detail::ALL.map(|(detail, _)| {
            let mut hasher = StableHasher::default();
            detail.digest_replicas(&Two(nodes), |_| 0, &mut hasher);
            hasher.finish()
        })
    }

    /// A leader, and a follower that lacks its last entry.
    fn cluster(term: u64, length: u64) -> [Replica; 2] {
        let node = Replica { up: true, term, log_term: term, commit: length - 1, ..Replica::default() };
        [Replica { leads: true, length, ..node }.synced(), Replica { length: length - 1, ..node }.synced()]
    }

    #[test]
    fn later_terms_and_longer_logs_add_no_keys() {
        assert_eq!(codes(cluster(2, 5)), codes(cluster(900, 70_000)));
    }

    #[test]
    fn each_granularity_sees_its_own_variables() {
        let [leader, follower] = cluster(2, 5);
        for (changed, seen) in [
            (Replica { commit: 3, ..follower }, [true; 3]),
            (Replica { up: false, ..follower }, [true; 3]),
            (Replica { term: 3, ..follower }.synced(), [false, true, true]),
            (Replica { vote: Some(0), ..follower }.synced(), [false, true, true]),
            (Replica { durable: Durable { length: 3, ..follower.durable }, ..follower }, [false, true, true]),
            (Replica { role: 1, ..follower }, [false, false, true]),
        ] {
            let (before, after) = (codes([leader, follower]), codes([leader, changed]));
            assert_eq!([0, 1, 2].map(|at| before[at] != after[at]), seen, "{changed:?}");
        }
    }
}
