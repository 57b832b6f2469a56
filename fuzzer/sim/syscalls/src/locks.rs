//! The owners of the `fcntl` locks on a node's files. Ranges are not kept, so a file has one owner at a time.

use std::collections::BTreeMap;

#[derive(Clone, Copy)]
pub(crate) struct Owner {
    pub(crate) process: u32,
    /// Whether it has a write lock on the whole file, so that any other lock conflicts.
    pub(crate) has_all: bool,
}

/// By inode.
pub(crate) type Locks = BTreeMap<u64, Owner>;
