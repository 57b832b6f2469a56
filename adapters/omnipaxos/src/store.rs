//! The storage of a node: an [`Image`] in memory, every change of it appended to the disk and synced before
//! the call returns. The crate's `Storage` trait is implemented in [`compat`](crate::compat).

use crate::bugs::Bug;
use crate::image::{Operation, SharedImage};
use crate::record::Writer;
use crate::value::{SNAPSHOTS, Value, Values};
use misrule_goals::always;
use misrule_world::DiskHandle;
use omnipaxos::ClusterConfig;
use omnipaxos::storage::{StopSign, StorageResult};

/// A node's storage.
#[derive(Debug)]
pub(crate) struct Store {
    pub(crate) image: SharedImage,
    disk: DiskHandle,
    record: Writer,
    values: Vec<u32>,
    pub(crate) bug: Bug,
}

impl Store {
    /// A store over `image`, which holds what is on the disk.
    pub(crate) fn new(image: SharedImage, disk: DiskHandle, bug: Bug) -> Self {
        Self { image, disk, record: Writer::default(), values: Vec::new(), bug }
    }

    /// Adds an operation to the record that [`commit`](Self::commit) writes.
    pub(crate) fn stage(&mut self, operation: Operation<'_>) {
        operation.write(&mut self.record);
        self.image.borrow_mut().apply(operation);
    }

    /// Stages entries that follow the first `from` entries of the log.
    pub(crate) fn stage_write(&mut self, from: usize, entries: &[Value]) -> StorageResult<()> {
        // This comes first, since the crate may trim its stop sign, which lies beyond the log.
        if entries.is_empty() && from >= self.image.borrow().length() {
            return Ok(());
        }
        let trimmed = self.image.borrow().trimmed();
        if from < trimmed {
            return Err(format!("entries from {from} on cannot be replaced: trimmed up to {trimmed}").into());
        }
        let mut values = std::mem::take(&mut self.values);
        values.clear();
        values.extend(entries.iter().map(|entry| entry.0));
        self.stage(Operation::Write { from, values: &values });
        self.values = values;
        Ok(())
    }

    /// Stages entries at the end of the log.
    pub(crate) fn stage_append(&mut self, entries: &[Value]) -> StorageResult<()> {
        let length = self.image.borrow().length();
        self.stage_write(length, entries)
    }

    /// Stages a snapshot, whose entries replace the compacted ones.
    pub(crate) fn stage_snapshot(&mut self, snapshot: Option<Values>) {
        let Some(Values(mut log)) = snapshot else { return };
        let image = self.image.borrow();
        always!("snapshot-is-whole", log.len() == image.compacted());
        log.resize(image.compacted(), 0);
        log.extend(image.values().iter().skip(image.compacted()));
        let from = log.iter().zip(image.values()).take_while(|(new, old)| new == old).count();
        drop(image);
        self.stage(Operation::Write { from, values: &log[from..] });
    }

    pub(crate) fn snapshot(&self) -> Option<Values> {
        let image = self.image.borrow();
        (SNAPSHOTS.get() && image.compacted() > 0)
            .then(|| Values(image.values()[..image.compacted()].to_vec()))
    }

    pub(crate) fn stage_stop(&mut self, sign: Option<&StopSign>) {
        self.stage(Operation::Stop(sign.map(|sign| sign.next_config.configuration_id)));
    }

    pub(crate) fn stop_sign(&self) -> Option<StopSign> {
        self.image.borrow().stop().map(|id| StopSign::with(successor(id), None))
    }

    /// Writes the staged operations, if any, as one record and syncs the disk.
    pub(crate) fn commit(&mut self) -> StorageResult<()> {
        if self.record.bytes().is_empty() {
            return Ok(());
        }
        self.disk.append(self.record.bytes())?;
        self.disk.sync()?;
        self.record.clear();
        Ok(())
    }

    /// Stages and commits one operation.
    pub(crate) fn write(&mut self, operation: Operation<'_>) -> StorageResult<()> {
        self.stage(operation);
        self.commit()
    }

    /// The entries `from..to`, or none if the log lacks some. Reading below the trimmed index is an error.
    pub(crate) fn entries(&self, from: usize, to: usize) -> StorageResult<Vec<Value>> {
        let image = self.image.borrow();
        if from < image.trimmed() {
            return Err(format!("entry {from} is trimmed; the log begins at {}", image.trimmed()).into());
        }
        Ok(image.values().get(from..to).unwrap_or_default().iter().map(|value| Value(*value)).collect())
    }

    /// The entries from `from` on; otherwise as [`entries`](Self::entries).
    pub(crate) fn suffix(&self, from: usize) -> StorageResult<Vec<Value>> {
        let length = self.image.borrow().length();
        self.entries(from, length.max(from))
    }

    /// How many entries can be read.
    pub(crate) fn readable(&self) -> usize {
        let image = self.image.borrow();
        image.length().saturating_sub(image.trimmed())
    }
}

/// The configuration that follows a stop sign. Its number tells stop signs apart; nobody starts it.
pub(crate) fn successor(configuration_id: u32) -> ClusterConfig {
    ClusterConfig { configuration_id, nodes: vec![1, 2, 3], flexible_quorum: None }
}
