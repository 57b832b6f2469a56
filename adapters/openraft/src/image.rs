//! What a node keeps: in memory, and of it what is surely on its disk.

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

/// A change of what a node keeps; one record of the disk's log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Change {
    Vote(Vote),
    Append(Vec<Entry>),
    /// All entries from this index on go.
    Truncate(u64),
    /// All entries up to this one go: a snapshot holds what they did.
    Purge(LogId),
    Committed(Option<LogId>),
    Snapshot(SnapshotMeta, Vec<u8>),
    /// A leader's snapshot, and with it all entries go that it holds.
    Install(SnapshotMeta, Vec<u8>),
}

/// What a node did in a step. With late flushes one step may hold the work of several messages, and no state
/// shows which part came first.
#[derive(Clone, Debug)]
pub(crate) enum Deed {
    Write(Change),
    Sync,
}

/// What tells one disk from another: the vote, the last entry and the number of entries.
pub(crate) type Summary = (Option<Vote>, Option<LogId>, u64);

/// Who waits for the disk.
pub(crate) enum Waiter {
    Log(LogFlushed),
    Vote(OneshotSender<Result<(), DiskError>>),
    /// Nobody: a planted bug has told too early.
    Nobody,
}

/// What a node keeps.
#[derive(Default)]
pub(crate) struct Image {
    disk: DiskHandle,
    pub(crate) vote: Option<Vote>,
    /// Up to where entries were purged.
    pub(crate) purged: Option<LogId>,
    entries: Vec<Entry>,
    /// What the disk had after the last sync, and how many entries of the log in memory it has.
    pub(crate) durable: Summary,
    pub(crate) stored: u64,
    /// Whether entries were cut off since the last sync.
    pub(crate) has_truncated: bool,
    pub(crate) waiters: Vec<Waiter>,
    /// Who waits for a snapshot to purge the log.
    pub(crate) purger: Option<OneshotSender<()>>,
    /// Who waits for ever, with a planted bug.
    pub(crate) forgotten: Vec<Waiter>,
    pub(crate) committed: Option<LogId>,
    /// The last entry that the state machine has applied; gone after a crash.
    pub(crate) applied: Option<LogId>,
    /// What the state machine has made of it, for clients to read.
    pub(crate) registers: Registers,
    pub(crate) snapshot: Option<(SnapshotMeta, Vec<u8>)>,
    /// The state machine and the snapshot as the kit compares them.
    pub(crate) machine_state: Option<Applied>,
    pub(crate) snapshot_state: Option<Applied>,
    /// What contradicts the contract of the storage, as the storage saw it.
    pub(crate) contradiction: Option<String>,
    /// What the node has done since it started: bits.
    pub(crate) done: u8,
    /// Whether the disk has reported an error.
    pub(crate) disk_failed: bool,
    /// What happened in this step, and for each message that was sent how many deeds came before.
    pub(crate) deeds: Vec<Deed>,
    pub(crate) sends: Vec<usize>,
    /// The last membership in the log, or in the snapshot in front of it.
    pub(crate) members: Members,
    /// Up to where the entries are known to be committed that it started with.
    pub(crate) started: Option<LogId>,
}

/// An image as storage and views share it.
pub(crate) type SharedImage = Arc<Mutex<Image>>;

/// Locks; never contended, since one thread does everything.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Image {
    /// Reads what is on the disk. Where nothing is, the operator has started the cluster: one entry with its
    /// `voters`, as `Raft::initialize` writes it on each of them. A node without voters waits until a leader
    /// adds it.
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
        image.keep();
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

    /// Appends a record: completed, not durable.
    ///
    /// # Errors
    /// Disk errors; the image is then as before.
    pub(crate) fn write(&mut self, change: Change) -> Result<(), DiskError> {
        let record = postcard::to_allocvec(&change).expect("every change has an encoding");
        let result = self.disk.append(&record);
        self.disk_failed |= result.is_err();
        result?;
        if !matches!(change, Change::Snapshot(..)) {
            self.deeds.push(Deed::Write(change.clone()));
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
        self.deeds.push(Deed::Sync);
        self.keep();
        Ok(())
    }

    /// A new step.
    pub(crate) fn begin(&mut self) {
        self.deeds.clear();
        self.sends.clear();
    }

    /// Everything is on the disk.
    fn keep(&mut self) {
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

    /// Brings about a change that is on the disk. The library promises that votes grow, and logs without
    /// holes.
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
                    self.contradict(format!("vote {vote} is saved after {before}"));
                }
                self.vote = Some(vote);
            }
            Change::Append(entries) => {
                for entry in entries {
                    let index = entry.log_id.index;
                    let next = self.length();
                    if index != next {
                        self.contradict(format!("entry {index} is appended behind a log of {next} entries"));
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
                // It is synced at once, before anything else happens.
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

    /// Notes a contradiction, the first one of the node.
    pub(crate) fn contradict(&mut self, what: String) {
        self.contradiction.get_or_insert(what);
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

/// The membership that an entry says, if it says one.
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
            assert_eq!(image.contradiction.as_deref(), expected);
        }
    }

    #[test]
    fn what_takes_the_place_of_other_entries_is_stored_after_a_sync() {
        let mut image = Image::default();
        image.apply(entries(1, 0..5));
        assert_eq!((image.stored, image.is_unsynced()), (0, true));
        image.keep();
        assert_eq!((image.stored, image.is_unsynced()), (5, false));
        image.apply(Change::Truncate(3));
        image.apply(entries(2, 3..6));
        assert_eq!((image.stored, image.length(), image.is_unsynced()), (3, 6, true));
        image.apply(Change::Purge(image.entry(3).unwrap().log_id));
        assert_eq!((image.length(), image.entries(0, 5).len()), (6, 1));
    }
}
