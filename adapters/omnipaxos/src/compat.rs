//! The parts of omnipaxos's interface that tend to change between releases. These fit 0.2.3 and 0.2.4.

use crate::image::Operation;
use crate::store::Store;
use crate::value::{Value, Values};
use omnipaxos::OmniPaxos;
use omnipaxos::ServerConfig;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::messages::sequence_paxos::{AcceptSync, PaxosMsg, Promise};
use omnipaxos::storage::{StopSign, Storage, StorageResult};

mod release {
    use super::{AcceptSync, Ballot, Message, OmniPaxos, PaxosMsg, Promise, ServerConfig};
    use super::{Operation, Store, Value};
    use omnipaxos::storage::{StorageOp, StorageResult};

    /// The model follows these releases: their protocol is the same.
    pub(crate) const MODELED: bool = true;
    pub(crate) type Index = usize;
    pub(super) type Appended = ();

    pub(super) fn appended(store: &mut Store) -> StorageResult<Appended> {
        store.commit()
    }

    /// Indices of the storage count from the log's beginning.
    pub(super) fn place(_store: &Store, index: Index) -> usize {
        index
    }

    pub(crate) fn index(index: Index) -> usize {
        index
    }

    pub(crate) fn accepting(paxos: &OmniPaxos<Value, Store>) -> bool {
        paxos.get_current_leader().is_some_and(|(_, accepting)| accepting)
    }

    pub(crate) fn take_messages(paxos: &mut OmniPaxos<Value, Store>, into: &mut Vec<Message<Value>>) {
        paxos.take_outgoing_messages(into);
    }

    pub(crate) fn finish(config: ServerConfig, flush_ticks: u64) -> ServerConfig {
        let logger = crate::logger::shared();
        ServerConfig { flush_batch_tick_timeout: flush_ticks, custom_logger: Some(logger), ..config }
    }

    pub(crate) fn accept_sync(message: &AcceptSync<Value>) -> (usize, &[Value]) {
        (message.log_sync.sync_idx, &message.log_sync.suffix)
    }

    pub(crate) fn promise_sync(message: &Promise<Value>) -> Option<(usize, &[Value])> {
        message.log_sync.as_ref().map(|sync| (sync.sync_idx, &sync.suffix[..]))
    }

    pub(crate) fn asked_ballot(message: &PaxosMsg<Value>) -> Option<Ballot> {
        match message {
            PaxosMsg::PrepareReq(request) => Some(request.n),
            PaxosMsg::NotAccepted(refusal) => Some(refusal.n),
            _ => None,
        }
    }

    /// Writes the operations as one record, and syncs it.
    pub(super) fn write(store: &mut Store, operations: Vec<StorageOp<Value>>) -> StorageResult<()> {
        for operation in operations {
            stage(store, operation)?;
        }
        store.commit()
    }

    fn stage(store: &mut Store, operation: StorageOp<Value>) -> StorageResult<()> {
        match operation {
            StorageOp::AppendEntry(entry) => return store.stage_append(&[entry]),
            StorageOp::AppendEntries(entries) => return store.stage_append(&entries),
            StorageOp::AppendOnPrefix(from, entries) => return store.stage_write(from, &entries),
            StorageOp::SetPromise(ballot) => store.stage(Operation::Promise(ballot)),
            StorageOp::SetDecidedIndex(index) => store.stage(Operation::Decided(index)),
            StorageOp::SetAcceptedRound(ballot) => store.stage(Operation::AcceptedRound(ballot)),
            StorageOp::SetCompactedIdx(index) => store.stage(Operation::Compacted(index)),
            StorageOp::Trim(index) => store.stage(Operation::Trim(index)),
            StorageOp::SetStopsign(sign) => store.stage_stop(sign.as_ref()),
            StorageOp::SetSnapshot(snapshot) => store.stage_snapshot(snapshot),
        }
        Ok(())
    }
}

use release::{Appended, appended, place};
pub(crate) use release::{Index, MODELED, accept_sync, accepting, asked_ballot};
pub(crate) use release::{finish, index, promise_sync, take_messages};

impl Storage<Value> for Store {
    fn write_atomically(
        &mut self,
        mut operations: Vec<omnipaxos::storage::StorageOp<Value>>,
    ) -> StorageResult<()> {
        for early in self.bug.split_atomic_write(&mut operations) {
            release::write(self, early)?;
        }
        release::write(self, operations)
    }

    fn append_entry(&mut self, entry: Value) -> StorageResult<Appended> {
        self.append_entries(vec![entry])
    }

    fn append_entries(&mut self, entries: Vec<Value>) -> StorageResult<Appended> {
        self.stage_append(&entries)?;
        appended(self)
    }

    fn append_on_prefix(&mut self, from: Index, entries: Vec<Value>) -> StorageResult<Appended> {
        self.stage_write(place(self, from), &entries)?;
        appended(self)
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Operation::Promise(ballot))
    }

    fn set_decided_idx(&mut self, decided: Index) -> StorageResult<()> {
        self.write(Operation::Decided(index(decided)))
    }

    fn get_decided_idx(&self) -> StorageResult<Index> {
        Ok(self.image.borrow().decided() as Index)
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Operation::AcceptedRound(ballot))
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.image.borrow().accepted_round())
    }

    fn get_entries(&self, from: Index, to: Index) -> StorageResult<Vec<Value>> {
        self.entries(place(self, from), place(self, to))
    }

    fn get_log_len(&self) -> StorageResult<Index> {
        Ok(self.readable() as Index)
    }

    fn get_suffix(&self, from: Index) -> StorageResult<Vec<Value>> {
        self.suffix(place(self, from))
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.image.borrow().promise())
    }

    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        self.stage_stop(sign.as_ref());
        self.commit()
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.stop_sign())
    }

    fn trim(&mut self, to: Index) -> StorageResult<()> {
        self.write(Operation::Trim(place(self, to)))
    }

    fn set_compacted_idx(&mut self, to: Index) -> StorageResult<()> {
        self.write(Operation::Compacted(index(to)))
    }

    fn get_compacted_idx(&self) -> StorageResult<Index> {
        Ok(self.image.borrow().compacted() as Index)
    }

    fn set_snapshot(&mut self, snapshot: Option<Values>) -> StorageResult<()> {
        self.stage_snapshot(snapshot);
        self.commit()
    }

    fn get_snapshot(&self) -> StorageResult<Option<Values>> {
        Ok(self.snapshot())
    }
}
