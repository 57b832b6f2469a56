//! Operations on files that are not yet durable.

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
}

impl Op {
    pub(super) fn is_name(&self) -> bool {
        matches!(self.kind, OpKind::Create(_) | OpKind::Rename(..) | OpKind::Remove(_))
    }
}
