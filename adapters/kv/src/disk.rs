//! The options, errors and helpers that all parts of the storage engine share.

use crate::bugs::Bug;
use misrule_world::{DiskError, DiskFile, DiskHandle};
use std::fmt;

/// How a store writes.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The disk's block size in bytes, at least 1. No two writes may share a block.
    pub block: usize,
    /// The size of a value in bytes, at least 4.
    pub value: usize,
    /// The bug that is planted.
    pub bug: Bug,
}

impl Options {
    /// The length, filled up to whole blocks.
    pub(crate) fn padded(&self, length: usize) -> usize {
        length.next_multiple_of(self.block)
    }

    /// Syncs the directory.
    pub(crate) fn sync_directory(&self, disk: DiskHandle) -> Result<(), DiskError> {
        if self.bug == Bug::NoDirSync {
            return Ok(());
        }
        let result = disk.sync_dir();
        if self.bug == Bug::SyncErrorIgnored { Ok(()) } else { result }
    }
}

/// Why a store cannot be used until the node starts again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreError {
    /// The disk reported an error.
    Disk(DiskError),
    /// The disk's contents contradict the synced writes, which never happens on a correct disk. Going on
    /// might lose data that other nodes rely on.
    Contradiction(&'static str),
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disk(error) => error.fmt(f),
            Self::Contradiction(what) => f.write_str(what),
        }
    }
}

impl From<DiskError> for StoreError {
    fn from(error: DiskError) -> Self {
        Self::Disk(error)
    }
}

/// Reads a file from its start to its end into `out`.
pub(crate) fn read_all(file: DiskFile, out: &mut Vec<u8>) -> Result<(), DiskError> {
    let length = file.len()? as usize;
    out.clear();
    out.resize(length, 0);
    let mut at = 0;
    while at < length {
        // A read may return less than there is.
        match file.read_at(at as u64, &mut out[at..])? {
            0 => return Err(DiskError::Other),
            read => at += read,
        }
    }
    Ok(())
}
