//! Locks on byte ranges of the file, as Linux keeps them for each open file description.

use std::ops::{Bound, RangeInclusive};

pub(crate) type Bytes = RangeInclusive<u64>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Shared,
    Exclusive,
}

#[derive(Debug)]
struct Lock {
    owner: u32,
    bytes: Bytes,
    mode: Mode,
}

/// The locks of one file.
#[derive(Debug, Default)]
pub(crate) struct Locks(Vec<Lock>);

impl Locks {
    pub(crate) fn conflict(&self, owner: u32, bytes: &Bytes, mode: Mode) -> bool {
        self.0.iter().any(|lock| {
            let overlaps = lock.bytes.start() <= bytes.end() && bytes.start() <= lock.bytes.end();
            overlaps && lock.owner != owner && [lock.mode, mode].contains(&Mode::Exclusive)
        })
    }

    /// Whether one exclusive lock of the owner covers these bytes.
    pub(crate) fn guard(&self, owner: u32, bytes: &Bytes) -> bool {
        let covers = |lock: &Lock| lock.bytes.contains(bytes.start()) && lock.bytes.contains(bytes.end());
        self.0.iter().any(|lock| lock.owner == owner && lock.mode == Mode::Exclusive && covers(lock))
    }

    pub(crate) fn any_from(&self, first: u64) -> bool {
        self.0.iter().any(|lock| *lock.bytes.start() >= first)
    }

    pub(crate) fn try_take(&mut self, owner: u32, bytes: Bytes, mode: Mode) -> bool {
        let is_free = !self.conflict(owner, &bytes, mode);
        if is_free {
            self.0.push(Lock { owner, bytes, mode });
        }
        is_free
    }

    /// Returns false unless the owner has locked exactly these bytes.
    pub(crate) fn release(&mut self, owner: u32, bytes: &Bytes) -> bool {
        let at = self.0.iter().position(|lock| lock.owner == owner && lock.bytes == *bytes);
        at.map(|at| self.0.remove(at)).is_some()
    }

    pub(crate) fn release_all(&mut self, owner: u32) {
        self.0.retain(|lock| lock.owner != owner);
    }
}

pub(crate) fn bytes(start: Bound<u64>, end: Bound<u64>) -> Bytes {
    let first = match start {
        Bound::Included(at) => at,
        Bound::Excluded(at) => at + 1,
        Bound::Unbounded => 0,
    };
    let last = match end {
        Bound::Included(at) => at,
        Bound::Excluded(at) => at - 1,
        Bound::Unbounded => u64::MAX,
    };
    first..=last
}
