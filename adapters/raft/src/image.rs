//! The in-memory image of a node's persistent state: hard state, configuration, snapshot, and the log with
//! running prefix hashes. Each change is one record on the disk.

use crate::bugs::Bug;
use crate::compat;
use crate::machine::{Machine, chain};
use crate::message::node;
use crate::steps::StepLog;
use misrule_checks::{Applied, Durable};
use misrule_models::raft::Configuration;
use protobuf::CodedInputStream;
use raft::eraftpb::{Entry, EntryType, HardState, Message, Snapshot};
use std::cell::RefCell;
use std::rc::Rc;

/// An image that a node, its storage and its view share, so that nothing is copied to look at it.
pub(crate) type SharedImage = Rc<RefCell<Image>>;

/// A node's persistent state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Image {
    pub(crate) hard: HardState,
    /// The snapshot at which the log begins.
    pub(crate) base: Snapshot,
    /// The state in that snapshot.
    pub(crate) base_state: Option<Applied>,
    /// The latest stored configuration, and the index of its entry.
    pub(crate) conf: (Configuration, u64),
    /// The entries after the snapshot, oldest first.
    pub(crate) entries: Vec<Entry>,
    /// The hash of each prefix of the log, from index 1. It is 0 for entries that the node has received only
    /// as part of a snapshot.
    hashes: Vec<u64>,
    /// The state that is sure to survive a crash.
    pub(crate) durable: Durable,
    bug: Bug,
    /// Messages that wait for a sync.
    pub(crate) held: Vec<Message>,
    pub(crate) step: StepLog,
}

