//! The owners of the `fcntl` locks on a node's files. Ranges are not kept, so a file has one owner at a time.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

#[derive(Clone, Copy)]
pub(crate) struct Owner {
    pub(crate) process: u32,
    /// Whether it has a write lock on the whole file, so that any other lock conflicts.
    pub(crate) has_all: bool,
}

/// The `fcntl` locks of a node. All its programs share them, through clones.
#[derive(Clone, Default)]
pub struct Locks(Arc<Mutex<BTreeMap<u64, Owner>>>);

impl Locks {
    /// By inode.
    pub(crate) fn owners(&self) -> MutexGuard<'_, BTreeMap<u64, Owner>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
