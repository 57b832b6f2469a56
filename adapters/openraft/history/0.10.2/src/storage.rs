//! The storage interfaces of openraft 0.10, over [`Store`] and [`Machine`].

use crate::image::{Change, lock};
use crate::machine::Machine;
use crate::store::Store;
use crate::types::{Entry, LogFlushed, LogId, Snapshot, SnapshotMeta, StoredMembership, Types, Vote};
use futures_util::{Stream, TryStreamExt};
use io::Error;
use misrule_executor::completion;
use openraft::storage::{EntryResponder, RaftLogStorage, RaftStateMachine};
use openraft::{LogIdOptionExt, LogState, RaftLogReader, RaftSnapshotBuilder};
use std::io;
use std::ops::RangeBounds;

/// How log and state machine behave.
#[derive(Clone, Copy)]
pub(crate) struct StorageOptions {
    pub(crate) is_slow: bool,
    pub(crate) saves_committed: bool,
}

impl StorageOptions {
    async fn work(self, name: &'static str) {
        if self.is_slow {
            completion(name).await;
        }
    }
}

/// A log or a state machine whose calls may take time.
#[derive(Clone)]
pub(crate) struct Paced<T>(pub(crate) T, pub(crate) StorageOptions);

impl RaftLogReader<Types> for Paced<Store> {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> io::Result<Vec<Entry>> {
        self.1.work("read").await;
        Ok(self.0.entries(&range))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(lock(&self.0.image).vote)
    }
}

impl RaftLogStorage<Types> for Paced<Store> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        Ok(self.0.state())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let durable = self.0.write_vote(*vote).map_err(Error::other)?;
        durable.await.map_err(Error::other)?.map_err(Error::other)
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        if !self.1.saves_committed {
            // The checks still see it, until the node stops.
            lock(&self.0.image).committed = committed;
            return Ok(());
        }
        self.0.write(Change::Committed(committed)).map_err(Error::other)
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(lock(&self.0.image).committed)
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        callback: LogFlushed,
    ) -> io::Result<()> {
        self.0.write_entries(entries.into_iter().collect(), callback).map_err(Error::other)
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.0.cut(last.next_index()).map_err(Error::other)
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        self.0.discard(upto).map_err(Error::other)
    }
}

impl RaftStateMachine<Types> for Paced<Machine> {
    type SnapshotData = Vec<u8>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.0.applied, self.0.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin,
    {
        self.1.work("apply").await;
        while let Some((entry, responder)) = entries.try_next().await? {
            self.0.execute(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, data: Vec<u8>) -> io::Result<()> {
        self.1.work("install").await;
        self.0.store_received(meta, Change::Snapshot(meta.clone(), data.clone())).map_err(Error::other)?;
        self.0.restore(meta, &data).ok_or_else(|| Error::other("a snapshot cannot be read"))
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let kept = lock(&self.0.store.image).snapshot.clone();
        Ok(kept.map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}

impl RaftSnapshotBuilder<Types> for Paced<Machine> {
    type SnapshotData = Vec<u8>;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        self.1.work("build").await;
        // A leader's snapshot may have come meanwhile, and must stay.
        if let Some(newer) =
            self.get_current_snapshot().await?.filter(|it| it.meta.last_log_id > self.0.applied)
        {
            return Ok(newer);
        }
        let meta = SnapshotMeta { last_log_id: self.0.applied, last_membership: self.0.membership.clone() };
        let snapshot = self.0.store_built(&meta).map_err(Error::other)?;
        Ok(Snapshot { meta, snapshot })
    }
}