/// One change of an image, and one record on the disk.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Change<'a> {
    /// Entries that replace the log from their first index on.
    Entries(&'a [Entry]),
    /// Term, vote and commit.
    Hard(&'a HardState),
    /// A snapshot that replaces the entries up to its index. Without data, it only records the configuration
    /// at that index.
    Snapshot(&'a Snapshot),
    /// A leader's snapshot that replaces the whole log, even entries that could follow it.
    Restore(&'a Snapshot),
}

const ENTRIES: u8 = 1;
const HARD: u8 = 2;
const SNAPSHOT: u8 = 3;
const RESTORE: u8 = 4;

impl Change<'_> {
    /// Encodes the change as a tag and length-prefixed protobuf messages.
    pub(crate) fn record(self) -> Vec<u8> {
        fn bytes<M: protobuf::Message>(tag: u8, messages: &[M]) -> Vec<u8> {
            let mut bytes = Vec::with_capacity(1 + 32 * messages.len());
            bytes.push(tag);
            for message in messages {
                message.write_length_delimited_to_vec(&mut bytes).expect("memory takes all");
            }
            bytes
        }
        match self {
            Self::Entries(entries) => bytes(ENTRIES, entries),
            Self::Hard(hard) => bytes(HARD, std::slice::from_ref(hard)),
            Self::Snapshot(snapshot) => bytes(SNAPSHOT, std::slice::from_ref(snapshot)),
            Self::Restore(snapshot) => bytes(RESTORE, std::slice::from_ref(snapshot)),
        }
    }
}

fn messages<M: protobuf::Message>(bytes: &[u8]) -> Option<Vec<M>> {
    let mut input = CodedInputStream::from_bytes(bytes);
    let mut messages = Vec::new();
    while !input.eof().ok()? {
        messages.push(input.read_message().ok()?);
    }
    Some(messages)
}

impl Image {
    /// The image of an empty disk.
    pub(crate) fn new(conf: Configuration, bug: Bug) -> Self {
        Self { conf: (conf, 0), bug, ..Self::default() }
    }

    /// Index of the last entry that a snapshot stands for; 0 where there is none.
    pub(crate) fn base(&self) -> u64 {
        self.base.get_metadata().index
    }

    /// Index of the last entry, whether it is in a snapshot or not; the first one ever has index 1.
    pub(crate) fn last(&self) -> u64 {
        self.base() + self.entries.len() as u64
    }

    /// The term of the entry at `index`; `None` for those before the snapshot's last, and beyond the log.
    pub(crate) fn term(&self, index: u64) -> Option<u64> {
        match index.checked_sub(self.base())? {
            0 => Some(self.base.get_metadata().term),
            behind => self.entries.get(behind as usize - 1).map(|entry| entry.term),
        }
    }

    /// The hash of the log up to and including `index`; 0 if it is unknown or beyond the log.
    pub(crate) fn hash(&self, index: u64) -> u64 {
        (index as usize).checked_sub(1).and_then(|at| self.hashes.get(at)).copied().unwrap_or(0)
    }

    /// The committed entries, up to the first change of the configuration that has yet to take effect.
    pub(crate) fn applicable(&self) -> impl Iterator<Item = &Entry> {
        let is_settled =
            |entry: &Entry| entry.entry_type == EntryType::EntryNormal || entry.index <= self.conf.1;
        self.entries.iter().take_while(move |entry| entry.index <= self.hard.commit && is_settled(entry))
    }

    /// Marks all writes as durable.
    pub(crate) fn synced(&mut self) {
        let hard = &self.hard;
        let length = self.last();
        self.durable = Durable { term: hard.term, vote: node(hard.vote), length, commit: hard.commit };
    }

    pub(crate) fn apply(&mut self, change: Change<'_>) {
        match change {
            Change::Entries(entries) => self.append(entries),
            Change::Hard(hard) => self.hard.clone_from(hard),
            Change::Snapshot(snapshot) if snapshot.data.is_empty() => self.conf = conf_of(snapshot),
            Change::Snapshot(snapshot) => self.rebase(snapshot),
            Change::Restore(snapshot) => {
                self.rebase(snapshot);
                self.entries.clear();
                self.hashes.truncate(self.base() as usize);
                self.durable.length = self.durable.length.min(self.base());
            }
        }
    }

    fn append(&mut self, entries: &[Entry]) {
        let Some(before) = entries.first().map(|entry| entry.index.saturating_sub(1)) else { return };
        let from = before.saturating_sub(self.base()) as usize;
        let entries = self.bug.before_append(&self.entries, from, entries);
        self.entries.truncate(from);
        self.hashes.truncate(before as usize);
        self.durable.length = self.durable.length.min(before);
        for entry in entries.iter() {
            self.hashes.push(chain(self.hashes.last().copied().unwrap_or(0), entry));
            self.entries.push(entry.clone());
        }
    }

    /// Lets the log begin at a snapshot. Later entries stay only if the log has the snapshot's last entry.
    fn rebase(&mut self, snapshot: &Snapshot) {
        let index = snapshot.get_metadata().index;
        let term = snapshot.get_metadata().term;
        if self.term(index) == Some(term) {
            self.entries.drain(..(index - self.base()) as usize);
        } else {
            self.entries.clear();
            self.hashes.clear();
            self.hashes.resize(index as usize, 0);
            // Until the next sync, the disk has another entry at that index, or none.
            self.durable.length = self.durable.length.min(index - 1);
        }
        let machine = Machine::read(&snapshot.data);
        self.base_state = machine.map(|machine| machine.applied().members(conf_of(snapshot).0.members()));
        if let (Some(hash), Some(machine)) = (self.hashes.get_mut(index as usize - 1), machine) {
            *hash = machine.hash;
        }
        self.base.clone_from(snapshot);
        if !self.bug.skips_snapshot_commit() {
            self.hard.commit = self.hard.commit.max(index);
        }
        if self.hard.term < term {
            self.hard.term = term;
            self.hard.vote = 0;
        }
        if self.conf.1 < index {
            self.conf = conf_of(snapshot);
        }
    }

    /// Applies the change of one record. `None` when the record cannot be read.
    pub(crate) fn replay(&mut self, record: &[u8]) -> Option<()> {
        let (tag, bytes) = record.split_first()?;
        match *tag {
            ENTRIES => self.apply(Change::Entries(&messages(bytes)?)),
            HARD => {
                self.apply(Change::Hard(&messages(bytes)?.pop()?));
                self.bug.after_hard_state_read(self.base(), &mut self.hard);
            }
            SNAPSHOT => self.apply(Change::Snapshot(&messages(bytes)?.pop()?)),
            RESTORE => self.apply(Change::Restore(&messages(bytes)?.pop()?)),
            _ => return None,
        }
        Some(())
    }
}

fn conf_of(snapshot: &Snapshot) -> (Configuration, u64) {
    let metadata = snapshot.get_metadata();
    (compat::read_conf(metadata.get_conf_state()), metadata.index)
}

#[cfg(test)]
mod tests {
    use super::{Change, Image};
    use crate::machine::Machine;
    use misrule_models::raft::Configuration;
    use raft::eraftpb::{Entry, HardState, Snapshot};

    fn entries(first: u64, terms: &[u64]) -> Vec<Entry> {
        let entry = |(at, term): (usize, &u64)| {
            let index = first + at as u64;
            Entry { index, term: *term, data: vec![index as u8].into(), ..Entry::default() }
        };
        terms.iter().enumerate().map(entry).collect()
    }

    fn snapshot(index: u64, term: u64, hash: u64) -> Snapshot {
        let mut machine = Machine::default();
        (machine.index, machine.hash) = (index, hash);
        let mut snapshot = Snapshot { data: machine.bytes().into(), ..Snapshot::default() };
        (snapshot.mut_metadata().index, snapshot.mut_metadata().term) = (index, term);
        snapshot
    }

    #[test]
    fn records_read_back_to_the_same_image() {
        let (mut image, mut copy) = (Image::default(), Image::default());
        let hard = HardState { term: 3, vote: 2, commit: 1, ..HardState::default() };
        let (old, new) = (entries(1, &[1, 1, 1, 1]), entries(3, &[3]));
        let mut conf = Snapshot::default();
        conf.mut_metadata().set_conf_state(crate::compat::write_conf(Configuration::of_voters(5)));
        for change in [
            Change::Entries(&old),
            Change::Hard(&hard),
            Change::Snapshot(&conf),
            Change::Entries(&new),
            Change::Snapshot(&snapshot(2, 1, 9)),
            Change::Snapshot(&snapshot(9, 4, 9)),
        ] {
            image.apply(change);
            assert_eq!(copy.replay(&change.record()), Some(()));
            assert_eq!((&copy.entries, &copy.hashes), (&image.entries, &image.hashes));
            assert_eq!((copy.conf, &copy.base, &copy.hard), (image.conf, &image.base, &image.hard));
            assert_eq!(copy.hashes.len() as u64, copy.last());
        }
        assert_eq!((copy.last(), copy.term(9), copy.term(8)), (9, Some(4), None));
        assert_eq!((copy.hash(8), copy.hash(9)), (0, 9));
        let record = Change::Hard(&hard).record();
        assert_eq!(copy.replay(&record[..record.len() - 1]), None);
        assert_eq!(copy.replay(&[99]), None);
    }

    #[test]
    fn a_snapshot_of_the_log_keeps_what_is_behind_it() {
        let mut image = Image::default();
        image.apply(Change::Entries(&entries(1, &[1, 1, 2])));
        let (hash, whole) = (image.hash(2), image.hash(3));
        image.apply(Change::Snapshot(&snapshot(2, 1, hash)));
        assert_eq!((image.entries.len(), image.term(1), image.term(2)), (1, None, Some(1)));
        assert_eq!((image.hash(3), image.last(), image.hash(2)), (whole, 3, hash));
    }

    #[test]
    fn entries_that_replace_others_are_not_on_the_disk_before_a_sync() {
        let mut image = Image::default();
        image.apply(Change::Entries(&entries(1, &[1, 1, 1])));
        assert_eq!(image.durable.length, 0);
        image.synced();
        image.apply(Change::Entries(&entries(3, &[2, 2])));
        assert_eq!((image.durable.length, image.last()), (2, 4));
    }
}
