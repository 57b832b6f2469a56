//! A running node: the crate's `RawNode`, driven in the order that its documentation prescribes.

mod audit;
mod batch;
mod bugs;
mod client;
#[cfg(feature = "since-0-6")]
mod since_0_6;
#[cfg(not(feature = "since-0-6"))]
mod until_0_5;

use crate::bugs::Bug;
use crate::compat;
use crate::image::{Change, SharedImage};
use crate::machine::Machine;
use crate::message::{Wire, node};
use crate::steps::AppliedConfChange;
use crate::store::Store;
use crate::view::{CONFIGURATION_JOINT, LEADER_TRANSFERRED, SNAPSHOT_INSTALLED, State};
pub(crate) use audit::PROPERTIES;
use misrule_world::{Call, Context, DiskError};
use raft::eraftpb::{Entry, EntryType, HardState, Message, MessageType, Snapshot};
use raft::{RawNode, SnapshotStatus, StateRole};
use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

/// The draw of an election timeout.
const TIMEOUT: u8 = 0;

/// The local step that reports sent snapshots to the crate, and provides the snapshot or the entries that the
/// crate is waiting for.
pub(crate) const REPORT: u8 = 0;
/// The local step that applies one entry.
pub(crate) const APPLY: u8 = 1;
/// The local step that syncs what was written.
pub(crate) const FLUSH: u8 = 2;

/// When the disk is synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flush {
    /// Before the crate goes on.
    AtOnce,
    /// In a separate local step, except after a snapshot and at a sole voter.
    Later,
    /// Always in a separate local step. The crate can panic if the node campaigns before that step: it
    /// considers an unsynced snapshot neither pending nor applied, and it expects a sole voter to have no
    /// unsynced writes.
    AlwaysLater,
}

/// The settings of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Options {
    /// The shortest election timeout in ticks; the longest is one less than twice that.
    pub(crate) election_ticks: usize,
    /// Whether entries are applied by a local step of their own, one at a time.
    pub(crate) applies_later: bool,
    pub(crate) flush: Flush,
    /// Whether the disk is synced after everything that was written, or only where the crate says that it
    /// must be.
    pub(crate) syncs_all: bool,
    /// Whether a leader that does not vote any more steps down.
    pub(crate) leaver_steps_down: bool,
    /// The planted bug.
    pub(crate) bug: Bug,
}

/// A running node.
pub(crate) struct Node {
    pub(crate) raft: RawNode<Store>,
    pub(crate) image: SharedImage,
    pub(crate) options: Options,
    pub(crate) machine: Machine,
    /// Committed entries that are not applied yet.
    pub(crate) to_apply: VecDeque<Entry>,
    /// The number of the last ready that waits for a sync.
    pub(crate) unsynced: Option<u64>,
    /// While a batch is open: how many messages the crate holds.
    batch: Option<usize>,
    /// Nodes, by the crate's number, to which snapshots were sent since the last report.
    sent_snapshots: Vec<u64>,
    /// The calls that wait for an answer, each with its key if it is a read.
    pub(crate) waiting: Vec<(Call, Option<u8>)>,
    /// Reads that the crate has confirmed, with the index that must be applied before.
    pub(crate) confirmed: Vec<(u64, u32)>,
    /// How often the node has asked for a read since it started.
    pub(crate) read_count: u32,
    /// Distinguishes reads from those before a restart; 0 for the first start.
    pub(crate) incarnation: u32,
    /// The term in which the node campaigned because of a leadership transfer; 0 for none.
    transfer_term: u64,
    audit: audit::Audit,
    bugs: bugs::State,
    /// The goals that the node has reached since it started: the bits of [`State::done`].
    pub(crate) done: u8,
    /// Whether the node does nothing any more: its disk refused an operation.
    pub(crate) halted: bool,
}

