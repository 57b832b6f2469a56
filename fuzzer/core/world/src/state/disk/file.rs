//! Byte files as a target uses them.

use super::class::Class;
use super::error::DiskError;
use super::files::{FileId, Files, Metadata, WritePlacement, block_off};
use super::op::Op;
use super::{Disk, DiskHandle, DiskOperation, operate, operate_named};
use crate::schedule::choice::outcome::DiskOutcome;
use crate::support::budget::Budget;
use crate::support::panics;
use std::ops::Range;

/// A handle to a file on a node's disk. It is valid until the file is gone or the node restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskFile {
    /// A view may print this handle with `Debug`, so the name of this field reaches trace hashes.
    pub(super) place: FileId,
}

pub(super) fn failed(outcome: DiskOutcome) -> DiskError {
    if outcome == DiskOutcome::NoSpace { DiskError::NoSpace } else { DiskError::Other }
}

impl DiskHandle {
    /// Refuses a name that files cannot have.
    fn check(self, name: &str) -> Result<(), DiskError> {
        let bad = |c: char| c == '/' || c.is_whitespace() || c.is_control();
        let is_bad = matches!(name, "" | "." | "..") || name.len() > 255 || name.contains(bad);
        if is_bad && !self.takes_any_name {
            return Err(DiskError::BadName(name.chars().take(40).collect()));
        }
        Ok(())
    }

    /// Opens the file of that name.
    ///
    /// # Errors
    /// The file does not exist, the name is invalid, or the node is not running.
    pub fn open(self, name: &str) -> Result<DiskFile, DiskError> {
        self.check(name)?;
        operate(Class::Lookup, |disk, _| disk.files.open(name)).map(|place| DiskFile { place })
    }

    /// Creates an empty file. Its name is sure to survive a crash only after [`sync_dir`](Self::sync_dir).
    ///
    /// # Errors
    /// The file exists, the name is invalid, a disk fault is injected, or the node is not running.
    pub fn create(self, name: &str) -> Result<DiskFile, DiskError> {
        self.check(name)?;
        let describe = |_: &Files| format!("the creation of {name}");
        let place = operate_named(Class::Grow, describe, |disk, outcome| {
            if let Some(outcome) = outcome {
                return Err(failed(outcome));
            }
            let number = disk.next_number();
            let place = disk.files.create(name, number, &disk.contract)?;
            disk.note_with(DiskOperation::Create(place.0), |_| format!("create {name}"));
            Ok(place)
        })?;
        Ok(DiskFile { place })
    }

    /// Opens the file of that name, or creates it.
    ///
    /// # Errors
    /// As for [`open`](Self::open) and [`create`](Self::create), except that the file may or may not exist.
    pub fn open_or_create(self, name: &str) -> Result<DiskFile, DiskError> {
        match self.open(name) {
            Err(DiskError::NotFound) => self.create(name),
            other => other,
        }
    }

    /// Renames a file atomically, and replaces any file named `to`. The change is sure to survive a crash
    /// only after [`sync_dir`](Self::sync_dir).
    ///
    /// # Errors
    /// `from` does not exist, a name is invalid, a disk fault is injected, or the node is not running.
    pub fn rename(self, from: &str, to: &str) -> Result<(), DiskError> {
        self.check(from)?;
        self.check(to)?;
        let describe = |_: &Files| format!("the rename of {from} to {to}");
        operate_named(Class::Names, describe, |disk, outcome| {
            if let Some(outcome) = outcome {
                return Err(failed(outcome));
            }
            let number = disk.next_number();
            let inode = disk.files.rename(from, to, number, &disk.contract)?;
            disk.note_with(DiskOperation::Rename(inode), |_| format!("rename {from} to {to}"));
            Ok(())
        })
    }

    /// Removes a name. Once the removal is durable, the file is gone, and handles to it stop working.
    ///
    /// # Errors
    /// As for [`rename`](Self::rename).
    pub fn remove(self, name: &str) -> Result<(), DiskError> {
        self.check(name)?;
        let describe = |_: &Files| format!("the removal of {name}");
        operate_named(Class::Names, describe, |disk, outcome| {
            if let Some(outcome) = outcome {
                return Err(failed(outcome));
            }
            let number = disk.next_number();
            let inode = disk.files.remove(name, number, &disk.contract)?;
            disk.note_with(DiskOperation::Remove(inode), |_| format!("remove {name}"));
            Ok(())
        })
    }

