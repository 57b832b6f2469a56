//! The status of files: their modes, times and sizes.

use super::lookup::Location;
use super::tree::{Device, FileType, Inode, PERMISSIONS};
use crate::state::{Result, State, fail};
use misrule_abi::{NewTime, Status};
use misrule_world::{FileAttributes, FileContent, PAGE};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

/// The date at which a tokio node's clock starts.
const START: Duration = Duration::from_secs(misrule_interpose::DATE);
pub(crate) const START_NANOS: i64 = START.as_nanos() as i64;

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    pub(super) fn date(&self) -> i64 {
        let date = if self.files.is_for_processes { (self.files.calendar)() } else { START + self.now };
        date.as_nanos().try_into().unwrap_or(i64::MAX)
    }

    /// Sets the `ctime` of a file to now, and then changes its attributes.
    pub(super) fn update(&mut self, inode: Inode, change: impl FnOnce(&mut FileAttributes)) -> Result<()> {
        let date = self.date();
        let item = &mut self.tree()?.items[inode];
        item.attributes.changed = date;
        change(&mut item.attributes);
        item.file.inspect(|file| file.set_attributes(item.attributes.clone()));
        Ok(())
    }

    /// Notes that a file's inode has changed.
    pub fn mark_changed(&mut self, inode: Inode) -> Result<()> {
        self.update(inode, |_| {})
    }

    /// Notes that a file's bytes or a directory's entries have changed.
    pub(super) fn mark_modified(&mut self, inode: Inode) -> Result<()> {
        self.update(inode, |attributes| attributes.modified = attributes.changed)
    }

    /// The type of a file.
    pub fn file_type(&mut self, inode: Inode) -> Result<FileType> {
        Ok(self.tree()?.items[inode].file_type())
    }

    /// The device of a server's file.
    pub fn device(&mut self, inode: Inode) -> Result<Device> {
        Ok(self.tree()?.items[inode].device)
    }

    /// `stat`.
    pub fn status_of(&mut self, inode: Inode) -> Result<Status> {
        let mut status = self.status_without_size(inode)?;
        let item = &self.tree()?.items[inode];
        let reserved = item.attributes.reserved;
        let (len, stored) = match (item.file_type(), item.file, item.memory.clone()) {
            (FileType::Regular, Some(file), _) => {
                (self.on_disk(|_| file.len())?, file.inspect(FileContent::size).unwrap_or_default() as u64)
            }
            (_, _, Some(memory)) => {
                self.on_machine(memory.metadata()).map(|it| (it.len(), it.blocks() * 512))?
            }
            (FileType::Directory, ..) => (PAGE.into(), PAGE.into()),
            _ => (item.target.len() as u64, 0),
        };
        status.len = len;
        status.allocated = stored.max(reserved).next_multiple_of(PAGE.into());
        Ok(status)
    }

    /// The part of a file's status that needs no operation of the disk.
    pub(super) fn status_without_size(&mut self, inode: Inode) -> Result<Status> {
        let is_for_processes = self.files.is_for_processes;
        let device = self.files.device;
        let item = &self.tree()?.items[inode];
        let FileAttributes { number, mode, created, accessed, modified, changed, .. } = item.attributes;
        // The root and `/tmp` of a tokio node exist from its start.
        let is_undated = created == 0 && !is_for_processes;
        let [created, accessed, modified, changed] = [created, accessed, modified, changed]
            .map(|time| if is_undated && time == 0 { START_NANOS } else { time });
        let links = match &item.directory {
            Some(directory) if item.links > 0 => 2 + directory.subdirectories,
            _ => item.links,
        };
        let device = if is_for_processes { item.device as u32 } else { device };
        Ok(Status {
            mode,
            len: 0,
            device,
            inode: number,
            links,
            allocated: 0,
            created,
            accessed,
            modified,
            changed,
        })
    }

    /// `access`.
    pub fn access(&mut self, found: &Location, wanted: i32) -> Result<()> {
        let inode = self.existing(found)?;
        self.tree()?.permit(found, inode, wanted)
    }

    /// `chmod`.
    pub fn set_permissions(&mut self, inode: Inode, permissions: u32) -> Result<()> {
        match self.file_type(inode)? {
            FileType::Link => fail(libc::EOPNOTSUPP),
            other => {
                self.update(inode, |attributes| attributes.mode = other as u32 | permissions & PERMISSIONS)
            }
        }
    }

    /// The extended attributes of a file, by name.
    pub fn extended(&mut self, inode: Inode) -> Result<BTreeMap<Vec<u8>, Vec<u8>>> {
        Ok(self.tree()?.items[inode].attributes.extended.clone())
    }

    /// Replaces all extended attributes of a file.
    pub fn set_extended(&mut self, inode: Inode, extended: BTreeMap<Vec<u8>, Vec<u8>>) -> Result<()> {
        self.update(inode, |attributes| attributes.extended = extended)
    }

    /// `utimensat`.
    pub fn set_times(&mut self, inode: Inode, accessed: NewTime, modified: NewTime) -> Result<()> {
        // On Linux, earlier stores to a mapping have set the time already.
        _ = self.write_stores(inode);
        self.update(inode, |attributes| {
            for (time, new) in [(&mut attributes.accessed, accessed), (&mut attributes.modified, modified)] {
                match new {
                    NewTime::Same => {}
                    NewTime::Now => *time = attributes.changed,
                    NewTime::At(given) => *time = given,
                }
            }
        })
    }
}
