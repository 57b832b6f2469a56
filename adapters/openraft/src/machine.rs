//! The state machine: the registers and the last applied entry. It lives in memory; a restart rebuilds it
//! from the last snapshot and the committed entries.

use crate::image::{CONFIGURATION_JOINT, Change, SNAPSHOT_INSTALLED, lock};
use crate::members::Members;
use crate::registers::Registers;
use crate::store::Store;
use crate::types::{Entry, LogId, SnapshotMeta, StoredMembership};
use misrule_world::DiskError;
use openraft::{EntryPayload, LogIdOptionExt};

/// The state after some entries.
#[derive(Clone)]
pub(crate) struct Machine {
    pub(crate) store: Store,
    registers: Registers,
    pub(crate) applied: Option<LogId>,
    pub(crate) membership: StoredMembership,
}

impl Machine {
    /// Starts from the last snapshot, or from the initial state.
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

    pub(crate) fn restore(&mut self, meta: &SnapshotMeta, data: &[u8]) -> Option<()> {
        self.registers = postcard::from_bytes(data).ok()?;
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.publish();
        Some(())
    }

    /// The library promises to apply committed entries one after the other, and none twice.
    fn check(&self, entry: &Entry) {
        let next = self.applied.next_index();
        if entry.log_id.index != next {
            let text = format!("entry {} is applied where {next} is the next", entry.log_id.index);
            lock(&self.store.image).note_violation(text);
        }
    }

    pub(crate) fn execute(&mut self, entry: Entry) {
        self.check(&entry);
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(command) => self.registers.apply(command),
            EntryPayload::Membership(membership) => {
                if membership.get_joint_config().len() > 1 {
                    lock(&self.store.image).done |= CONFIGURATION_JOINT;
                }
                if !self.store.bug.skips_membership(entry.log_id) {
                    self.membership = StoredMembership::new(Some(entry.log_id), membership);
                }
            }
        }
        self.applied = Some(entry.log_id);
        self.publish();
    }

    /// Lets clients and views see the state.
    pub(crate) fn publish(&self) {
        let mut image = lock(&self.store.image);
        image.applied = self.applied;
        image.registers = self.registers;
        let members = Members::of(&self.membership).configuration.members();
        image.machine_state = Some(self.registers.applied(self.applied.next_index()).members(members));
    }

    /// Writes and syncs a change that holds a snapshot.
    fn store_snapshot(&self, change: Change) -> Result<(), DiskError> {
        self.store.write(change)?;
        // This also completes all writes that wait for a sync.
        self.store.flush()
    }

    /// Stores a snapshot of the current state, and returns its data.
    pub(crate) fn store_built(&self, meta: &SnapshotMeta) -> Result<Vec<u8>, DiskError> {
        let data = postcard::to_vec(&self.registers).expect("registers have an encoding");
        // The library builds snapshots in a task of their own, so a leader's may have come first.
        let is_stale = meta.last_log_id < lock(&self.store.image).in_snapshot();
        if !is_stale || self.store.bug.stores_stale_snapshot() {
            self.store_snapshot(Change::Snapshot(meta.clone(), data.clone()))?;
        }
        Ok(data)
    }

    /// Stores the change that holds a leader's snapshot. Call [`Self::restore`] next.
    pub(crate) fn store_received(&self, meta: &SnapshotMeta, change: Change) -> Result<(), DiskError> {
        // If the write fails, dropping this sender fails the task that waits to purge the log.
        let purger = lock(&self.store.image).purger.take();
        self.store_snapshot(change)?;
        if let Some(purger) = purger {
            let _ = purger.send(());
        }
        let mut image = lock(&self.store.image);
        image.done |= SNAPSHOT_INSTALLED;
        if meta.last_log_id < self.applied {
            let text = format!("a snapshot of {} entries is installed", meta.last_log_id.next_index());
            image.note_violation(format!("{text} where {} are applied", self.applied.next_index()));
        }
        Ok(())
    }
}