    /// Calls `each` with every name, in order. `each` must not use the disk.
    ///
    /// # Errors
    /// The node is not running.
    pub fn list(self, mut each: impl FnMut(&str)) -> Result<(), DiskError> {
        operate(Class::Lookup, |disk, _| {
            for (name, _) in disk.files.names() {
                each(name);
            }
            Ok(())
        })
    }

    /// Makes all names durable.
    ///
    /// # Errors
    /// A disk fault is injected, or the node is not running.
    pub fn sync_dir(self) -> Result<(), DiskError> {
        operate(Class::Sync, |disk, outcome| {
            let durable = disk.settle(outcome, |files, durable| files.settle(durable, Op::is_name))?;
            disk.note_with(DiskOperation::SyncDir { durable }, |_| {
                format!("sync directory: {durable} durable")
            });
            Ok(())
        })
    }
}

impl DiskFile {
    /// Writes at `offset`. A gap after the end of the file is filled with zeros.
    ///
    /// # Errors
    /// The file is gone, a disk fault is injected, or the node is not running.
    pub fn write_at(self, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.write(Some(offset), bytes).map(|_| ())
    }

    /// Writes at the end of the file, and returns the offset of the write.
    ///
    /// # Errors
    /// As for [`write_at`](Self::write_at).
    pub fn append(self, bytes: &[u8]) -> Result<u64, DiskError> {
        self.write(None, bytes)
    }

    fn write(self, offset: Option<u64>, bytes: &[u8]) -> Result<u64, DiskError> {
        let describe = |files: &Files| format!("a write to {}", files.name(self.place.0));
        operate_named(Class::Write, describe, |disk, outcome| {
            let len = disk.files.content(self.place)?.len();
            let offset = match offset {
                None => len,
                Some(offset) => usize::try_from(offset).unwrap_or(usize::MAX),
            };
            // This comes before the write, because a wild offset could exhaust real memory.
            let growth = offset.saturating_add(bytes.len()).saturating_sub(len);
            within_quota(disk, growth);
            let placement = match outcome {
                None | Some(DiskOutcome::ShortWrite) => WritePlacement::InPlace,
                Some(DiskOutcome::PhantomWrite) => WritePlacement::Nowhere,
                Some(DiskOutcome::MisdirectedWrite) => WritePlacement::BlockOff,
                Some(other) => return Err(failed(other)),
            };
            let is_short = outcome == Some(DiskOutcome::ShortWrite);
            let bytes = if is_short { &bytes[..bytes.len() / 2] } else { bytes };
            let number = disk.next_number();
            disk.files.write(self.place, offset, bytes, number, placement, &disk.contract);
            let operation =
                DiskOperation::Write { file: self.place.0, offset: offset as u64, bytes: bytes.len() as u32 };
            disk.note_with(operation, |files| {
                format!("write {} {offset}+{}", files.name(self.place.0), bytes.len())
            });
            if is_short { Err(DiskError::Short { done: bytes.len() }) } else { Ok(offset as u64) }
        })
    }

    /// Reads from `offset` into `out`. Returns the number of bytes read, which is smaller at the end of the
    /// file.
    ///
    /// # Errors
    /// As for [`write_at`](Self::write_at).
    pub fn read_at(self, offset: u64, out: &mut [u8]) -> Result<usize, DiskError> {
        let describe = |files: &Files| format!("a read of {}", files.name(self.place.0));
        operate_named(Class::Read, describe, |disk, outcome| {
            let content = disk.files.content(self.place)?;
            let offset = usize::try_from(offset).unwrap_or(usize::MAX);
            let read = content.read(offset, out);
            let Some(outcome) = outcome else { return Ok(read) };
            let right = out[..read].to_vec();
            let read = match outcome {
                DiskOutcome::ReadError => return Err(DiskError::Other),
                DiskOutcome::ShortRead => read / 2,
                DiskOutcome::StaleRead => {
                    out[..read].fill(0);
                    disk.files.durable(self.place)?.read(offset, out)
                }
                DiskOutcome::MisdirectedRead => {
                    out[..read].fill(0);
                    content.read(block_off(offset, &disk.contract), &mut out[..read]);
                    read
                }
                other => {
                    debug_assert_eq!(other, DiskOutcome::ReadCorrupt, "no other fault strikes a read");
                    if let Some(byte) = out[..read].get_mut(read / 2) {
                        *byte ^= 1 << (offset % 8);
                    }
                    read
                }
            };
            if out[..read] == right[..] {
                disk.faults.undo_last();
            }
            Ok(read)
        })
    }

