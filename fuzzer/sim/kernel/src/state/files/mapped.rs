//! Files that a node maps into memory.
//!
//! The node really maps a copy of the file that lives in memory. So protection, private mappings and several
//! mappings of one file all work as on Linux. A write to the file goes to the copy too. A store to the copy
//! becomes a write to the disk before the node's next write or sync, before a read of that file, and at the
//! end of the step.

use super::content::Content;
use super::mirror::{Mirror, pages_of};
use super::open::FileId;
use super::touched::Mapper;
use super::tree::Inode;
use crate::state::{Errno, Result, State, fail};
use misrule_world::DiskFile;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::{AsRawFd, RawFd};

/// A new copy gets this much by one read, which a fault can strike. Only a sparse file is longer.
const READ_MAX: usize = 256 << 20;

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
        let file = match self.content(inode).or(fail(libc::ENODEV))? {
            Content::Disk(file) => file,
            Content::Memory(memory) => return Ok(memory.as_raw_fd()),
        };
        let len = self.file_status(id)?.len;
        if !self.files.mirrors.contains_key(&inode) {
            let mirror = self.new_mirror(file, len, new_memory)?;
            self.files.mirrors.insert(inode, mirror);
        }
        // `mprotect` can make a mapping writable later, if its file was opened so. For a process,
        // `set_mapper` tells of that.
        if mode.writes && !self.files.is_for_processes {
            self.on_mirror(inode, Mirror::allow_stores)?;
        }
        Ok(self.files.mirrors[&inode].memory.as_raw_fd())
    }

    fn new_mirror(
        &mut self,
        file: DiskFile,
        len: u64,
        new_memory: fn() -> io::Result<File>,
    ) -> Result<Mirror> {
        let mut start = vec![0; self.on_disk(|_| file.stored_len())?.min(READ_MAX)];
        self.on_disk(|_| file.read_at(0, &mut start))?;
        let mirror = self.on_machine(new_memory().and_then(|memory| Mirror::new(file, memory, len)))?;
        self.on_machine(mirror.load(0, &start))?;
        if start.len() == READ_MAX {
            let rest = file.inspect(|content| {
                content.data(READ_MAX).try_for_each(|(at, bytes)| mirror.load(at as u64, bytes))
            });
            self.on_machine(rest.ok_or(Errno(libc::EIO))?)?;
        }
        Ok(mirror)
    }

    /// What is known of a process that can store to mapped files.
    pub fn mapper(&self, process: u32) -> Option<&Mapper> {
        self.files.mappers.get(&process)
    }

    /// Tells where a process can store from now on.
    pub fn set_mapper(&mut self, process: u32, mut mapper: Mapper) -> Result<()> {
        mapper.regions.retain(|region| self.mirrored(region.copy).is_some());
        for region in &mapper.regions {
            let inode = self.mirrored(region.copy).ok_or(Errno(libc::EIO))?;
            self.on_mirror(inode, Mirror::allow_stores)?;
        }
        self.files.mappers.insert(process, mapper);
        Ok(())
    }

    /// Notes the pages that a process has touched, and forgets its mappings. Call this before its page table
    /// loses any of them, or after the whole table is gone.
    pub fn remove_mapper(&mut self, process: u32) -> Result<()> {
        let Some(mut mapper) = self.files.mappers.remove(&process) else { return Ok(()) };
        let marked = self.files.mirrors.values_mut().try_for_each(|mirror| mapper.mark(mirror));
        self.on_machine(marked)
    }

    /// The file whose copy has this real inode number.
    fn mirrored(&self, copy: u64) -> Option<Inode> {
        self.files.mirrors.iter().find(|(_, mirror)| mirror.number == copy).map(|(inode, _)| *inode)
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
        let mirror = self.files.mirrors.get_mut(&inode).filter(|mirror| mirror.is_writable && !self.is_dead);
        let Some(mirror) = mirror else { return Ok(()) };
        let file = mirror.file;
        let stores = if self.files.is_for_processes {
            let marked = self.files.mappers.values_mut().try_for_each(|mapper| mapper.mark(mirror));
            marked.and_then(|()| mirror.stores(mirror.touched.iter().copied()))
        } else {
            mirror.stores(pages_of(&(0..mirror.len)))
        };
        for (start, bytes) in self.on_machine(stores)? {
            self.change(|_| file.write_at(start, &bytes))?;
            self.files.has_written = true;
            self.files.mirrors.entry(inode).and_modify(|mirror| mirror.mark_clean(start, &bytes));
            self.mark_modified(inode)?;
        }
        self.files.mirrors.entry(inode).and_modify(|mirror| mirror.touched.clear());
        Ok(())
    }

    /// `msync` of a process, for a range of the file whose copy has this real inode number.
    pub fn sync_mapped_range(&mut self, copy: u64, range: Range<u64>) -> Result<()> {
        self.forget_lost_mirrors();
        let Some(inode) = self.mirrored(copy) else { return Ok(()) };
        let file = self.files.mirrors[&inode].file;
        self.write_back_before(inode)?;
        self.change(|_| file.sync_range(range))
    }

    /// `msync` of a tokio node, for the whole files whose copies have these real inode numbers.
    pub fn sync_mappings(&mut self, copies: io::Result<Vec<u64>>) -> Result<()> {
        let copies = self.on_machine(copies)?;
        for inode in self.writable_mirrors() {
            if copies.contains(&self.files.mirrors[&inode].number) {
                self.sync_inode(inode, false)?;
            }
        }
        Ok(())
    }

    /// Forgets the copies of files that nobody can open or read any more.
    fn forget_lost_mirrors(&mut self) {
        let Some(tree) = &self.files.tree else { return };
        self.files.mirrors.retain(|inode, _| tree.items[*inode].links > 0 || tree.items[*inode].opens > 0);
    }

    fn writable_mirrors(&mut self) -> Vec<Inode> {
        self.forget_lost_mirrors();
        self.files.mirrors.iter().filter(|(_, mirror)| mirror.is_writable).map(|(inode, _)| *inode).collect()
    }

    /// Shows a change in the file's mappings, if it has any.
    pub(super) fn on_mirror(
        &mut self,
        inode: Inode,
        change: impl FnOnce(&mut Mirror) -> io::Result<()>,
    ) -> Result<()> {
        let changed = self.files.mirrors.get_mut(&inode).map_or(Ok(()), change);
        self.on_machine(changed)
    }
}
