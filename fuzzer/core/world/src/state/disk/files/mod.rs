//! Byte files: contents by inode, names apart from them, and the operations that are not yet durable.
//!
//! Contents and names exist twice: as the node sees them, and as they are durable. An operation changes the
//! first at once, and waits in `ops` until a sync applies it to the second. There is one directory. A file is
//! gone once the removal of its last name is durable, unless it is held.

mod names;

use super::attributes::{Attributes, FileAttributes};
use super::content::Content;
use super::error::DiskError;
use super::op::{Op, OpKind, writes_outside};
use super::units::{Unit, UnitPart};
use crate::schedule::contract::storage::{Completion, Namespace, StorageContract, TearMode};
use crate::support::rng::mix;
use names::{Names, exchange, link, unlink};
use std::ops::Range;

/// The most bytes of files and pending writes that a node may add in one step: 64 MiB. More is a failure.
pub const DISK_BYTES_MAX: usize = 64 << 20;

/// Bytes of files and of pending writes that misrule simulates for a node. Sound code can reach this in a
/// long execution, so more ends the execution without a verdict.
pub(super) const CAPACITY: u64 = 128 << 20;
/// The same for a server, whose holes do not count.
pub(super) const SPARSE_CAPACITY: u64 = 4 << 30;

/// The buffer of pending bytes is packed when it is larger than this and more than half of it is not needed.
const PACK_FROM: usize = 1 << 16;

/// All files of a node.
#[derive(Debug, Default)]
pub(super) struct Files {
    inodes: Vec<Inode>,
    free: Vec<u32>,
    generation: u32,
    names: Names,
    durable_names: Names,
    ops: Vec<Op>,
    /// Bytes of pending writes, and how many of them are still needed.
    data: Vec<u8>,
    data_needed: usize,
    /// Sum of the contents' lengths.
    bytes: usize,
    /// Units that are pending.
    pub(super) units: usize,
    /// Whether holes take no memory.
    pub(super) is_sparse: bool,
    pub(super) attributes: Attributes,
}

crate::clone_in_place!(Files {
    inodes,
    free,
    generation,
    names,
    durable_names,
    ops,
    data,
    data_needed,
    bytes,
    units,
    is_sparse,
    attributes
});

/// A file's content.
#[derive(Debug, Default)]
struct Inode {
    /// The content as the node sees it, unsynced writes included.
    cached: Content,
    durable: Content,
    /// Tells apart the files that have used this inode, so that an old handle fails. 0 if the inode is free.
    generation: u32,
    /// Whether the file stays after its last name is removed, like an open file on Unix.
    is_held: bool,
    /// A mark that only `reclaim` sets, and clears again.
    is_named: bool,
}

crate::clone_in_place!(Inode { cached, durable, generation, is_held, is_named });

/// Where a write goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WritePlacement {
    InPlace,
    BlockOff,
    Nowhere,
}

/// How much of its metadata a sync of a file covers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Metadata {
    Leave,
    /// The file's creation, if the contract has a journal.
    Creation,
    Include,
}

/// An inode and its generation.
pub(super) type FileId = (u32, u32);

/// The offset one block away, where a misdirected operation lands.
pub(super) fn block_off(offset: usize, contract: &StorageContract) -> usize {
    let unit = contract.tear.unit as usize;
    if offset >= unit { offset - unit } else { offset + unit }
}

impl Files {
    pub(super) fn clear(&mut self) {
        self.names.clear();
        self.durable_names.clear();
        self.ops.clear();
        self.data.clear();
        self.data_needed = 0;
        self.units = 0;
        self.release_all();
        debug_assert_eq!(self.bytes, 0, "without names, no file is left");
        // Inode numbers show in reports, so they must not depend on earlier executions.
        self.free.clear();
        self.free.extend((0..self.inodes.len() as u32).rev());
        self.generation = 0;
    }

    /// Whether any file or pending operation exists.
    pub(super) fn is_used(&self) -> bool {
        self.inodes.len() > self.free.len() || !self.ops.is_empty()
    }

