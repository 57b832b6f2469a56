//! The storage engine of a node: a write-ahead log in segments, and a snapshot.
//!
//! The file `snapshot` holds the state machine up to some index, and `wal-N` holds the base, term, vote and
//! later entries. There is only one segment, except while the next one replaces it. Nothing counts as durable
//! before a sync has returned. The store is unusable after any disk error: only the next start shows whether
//! a failed write reached the disk, and a second sync may report success for data that the first one lost.

use crate::bugs::Bug;
use crate::disk::{Options, StoreError};
use crate::entry::{Entry, Promise};
use crate::log::Log;
use crate::machine::Machine;
use crate::recovery::{self, Recovered};
use crate::snapshot;
use crate::wal::{ENTRIES, PROMISE, Wal, begin, segment_name, write_entries};
use misrule_world::{DiskError, DiskHandle};

/// A node's storage engine.
#[derive(Debug)]
pub struct Store {
    disk: DiskHandle,
    options: Options,
    wal: Wal,
    buffer: Vec<u8>,
    /// For two bugs: leave out the next sync of the directory.
    pub(crate) skips_dir_sync: bool,
}

impl Clone for Store {
    /// The buffer holds nothing between two calls.
    fn clone(&self) -> Self {
        Self { wal: self.wal.clone(), buffer: Vec::new(), ..*self }
    }
}

impl Store {
    /// Recovers the store from the disk, or creates an empty one. The returned state is durable.
    ///
    /// # Errors
    /// The disk failed, or its content contradicts itself. Nothing that was durable is lost by trying again.
    pub fn open(disk: DiskHandle, options: Options) -> Result<(Self, Recovered), StoreError> {
        let mut buffer = Vec::new();
        let (wal, recovered) = recovery::open(disk, &mut buffer, &options)?;
        let mut store = Self { disk, options, wal, buffer, skips_dir_sync: false };
        // A crash came between the snapshot and the segment that begins at it.
        if recovered.is_unfinished {
            store.skips_dir_sync = options.bug == Bug::RecoveryWithoutDirSync;
            store.roll(recovered.promise, &recovered.log)?;
        }
        Ok((store, recovered))
    }

    /// Makes a term and vote durable, together with all entries that were written before.
    ///
    /// # Errors
    /// The disk failed; the store is not to be used any more.
    pub fn promise(&mut self, promise: Promise) -> Result<(), StoreError> {
        let mut out = begin(&mut self.buffer);
        out.u8(PROMISE);
        promise.write(&mut out);
        self.wal.append(&mut self.buffer, &self.options)?;
        if self.options.bug == Bug::VoteNotDurable { Ok(()) } else { self.sync() }
    }

    /// Writes entries in place of all from the index `from` on. They are durable after the next sync.
    ///
    /// # Errors
    /// As for [`promise`](Self::promise).
    pub fn write(&mut self, from: u64, entries: &[Entry]) -> Result<(), StoreError> {
        let mut out = begin(&mut self.buffer);
        out.u8(ENTRIES);
        write_entries(&mut out, from, entries, &self.options);
        Ok(self.wal.append(&mut self.buffer, &self.options)?)
    }

    /// Makes everything that was written durable.
    ///
    /// # Errors
    /// As for [`promise`](Self::promise).
    pub fn sync(&mut self) -> Result<(), StoreError> {
        Ok(self.wal.sync(&self.options)?)
    }

    /// Whether everything that was written is durable.
    pub fn is_synced(&self) -> bool {
        self.wal.is_synced()
    }

    /// Makes a snapshot durable and begins a segment at it; `log` has the machine's index as its base.
    /// Everything is durable then.
    ///
    /// # Errors
    /// As for [`promise`](Self::promise).
    pub fn compact(&mut self, machine: &Machine, promise: Promise, log: &Log) -> Result<(), StoreError> {
        snapshot::write(self.disk, machine, &mut self.buffer, &self.options)?;
        self.sync_directory()?;
        self.roll(promise, log)
    }

    fn sync_directory(&mut self) -> Result<(), DiskError> {
        if std::mem::take(&mut self.skips_dir_sync) { Ok(()) } else { self.options.sync_directory(self.disk) }
    }

    /// Begins the next segment and removes the one before. Until the new one has a durable name, the old one
    /// stays.
    fn roll(&mut self, promise: Promise, log: &Log) -> Result<(), StoreError> {
        // An engine that refuses a torn older segment syncs each one before it begins the next.
        if self.options.bug == Bug::TornOlderSegmentRefused {
            self.sync()?;
        }
        let old = self.wal.segment;
        let content = (log.base(), promise, log.entries());
        self.wal = Wal::create(self.disk, old + 1, content, &mut self.buffer, &self.options)?;
        if self.options.bug != Bug::PrefixOrder {
            self.sync_directory()?;
        }
        self.disk.remove(&segment_name(old))?;
        Ok(self.sync_directory()?)
    }
}
