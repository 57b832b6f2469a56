//! The modes, times and numbers of files, for a file system on top of the disk.
//!
//! A change of them is no operation of its own: no fault strikes it, and crash points do not count it. It
//! becomes durable with a sync of its file, or with the operations around it, as in a journal.

use std::collections::BTreeMap;

/// What an inode holds besides data. Times are nanoseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileAttributes {
    /// The inode number that programs see.
    pub number: u64,
    /// The type and the permissions, as in `st_mode`.
    pub mode: u32,
    /// The bytes that `fallocate` has reserved.
    pub reserved: u64,
    /// `btime`.
    pub created: i64,
    /// `atime`.
    pub accessed: i64,
    /// `mtime`.
    pub modified: i64,
    /// `ctime`.
    pub changed: i64,
    /// The extended attributes, by name.
    pub extended: BTreeMap<Vec<u8>, Vec<u8>>,
}

/// A change that is not durable.
#[derive(Clone, Debug)]
pub(super) struct Change {
    /// The number of the disk's last operation before it.
    pub(super) after: u64,
    pub(super) inode: u32,
    pub(super) attributes: FileAttributes,
}

/// The attributes of a disk's files, by inode. Only the files of servers have any.
#[derive(Debug, Default)]
pub(super) struct Attributes {
    durable: BTreeMap<u32, FileAttributes>,
    pending: Vec<Change>,
}

crate::clone_in_place!(Attributes { durable, pending });

impl Attributes {
    pub(super) fn get(&self, inode: u32) -> Option<FileAttributes> {
        let pending = self.pending.iter().rfind(|change| change.inode == inode);
        pending.map(|change| &change.attributes).or_else(|| self.durable.get(&inode)).cloned()
    }

    pub(super) fn set_durably(&mut self, inode: u32, attributes: FileAttributes) {
        self.durable.insert(inode, attributes);
    }

    pub(super) fn change(&mut self, change: Change) {
        self.pending.pop_if(|last| last.inode == change.inode && last.after == change.after);
        self.pending.push(change);
    }

    /// Makes the chosen changes durable. For each file, they must be its oldest.
    pub(super) fn commit(&mut self, is_chosen: impl Fn(&Change) -> bool) {
        for change in self.pending.extract_if(.., |change| is_chosen(change)) {
            self.durable.insert(change.inode, change.attributes);
        }
    }

    /// Applies a crash whose last surviving operation has this number.
    pub(super) fn recover(&mut self, last: Option<u64>) {
        self.commit(|change| Some(change.after) <= last);
        self.pending.clear();
    }

    pub(super) fn remove(&mut self, inode: u32) {
        self.durable.remove(&inode);
        self.pending.retain(|change| change.inode != inode);
    }
}
