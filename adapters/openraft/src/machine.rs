//! The state machine: registers, and how far they are. It lives in memory; a restart builds it again from the
//! last snapshot and the committed entries.

use crate::image::{CONFIGURATION_JOINT, Change, SNAPSHOT_INSTALLED, lock};
use crate::registers::Registers;
use crate::store::{Bug, Store};
use crate::types::{Entry, LogId, SnapshotMeta, StorageError, StoredMembership, Types};
use openraft::storage::RaftStateMachine;
use openraft::{
    AnyError, EntryPayload, LogIdOptionExt, OptionalSend, RaftSnapshotBuilder, Snapshot, StorageIOError,
};
use std::io::Cursor;

/// The state after some entries.
#[derive(Clone)]
pub(crate) struct Machine {
    store: Store,
    registers: Registers,
    applied: Option<LogId>,
    membership: StoredMembership,
}

impl Machine {
    /// The state that the last snapshot holds, or the first of all.
    pub(crate) fn open(store: Store) -> Result<Self, String> {
        let mut machine = Self {
            store,
            registers: Registers::default(),
            applied: None,
            membership: StoredMembership::default(),
        };
        let snapshot = lock(&machine.store.image).snapshot.clone();
        if let Some((meta, data)) = snapshot {
            machine.restore(&meta, &data).ok_or("a snapshot cannot be read")?;
        }
        Ok(machine)
    }

    fn restore(&mut self, meta: &SnapshotMeta, data: &[u8]) -> Option<()> {
        self.registers = postcard::from_bytes(data).ok()?;
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        let mut image = lock(&self.store.image);
        image.applied = self.applied;
        image.registers = self.registers;
        Some(())
    }

    /// Keeps a snapshot durably, by this change.
    #[expect(clippy::result_large_err, reason = "the library's error")]
    fn keep(&self, meta: &SnapshotMeta, change: Change) -> Result<(), StorageError> {
        let written = lock(&self.store.image).write(change);
        // Whoever waits for the disk has waited long enough.
        written.and_then(|()| self.store.flush()).map_err(|error| {
            StorageIOError::write_snapshot(Some(meta.signature()), AnyError::error(error)).into()
        })
    }

    /// The library promises to apply committed entries one after the other, and none twice.
    fn check(&self, entry: &Entry) {
        let next = self.applied.next_index();
        if entry.log_id.index != next {
            let text = format!("entry {} is applied where {next} is the next", entry.log_id.index);
            lock(&self.store.image).contradict(text);
        }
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
        let mut applied = Vec::new();
        for entry in entries {
            self.check(&entry);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => self.registers.apply(command),
                EntryPayload::Membership(membership) => {
                    if membership.get_joint_config().len() > 1 {
                        lock(&self.store.image).done |= CONFIGURATION_JOINT;
                    }
                    if entry.log_id.index == 0 || self.store.bug != Bug::MembershipForgotten {
                        self.membership = StoredMembership::new(Some(entry.log_id), membership);
                    }
                }
            }
            self.applied = Some(entry.log_id);
            applied.push(());
        }
        let mut image = lock(&self.store.image);
        image.applied = self.applied;
        image.registers = self.registers;
        Ok(applied)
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
        // Who waits to purge the log hears of a failure by being dropped.
        let purger = lock(&self.store.image).purger.take();
        self.keep(meta, Change::Install(meta.clone(), data.clone()))?;
        if let Some(purger) = purger {
            let _ = purger.send(());
        }
        lock(&self.store.image).done |= SNAPSHOT_INSTALLED;
        if meta.last_log_id < self.applied {
            let text = format!("a snapshot of {} entries is installed", meta.last_log_id.next_index());
            lock(&self.store.image)
                .contradict(format!("{text} where {} are applied", self.applied.next_index()));
        }
        self.restore(meta, &data).ok_or_else(|| {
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
        let meta = SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.membership.clone(),
            snapshot_id: self.applied.map_or_else(|| "empty".to_owned(), |last| last.to_string()),
        };
        let data = postcard::to_allocvec(&self.registers).expect("registers have an encoding");
        self.keep(&meta, Change::Snapshot(meta.clone(), data.clone()))?;
        Ok(Snapshot { meta, snapshot: Box::new(Cursor::new(data)) })
    }
}
