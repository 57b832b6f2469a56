//! Operations on files that are not yet durable.

use std::collections::BTreeSet;
use std::ops::Range;

/// An operation that is not durable.
#[derive(Clone, Debug)]
pub(super) struct Op {
    /// Its number among the operations of the disk.
    pub(super) number: u64,
    pub(super) units: usize,
    pub(super) inode: u32,
    pub(super) kind: OpKind,
}

/// What a pending operation does.
#[derive(Clone, Debug)]
pub(super) enum OpKind {
    /// Writes `len` bytes at `offset`. They start at `from` in the buffer of pending bytes.
    Write { offset: usize, from: usize, len: usize },
    /// Truncates the file, or extends it with zeros.
    SetLen(usize),
    /// Adds a name.
    Create(String),
    /// Replaces the first name by the second, atomically.
    Rename(String, String),
    /// Removes a name.
    Remove(String),
    /// Does two renames atomically.
    Exchange(Box<[Move; 2]>),
    /// Makes the range a hole.
    Punch(Range<usize>),
}

/// One half of an exchange.
#[derive(Clone, Debug)]
pub(super) struct Move {
    pub(super) inode: u32,
    pub(super) from: String,
    pub(super) to: String,
}

impl Op {
    pub(super) fn is_name(&self) -> bool {
        matches!(self.kind, OpKind::Create(_) | OpKind::Rename(..) | OpKind::Remove(_) | OpKind::Exchange(_))
    }

    /// The files that it concerns. Only those of an exchange differ.
    pub(super) fn inodes(&self) -> [u32; 2] {
        match &self.kind {
            OpKind::Exchange(moves) => moves.each_ref().map(|moved| moved.inode),
            _ => [self.inode; 2],
        }
    }
}

/// The numbers of a file's writes that a sync of the range leaves pending. That excludes a write which a
/// later, synced operation overlaps, because it would undo that one when it became durable.
pub(super) fn writes_outside(ops: &[Op], inode: u32, range: Range<usize>) -> BTreeSet<u64> {
    let mut synced = vec![range];
    let mut outside = BTreeSet::new();
    for op in ops.iter().rev().filter(|op| op.inode == inode) {
        let range = match &op.kind {
            OpKind::Write { offset, len, .. } => *offset..offset + len,
            OpKind::SetLen(len) => *len..usize::MAX,
            OpKind::Punch(range) => range.clone(),
            OpKind::Create(_) | OpKind::Rename(..) | OpKind::Remove(_) | OpKind::Exchange(_) => continue,
        };
        match synced.iter_mut().find(|known| known.start < range.end && range.start < known.end) {
            Some(known) => *known = known.start.min(range.start)..known.end.max(range.end),
            None if matches!(op.kind, OpKind::Write { .. }) => _ = outside.insert(op.number),
            None => synced.push(range),
        }
    }
    outside
}