impl Node {
    pub(crate) fn new(raft: RawNode<Store>, image: SharedImage, machine: Machine, options: Options) -> Self {
        let bugs = bugs::State::new(options, &image.borrow().hard, &machine);
        Self {
            raft,
            image,
            options,
            machine,
            to_apply: VecDeque::new(),
            unsynced: None,
            batch: None,
            sent_snapshots: Vec::new(),
            waiting: Vec::new(),
            confirmed: Vec::new(),
            read_count: 0,
            incarnation: 0,
            transfer_term: 0,
            audit: audit::Audit::default(),
            bugs,
            done: 0,
            halted: false,
        }
    }

    /// The node's volatile state, for its view.
    pub(crate) fn state(&self) -> State {
        let raft = &self.raft.raft;
        let image = self.image.borrow();
        let conf = image.conf.0;
        let log = &raft.raft_log;
        // A node that knows of changes and has not applied them does not ask for votes.
        let unapplied = image.entries.iter().rev().skip_while(|entry| entry.index > log.committed);
        let mut unapplied = unapplied.take_while(|entry| entry.index > log.applied);
        let votes = conf.has_voter((raft.id - 1) as u8);
        let was_transferred = raft.state == StateRole::Leader && self.transfer_term == raft.term;
        State {
            role: raft.state,
            leaves: raft.lead_transferee.is_some(),
            electable: votes && unapplied.all(|entry| entry.entry_type == EntryType::EntryNormal),
            term: raft.term,
            vote: raft.vote,
            leader: raft.leader_id,
            last: image.last(),
            commit: log.committed,
            applied: self.machine.index,
            conf,
            elapsed: (raft.election_elapsed, compat::timeout(&self.raft)),
            reads: self.reads_of_clients(),
            done: self.done
                | if was_transferred { LEADER_TRANSFERRED } else { 0 }
                | if conf.is_joint() { CONFIGURATION_JOINT } else { 0 },
            broken: self.audit.broken,
            halted: self.halted,
            unsynced: self.unsynced.is_some(),
            is_in_batch: self.batch.is_some(),
            wants_snapshot: compat::wants_snapshot(&self.raft),
        }
    }

    /// The machine that clients are answered from.
    pub(crate) fn served(&self) -> Machine {
        bugs::served_machine(self).unwrap_or(self.machine)
    }

    /// One tick of the crate's clock.
    pub(crate) fn tick(&mut self) {
        bugs::before_tick(self);
        self.audited_tick();
    }

    /// Hands a message to the crate. Errors are ignored, because a refused message changes nothing.
    pub(crate) fn step(&mut self, mut message: Message) {
        if bugs::intercepts_message(self, &mut message) {
            return;
        }
        let kind = message.msg_type;
        let term = self.raft.raft.term;
        self.audited_step(message);
        if kind == MessageType::MsgTimeoutNow && self.raft.raft.term > term {
            self.transfer_term = self.raft.raft.term;
        }
    }

    /// Processes each `Ready` that the last call into the crate has caused, and answers clients.
    pub(crate) fn settle(&mut self, cx: &mut Context<Wire>) {
        self.image.borrow_mut().step.unbatched = self.batch.take().unwrap_or(0);
        self.draw_timeout(cx);
        while !self.halted {
            if self.raft.has_ready() {
                // A node whose disk fails keeps its promises by doing nothing until it is started again.
                self.halted = self.process(cx).and_then(|()| self.apply(cx)).is_err();
            } else if self.options.flush == Flush::Later && self.unsynced.is_some() && self.is_sole_voter() {
                // A sole voter leads as soon as it campaigns, and the crate requires all writes to be durable
                // by then.
                self.flush(cx);
            } else {
                break;
            }
        }
        if self.raft.mut_store().has_work() {
            cx.enable_local(REPORT);
        }
        bugs::enable_local_steps(self, cx);
        self.draw_timeout(cx);
        self.answer(cx);
    }

