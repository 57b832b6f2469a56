//! The storage interfaces of openraft 0.9, over [`Store`] and [`Machine`].

pub(crate) mod bugs;

use crate::image::{Change, lock};
use crate::machine::Machine;
use crate::store::Store;
use crate::types::{Entry, LogFlushed, LogId, SnapshotMeta, StorageError, StoredMembership, Types, Vote};
use misrule_executor::oneshot;
use misrule_world::DiskError;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{
    AnyError, LogState, OptionalSend, RaftLogReader, RaftSnapshotBuilder, Snapshot, StorageIOError,
};
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;

fn failed(error: DiskError) -> StorageError {
    StorageIOError::write(AnyError::error(error)).into()
}

fn snapshot_failed(meta: &SnapshotMeta, error: DiskError) -> StorageError {
    StorageIOError::write_snapshot(Some(meta.signature()), AnyError::error(error)).into()
}

impl Store {
    /// Waits until an installed snapshot covers the entries up to `upto`.
    #[allow(clippy::result_large_err, reason = "openraft defines the error")]
    async fn wait_for_snapshot(&self, upto: LogId) -> Result<(), StorageError> {
        let receiver = {
            let mut image = lock(&self.image);
            if image.in_snapshot() >= Some(upto) {
                return Ok(());
            }
            let (sender, receiver) = oneshot();
            image.purger = Some(sender);
            receiver
        };
        receiver.await.map_err(|error| StorageIOError::write_logs(AnyError::error(error)).into())
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, StorageError> {
        Ok(self.entries(&range))
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, StorageError> {
        Ok(self.state())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        match self.write_vote(*vote).map_err(failed)?.await {
            Ok(result) => result.map_err(failed),
            Err(error) => Err(StorageIOError::write_vote(AnyError::error(error)).into()),
        }
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        Ok(lock(&self.image).vote)
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        self.write(Change::Committed(committed)).map_err(failed)
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        Ok(lock(&self.image).committed)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.write_entries(entries.into_iter().collect(), callback).map_err(failed)
    }

    async fn truncate(&mut self, log_id: LogId) -> Result<(), StorageError> {
        self.cut(log_id.index).map_err(failed)
    }

    /// The library purges the log without waiting for the state machine to install the snapshot that replaces
    /// it. After a crash in between, the node would have neither.
    async fn purge(&mut self, log_id: LogId) -> Result<(), StorageError> {
        if !self.purges_at_once {
            self.wait_for_snapshot(log_id).await?;
        }
        self.discard(log_id).map_err(failed)
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), StorageError> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<()>, StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        Ok(entries.into_iter().map(|entry| self.execute(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>, StorageError> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<(), StorageError> {
        let data = snapshot.into_inner();
        let bug_state = bugs::before_install(self, meta).await?;
        let change = Change::Install(meta.clone(), data.clone());
        self.store_received(meta, change).map_err(|error| snapshot_failed(meta, error))?;
        let restored = self.restore(meta, &data);
        bugs::after_install(self, bug_state);
        restored.ok_or_else(|| {
            let error = AnyError::error("a snapshot of another length than the sender's");
            StorageIOError::read_snapshot(Some(meta.signature()), error).into()
        })
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>, StorageError> {
        let kept = lock(&self.store.image).snapshot.clone();
        Ok(kept.map(|(meta, data)| Snapshot { meta, snapshot: Box::new(Cursor::new(data)) }))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>, StorageError> {
        bugs::before_build(self.store.bug).await;
        let meta = SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.membership.clone(),
            snapshot_id: self.applied.map_or_else(|| "empty".to_owned(), |last| last.to_string()),
        };
        let meta = bugs::after_build(self.store.bug, meta);
        let data = self.store_built(&meta).map_err(|error| snapshot_failed(&meta, error))?;
        Ok(Snapshot { meta, snapshot: Box::new(Cursor::new(data)) })
    }
}
