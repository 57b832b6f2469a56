//! What all parts of the storage engine share: how they write and read, and how they fail.

use crate::bugs::Bug;
use misrule_world::{DiskError, DiskFile, DiskHandle};
use std::fmt;

/// How a store writes.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The size of a block of the disk in bytes, at least 1: what no two writes may share.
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

    /// Makes names durable.
    pub(crate) fn sync_names(&self, disk: DiskHandle) -> Result<(), DiskError> {
        if self.bug == Bug::NoDirSync {
            return Ok(());
        }
        let result = disk.sync_dir();
        if self.bug == Bug::SyncErrorIgnored { Ok(()) } else { result }
    }
}

/// Why a store cannot be used until the node starts again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// The disk reported an error.
    Disk(DiskError),
    /// What stands on the disk cannot be what was written and synced: a disk that keeps its promises never
    /// shows it. Going on might lose what others rely on.
    Contradiction(&'static str),
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disk(error) => error.fmt(f),
            Self::Contradiction(what) => f.write_str(what),
        }
    }
}

impl From<DiskError> for Trouble {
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
