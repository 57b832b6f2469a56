//! Reads and changes the bytes of regular files.

use super::masks::{IN_ACCESS, IN_MODIFY};
use super::open::{FileId, Mode, Open};
use super::tree::Inode;
use crate::state::{Errno, Result, State, fail};
use libc::{EBADF, EINVAL, EISDIR};
use misrule_interpose::kernel::{next_data, punch_hole};
use misrule_world::{DiskError, DiskFile, FileContent};
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// Where the bytes of a file are.
pub(super) enum Content {
    Disk(DiskFile),
    Memory(Arc<File>),
}

/// The first range without a hole at `from` or later.
fn next_stored(content: &FileContent, from: u64) -> Option<Range<u64>> {
    let mut pages = content.data(from as usize).map(|(at, bytes)| at as u64..(at + bytes.len()) as u64);
    let mut range = pages.next()?;
    while let Some(next) = pages.next().filter(|next| next.start == range.end) {
        range.end = next.end;
    }
    (from < range.end).then_some(from.max(range.start)..range.end)
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    pub(super) fn content(&mut self, inode: Inode) -> Result<Content> {
        let item = &self.tree()?.items[inode];
        let on_disk = item.file.filter(|_| item.directory.is_none()).map(Content::Disk);
        on_disk.or_else(|| item.memory.clone().map(Content::Memory)).ok_or(Errno(EISDIR))
    }

    /// `read`, or `pread` at an offset.
    pub fn read(&mut self, id: FileId, out: &mut [u8], at: Option<u64>) -> Result<usize> {
        let Open { mode: Mode { reads: true, .. }, position, inode, .. } = *self.opened(id)? else {
            return fail(EBADF);
        };
        let start = at.unwrap_or(position);
        let count = match self.content(inode)? {
            Content::Disk(file) => {
                self.write_stores(inode)?;
                self.on_disk(|_| file.read_at(start, out))?
            }
            Content::Memory(memory) => self.on_machine(memory.read_at(out, start))?,
        };
        self.opened(id)?.position += if at.is_none() { count as u64 } else { 0 };
        if count > 0 {
            self.report(id, IN_ACCESS);
        }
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
        let mut start = at.unwrap_or(position);
        let mut count = bytes.len();
        match self.content(inode)? {
            Content::Disk(file) => {
                self.write_back_before(inode)?;
                self.change(|_| {
                    start = if appends { file.len()? } else { start };
                    match file.write_at(start, bytes) {
                        Err(DiskError::Short { done: done @ 1.. }) => count = done,
                        other => other?,
                    }
                    Ok(())
                })?;
                self.files.has_failed |= count < bytes.len();
                self.files.has_just_failed |= count < bytes.len();
                self.files.has_written = true;
                self.on_mirror(inode, |mirror| mirror.write(start, &bytes[..count]))?;
            }
            Content::Memory(memory) => {
                start = if appends { self.status_of(inode)?.len } else { start };
                self.on_machine(memory.write_all_at(bytes, start))?;
            }
        }
        self.opened(id)?.position = if at.is_none() { start + count as u64 } else { position };
        self.report(id, IN_MODIFY);
        self.mark_modified(inode).map(|()| count)
    }

    /// `ftruncate`.
    pub fn set_len(&mut self, id: FileId, len: u64) -> Result<()> {
        let Open { mode: Mode { writes: true, .. }, inode, .. } = *self.opened(id)? else {
            return fail(EINVAL);
        };
        match self.content(inode)? {
            Content::Disk(file) => {
                self.write_back_before(inode)?;
                self.change(|_| file.set_len(len))?;
            }
            Content::Memory(memory) => self.on_machine(memory.set_len(len))?,
        }
        self.report(id, IN_MODIFY);
        self.note_len(inode, len)
    }

    /// `O_TRUNC`.
    pub(super) fn empty(&mut self, inode: Inode) -> Result<()> {
        match self.content(inode)? {
            Content::Disk(file) => {
                self.change(|_| if file.is_empty()? { Ok(()) } else { file.set_len(0) })?;
            }
            Content::Memory(memory) => self.on_machine(memory.set_len(0))?,
        }
        self.note_len(inode, 0)
    }

    fn note_len(&mut self, inode: Inode, len: u64) -> Result<()> {
        self.on_mirror(inode, |mirror| mirror.set_len(len))?;
        self.update(inode, |attributes| {
            attributes.modified = attributes.changed;
            attributes.reserved = attributes.reserved.min(len);
        })
    }

    /// Counts a range as allocated. Only the sum of such ranges is kept, for `st_blocks`.
    pub fn reserve(&mut self, inode: Inode, range: Range<u64>) -> Result<()> {
        self.update(inode, |it| {
            it.reserved += (range.end - range.start).min(range.end.saturating_sub(it.reserved));
        })
    }

    /// Makes a range a hole. The file keeps its length.
    pub fn punch(&mut self, inode: Inode, range: &Range<u64>) -> Result<()> {
        match self.content(inode)? {
            Content::Disk(file) => {
                self.write_back_before(inode)?;
                self.change(|_| file.punch(range.clone()))?;
                self.on_mirror(inode, |mirror| mirror.punch(range))?;
            }
            Content::Memory(memory) => self.on_machine(punch_hole(&memory, range))?,
        }
        self.update(inode, |attributes| {
            attributes.modified = attributes.changed;
            attributes.reserved = attributes.reserved.saturating_sub(range.end - range.start);
        })
    }

    /// The first range of a file without a hole, at `from` or later.
    pub fn next_data(&mut self, inode: Inode, from: u64) -> Result<Option<Range<u64>>> {
        match self.content(inode)? {
            Content::Disk(file) => {
                self.write_stores(inode)?;
                file.inspect(|content| next_stored(content, from)).ok_or(Errno(libc::EIO))
            }
            Content::Memory(memory) => self.on_machine(next_data(&memory, from)),
        }
    }
}
