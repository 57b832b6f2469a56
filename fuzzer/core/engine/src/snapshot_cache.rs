//! The snapshots that a search or a minimizer holds.

use misrule_world::{Run, Snapshot};
use std::collections::BTreeMap;

/// The budget for copies of processes. A copy counts as if it shared no memory with others, so most take far
/// less.
const COPY_BYTES_MAX: u64 = 2 << 30;
/// Each copy also holds threads and descriptors, and slows down the `wait` calls of the tracer.
const COPIES_MAX: usize = 24;

/// Makes snapshots that are copies of running processes. They are large and slow to make, and even the one
/// after the boot saves much time.
pub trait Copier: Sync {
    /// Takes a snapshot, unless the execution is ending, and says how many bytes it takes at most.
    ///
    /// # Errors
    /// Why the processes cannot be copied.
    fn copy(&self, run: &dyn Run) -> Result<Option<(Snapshot, u64)>, String>;

    /// Whether a copy of this many bytes costs much less than repeating this much
    /// [work](misrule_world::Enabled::work).
    fn is_worth(&self, bytes: u64, work: u64) -> bool;

    /// Only executions with one seed can share a copy, so a campaign has few seeds. Any run of this many
    /// consecutive positions has each kind of seed that a campaign needs.
    fn seed_period(&self) -> u64;

    /// Whether the seed is of the kind that this position in a campaign's sequence of seeds should have.
    fn is_seed_for(&self, seed: u64, position: u64) -> bool;
}

/// The ID of a path, and the number of steps along it.
type Key = (u64, u32);

struct Held<V> {
    value: V,
    bytes: u64,
    used: u64,
}

/// Snapshots by path and depth. It knows which one was used least recently.
pub struct SnapshotCache<V> {
    held: BTreeMap<Key, Held<V>>,
    /// The keys of `held`, by the time of their last use.
    by_use: BTreeMap<u64, Key>,
    /// Counts uses.
    clock: u64,
    bytes: u64,
}

impl<V> Default for SnapshotCache<V> {
    fn default() -> Self {
        Self { held: BTreeMap::new(), by_use: BTreeMap::new(), clock: 0, bytes: 0 }
    }
}

impl<V> SnapshotCache<V> {
    /// The deepest snapshot on the path, up to this depth. It counts as used.
    pub fn nearest(&mut self, (path, depth): Key) -> Option<&V> {
        let (key, held) = self.held.range_mut((path, 0)..=(path, depth)).next_back()?;
        self.clock += 1;
        self.by_use.remove(&held.used);
        held.used = self.clock;
        self.by_use.insert(self.clock, *key);
        Some(&held.value)
    }

    /// Holds a snapshot of this size, in place of any other with its key.
    pub fn insert(&mut self, key: Key, value: V, bytes: u64) {
        self.remove(key);
        self.clock += 1;
        self.bytes += bytes;
        self.by_use.insert(self.clock, key);
        self.held.insert(key, Held { value, bytes, used: self.clock });
        debug_assert_eq!(self.held.len(), self.by_use.len(), "each snapshot has one time of use");
    }

    /// Takes out the snapshot that was used least recently.
    pub fn pop_oldest(&mut self) -> Option<V> {
        self.remove(*self.by_use.first_key_value()?.1)
    }

    fn remove(&mut self, key: Key) -> Option<V> {
        let held = self.held.remove(&key)?;
        self.by_use.remove(&held.used);
        self.bytes -= held.bytes;
        Some(held.value)
    }

    /// How many snapshots it holds.
    pub fn count(&self) -> usize {
        self.held.len()
    }

    /// The size of all snapshots.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }
}

impl<T> SnapshotCache<(Snapshot, T)> {
    /// Holds a [copy](Copier::copy) with a label, and drops the oldest copies that exceed the budget.
    ///
    /// # Errors
    /// The copy alone exceeds the budget.
    pub fn hold_copy(&mut self, key: Key, (copy, bytes): (Snapshot, u64), label: T) -> Result<(), String> {
        if bytes > COPY_BYTES_MAX {
            return Err(format!(
                "the nodes take {} MiB, and the limit is {}",
                bytes >> 20,
                COPY_BYTES_MAX >> 20
            ));
        }
        self.insert(key, (copy, label), bytes);
        while self.count() > COPIES_MAX || self.bytes > COPY_BYTES_MAX {
            self.pop_oldest();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{COPIES_MAX, COPY_BYTES_MAX, Snapshot, SnapshotCache};

    #[test]
    fn the_least_recently_used_copies_make_room() {
        let mut cache = SnapshotCache::default();
        let paths = |cache: &SnapshotCache<_>| cache.by_use.values().map(|key| key.0).collect::<Vec<_>>();
        for path in 0..4 {
            cache.hold_copy((path, 0), (Snapshot::new(()), COPY_BYTES_MAX / 3), ()).unwrap();
            cache.nearest((0, 9)).unwrap();
        }
        assert_eq!(paths(&cache), [2, 3, 0]);
        let refusal = cache.hold_copy((4, 0), (Snapshot::new(()), COPY_BYTES_MAX + 1), ()).unwrap_err();
        assert!(refusal.contains("limit is 2048"));
        assert_eq!(paths(&cache), [2, 3, 0]);
        for path in 10..10 + COPIES_MAX as u64 {
            cache.hold_copy((path, 0), (Snapshot::new(()), 0), ()).unwrap();
        }
        assert_eq!((paths(&cache)[0], cache.bytes()), (10, 0));
    }

    #[test]
    fn the_nearest_snapshot_is_on_the_same_path_and_not_beyond_the_depth() {
        let mut cache = SnapshotCache::default();
        for (key, value) in [((1, 3), "replaced"), ((1, 3), "early"), ((1, 8), "late"), ((0, 1), "other")] {
            cache.insert(key, value, 10);
        }
        assert_eq!(
            [2, 3, 7, 8].map(|depth| cache.nearest((1, depth)).copied()),
            [None, Some("early"), Some("early"), Some("late")]
        );
        assert_eq!((cache.count(), cache.bytes()), (3, 30));
    }
}