    /// Replaces the crate's random election timeout with a draw of the schedule. The crate picks a new
    /// timeout whenever it begins a term or follows another leader. Its range is so large that its picks can
    /// be recognized by their size.
    fn draw_timeout(&mut self, cx: &mut Context<Wire>) {
        let election_ticks = self.options.election_ticks;
        if compat::timeout(&self.raft) >= 2 * election_ticks {
            self.raft.raft.set_randomized_election_timeout(election_ticks + cx.draw(TIMEOUT) as usize);
        }
    }

    /// Whether the node needs no other vote than its own.
    fn is_sole_voter(&self) -> bool {
        self.image.borrow().conf.0.is_quorum(1 << (self.raft.raft.id - 1))
    }

    /// Syncs the disk as a step of its own.
    pub(crate) fn flush(&mut self, cx: &mut Context<Wire>) {
        if self.unsynced.is_some() {
            self.halted |= self.raft.mut_store().sync().is_err();
        }
        if !self.halted {
            self.release(cx);
        }
    }

    /// Writes snapshot, entries and hard state, in this order, each a record of its own. Returns whether
    /// there was any.
    pub(crate) fn write(
        &mut self,
        snapshot: &Snapshot,
        entries: &[Entry],
        hard: Option<&HardState>,
    ) -> Result<bool, DiskError> {
        let has_snapshot = snapshot.get_metadata().index > 0;
        if has_snapshot {
            self.install(snapshot)?;
        }
        let has_changes = has_snapshot || !entries.is_empty() || hard.is_some();
        let hard = bugs::before_entries_write(self, hard)?;
        if !entries.is_empty() {
            self.raft.mut_store().write(Change::Entries(entries))?;
        }
        if let Some(hard) = hard {
            self.raft.mut_store().write(Change::Hard(hard))?;
        }
        Ok(has_changes)
    }

    /// Syncs the last writes, which include `entries`, if the crate or the settings require it.
    pub(crate) fn sync(&mut self, entries: &[Entry], must_sync: bool) -> Result<(), DiskError> {
        if bugs::intercepts_sync(self, entries) {
            return Ok(());
        }
        if must_sync || self.options.syncs_all { self.raft.mut_store().sync() } else { Ok(()) }
    }

    /// Applies what is committed, or leaves it to local steps.
    fn apply(&mut self, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        self.report_applied();
        while !self.options.applies_later && self.apply_next()? {}
        self.offer_apply(cx);
        Ok(())
    }

    /// Applies one entry as a step of its own.
    pub(crate) fn apply_later(&mut self, cx: &mut Context<Wire>) {
        if !bugs::intercepts_apply(self) {
            self.halted |= self.apply_next().is_err();
        }
        self.offer_apply(cx);
    }

    fn offer_apply(&self, cx: &mut Context<Wire>) {
        if !self.to_apply.is_empty() {
            cx.enable_local(APPLY);
        }
    }

    /// Applies the next committed entry, if there is one.
    fn apply_next(&mut self) -> Result<bool, DiskError> {
        let Some(entry) = self.to_apply.pop_front() else { return Ok(false) };
        // Skip an entry that the state machine has already applied.
        if entry.index > self.machine.index {
            self.machine.apply(&entry);
            self.reconfigure(&entry)?;
        }
        self.report_applied();
        Ok(true)
    }

    /// Reports the applied index to the crate. A snapshot counts once it is durable.
    pub(crate) fn report_applied(&mut self) {
        let index = self.machine.index.min(compat::committed_and_persisted(&self.raft));
        if index > self.raft.raft.raft_log.applied {
            compat::advance_apply(&mut self.raft, index);
        }
    }