    pub(super) fn ops(&self) -> &[Op] {
        &self.ops
    }

    /// Bytes of contents and pending writes.
    pub(super) fn bytes(&self) -> usize {
        self.bytes + self.data_needed
    }

    fn inode(&self, (inode, generation): FileId) -> Result<&Inode, DiskError> {
        let found = self.inodes.get(inode as usize).filter(|found| found.generation == generation);
        found.ok_or(DiskError::NotFound)
    }

    pub(super) fn content(&self, file: FileId) -> Result<&Content, DiskError> {
        self.inode(file).map(|inode| &inode.cached)
    }

    pub(super) fn durable(&self, file: FileId) -> Result<&Content, DiskError> {
        self.inode(file).map(|inode| &inode.durable)
    }

    /// A new file, which has no name yet.
    pub(super) fn allocate(&mut self) -> FileId {
        let inode = self.free.pop().unwrap_or_else(|| {
            self.inodes.push(Inode::default());
            self.inodes.len() as u32 - 1
        });
        self.generation += 1;
        self.inodes[inode as usize].generation = self.generation;
        (inode, self.generation)
    }

    pub(super) fn initialize(&mut self, (inode, _): FileId, attributes: FileAttributes, bytes: &[u8]) {
        let file = &mut self.inodes[inode as usize];
        debug_assert!(file.cached.is_empty(), "the file is new");
        file.cached.write(0, bytes, self.is_sparse);
        file.durable.clone_from(&file.cached);
        self.bytes += file.cached.size();
        self.attributes.set_durably(inode, attributes);
    }

    pub(super) fn punch(
        &mut self,
        (inode, _): FileId,
        range: Range<usize>,
        number: u64,
        contract: &StorageContract,
    ) {
        let file = &mut self.inodes[inode as usize];
        self.bytes -= file.cached.size();
        file.cached.punch(range.clone());
        self.bytes += file.cached.size();
        self.submit(number, inode, OpKind::Punch(range), contract);
    }

    /// Adds an operation of one unit.
    fn submit(&mut self, number: u64, inode: u32, kind: OpKind, contract: &StorageContract) {
        let op = Op { number, units: 1, inode, kind };
        if contract.completion == Completion::Sync {
            self.make_durable(&op);
            self.reclaim();
        } else {
            self.units += 1;
            self.ops.push(op);
        }
    }

    pub(super) fn write(
        &mut self,
        (inode, _): FileId,
        offset: usize,
        bytes: &[u8],
        number: u64,
        placement: WritePlacement,
        contract: &StorageContract,
    ) {
        let file = &mut self.inodes[inode as usize];
        let before = file.cached.size();
        file.cached.write(offset, bytes, self.is_sparse);
        self.bytes += file.cached.size() - before;
        // The cache has the write in the right place. A fault shows only after a restart.
        let offset = match placement {
            WritePlacement::InPlace => offset,
            WritePlacement::BlockOff => block_off(offset, contract),
            WritePlacement::Nowhere => return,
        };
        if bytes.is_empty() {
            return;
        }
        if contract.completion == Completion::Sync {
            file.durable.write(offset, bytes, self.is_sparse);
            file.durable.share(&file.cached, offset..offset + bytes.len());
        } else {
            let kind = OpKind::Write { offset, from: self.data.len(), len: bytes.len() };
            self.data.extend_from_slice(bytes);
            self.data_needed += bytes.len();
            let units = Unit::count(offset, bytes.len(), contract);
            self.units += units;
            self.ops.push(Op { number, units, inode, kind });
        }
    }

    pub(super) fn set_len(
        &mut self,
        (inode, _): FileId,
        len: usize,
        number: u64,
        contract: &StorageContract,
    ) {
        let file = &mut self.inodes[inode as usize];
        self.bytes -= file.cached.size();
        file.cached.set_len(len, self.is_sparse);
        self.bytes += file.cached.size();
        if contract.completion == Completion::Sync {
            file.durable.set_len(len, self.is_sparse);
        } else {
            self.units += 1;
            self.ops.push(Op { number, units: 1, inode, kind: OpKind::SetLen(len) });
        }
    }

