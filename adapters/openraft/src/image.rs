//! The in-memory image of a node's persistent state, and how much of it is durable.

use crate::members::Members;
use crate::registers::Registers;
use crate::types::{Entry, LeaderId, LogFlushed, LogId, Membership, SnapshotMeta, Vote, number};
use misrule_checks::Applied;
use misrule_executor::OneshotSender;
use misrule_models::NodeId;
use misrule_world::{DiskError, DiskHandle};
use openraft::{EmptyNode, EntryPayload, LogIdOptionExt};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The bits of [`Image::done`].
pub(crate) const SNAPSHOT_INSTALLED: u8 = 1;
pub(crate) const CONFIGURATION_JOINT: u8 = 2;

/// The vote of a node that has none.
pub(crate) const NO_VOTE: Vote = Vote { leader_id: LeaderId { term: 0, node_id: 0 }, committed: false };

/// A change of the persistent state; one record of the disk's log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Change {
    Vote(Vote),
    Append(Vec<Entry>),
    /// Removes all entries from this index on.
    Truncate(u64),
    /// Removes all entries up to this one, which a snapshot covers.
    Purge(LogId),
    Committed(Option<LogId>),
    Snapshot(SnapshotMeta, Vec<u8>),
    /// Stores a leader's snapshot, and removes the entries that it covers.
    Install(SnapshotMeta, Vec<u8>),
}

/// A disk operation in the journal of a step. With late flushes, one step may handle several messages, and
/// the final state does not show their order.
#[derive(Clone, Debug)]
pub(crate) enum DiskOp {
    Write(Change),
    Sync,
}

/// Identifies the contents of a disk: the vote, the last entry and the number of entries.
pub(crate) type Summary = (Option<Vote>, Option<LogId>, u64);

/// A caller that waits for the next sync.
pub(crate) enum Waiter {
    Log(LogFlushed),
    Vote(OneshotSender<Result<(), DiskError>>),
    /// The write still needs a sync, but a planted bug has already notified the caller.
    Nobody,
}

/// A node's persistent state.
#[derive(Default)]
pub(crate) struct Image {
    disk: DiskHandle,
    pub(crate) vote: Option<Vote>,
    /// Up to where entries were purged.
    pub(crate) purged: Option<LogId>,
    entries: Vec<Entry>,
    /// The disk's contents after the last sync, and how many entries of the current log are durable.
    pub(crate) durable: Summary,
    pub(crate) stored: u64,
    /// Whether entries were cut off since the last sync.
    pub(crate) has_truncated: bool,
    pub(crate) waiters: Vec<Waiter>,
    /// The task that waits for a snapshot before it purges the log.
    pub(crate) purger: Option<OneshotSender<()>>,
    /// The waiters that the bug `flush-forgotten` never notifies.
    pub(crate) forgotten: Vec<Waiter>,
    pub(crate) committed: Option<LogId>,
    /// The last entry that the state machine has applied; gone after a crash.
    pub(crate) applied: Option<LogId>,
    /// A copy of the state machine's registers, for clients to read.
    pub(crate) registers: Registers,
    pub(crate) snapshot: Option<(SnapshotMeta, Vec<u8>)>,
    /// The state machine and the snapshot in the form that `misrule_checks` compares.
    pub(crate) machine_state: Option<Applied>,
    pub(crate) snapshot_state: Option<Applied>,
    /// The library's first violation of the storage contract.
    pub(crate) violation: Option<String>,
    /// The goals that the node has reached since it started, as a bit set.
    pub(crate) done: u8,
    /// Whether the disk has reported an error.
    pub(crate) disk_failed: bool,
    /// The disk operations of this step, and for each sent message how many of them came before it.
    pub(crate) journal: Vec<DiskOp>,
    pub(crate) sends: Vec<usize>,
    /// The last membership in the log, or in the snapshot in front of it.
    pub(crate) members: Members,
    /// The last entry that the node knew to be committed when it started.
    pub(crate) started: Option<LogId>,
}

/// An image as storage and views share it.
pub(crate) type SharedImage = Arc<Mutex<Image>>;

