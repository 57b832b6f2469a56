//! The storage of a node: an [`Image`] in memory, every change of it appended to the disk and synced before
//! the call returns.

use crate::bugs::Bug;
use crate::image::{Operation, SharedImage};
use crate::record::Writer;
use crate::value::{SNAPSHOTS, Value, Values};
use misrule_goals::always;
use misrule_world::DiskHandle;
use omnipaxos::ClusterConfig;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{StopSign, Storage, StorageOp, StorageResult};

/// A node's storage.
#[derive(Debug)]
pub(crate) struct Store {
    image: SharedImage,
    disk: DiskHandle,
    record: Writer,
    values: Vec<u32>,
    bug: Bug,
}

impl Store {
    /// A store over `image`, which holds what is on the disk.
    pub(crate) fn new(image: SharedImage, disk: DiskHandle, bug: Bug) -> Self {
        Self { image, disk, record: Writer::default(), values: Vec::new(), bug }
    }

    /// Adds an operation to the record that [`commit`](Self::commit) writes.
    fn stage(&mut self, operation: Operation<'_>) {
        operation.write(&mut self.record);
        self.image.borrow_mut().apply(operation);
    }

    /// Stages entries that follow the first `from` entries of the log.
    fn stage_write(&mut self, from: usize, entries: &[Value]) -> StorageResult<()> {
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
    fn stage_append(&mut self, entries: &[Value]) -> StorageResult<()> {
        let length = self.image.borrow().length();
        self.stage_write(length, entries)
    }

    /// Stages a snapshot, whose entries replace the compacted ones.
    fn stage_snapshot(&mut self, snapshot: Option<Values>) {
        let Some(Values(mut log)) = snapshot else { return };
        let image = self.image.borrow();
        always!("snapshot-is-whole", log.len() == image.compacted());
        log.resize(image.compacted(), 0);
        log.extend(image.values().iter().skip(image.compacted()));
        let from = log.iter().zip(image.values()).take_while(|(new, old)| new == old).count();
        drop(image);
        self.stage(Operation::Write { from, values: &log[from..] });
    }

    fn stage_stop(&mut self, sign: Option<&StopSign>) {
        self.stage(Operation::Stop(sign.map(|sign| sign.next_config.configuration_id)));
    }

    /// Writes the staged operations, if any, as one record and syncs the disk.
    fn commit(&mut self) -> StorageResult<()> {
        if self.record.bytes().is_empty() {
            return Ok(());
        }
        self.disk.append(self.record.bytes())?;
        self.disk.sync()?;
        self.record.clear();
        Ok(())
    }

    /// Stages and commits one operation.
    fn write(&mut self, operation: Operation<'_>) -> StorageResult<()> {
        self.stage(operation);
        self.commit()
    }

    /// Stages the crate's operations, and commits them as one record.
    fn write_all(&mut self, operations: Vec<StorageOp<Value>>) -> StorageResult<()> {
        for operation in operations {
            match operation {
                StorageOp::AppendEntry(entry) => self.stage_append(&[entry])?,
                StorageOp::AppendEntries(entries) => self.stage_append(&entries)?,
                StorageOp::AppendOnPrefix(from, entries) => self.stage_write(from, &entries)?,
                StorageOp::SetPromise(ballot) => self.stage(Operation::Promise(ballot)),
                StorageOp::SetDecidedIndex(index) => self.stage(Operation::Decided(index)),
                StorageOp::SetAcceptedRound(ballot) => self.stage(Operation::AcceptedRound(ballot)),
                StorageOp::SetCompactedIdx(index) => self.stage(Operation::Compacted(index)),
                StorageOp::Trim(index) => self.stage(Operation::Trim(index)),
                StorageOp::SetStopsign(sign) => self.stage_stop(sign.as_ref()),
                StorageOp::SetSnapshot(snapshot) => self.stage_snapshot(snapshot),
            }
        }
        self.commit()
    }
}

impl Storage<Value> for Store {
    fn write_atomically(&mut self, mut operations: Vec<StorageOp<Value>>) -> StorageResult<()> {
        for early in self.bug.split_atomic_write(&mut operations) {
            self.write_all(early)?;
        }
        self.write_all(operations)
    }

    fn append_entry(&mut self, entry: Value) -> StorageResult<()> {
        self.append_entries(vec![entry])
    }

    fn append_entries(&mut self, entries: Vec<Value>) -> StorageResult<()> {
        self.stage_append(&entries)?;
        self.commit()
    }

    fn append_on_prefix(&mut self, from: usize, entries: Vec<Value>) -> StorageResult<()> {
        self.stage_write(from, &entries)?;
        self.commit()
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Operation::Promise(ballot))
    }

    fn set_decided_idx(&mut self, decided: usize) -> StorageResult<()> {
        self.write(Operation::Decided(decided))
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.image.borrow().decided())
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Operation::AcceptedRound(ballot))
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.image.borrow().accepted_round())
    }

    /// The entries `from..to`, or none if the log lacks some. Reading below the trimmed index is an error.
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Value>> {
        let image = self.image.borrow();
        if from < image.trimmed() {
            return Err(format!("entry {from} is trimmed; the log begins at {}", image.trimmed()).into());
        }
        Ok(image.values().get(from..to).unwrap_or_default().iter().map(|value| Value(*value)).collect())
    }

    /// How many entries can be read.
    fn get_log_len(&self) -> StorageResult<usize> {
        let image = self.image.borrow();
        Ok(image.length().saturating_sub(image.trimmed()))
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Value>> {
        let length = self.image.borrow().length();
        self.get_entries(from, length.max(from))
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.image.borrow().promise())
    }

    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        self.stage_stop(sign.as_ref());
        self.commit()
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.image.borrow().stop().map(|id| StopSign::with(successor(id), None)))
    }

    fn trim(&mut self, to: usize) -> StorageResult<()> {
        self.write(Operation::Trim(to))
    }

    fn set_compacted_idx(&mut self, to: usize) -> StorageResult<()> {
        self.write(Operation::Compacted(to))
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.image.borrow().compacted())
    }

    fn set_snapshot(&mut self, snapshot: Option<Values>) -> StorageResult<()> {
        self.stage_snapshot(snapshot);
        self.commit()
    }

    fn get_snapshot(&self) -> StorageResult<Option<Values>> {
        let image = self.image.borrow();
        let exists = SNAPSHOTS.get() && image.compacted() > 0;
        Ok(exists.then(|| Values(image.values()[..image.compacted()].to_vec())))
    }
}

/// The configuration that follows a stop sign. Its number tells stop signs apart; nobody starts it.
pub(crate) fn successor(configuration_id: u32) -> ClusterConfig {
    ClusterConfig { configuration_id, nodes: vec![1, 2, 3], flexible_quorum: None }
}
