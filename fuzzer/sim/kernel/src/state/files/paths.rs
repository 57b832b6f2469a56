//! Calls that take a path, for tokio nodes and for misrule itself. Permissions do not bind them.

use super::lookup::{Follow, Location, Lookup};
use super::open::{FileId, Mode};
use super::tree::{FileType, Inode, ROOT};
use crate::state::{Result, State, fail};
use misrule_abi::Status;

/// A path, relative to an open directory or else to the working directory, which is the root.
#[derive(Clone, Copy, Debug)]
pub struct Place<'a> {
    /// The directory.
    pub at: Option<FileId>,
    /// The path.
    pub path: &'a [u8],
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// Follows a path up to its last name.
    pub(crate) fn walk(&mut self, place: Place<'_>, follow: Follow) -> Result<Location> {
        let from = place.at.map_or(Ok(ROOT), |id| self.opened(id).map(|open| open.inode))?;
        match self.tree()?.walk(from, place.path, follow, false, 0)? {
            Lookup::Inside(found) => Ok(found),
            Lookup::Broken { .. } | Lookup::Outside(_) => fail(libc::ENOENT),
        }
    }

    /// The file at a path.
    pub(crate) fn find(&mut self, place: Place<'_>, follow: Follow) -> Result<Inode> {
        let found = self.walk(place, follow)?;
        self.existing(&found)
    }

    /// `stat`.
    pub fn status(&mut self, place: Place<'_>) -> Result<Status> {
        let inode = self.find(place, Follow::Always)?;
        self.status_of(inode)
    }

    /// The permissions of a new file or directory. Some servers insist that only the owner has any.
    fn usual(&self, permissions: u32) -> u32 {
        if self.files.is_for_processes { permissions & 0o700 } else { permissions }
    }

    /// `open`.
    pub fn open(&mut self, place: Place<'_>, mode: Mode) -> Result<FileId> {
        self.open_following(place, mode, Follow::Always)
    }

    /// `open`, which may refuse a symbolic link.
    pub(crate) fn open_following(&mut self, place: Place<'_>, mode: Mode, follow: Follow) -> Result<FileId> {
        let found = self.walk(place, follow)?;
        self.open_at(&found, mode, self.usual(0o644))
    }

    /// `mkdir`.
    pub fn make_directory(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, Follow::Never)?;
        self.make_at(&found, FileType::Directory, self.usual(0o755), &[]).map(drop)
    }

    /// `unlink`.
    pub fn remove_file(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, Follow::Never)?;
        self.remove_file_at(&found)
    }

    /// `rmdir`.
    pub fn remove_directory(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, Follow::Never)?;
        self.remove_directory_at(&found)
    }

    /// `renameat2`.
    pub fn rename(&mut self, from: Place<'_>, to: Place<'_>, replaces: bool) -> Result<()> {
        let from = self.walk(from, Follow::Never)?;
        let to = self.walk(to, Follow::Never)?;
        self.rename_at(&from, &to, replaces)
    }
}