/// Locks; never contended, since one thread does everything.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Image {
    /// Reads the disk. An empty disk gets one entry with the initial `voters`, as `Raft::initialize` would
    /// write it on each of them. Without `voters`, the node waits until a leader adds it.
    ///
    /// # Errors
    /// Disk errors, and records that hold no change.
    pub(crate) fn open(disk: DiskHandle, voters: Option<NodeId>) -> Result<Self, String> {
        let mut image = Self { disk, ..Self::default() };
        let mut changes = Vec::new();
        disk.read(|bytes| changes.push(postcard::from_bytes(bytes))).map_err(|error| error.to_string())?;
        for change in changes {
            image.apply(change.map_err(|error| format!("a disk record cannot be read: {error}"))?);
        }
        image.mark_durable();
        image.started = image.committed.max(image.in_snapshot());
        if let Some(voters) = voters.filter(|_| image.durable == Summary::default()) {
            let voters = (0..voters).map(|node| (number(node), EmptyNode {}));
            #[expect(clippy::zero_sized_map_values, reason = "what all releases of the library take")]
            let membership = Membership::from(voters.collect::<BTreeMap<_, _>>());
            let log_id = LogId::new(NO_VOTE.leader_id, 0);
            let first = Entry { log_id, payload: EntryPayload::Membership(membership) };
            let written = image.write(Change::Append(vec![first])).and_then(|()| image.sync());
            written.map_err(|error| error.to_string())?;
        }
        Ok(image)
    }

    /// Appends a record without syncing it.
    ///
    /// # Errors
    /// Disk errors; the image is then as before.
    pub(crate) fn write(&mut self, change: Change) -> Result<(), DiskError> {
        let record = postcard::to_vec(&change).expect("every change has an encoding");
        let result = self.disk.append(&record);
        self.disk_failed |= result.is_err();
        result?;
        if !matches!(change, Change::Snapshot(..)) {
            self.journal.push(DiskOp::Write(change.clone()));
        }
        self.apply(change);
        Ok(())
    }

    /// Makes everything durable that was written.
    ///
    /// # Errors
    /// Disk errors.
    pub(crate) fn sync(&mut self) -> Result<(), DiskError> {
        let result = self.disk.sync();
        self.disk_failed |= result.is_err();
        result?;
        self.journal.push(DiskOp::Sync);
        self.mark_durable();
        Ok(())
    }

    /// A new step.
    pub(crate) fn begin(&mut self) {
        self.journal.clear();
        self.sends.clear();
    }

    /// Marks all writes as durable.
    fn mark_durable(&mut self) {
        self.durable = self.summary();
        self.stored = self.length().max(self.in_snapshot().next_index());
        self.has_truncated = false;
    }

    fn summary(&self) -> Summary {
        (self.vote, self.last(), self.length())
    }

    /// Whether vote or log have something that was not synced.
    pub(crate) fn is_unsynced(&self) -> bool {
        self.summary() != self.durable
    }

    /// Whether the library waits for the disk, and does nothing else meanwhile.
    pub(crate) fn is_waited_for(&self) -> bool {
        !self.waiters.is_empty() || !self.forgotten.is_empty()
    }

    /// Applies a written change, and checks the library's promises that votes grow and logs have no holes.
    fn apply(&mut self, change: Change) {
        let first = self.purged.next_index();
        let place = |index: u64, len: usize| (index.saturating_sub(first) as usize).min(len);
        let is_installed = matches!(change, Change::Install(..));
        let changes_members = match &change {
            Change::Append(entries) => entries.iter().any(|entry| membership(entry).is_some()),
            Change::Truncate(_) | Change::Snapshot(..) | Change::Install(..) => true,
            Change::Vote(_) | Change::Purge(_) | Change::Committed(_) => false,
        };
        match change {
            Change::Vote(vote) => {
                let is_lower =
                    |before: &Vote| (vote.leader_id, vote.committed) < (before.leader_id, before.committed);
                if let Some(before) = self.vote.filter(is_lower) {
                    self.note_violation(format!("vote {vote} is saved after {before}"));
                }
                self.vote = Some(vote);
            }
            Change::Append(entries) => {
                for entry in entries {
                    let index = entry.log_id.index;
                    let next = self.length();
                    if index != next {
                        self.note_violation(format!(
                            "entry {index} is appended behind a log of {next} entries"
                        ));
                    }
                    self.entries.push(entry);
                }
            }
            Change::Truncate(from) => {
                self.entries.truncate(place(from, self.entries.len()));
                self.stored = self.stored.min(from);
                self.has_truncated = true;
            }
            Change::Purge(upto) => self.purge(upto),
            Change::Committed(committed) => self.committed = committed,
            Change::Snapshot(meta, data) | Change::Install(meta, data) => {
                if let Some(upto) = meta.last_log_id.filter(|_| is_installed) {
                    self.purge(upto);
                }
                // A snapshot is synced at once, before anything else happens.
                self.stored = self.stored.max(meta.last_log_id.next_index());
                let members = Members::of(&meta.last_membership).configuration.members();
                let registers = postcard::from_bytes::<Registers>(&data).ok();
                self.snapshot_state =
                    registers.map(|it| it.applied(meta.last_log_id.next_index()).members(members));
                self.snapshot = Some((meta, data));
            }
        }
        if changes_members {
            self.members = self.members_below(u64::MAX);
        }
    }

    fn purge(&mut self, upto: LogId) {
        let count = (upto.index + 1).saturating_sub(self.purged.next_index()) as usize;
        self.entries.drain(..count.min(self.entries.len()));
        self.purged = self.purged.max(Some(upto));
    }

    /// The last membership among the entries below an index, or that of the snapshot in front of them.
    pub(crate) fn members_below(&self, index: u64) -> Members {
        let mut entries = self.entries.iter().rev().filter(|entry| entry.log_id.index < index);
        let said = |entry: &Entry| membership(entry).map(|it| Members::new(Some(entry.log_id), it));
        let kept = || self.snapshot.as_ref().map(|(meta, _)| Members::of(&meta.last_membership));
        entries.find_map(said).filter(|_| !self.is_replaced()).or_else(kept).unwrap_or_default()
    }

    /// Records a violation of the storage contract, unless the node already has one.
    pub(crate) fn note_violation(&mut self, what: String) {
        self.violation.get_or_insert(what);
    }

    /// The last entry, or the last that was purged.
    pub(crate) fn last(&self) -> Option<LogId> {
        self.entries.last().map(|entry| entry.log_id).or(self.purged)
    }

    /// The last entry that the snapshot holds.
    pub(crate) fn in_snapshot(&self) -> Option<LogId> {
        self.snapshot.as_ref().and_then(|(meta, _)| meta.last_log_id)
    }

    /// Whether a leader's snapshot stands for the whole log, which is yet to be purged.
    pub(crate) fn is_replaced(&self) -> bool {
        self.in_snapshot().next_index() > self.length()
    }

    /// How many entries there are, with those that were purged.
    pub(crate) fn length(&self) -> u64 {
        self.purged.next_index() + self.entries.len() as u64
    }

    /// How many entries it knows to be committed.
    pub(crate) fn commit(&self) -> u64 {
        self.committed.max(self.applied).next_index()
    }

    /// The entry at an index; `None` where it was purged.
    pub(crate) fn entry(&self, index: u64) -> Option<&Entry> {
        self.entries.get(index.checked_sub(self.purged.next_index())? as usize)
    }

    /// The entries `from..to`, as far as they are there.
    pub(crate) fn entries(&self, from: u64, to: u64) -> &[Entry] {
        let first = self.purged.next_index();
        let place = |index: u64| (index.saturating_sub(first) as usize).min(self.entries.len());
        &self.entries[place(from)..place(to).max(place(from))]
    }
}