    /// Applies the operations that `concerns` selects, in order, or forgets them if `durable` is false.
    /// Returns the number of their units.
    pub(super) fn settle(&mut self, durable: bool, concerns: impl Fn(&Op) -> bool) -> usize {
        let before = self.units;
        let mut last_name = None;
        let mut ops = std::mem::take(&mut self.ops);
        ops.retain(|op| {
            if !concerns(op) {
                return true;
            }
            if durable {
                self.make_durable(op);
            }
            if op.is_name() {
                last_name = Some(op.number);
            }
            self.forget(op);
            false
        });
        self.ops = ops;
        if let Some(last) = last_name {
            self.attributes.commit(|change| durable && change.after <= last);
            self.reclaim();
        }
        self.pack();
        before - self.units
    }

    /// Settles a file's operations, and the names that the contract ties to a sync with metadata.
    pub(super) fn sync(
        &mut self,
        inode: u32,
        durable: bool,
        metadata: Metadata,
        range: Option<Range<usize>>,
        contract: &StorageContract,
    ) -> usize {
        let names = contract.names;
        let includes = metadata == Metadata::Include;
        let is_creation = |op: &&Op| op.inode == inode && matches!(op.kind, OpKind::Create(_));
        let created = match metadata {
            Metadata::Creation => self.ops.iter().find(is_creation).map(|op| op.number),
            Metadata::Leave | Metadata::Include => None,
        };
        let commits_journal = includes && names == Namespace::Journalled;
        self.attributes.commit(|change| durable && (commits_journal || change.inode == inode));
        let left = range.map_or_default(|range| writes_outside(&self.ops, inode, range));
        self.settle(durable, |op| match (op.is_name(), names) {
            (false, _) => op.inode == inode && !left.contains(&op.number),
            (true, Namespace::WithFile) => includes && op.inodes().contains(&inode),
            // A journal commits in order, so the names before the new one come with it.
            (true, Namespace::Journalled) => includes || created.is_some_and(|created| op.number <= created),
            (true, Namespace::DirSync) => false,
        })
    }

    fn forget(&mut self, op: &Op) {
        self.units -= op.units;
        if let OpKind::Write { len, .. } = op.kind {
            self.data_needed -= len;
        }
    }

    fn make_durable(&mut self, op: &Op) {
        let file = &mut self.inodes[op.inode as usize];
        match &op.kind {
            OpKind::Write { offset, from, len } => {
                file.durable.write(*offset, &self.data[*from..*from + *len], self.is_sparse);
                file.durable.share(&file.cached, *offset..offset + len);
            }
            OpKind::SetLen(len) => file.durable.set_len(*len, self.is_sparse),
            OpKind::Create(name) => link(&mut self.durable_names, name, op.inode),
            OpKind::Rename(from, to) => {
                unlink(&mut self.durable_names, from, op.inode);
                link(&mut self.durable_names, to, op.inode);
            }
            OpKind::Exchange(moves) => exchange(&mut self.durable_names, moves),
            OpKind::Punch(range) => file.durable.punch(range.clone()),
            OpKind::Remove(name) => unlink(&mut self.durable_names, name, op.inode),
        }
    }

    pub(super) fn hold(&mut self, (inode, generation): FileId, is_held: bool) {
        if let Some(file) = self.inodes.get_mut(inode as usize).filter(|file| file.generation == generation) {
            file.is_held = is_held;
        }
        if !is_held && self.names.iter().all(|(_, known)| *known != inode) {
            self.reclaim();
        }
    }

    fn release_all(&mut self) {
        self.inodes.iter_mut().for_each(|file| file.is_held = false);
        self.reclaim();
    }

