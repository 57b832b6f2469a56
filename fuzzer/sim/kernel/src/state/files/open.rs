//! Opens files and directories, and keeps what belongs to each opening.

use super::lookup::Location;
use super::tree::{FileType, Inode};
use crate::state::{Errno, Result, State, fail};
use libc::{EAGAIN, EBADF, EEXIST, EINVAL, EISDIR, ENOTDIR, R_OK, W_OK};
use misrule_abi::Status;
use misrule_world::mix;
use std::io::SeekFrom;

/// An open file or directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileId(u32);

/// The flags of `open`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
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
    /// `O_SYNC`.
    pub syncs_metadata: bool,
}

/// A lock of `flock`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lock {
    /// Others may have a shared one too.
    Shared,
    /// Others may have none.
    Exclusive,
}

#[derive(Clone)]
pub(super) struct Open {
    pub(super) inode: Inode,
    pub(super) mode: Mode,
    pub(super) position: u64,
    /// Where the file was when it was opened.
    pub(super) origin: Location,
    /// The status flags, as a server's program sees them.
    flags: i32,
    lock: Option<Lock>,
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `open`. A new file gets these permissions.
    pub fn open_at(&mut self, found: &Location, mode: Mode, permissions: u32) -> Result<FileId> {
        let known = found.checked()?;
        let inode = match known {
            _ if mode.creates && found.ends_in_slash && found.name().is_some() => return fail(EISDIR),
            Some(_) if mode.creates && mode.is_exclusive => return fail(EEXIST),
            None if mode.creates => self.make_at(found, FileType::Regular, permissions, &[])?,
            _ => self.existing(found)?,
        };
        let file_type = self.file_type(inode)?;
        let changes = mode.writes || mode.truncates;
        match file_type {
            FileType::Directory if changes || mode.creates => return fail(EISDIR),
            _ if mode.is_directory && file_type != FileType::Directory => return fail(ENOTDIR),
            FileType::Link => return fail(libc::ELOOP),
            _ if known.is_none() => {}
            _ => self.access(found, if mode.reads { R_OK } else { 0 } | if changes { W_OK } else { 0 })?,
        }
        match file_type {
            FileType::Socket => return fail(libc::ENXIO),
            FileType::Regular if mode.truncates => self.empty(inode)?,
            _ => {}
        }
        self.open_inode(inode, found, mode)
    }

    /// Opens a file without any check, as for `O_PATH` and `O_TMPFILE`.
    pub fn open_inode(&mut self, inode: Inode, origin: &Location, mode: Mode) -> Result<FileId> {
        let item = &mut self.tree()?.items[inode];
        item.opens += 1;
        item.file.inspect(|file| file.hold(true));
        self.files.count += 1;
        let id = FileId(self.files.count);
        self.files
            .open
            .insert(id, Open { inode, mode, position: 0, origin: origin.clone(), flags: 0, lock: None });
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
            tree.release(open.inode);
            self.leave_fifo(id, open.inode);
            self.report_if_gone(open.inode);
        }
    }

    /// The status flags of a server's open file, for `F_GETFL`.
    pub fn flags(&mut self, id: FileId) -> Result<&mut i32> {
        Ok(&mut self.opened(id)?.flags)
    }

    /// The file that is open.
    pub fn inode_of(&mut self, id: FileId) -> Result<Inode> {
        Ok(self.opened(id)?.inode)
    }

    /// Whether opening the file has made it.
    pub fn has_created(&mut self, id: FileId) -> Result<bool> {
        Ok(!self.opened(id)?.origin.exists())
    }

    /// Each opening of a file, and its flags.
    pub fn openings(&self, inode: Inode) -> impl Iterator<Item = (FileId, Mode)> {
        self.files.open.iter().filter(move |(_, open)| open.inode == inode).map(|(id, open)| (*id, open.mode))
    }

    /// The path of an open file, as in `/proc/self/fd`.
    pub fn path_of(&mut self, id: FileId) -> Result<Vec<u8>> {
        let inode = self.inode_of(id)?;
        let origin = self.opened(id)?.origin.clone();
        let first = self.path_at(&origin)?;
        let tree = self.tree()?;
        if origin.name().and_then(|name| tree.lookup(origin.parent, name)) == Some(inode) {
            return Ok(first);
        }
        let moved = (0..tree.items.len()).find_map(|parent| {
            let (name, _) =
                tree.directory(parent).ok()?.entries.iter().find(|(_, known)| **known == inode)?;
            Some([&tree.path(parent)[..], b"/", name].concat())
        });
        Ok(moved.unwrap_or_else(|| [&first[..], b" (deleted)"].concat()))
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

    /// The entries of a directory as a program gets them: with `.` and `..`, without sizes, and in the order
    /// of a hash, as on ext4.
    pub fn list_for_program(&mut self, id: FileId) -> Result<Vec<(Vec<u8>, Status)>> {
        let inode = self.inode_of(id)?;
        let order = self.files.order;
        let tree = self.tree()?;
        let directory = tree.directory(inode)?;
        if tree.items[inode].links == 0 {
            return fail(libc::ENOENT);
        }
        let mut entries: Vec<_> = directory.entries.clone().into_iter().collect();
        entries.sort_by_cached_key(|(name, _)| {
            name.iter().fold(order, |hash, byte| mix(hash ^ u64::from(*byte)))
        });
        let dots = [(b".".to_vec(), inode), (b"..".to_vec(), directory.parent)];
        dots.into_iter()
            .chain(entries)
            .map(|(name, inode)| Ok((name, self.status_without_size(inode)?)))
            .collect()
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
