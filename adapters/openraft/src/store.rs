//! A node's log and vote, over an [`Image`](crate::image::Image) and the disk below it.
//!
//! A write is one record of the disk's log. With late flushes it waits for a local step that syncs the disk,
//! and openraft hears then that it is durable; else the disk is synced at once.

use crate::bugs::Bug;
use crate::image::{Change, SharedImage, Waiter, lock};
use crate::types::{Entry, LogFlushed, LogId, Types, Vote, completed};
use misrule_executor::{OneshotReceiver, oneshot};
use misrule_world::{DiskError, Setting};
use openraft::LogState;
use std::io;
use std::ops::{Bound, RangeBounds};

/// The setting that makes flushes late.
pub(crate) fn flush() -> Setting {
    Setting::words("flush", vec!["now", "late"], "now", "when writes are synced: at once, or in a local step")
}

/// A node's log and vote.
#[derive(Clone)]
pub(crate) struct Store {
    pub(crate) image: SharedImage,
    /// Whether a local step syncs the disk.
    pub(crate) flushes_late: bool,
    /// Whether to purge entries as soon as the library asks, before the snapshot that replaces them is
    /// durable.
    pub(crate) purges_at_once: bool,
    pub(crate) bug: Bug,
}

impl Store {
    /// Syncs the disk and notifies all waiters.
    ///
    /// # Errors
    /// Disk errors. A caller that has written without a waiter must check them.
    pub(crate) fn flush(&self) -> Result<(), DiskError> {
        let (has_truncated, result, waiters) = {
            let mut image = lock(&self.image);
            (image.has_truncated, image.sync(), std::mem::take(&mut image.waiters))
        };
        let waiters = self.bug.after_sync(&self.image, has_truncated, waiters);
        // A notified task may run at once, so no lock is held here.
        for waiter in waiters {
            match waiter {
                Waiter::Log(callback) => {
                    completed(callback, result.clone().map_err(|error| io::Error::other(error.to_string())));
                }
                // A node that has stopped waits for nothing.
                Waiter::Vote(sender) => drop(sender.send(result.clone())),
                Waiter::Nobody => {}
            }
        }
        result
    }

    fn wait(&self, waiter: Waiter) {
        let waiter = self.bug.before_wait(waiter);
        lock(&self.image).waiters.push(waiter);
        if !self.flushes_late {
            // The waiter gets the result.
            drop(self.flush());
        }
    }

    /// The entries of a range, as far as they are there.
    pub(crate) fn entries(&self, range: &impl RangeBounds<u64>) -> Vec<Entry> {
        let from = match range.start_bound() {
            Bound::Included(from) => *from,
            Bound::Excluded(before) => before.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let to = match range.end_bound() {
            Bound::Included(last) => last.saturating_add(1),
            Bound::Excluded(to) => *to,
            Bound::Unbounded => u64::MAX,
        };
        lock(&self.image).entries(from, to).to_vec()
    }

    pub(crate) fn state(&self) -> LogState<Types> {
        let image = lock(&self.image);
        LogState { last_purged_log_id: image.purged, last_log_id: image.last() }
    }

    pub(crate) fn write(&self, change: Change) -> Result<(), DiskError> {
        lock(&self.image).write(change)
    }

    /// Writes a vote. The receiver hears when it is durable.
    pub(crate) fn write_vote(&self, vote: Vote) -> Result<OneshotReceiver<Result<(), DiskError>>, DiskError> {
        self.write(Change::Vote(vote))?;
        let (sender, receiver) = oneshot();
        self.wait(Waiter::Vote(sender));
        Ok(receiver)
    }

    pub(crate) fn write_entries(&self, entries: Vec<Entry>, callback: LogFlushed) -> Result<(), DiskError> {
        self.write(Change::Append(entries))?;
        self.wait(Waiter::Log(callback));
        Ok(())
    }

    /// Removes all entries from an index on.
    pub(crate) fn cut(&self, from: u64) -> Result<(), DiskError> {
        self.write(Change::Truncate(from))?;
        if self.flushes_late { Ok(()) } else { self.flush() }
    }

    /// Removes all entries up to this one.
    pub(crate) fn discard(&self, upto: LogId) -> Result<(), DiskError> {
        if lock(&self.image).purged >= Some(upto) {
            return Ok(());
        }
        self.write(Change::Purge(upto))
    }
}