    /// Applies a change of the configuration, if the entry is one, and writes the new one. Each node refuses
    /// the same changes, since each applies the same entries. A change that the disk knows already was
    /// applied before a restart.
    fn reconfigure(&mut self, entry: &Entry) -> Result<(), DiskError> {
        if entry.entry_type == EntryType::EntryNormal || entry.index <= self.image.borrow().conf.1 {
            return Ok(());
        }
        let log = &self.raft.raft.raft_log;
        let before = log.committed;
        let last = log.last_index();
        let changed = self.watch_reads(|node| {
            let changed = compat::reconfigure(&mut node.raft, entry);
            let commit = (before, node.raft.raft.raft_log.committed);
            let step = &mut node.image.borrow_mut().step;
            step.conf_changes.push(AppliedConfChange {
                index: entry.index,
                last,
                commit,
                syncs: step.syncs,
                leaves: false,
            });
            changed
        });
        let Some(conf) = changed else { return Ok(()) };
        let raft = &mut self.raft.raft;
        let votes = compat::read_conf(&conf).has_voter((raft.id - 1) as u8);
        if self.options.leaver_steps_down && !votes && raft.state == StateRole::Leader {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
            self.image.borrow_mut().step.conf_changes.last_mut().expect("the turn of this change").leaves =
                true;
        }
        let mut change = Snapshot::default();
        change.mut_metadata().index = entry.index;
        change.mut_metadata().set_conf_state(conf);
        self.raft.mut_store().write(Change::Snapshot(&change))
    }

    /// Writes a snapshot of what is applied in place of the entries that made it.
    pub(crate) fn compact(&mut self) -> Result<(), DiskError> {
        let index = self.machine.index;
        let image = self.image.borrow();
        let (conf, conf_index) = image.conf;
        // A batch may hold a leader's snapshot, which is yet to be written.
        let is_new = index > image.base() && conf_index <= index && self.batch.is_none();
        let Some(term) = image.term(index).filter(|_| is_new) else { return Ok(()) };
        drop(image);
        let mut snapshot = Snapshot::default();
        snapshot.set_data(self.machine.bytes().into());
        let metadata = snapshot.mut_metadata();
        metadata.index = index;
        metadata.term = term;
        metadata.set_conf_state(compat::write_conf(conf));
        let store = self.raft.mut_store();
        store.write(Change::Snapshot(&snapshot))?;
        if self.unsynced.is_none() { store.sync() } else { Ok(()) }
    }

    /// Takes over a leader's snapshot.
    fn install(&mut self, snapshot: &Snapshot) -> Result<(), DiskError> {
        self.raft.mut_store().write(Change::Restore(snapshot))?;
        // Another node of this program has encoded the data, so it is well formed.
        self.machine = Machine::read(&snapshot.data).unwrap_or_default();
        self.to_apply.clear();
        bugs::after_install(self);
        self.done |= SNAPSHOT_INSTALLED;
        Ok(())
    }

    /// Runs the local step [`REPORT`]. Each sent snapshot counts as finished; the crate notices a loss by
    /// itself.
    pub(crate) fn report_snapshots(&mut self) {
        bugs::before_report(self);
        if self.batch.is_none() && self.raft.mut_store().lacks_snapshot.as_ref().is_some_and(Cell::take) {
            self.halted |= self.compact().is_err();
        }
        #[cfg(feature = "since-0-6")]
        crate::extras::fetch(&mut self.raft);
        for node in std::mem::take(&mut self.sent_snapshots) {
            self.raft.report_snapshot(node, SnapshotStatus::Finish);
            #[cfg(feature = "since-0-6")]
            self.audit_snapshot_report(node);
        }
    }

    pub(crate) fn send(&mut self, messages: Vec<Message>, cx: &mut Context<Wire>) {
        for message in messages {
            bugs::before_send(self, &message);
            if message.msg_type == MessageType::MsgSnapshot {
                self.sent_snapshots.push(message.to);
                cx.enable_local(REPORT);
            }
            cx.send(node(message.to).unwrap_or(Context::<Wire>::NOBODY), Wire(Rc::new(message)));
        }
    }

    /// A read that the crate has confirmed is answered once the index is applied.
    pub(crate) fn confirm(&mut self, index: u64, context: &[u8]) {
        if bugs::intercepts_confirmation(self, index, context) {
            return;
        }
        if let Some(call) = context.first_chunk() {
            self.confirmed.push((index, u32::from_le_bytes(*call)));
        }
    }
}
