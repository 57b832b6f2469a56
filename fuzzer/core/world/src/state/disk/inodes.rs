//! What the file system of a server needs besides names and bytes: attributes, hard links, files without a
//! name, and holes. For misrule's other crates.

use super::attributes::{Change, FileAttributes};
use super::class::Class;
use super::content::Content;
use super::error::DiskError;
use super::file::failed;
use super::files::Metadata;
use super::op::Move;
use super::{CURRENT, Disk, DiskFile, DiskHandle, DiskOperation, operate};
use std::ops::Range;

/// A copy of a file under one of its names. It shares its pages with the disk.
#[derive(Clone, Debug)]
pub struct StoredFile {
    /// Its name on the disk.
    pub name: String,
    /// Equal for all names of one file.
    pub file: DiskFile,
    /// `None` unless it is a server's.
    pub attributes: Option<FileAttributes>,
    /// Its bytes, synced or not.
    pub content: Content,
}

impl Disk {
    /// All files as the node sees them, or, after a crash, as it will find them.
    pub(crate) fn stored_files(&self) -> Vec<StoredFile> {
        if self.crashed.is_some() {
            let mut recovered = self.clone();
            recovered.recover();
            return recovered.stored_files();
        }
        let copy = |(name, inode): &(String, u32)| {
            let place = self.files.open(name).expect("the disk has listed the name");
            let content = self.files.content(place).expect("a file with a name exists").clone();
            StoredFile {
                name: name.clone(),
                file: DiskFile { place },
                attributes: self.files.attributes.get(*inode),
                content,
            }
        };
        self.files.names().iter().map(copy).collect()
    }
}

/// Does an operation that any fault makes fail. `act` gets the operation's number.
fn change<R>(class: Class, act: impl FnOnce(&mut Disk, u64) -> Result<R, DiskError>) -> Result<R, DiskError> {
    operate(class, |disk, outcome| {
        if let Some(outcome) = outcome {
            return Err(failed(outcome));
        }
        let number = disk.next_number();
        act(disk, number)
    })
}

#[doc(hidden)]
impl DiskHandle {
    /// Copies of all files. This is no operation, so it does not change the execution.
    pub fn stored_files(self) -> Vec<StoredFile> {
        CURRENT.with_borrow(|disk| disk.as_ref().map_or_default(|disk| disk.stored_files()))
    }

    /// Creates a file without a name, and [holds](DiskFile::hold) it.
    ///
    /// # Errors
    /// A disk fault is injected, or the node is not running.
    pub fn create_unnamed(self) -> Result<DiskFile, DiskError> {
        change(Class::Grow, |disk, _| {
            let place = disk.files.allocate();
            disk.files.hold(place, true);
            disk.note_with(DiskOperation::Create(place.0), |_| "create a file without a name".to_owned());
            Ok(DiskFile { place })
        })
    }

    /// Does two renames at once, each from a name to a name. A crash keeps both or neither.
    ///
    /// # Errors
    /// As for [`rename`](Self::rename).
    pub fn exchange(self, one: (&str, &str), other: (&str, &str)) -> Result<(), DiskError> {
        change(Class::Names, |disk, number| {
            let moved = |(from, to): (&str, &str)| {
                disk.files.open(from).map(|(inode, _)| Move {
                    inode,
                    from: from.to_owned(),
                    to: to.to_owned(),
                })
            };
            let moves = [moved(one)?, moved(other)?];
            let operation = DiskOperation::Rename(moves[0].inode);
            disk.files.exchange(moves, number, &disk.contract);
            disk.note_with(operation, |_| format!("exchange {} and {}", one.0, other.0));
            Ok(())
        })
    }
}

#[doc(hidden)]
impl DiskFile {
    /// Uses the disk without an operation. `None` if the file is gone.
    fn unnoticed<R>(self, act: impl FnOnce(&mut Disk) -> R) -> Option<R> {
        CURRENT.with_borrow_mut(|disk| {
            disk.as_deref_mut().filter(|disk| disk.files.content(self.place).is_ok()).map(act)
        })
    }

    /// Looks at the file's bytes. No fault strikes that. `None` if the file is gone.
    pub fn inspect<R>(self, look: impl FnOnce(&Content) -> R) -> Option<R> {
        self.unnoticed(|disk| disk.files.content(self.place).ok().map(look))?
    }

    /// Gives a new file what it has from its creation on, so that no crash leaves its name without that.
    pub fn initialize(self, attributes: FileAttributes, bytes: &[u8]) {
        self.unnoticed(|disk| disk.files.initialize(self.place, attributes, bytes));
    }

    /// Changes the file's attributes.
    pub fn set_attributes(self, attributes: FileAttributes) {
        let inode = self.place.0;
        self.unnoticed(|disk| {
            if disk.keeps_all() {
                disk.files.attributes.set_durably(inode, attributes);
            } else {
                disk.files.attributes.change(Change { after: disk.number, inode, attributes });
            }
        });
    }

    /// Gives the file a further name.
    ///
    /// # Errors
    /// As for [`DiskHandle::create`].
    pub fn link(self, name: &str) -> Result<(), DiskError> {
        change(Class::Grow, |disk, number| {
            disk.files.link(self.place, name, number, &disk.contract)?;
            disk.note_with(DiskOperation::Create(self.place.0), |_| format!("link {name}"));
            Ok(())
        })
    }

    /// Makes a range of a sparse file a hole. The length stays.
    ///
    /// # Errors
    /// As for [`write_at`](Self::write_at).
    pub fn punch(self, Range { start, end }: Range<u64>) -> Result<(), DiskError> {
        let file = self.place.0;
        change(Class::Grow, |disk, number| {
            disk.files.content(self.place)?;
            disk.files.punch(self.place, start as usize..end as usize, number, &disk.contract);
            let bytes = u32::try_from(end - start).unwrap_or(u32::MAX);
            disk.note_with(DiskOperation::Write { file, offset: start, bytes }, |files| {
                format!("punch {} {start}+{}", files.name(file), end - start)
            });
            Ok(())
        })
    }

    /// Like [`sync_data_and_creation`](Self::sync_data_and_creation), but writes elsewhere stay pending.
    ///
    /// # Errors
    /// As for [`sync_data`](Self::sync_data).
    pub fn sync_range(self, range: Range<u64>) -> Result<(), DiskError> {
        self.sync(Metadata::Creation, Some(range.start as usize..range.end as usize))
    }
}
