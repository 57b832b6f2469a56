//! Calls that take a path, for tokio nodes and for misrule itself. Permissions do not bind them.

use super::lookup::{Follow, Location, Lookup};
use super::open::{FileId, Mode};
use super::tree::{FileType, ROOT};
use crate::state::{Result, State, fail};
use misrule_abi::Status;

/// The permissions of what misrule puts on a server's disk. Some servers insist that only the owner has any.
const PRIVATE_FILE: u32 = 0o600;
const PRIVATE_DIRECTORY: u32 = 0o700;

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
    /// Follows a path up to its last name. With `is_new` that name is about to be made.
    fn walk(&mut self, place: Place<'_>, follow: Follow, is_new: bool) -> Result<Location> {
        if is_new && !self.rules.has_directories {
            let names: Vec<_> = place.path.split(|byte| *byte == b'/').collect();
            self.tree()?.make_flat(ROOT, names[..names.len() - 1].iter().copied());
        }
        let from = place.at.map_or(Ok(ROOT), |id| self.opened(id).map(|open| open.inode))?;
        match self.tree()?.walk(from, place.path, follow, false, 0)? {
            Lookup::Inside(found) => Ok(found),
            Lookup::Broken { .. } | Lookup::Outside(_) => fail(libc::ENOENT),
        }
    }

    /// `stat`.
    pub fn status(&mut self, place: Place<'_>) -> Result<Status> {
        let found = self.walk(place, Follow::Always, false)?;
        let inode = self.existing(&found)?;
        self.status_of(inode)
    }

    /// `realpath`.
    pub fn absolute(&mut self, place: Place<'_>) -> Result<Vec<u8>> {
        let found = self.walk(place, Follow::Always, false)?;
        self.existing(&found)?;
        self.path_at(&found)
    }

    /// `open`.
    pub fn open(&mut self, place: Place<'_>, mode: Mode) -> Result<FileId> {
        let found = self.walk(place, Follow::Always, mode.creates)?;
        self.open_at(&found, mode, PRIVATE_FILE)
    }

    /// `mkdir`.
    pub fn make_directory(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, Follow::Never, true)?;
        self.make_at(&found, FileType::Directory, PRIVATE_DIRECTORY, &[]).map(drop)
    }

    /// `unlink`.
    pub fn remove_file(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, Follow::Never, false)?;
        self.remove_file_at(&found)
    }

    /// `rmdir`.
    pub fn remove_directory(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, Follow::Never, false)?;
        self.remove_directory_at(&found)
    }

    /// `renameat2`.
    pub fn rename(&mut self, from: Place<'_>, to: Place<'_>, replaces: bool) -> Result<()> {
        let from = self.walk(from, Follow::Never, false)?;
        let to = self.walk(to, Follow::Never, true)?;
        self.rename_at(&from, &to, replaces)
    }
}