    /// How many bytes the file has.
    ///
    /// # Errors
    /// The file is gone, or the node is not running.
    pub fn len(self) -> Result<u64, DiskError> {
        operate(Class::Lookup, |disk, _| Ok(disk.files.content(self.place)?.len() as u64))
    }

    /// Whether the file has no bytes.
    ///
    /// # Errors
    /// As for [`len`](Self::len).
    pub fn is_empty(self) -> Result<bool, DiskError> {
        self.len().map(|len| len == 0)
    }

    /// Truncates the file, or extends it with zeros.
    ///
    /// # Errors
    /// As for [`write_at`](Self::write_at).
    pub fn set_len(self, len: u64) -> Result<(), DiskError> {
        let describe = |files: &Files| format!("a change of the length of {}", files.name(self.place.0));
        operate_named(Class::Grow, describe, |disk, outcome| {
            let before = disk.files.content(self.place)?.len();
            if let Some(outcome) = outcome {
                return Err(failed(outcome));
            }
            let bytes = usize::try_from(len).unwrap_or(usize::MAX);
            within_quota(disk, bytes.saturating_sub(before));
            let number = disk.next_number();
            disk.files.set_len(self.place, bytes, number, &disk.contract);
            disk.note_with(DiskOperation::SetLen { file: self.place.0, bytes: len }, |files| {
                format!("set-len {} {len}", files.name(self.place.0))
            });
            Ok(())
        })
    }

    /// Makes the file's content and length durable, but never its name.
    ///
    /// # Errors
    /// As for [`write_at`](Self::write_at).
    pub fn sync_data(self) -> Result<(), DiskError> {
        self.sync(Metadata::Leave, None)
    }

    /// Like [`sync_data`](Self::sync_data). Under the contract `names=with-file`, it also makes the file's
    /// name durable, and under `names=journalled` all names.
    ///
    /// # Errors
    /// As for [`write_at`](Self::write_at).
    pub fn sync_all(self) -> Result<(), DiskError> {
        self.sync(Metadata::Include, None)
    }

    pub(super) fn sync(self, metadata: Metadata, range: Option<Range<usize>>) -> Result<(), DiskError> {
        let describe = |files: &Files| format!("a sync of {}", files.name(self.place.0));
        operate_named(Class::Sync, describe, |disk, outcome| {
            disk.files.content(self.place)?;
            let inode = self.place.0;

            let contract = disk.contract;
            let durable = disk
                .settle(outcome, |files, durable| files.sync(inode, durable, metadata, range, &contract))?;
            disk.note_with(DiskOperation::SyncFile { file: inode, durable }, |files| {
                format!("sync {}: {durable} durable", files.name(inode))
            });
            Ok(())
        })
    }
}

impl Disk {
    /// Syncs under a fault, if any, and returns the number of units that became durable. `settle` makes its
    /// operations durable if it gets true, and forgets them otherwise.
    pub(super) fn settle(
        &mut self,
        outcome: Option<DiskOutcome>,
        settle: impl FnOnce(&mut Files, bool) -> usize,
    ) -> Result<u32, DiskError> {
        match outcome {
            None => Ok(settle(&mut self.files, true) as u32),
            Some(DiskOutcome::SyncFails) => {
                // Linux marks the pages clean after a failed write, so a retry succeeds without them.
                if self.drops_dirty() {
                    settle(&mut self.files, false);
                }
                Err(DiskError::Other)
            }
            // The only other fault of a sync is that it lies.
            Some(_) => Ok(0),
        }
    }
}

/// Unwinds a node whose files would grow by more than one step allows. A server runs for many calls in one
/// step, so only the capacity limits its sparse files.
fn within_quota(disk: &Disk, more: usize) {
    if disk.files.bytes().saturating_add(more) > disk.quota && !disk.files.is_sparse {
        panics::exceed(Budget::DiskBytes);
    }
}
