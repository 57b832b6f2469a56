//! Files that a node maps into memory.
//!
//! The node really maps a copy of the file that lives in memory. So protection, private mappings and several
//! mappings of one file all work as on Linux. A write to the file goes to the copy too. A store to the copy
//! becomes a write to the disk before the node's next write or sync, before a read of that file, and at the
//! end of the step.

use super::open::FileId;
use super::tree::Inode;
use crate::state::{Errno, Result, State, fail};
use misrule_world::{DiskFile, PAGE};
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::{FileExt, MetadataExt};

/// The copy of a mapped file.
pub(super) struct Mirror {
    file: DiskFile,
    memory: File,
    /// The file as the disk has it, if it is writable. Where the copy differs, the node has stored something.
    clean: Vec<u8>,
    /// Whether the node may store to the file.
    is_writable: bool,
}

/// Limits the length of a copy, whose holes take up memory. Only a sparse file can exceed the limit.
fn bounded(len: usize) -> io::Result<usize> {
    if len > 256 << 20 { Err(io::Error::other("it has over 256 MiB")) } else { Ok(len) }
}

impl Mirror {
    fn write(&mut self, start: usize, bytes: &[u8]) -> io::Result<()> {
        if self.is_writable {
            let end = start + bytes.len();
            self.clean.resize(bounded(self.clean.len().max(end))?, 0);
            self.clean[start..end].copy_from_slice(bytes);
        }
        self.memory.write_all_at(bytes, start as u64)
    }

    fn set_len(&mut self, len: u64) -> io::Result<()> {
        if self.is_writable {
            self.clean.resize(bounded(len as usize)?, 0);
        }
        self.memory.set_len(len)
    }

    fn allow_stores(&mut self, len: u64) -> io::Result<()> {
        self.is_writable = true;
        self.clean = vec![0; len as usize];
        self.memory.read_exact_at(&mut self.clean, 0)
    }

    /// For each page with a store, the place of its first changed byte, and the bytes up to its last.
    fn stores(&self) -> io::Result<Vec<(usize, Vec<u8>)>> {
        let mut now = vec![0; self.clean.len()];
        self.memory.read_exact_at(&mut now, 0)?;
        let page = PAGE as usize;
        let pages = (0..).step_by(page).zip(now.chunks(page).zip(self.clean.chunks(page)));
        let changed = pages.filter(|(_, (now, clean))| now != clean).filter_map(|(start, (now, clean))| {
            let differs = |at: &usize| now[*at] != clean[*at];
            let first = (0..now.len()).find(differs)?;
            let last = (0..now.len()).rfind(differs)?;
            Some((start + first, now[first..=last].to_vec()))
        });
        Ok(changed.collect())
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// The real descriptor to map in place of a file. `is_writable` is for a shared mapping that may be
    /// written, and `new_memory` makes an empty file in memory.
    pub fn map(
        &mut self,
        id: FileId,
        is_writable: bool,
        new_memory: fn() -> io::Result<File>,
    ) -> Result<RawFd> {
        let mode = *self.mode(id)?;
        if !mode.reads || is_writable && !mode.writes {
            return fail(libc::EACCES);
        }
        let inode = self.opened(id)?.inode;
        let file = self.content(id).or(fail(libc::ENODEV))?;
        let len = self.file_status(id)?.len;
        if !self.files.mirrors.contains_key(&inode) {
            let stored = self.on_disk(|_| file.stored_len())?;
            let mut stored = vec![0; self.on_machine(bounded(stored))?];
            self.on_disk(|_| file.read_at(0, &mut stored))?;
            let memory = self.on_machine(new_memory())?;
            self.on_machine(memory.write_all_at(&stored, 0).and_then(|()| memory.set_len(len)))?;
            self.files.mirrors.insert(inode, Mirror { file, memory, clean: Vec::new(), is_writable: false });
        }
        let mirror = self.files.mirrors.get_mut(&inode).ok_or(Errno(libc::EIO))?;
        let memory = mirror.memory.as_raw_fd();
        // `mprotect` can make a mapping writable later, if its file was opened so.
        if !mirror.is_writable && (is_writable || mode.writes && !self.files.is_for_processes) {
            let allowed = mirror.allow_stores(len);
            self.on_machine(allowed)?;
        }
        Ok(memory)
    }

    /// Writes the node's stores in mapped files to the disk. A write that fails is retried next time.
    pub fn write_back(&mut self) {
        for inode in self.writable_mirrors() {
            let _ = self.write_stores(inode);
        }
    }

    /// Like [`write_back`](Self::write_back), before a change of the file `changed`, so that the disk sees
    /// writes in the node's order. Only an error of that file fails the change.
    pub(super) fn write_back_before(&mut self, changed: Inode) -> Result<()> {
        for inode in self.writable_mirrors().into_iter().filter(|inode| *inode != changed) {
            let _ = self.write_stores(inode);
        }
        self.write_stores(changed)
    }

    /// Writes what the node has stored to one file, if that is mapped.
    pub(super) fn write_stores(&mut self, inode: Inode) -> Result<()> {
        let mirror = self.files.mirrors.get(&inode).filter(|mirror| mirror.is_writable && !self.is_dead);
        let Some(mirror) = mirror else { return Ok(()) };
        let file = mirror.file;
        for (start, bytes) in self.on_machine(mirror.stores())? {
            self.change(|_| file.write_at(start as u64, &bytes))?;
            self.files.has_written = true;
            self.mirror_write(inode, start as u64, &bytes)?;
        }
        Ok(())
    }

    /// `msync`, for the whole files whose copies have these real inode numbers.
    pub fn sync_mappings(&mut self, copies: io::Result<Vec<u64>>) -> Result<()> {
        let copies = self.on_machine(copies)?;
        for inode in self.writable_mirrors() {
            let copy = misrule_interpose::outside(|| self.files.mirrors[&inode].memory.metadata());
            let copy = self.on_machine(copy)?;
            if copies.contains(&copy.ino()) {
                self.sync_inode(inode, false)?;
            }
        }
        Ok(())
    }

    /// Forgets the copies of files that nobody can open or read any more, and lists the writable ones.
    fn writable_mirrors(&mut self) -> Vec<Inode> {
        let Some(tree) = &self.files.tree else { return Vec::new() };
        self.files.mirrors.retain(|inode, _| tree.items[*inode].is_linked || tree.items[*inode].opens > 0);
        self.files.mirrors.iter().filter(|(_, mirror)| mirror.is_writable).map(|(inode, _)| *inode).collect()
    }

    /// Shows a write in the file's mappings.
    pub(super) fn mirror_write(&mut self, inode: Inode, start: u64, bytes: &[u8]) -> Result<()> {
        let Some(mirror) = self.files.mirrors.get_mut(&inode) else { return Ok(()) };
        let written = mirror.write(start as usize, bytes);
        self.on_machine(written)
    }

    /// Shows a new length in the file's mappings.
    pub(super) fn mirror_len(&mut self, inode: Inode, len: u64) -> Result<()> {
        let Some(mirror) = self.files.mirrors.get_mut(&inode) else { return Ok(()) };
        let set = mirror.set_len(len);
        self.on_machine(set)
    }

    /// An error of a copy is the real machine's, and must not look like a fault of the node's disk.
    fn on_machine<R>(&mut self, result: io::Result<R>) -> Result<R> {
        result.map_err(|error| {
            self.shortage.get_or_insert_with(|| format!("cannot keep a mapped file in memory: {error}"));
            Errno(libc::ENOMEM)
        })
    }
}
