//! A node's storage, and the crate's `Storage` for it. Two of its methods differ between releases.

use crate::compat::write_conf;
use crate::image::{Change, SharedImage};
use misrule_world::{DiskError, DiskHandle};
use raft::eraftpb::{Entry, HardState, Snapshot};
use raft::{Error, RaftState, Storage, StorageError};
use std::cell::{Cell, Ref, RefCell};

#[cfg(feature = "since-0-6")]
type Fetch = raft::GetEntriesContext;
#[cfg(not(feature = "since-0-6"))]
type Fetch = std::convert::Infallible;

/// A node's storage: the image that the crate reads, and the disk.
#[derive(Debug)]
pub(crate) struct Store {
    pub(crate) image: SharedImage,
    /// With batches, the image that checkers see. It runs ahead of what the crate has stored.
    pub(crate) shown: Option<SharedImage>,
    pub(crate) disk: DiskHandle,
    /// With `fresh-snapshots`: whether the crate has asked for a newer snapshot than there is.
    pub(crate) lacks_snapshot: Option<Cell<bool>>,
    /// With `fetch-later`: the reads of entries that were put off.
    pub(crate) fetches: Option<RefCell<Vec<Fetch>>>,
}

impl Store {
    /// Whether the crate waits for a snapshot or for entries.
    pub(crate) fn has_work(&self) -> bool {
        self.lacks_snapshot.as_ref().is_some_and(Cell::get)
            || self.fetches.as_ref().is_some_and(|fetches| !fetches.borrow().is_empty())
    }

    pub(crate) fn write(&mut self, change: Change<'_>) -> Result<(), DiskError> {
        self.disk.append(&change.record())?;
        self.image.borrow_mut().apply(change);
        if let Some(shown) = &self.shown {
            shown.borrow_mut().apply(change);
        }
        Ok(())
    }

    /// Syncs what was written.
    pub(crate) fn sync(&mut self) -> Result<(), DiskError> {
        self.disk.sync()?;
        let mut image = self.image.borrow_mut();
        image.step.syncs += 1;
        image.synced();
        if let Some(shown) = &self.shown {
            let mut shown = shown.borrow_mut();
            shown.step.syncs += 1;
            shown.durable = image.durable;
            // An open batch may have replaced entries that are stored.
            let agrees = |index: &u64| shown.term(*index).is_none_or(|term| image.term(*index) == Some(term));
            shown.durable.length = (0..=image.last().min(shown.last())).rev().find(agrees).unwrap_or(0);
        }
        Ok(())
    }

    fn range(&self, low: u64, high: u64) -> raft::Result<Ref<'_, [Entry]>> {
        let image = self.image.borrow();
        let first = image.base() + 1;
        let from = low.checked_sub(first).ok_or(Error::Store(StorageError::Compacted))? as usize;
        let found =
            Ref::filter_map(image, |image| image.entries.get(from..high.saturating_sub(first) as usize));
        found.map_err(|_| Error::Store(StorageError::Unavailable))
    }

    /// The snapshot, if it reaches `request_index`.
    fn base(&self, request_index: u64) -> raft::Result<Snapshot> {
        let image = self.image.borrow();
        let mut has_it = image.base() > 0 && image.base() >= request_index;
        if let Some(lacks) = &self.lacks_snapshot {
            has_it &= image.base() >= image.conf.1;
            lacks.set(lacks.get() || !has_it);
        }
        has_it.then(|| image.base.clone()).ok_or(Error::Store(StorageError::SnapshotTemporarilyUnavailable))
    }
}

impl Storage for Store {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let image = self.image.borrow();
        let hard_state: HardState = image.hard.clone();
        Ok(RaftState { hard_state, conf_state: write_conf(image.conf.0) })
    }

    #[cfg(feature = "since-0-6")]
    fn entries(
        &self,
        low: u64,
        high: u64,
        bytes_max: impl Into<Option<u64>>,
        context: Fetch,
    ) -> raft::Result<Vec<Entry>> {
        let range = self.range(low, high)?;
        if let Some(fetches) = self.fetches.as_ref().filter(|_| context.can_async()) {
            fetches.borrow_mut().push(context);
            return Err(Error::Store(StorageError::LogTemporarilyUnavailable));
        }
        let bytes_max: Option<u64> = bytes_max.into();
        // A follower may be thousands of entries behind. Each has at least two bytes, for its index.
        let count_max = bytes_max.and_then(|bytes| usize::try_from(bytes / 2 + 1).ok());
        let mut entries = range.iter().take(count_max.unwrap_or(usize::MAX)).cloned().collect();
        raft::util::limit_size(&mut entries, bytes_max);
        Ok(entries)
    }

    #[cfg(not(feature = "since-0-6"))]
    fn entries(&self, low: u64, high: u64, _: u64) -> raft::Result<Vec<Entry>> {
        Ok(self.range(low, high)?.to_vec())
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        let image = self.image.borrow();
        let is_compacted = index < image.base();
        let error = if is_compacted { StorageError::Compacted } else { StorageError::Unavailable };
        image.term(index).ok_or(Error::Store(error))
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.image.borrow().base() + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.image.borrow().last())
    }

    #[cfg(feature = "since-0-6")]
    fn snapshot(&self, request_index: u64, _: u64) -> raft::Result<Snapshot> {
        self.base(request_index)
    }

    #[cfg(not(feature = "since-0-6"))]
    fn snapshot(&self) -> raft::Result<Snapshot> {
        self.base(0)
    }
}

#[cfg(all(test, feature = "since-0-6"))]
mod tests {
    use super::{Change, DiskHandle, Entry, Fetch, SharedImage, Storage, Store};

    #[test]
    fn a_limit_of_bytes_gives_what_the_crate_would_keep_of_the_whole_range() {
        // The smallest entries, so that most of them fit.
        let all: Vec<Entry> = (1..=40).map(|index| Entry { index, ..Entry::default() }).collect();
        let image = SharedImage::default();
        image.borrow_mut().apply(Change::Entries(&all));
        let store =
            Store { image, shown: None, disk: DiskHandle::default(), lacks_snapshot: None, fetches: None };
        for bytes_max in (0..100).map(Some).chain([Some(u64::MAX), None]) {
            let mut kept = all.clone();
            raft::util::limit_size(&mut kept, bytes_max);
            assert_eq!(store.entries(1, 41, bytes_max, Fetch::empty(false)), Ok(kept), "{bytes_max:?}");
        }
    }
}