    /// Frees the inodes that no name stands for, now or in a pending operation.
    fn reclaim(&mut self) {
        // A crash may still bring back a name that is durable or pending, so that keeps the file too.
        let named = self.names.iter().chain(&self.durable_names).map(|(_, inode)| *inode);
        for inode in named.chain(self.ops.iter().filter(|op| op.is_name()).flat_map(Op::inodes)) {
            self.inodes[inode as usize].is_named = true;
        }
        for inode in 0..self.inodes.len() as u32 {
            let file = &mut self.inodes[inode as usize];
            if std::mem::take(&mut file.is_named) || file.generation == 0 || file.is_held {
                continue;
            }
            self.attributes.remove(inode);
            self.bytes -= file.cached.size();
            file.cached.set_len(0, self.is_sparse);
            file.durable.set_len(0, self.is_sparse);
            file.generation = 0;
            self.free.push(inode);
            let mut ops = std::mem::take(&mut self.ops);
            ops.retain(|op| {
                let keep = op.inode != inode;
                if !keep {
                    self.forget(op);
                }
                keep
            });
            self.ops = ops;
        }
    }

    /// Drops pending bytes that are not needed.
    fn pack(&mut self) {
        if self.data_needed == 0 {
            self.data.clear();
            self.data.shrink_to(DISK_BYTES_MAX);
        } else if self.data.len() > PACK_FROM && self.data.len() > 2 * self.data_needed {
            let mut packed = Vec::with_capacity(self.data_needed);
            for op in &mut self.ops {
                if let OpKind::Write { from, len, .. } = &mut op.kind {
                    let start = packed.len();
                    packed.extend_from_slice(&self.data[*from..*from + *len]);
                    *from = start;
                }
            }
            debug_assert_eq!(packed.len(), self.data_needed, "the count matches the pending writes");
            self.data = packed;
        }
    }

    /// Applies a crash. `kept` says for each unit whether it survives.
    pub(super) fn recover(&mut self, units: &[Unit], kept: &[bool], contract: &StorageContract) {
        let ops = std::mem::take(&mut self.ops);
        for (at, unit) in units.iter().enumerate() {
            let Some(op) = unit.index.and_then(|index| ops.get(index)) else { continue };
            match (unit.part, kept[at]) {
                (UnitPart::Whole, true) => self.make_durable(op),
                (UnitPart::Block { from, to }, true) => {
                    let OpKind::Write { offset, from: data, .. } = op.kind else { continue };
                    let piece = &self.data[data + from - offset..data + to - offset];
                    self.inodes[op.inode as usize].durable.write(from, piece, self.is_sparse);
                }
                (UnitPart::Garbage { from, to }, true) if !kept[at - 1] => {
                    self.corrupt(op.inode, from, to, contract);
                }
                _ => {}
            }
        }
        self.data.clear();
        self.data_needed = 0;
        self.units = 0;
        let last = units.iter().zip(kept).rfind(|(_, is_kept)| **is_kept);
        self.attributes.recover(last.map(|(unit, _)| unit.number));
        self.names.clone_from(&self.durable_names);
        self.release_all();
        self.bytes = 0;
        for file in self.inodes.iter_mut().filter(|file| file.generation != 0) {
            // Open files do not survive a process, so handles from before the crash must fail.
            self.generation += 1;
            file.generation = self.generation;
            file.cached.clone_from(&file.durable);
            self.bytes += file.cached.size();
        }
    }

    /// Fills a torn block with garbage. Every byte changes, and in the same way in every execution.
    fn corrupt(&mut self, inode: u32, from: usize, to: usize, contract: &StorageContract) {
        debug_assert_eq!(contract.tear.mode, TearMode::AnySubsetGarbage);
        let content = &mut self.inodes[inode as usize].durable;
        let (first, end) = contract.tear.corrupted_range(from, to, content.len());
        let mut block = vec![0; end - first];
        content.read(first, &mut block);
        for (at, byte) in (first..).zip(&mut block) {
            *byte ^= 1 + (mix(at as u64) % 255) as u8;
        }
        content.write(first, &block, self.is_sparse);
    }

    /// The files as they are durable: names with contents.
    pub(super) fn durable_files(&self) -> impl Iterator<Item = (&str, &Content)> {
        let content = |inode: u32| &self.inodes[inode as usize].durable;
        self.durable_names.iter().map(move |(name, inode)| (name.as_str(), content(*inode)))
    }
}