/// The membership in an entry, if it has one.
fn membership(entry: &Entry) -> Option<&Membership> {
    if let EntryPayload::Membership(membership) = &entry.payload { Some(membership) } else { None }
}

#[cfg(test)]
mod tests {
    use super::{Change, Image};
    use crate::types::{Entry, LogId, Vote};
    use openraft::{CommittedLeaderId, EntryPayload};

    fn entries(term: u64, indexes: std::ops::Range<u64>) -> Change {
        let entry = |index| {
            let log_id = LogId::new(CommittedLeaderId::new(term, 1), index);
            Entry { log_id, payload: EntryPayload::Blank }
        };
        Change::Append(indexes.map(entry).collect())
    }

    #[test]
    fn storage_is_used_as_its_contract_says() {
        let vote = |term, committed| Change::Vote(Vote { committed, ..Vote::new(term, 1) });
        for (changes, expected) in [
            ([entries(1, 0..3), entries(1, 3..4)], None),
            ([entries(1, 0..3), entries(1, 7..8)], Some("entry 7 is appended behind a log of 3 entries")),
            ([vote(2, false), vote(2, true)], None),
            ([vote(2, true), vote(1, false)], Some("vote T1-N1:uncommitted is saved after T2-N1:committed")),
        ] {
            let mut image = Image::default();
            for change in changes {
                image.apply(change);
            }
            assert_eq!(image.violation.as_deref(), expected);
        }
    }

    #[test]
    fn what_takes_the_place_of_other_entries_is_stored_after_a_sync() {
        let mut image = Image::default();
        image.apply(entries(1, 0..5));
        assert_eq!((image.stored, image.is_unsynced()), (0, true));
        image.mark_durable();
        assert_eq!((image.stored, image.is_unsynced()), (5, false));
        image.apply(Change::Truncate(3));
        image.apply(entries(2, 3..6));
        assert_eq!((image.stored, image.length(), image.is_unsynced()), (3, 6, true));
        image.apply(Change::Purge(image.entry(3).unwrap().log_id));
        assert_eq!((image.length(), image.entries(0, 5).len()), (6, 1));
    }
}
