//! Calls on an open file or directory.

use super::tree::Inode;
use crate::state::{Errno, Result, State, fail};
use libc::{EAGAIN, EBADF, EINVAL, EISDIR};
use misrule_abi::Status;
use misrule_world::{DiskError, DiskFile};
use std::io::SeekFrom;

/// An open file or directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileId(u32);

/// The flags of `open`.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct Mode {
    /// `O_RDONLY` or `O_RDWR`.
    pub reads: bool,
    /// `O_WRONLY` or `O_RDWR`.
    pub writes: bool,
    /// `O_APPEND`.
    pub appends: bool,
    /// `O_TRUNC`.
    pub truncates: bool,
    /// `O_CREAT`.
    pub creates: bool,
    /// `O_EXCL`.
    pub is_exclusive: bool,
    /// `O_DIRECTORY`.
    pub is_directory: bool,
    /// `O_SYNC` or `O_DSYNC`.
    pub syncs: bool,
}

/// A lock of `flock`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lock {
    /// Others may have a shared one too.
    Shared,
    /// Others may have none.
    Exclusive,
}

pub(super) struct Open {
    pub(super) inode: Inode,
    mode: Mode,
    position: u64,
    lock: Option<Lock>,
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    pub(super) fn open_inode(&mut self, inode: Inode, mode: Mode) -> Result<FileId> {
        let item = &mut self.tree()?.items[inode];
        item.opens += 1;
        item.file.inspect(|file| file.hold(true));
        self.files.count += 1;
        let id = FileId(self.files.count);
        self.files.open.insert(id, Open { inode, mode, position: 0, lock: None });
        Ok(id)
    }

    pub(super) fn opened(&mut self, id: FileId) -> Result<&mut Open> {
        self.files.open.get_mut(&id).ok_or(Errno(EBADF))
    }

    /// The flags that a file was opened with.
    pub fn mode(&mut self, id: FileId) -> Result<&mut Mode> {
        Ok(&mut self.opened(id)?.mode)
    }

    /// `close`.
    pub fn close_file(&mut self, id: FileId) {
        if let (Some(open), Some(tree)) = (self.files.open.remove(&id), &mut self.files.tree) {
            let item = &mut tree.items[open.inode];
            item.opens -= 1;
            item.file.filter(|_| item.opens == 0 && !self.is_dead).inspect(|file| file.hold(false));
        }
    }

    pub(super) fn content(&mut self, id: FileId) -> Result<DiskFile> {
        let inode = self.opened(id)?.inode;
        let item = &self.tree()?.items[inode];
        item.file.filter(|_| item.directory.is_none()).ok_or(Errno(EISDIR))
    }

    /// `read`, or `pread` at an offset.
    pub fn read(&mut self, id: FileId, out: &mut [u8], at: Option<u64>) -> Result<usize> {
        let Open { mode: Mode { reads: true, .. }, position, .. } = *self.opened(id)? else {
            return fail(EBADF);
        };
        let file = self.content(id)?;
        let inode = self.opened(id)?.inode;
        self.write_stores(inode)?;
        let count = self.on_disk(|_| file.read_at(at.unwrap_or(position), out))?;
        self.opened(id)?.position += if at.is_none() { count as u64 } else { 0 };
        Ok(count)
    }

    /// `write`, or `pwrite` at an offset.
    pub fn write(&mut self, id: FileId, bytes: &[u8], at: Option<u64>) -> Result<usize> {
        let Open { mode: Mode { writes: true, appends, .. }, position, inode, .. } = *self.opened(id)? else {
            return fail(EBADF);
        };
        if bytes.is_empty() {
            return Ok(0);
        }
        let file = self.content(id)?;
        self.write_back_before(inode)?;
        let mut start = at.unwrap_or(position);
        let mut count = bytes.len();
        self.change(|_| {
            start = if appends { file.len()? } else { start };
            match file.write_at(start, bytes) {
                Err(DiskError::Short { done: done @ 1.. }) => count = done,
                other => other?,
            }
            Ok(())
        })?;
        self.files.has_failed |= count < bytes.len();
        self.files.has_written = true;
        self.mirror_write(inode, start, &bytes[..count])?;
        self.opened(id)?.position = if at.is_none() { start + count as u64 } else { position };
        Ok(count)
    }

    /// `lseek`.
    pub fn seek(&mut self, id: FileId, to: SeekFrom) -> Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(by) => self.opened(id)?.position.checked_add_signed(by),
            SeekFrom::End(by) => self.file_status(id)?.len.checked_add_signed(by),
        };
        let position = position.filter(|position| i64::try_from(*position).is_ok()).ok_or(Errno(EINVAL))?;
        self.opened(id)?.position = position;
        Ok(position)
    }

    /// `ftruncate`.
    pub fn set_len(&mut self, id: FileId, len: u64) -> Result<()> {
        if !self.mode(id)?.writes {
            return fail(EINVAL);
        }
        let file = self.content(id)?;
        let inode = self.opened(id)?.inode;
        self.write_back_before(inode)?;
        self.change(|_| file.set_len(len))?;
        self.mirror_len(inode, len)
    }

    /// `fstat`.
    pub fn file_status(&mut self, id: FileId) -> Result<Status> {
        let inode = self.opened(id)?.inode;
        self.status_of(inode)
    }

    /// The entries of a directory, in the order of their names.
    pub fn list(&mut self, id: FileId) -> Result<Vec<(Vec<u8>, Status)>> {
        let inode = self.opened(id)?.inode;
        let tree = self.tree()?;
        let entries = tree.directory(inode)?.entries.clone();
        entries.into_iter().map(|(name, inode)| Ok((name, self.status_of(inode)?))).collect()
    }

    /// `flock`. As on Linux, the old lock is gone even if the new one is refused.
    pub fn lock(&mut self, id: FileId, lock: Option<Lock>) -> Result<()> {
        let open = self.opened(id)?;
        open.lock = None;
        let inode = open.inode;
        let mut held =
            self.files.open.values().filter(|open| open.inode == inode).filter_map(|open| open.lock);
        if lock.is_some_and(|lock| held.any(|held| (held, lock) != (Lock::Shared, Lock::Shared))) {
            return fail(EAGAIN);
        }
        self.opened(id)?.lock = lock;
        Ok(())
    }
}
