//! Locks on byte ranges of the file, as Linux keeps them for each open file description.

use crate::backend::{Backend, Failure};
use misrule_goals::always;
use redb::{BackendError, StorageBackend};
use std::ops::{Bound, RangeInclusive};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The bytes of the header, and of its lock (redb's `docs/design.md`).
const HEADER: RangeInclusive<u64> = 0..=319;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Shared,
    Exclusive,
}

#[derive(Debug)]
struct Lock {
    owner: u32,
    bytes: RangeInclusive<u64>,
    mode: Mode,
}

/// The locks of one file.
#[derive(Debug, Default)]
pub(crate) struct Locks {
    held: Arc<Mutex<Vec<Lock>>>,
    owners: u32,
}

impl Locks {
    /// Makes the backend an owner of locks.
    pub(crate) fn join(&mut self, backend: Backend) -> Locking {
        self.owners += 1;
        Locking { backend, held: Arc::clone(&self.held), owner: self.owners }
    }
}

/// A backend with locks.
#[derive(Debug)]
pub(crate) struct Locking {
    backend: Backend,
    held: Arc<Mutex<Vec<Lock>>>,
    owner: u32,
}

impl Locking {
    fn held(&self) -> MutexGuard<'_, Vec<Lock>> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn conflicts(&self, bytes: &RangeInclusive<u64>, mode: Mode) -> bool {
        self.held().iter().any(|lock| {
            let overlaps = lock.bytes.start() <= bytes.end() && bytes.start() <= lock.bytes.end();
            overlaps && lock.owner != self.owner && [lock.mode, mode].contains(&Mode::Exclusive)
        })
    }

    /// Calls of two processes never overlap here, so no reader would see half a header.
    fn check_header_lock(&self) {
        let covers = |lock: &Lock| lock.bytes.contains(HEADER.start()) && lock.bytes.contains(HEADER.end());
        let is_held = self
            .held()
            .iter()
            .any(|lock| lock.owner == self.owner && lock.mode == Mode::Exclusive && covers(lock));
        always!("header-is-locked", is_held);
    }

    fn try_take(&self, bytes: RangeInclusive<u64>, mode: Mode) -> bool {
        let is_free = !self.conflicts(&bytes, mode);
        if is_free {
            self.held().push(Lock { owner: self.owner, bytes, mode });
        }
        is_free
    }

    /// The client never asks for what must wait, and the other process is between two calls.
    fn take(&self, bytes: RangeInclusive<u64>, mode: Mode) -> Result<(), BackendError> {
        let stuck = || BackendError::Other("waits for a lock that an idle process holds".into());
        self.try_take(bytes, mode).then_some(()).ok_or_else(stuck)
    }
}

fn bytes(start: Bound<u64>, end: Bound<u64>) -> RangeInclusive<u64> {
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

impl StorageBackend for Locking {
    fn len(&self) -> Result<u64, Failure> {
        self.backend.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), Failure> {
        self.backend.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), Failure> {
        self.backend.set_len(len)
    }

    fn sync_data(&self) -> Result<(), Failure> {
        self.backend.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), Failure> {
        if HEADER.contains(&offset) {
            self.check_header_lock();
        }
        self.backend.write(offset, data)
    }

    fn close(&self) -> Result<(), Failure> {
        self.held().retain(|lock| lock.owner != self.owner);
        Ok(())
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        Ok(self.try_take(bytes(start, end), Mode::Exclusive))
    }

    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        Ok(self.try_take(bytes(start, end), Mode::Shared))
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.take(bytes(start, end), Mode::Exclusive)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.take(bytes(start, end), Mode::Shared)
    }

    /// redb promises to release exactly the ranges that it has locked.
    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        let mut held = self.held();
        let at = held.iter().position(|lock| lock.owner == self.owner && lock.bytes == bytes(start, end));
        held.remove(at.ok_or_else(|| BackendError::Other("releases a lock that it does not hold".into()))?);
        Ok(())
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        Ok(self.conflicts(&bytes(start, end), Mode::Exclusive))
    }
}
