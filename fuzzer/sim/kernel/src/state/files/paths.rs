//! Calls that take a path.

use super::open::{FileId, Mode};
use super::tree::{Found, Inode, ROOT};
use crate::state::{Errno, Result, Rules, State, fail};
use libc::{EBUSY, EEXIST, EINVAL, EISDIR, ENOENT, ENOTDIR, ENOTEMPTY};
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
    /// Follows a path up to its last name. With `is_new` that name is about to be made.
    fn walk<'a>(&mut self, place: Place<'a>, is_new: bool) -> Result<Found<'a>> {
        if is_new && self.rules == Rules::V1 {
            let names: Vec<_> = place.path.split(|byte| *byte == b'/').collect();
            self.tree()?.make_flat(ROOT, names[..names.len() - 1].iter().copied());
        }
        let from = place.at.map_or(Ok(ROOT), |id| self.opened(id).map(|open| open.inode))?;
        self.tree()?.find(from, place.path)
    }

    fn find<'a>(&mut self, place: Place<'a>) -> Result<Found<'a>> {
        self.walk(place, false)?.checked()
    }

    fn existing(&mut self, found: &Found<'_>) -> Result<Inode> {
        let inode = found.inode.ok_or(Errno(ENOENT))?;
        if found.ends_in_slash {
            self.tree()?.directory(inode)?;
        }
        Ok(inode)
    }

    /// `stat`.
    pub fn status(&mut self, place: Place<'_>) -> Result<Status> {
        let found = self.find(place)?;
        let inode = self.existing(&found)?;
        self.status_of(inode)
    }

    /// `realpath`.
    pub fn absolute(&mut self, place: Place<'_>) -> Result<Vec<u8>> {
        let found = self.find(place)?;
        let inode = self.existing(&found)?;
        let tree = self.tree()?;
        Ok(match found.name {
            Some(name) => [&tree.path(found.parent)[..], b"/", name].concat(),
            None if inode == ROOT => b"/".to_vec(),
            None => tree.path(inode),
        })
    }

    /// `open`.
    pub fn open(&mut self, place: Place<'_>, mode: Mode) -> Result<FileId> {
        let found = self.walk(place, mode.creates)?.checked()?;
        let inode = match (found.inode, found.name) {
            (_, Some(_)) if mode.creates && found.ends_in_slash => return fail(EISDIR),
            (Some(_), _) if mode.creates && mode.is_exclusive => return fail(EEXIST),
            (None, Some(name)) if mode.creates => {
                let whole = self.tree()?.on_disk(found.parent, name, None);
                let file = self.on_disk(|disk| disk.create(&whole))?;
                self.tree()?.add(found.parent, name, Some(file), None)
            }
            _ => self.existing(&found)?,
        };
        let item = &self.tree()?.items[inode];
        match (item.directory.is_some(), item.file) {
            (true, _) if mode.writes || mode.creates || mode.truncates => return fail(EISDIR),
            (false, _) if mode.is_directory => return fail(ENOTDIR),
            (false, Some(file)) if mode.truncates => {
                self.change(|_| if file.is_empty()? { Ok(()) } else { file.set_len(0) })?;
                self.mirror_len(inode, 0)?;
            }
            _ => {}
        }
        self.open_inode(inode, mode)
    }

    /// `mkdir`.
    pub fn make_directory(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.walk(place, true)?.checked()?;
        let (None, Some(name)) = (found.inode, found.name) else { return fail(EEXIST) };
        let id = self.tree()?.new_id(found.parent, name);
        let whole = self.tree()?.on_disk(found.parent, name, Some(&id));
        let file =
            if self.rules == Rules::V1 { None } else { Some(self.on_disk(|disk| disk.create(&whole))?) };
        self.tree()?.add(found.parent, name, file, Some(id));
        Ok(())
    }

    /// `unlink`.
    pub fn remove_file(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.find(place)?;
        let inode = self.existing(&found)?;
        match found.name {
            Some(name) if self.tree()?.directory(inode).is_err() => self.remove(found.parent, name, inode),
            _ => fail(EISDIR),
        }
    }

    /// `rmdir`.
    pub fn remove_directory(&mut self, place: Place<'_>) -> Result<()> {
        let found = self.find(place)?;
        let inode = self.existing(&found)?;
        let last = place.path.rsplit(|byte| *byte == b'/').find(|name| !name.is_empty());
        match (found.name, last) {
            (Some(name), _) if self.tree()?.directory(inode)?.entries.is_empty() => {
                self.remove(found.parent, name, inode)
            }
            (None, Some(b".")) => fail(EINVAL),
            (None, None) => fail(EBUSY),
            _ => fail(ENOTEMPTY),
        }
    }

    fn remove(&mut self, parent: Inode, name: &[u8], inode: Inode) -> Result<()> {
        if let Some(whole) = self.name_on_disk(parent, name, inode)? {
            self.change(|disk| disk.remove(&whole))?;
        }
        self.tree()?.unlink(parent, name);
        Ok(())
    }

    /// What a file or directory would be called on the disk at this place; `None` if the disk does not have
    /// it.
    fn name_on_disk(&mut self, parent: Inode, name: &[u8], inode: Inode) -> Result<Option<String>> {
        let tree = self.tree()?;
        let id = tree.directory(inode).ok().map(|directory| directory.id.as_str());
        Ok(tree.items[inode].file.map(|_| tree.on_disk(parent, name, id)))
    }

    /// `renameat2`.
    pub fn rename(&mut self, from: Place<'_>, to: Place<'_>, replaces: bool) -> Result<()> {
        let from = self.walk(from, false)?;
        let to = self.walk(to, true)?;
        let (Some(old), Some(new)) = (from.name, to.name) else { return fail(EBUSY) };
        let inode = from.checked()?.inode.ok_or(Errno(ENOENT))?;
        let tree = self.tree()?;
        let is_directory = tree.directory(inode).is_ok();
        match to.checked()?.inode.map(|known| (known, tree.directory(known).ok())) {
            Some(_) if !replaces => return fail(EEXIST),
            _ if is_directory && tree.is_within(to.parent, inode) => return fail(EINVAL),
            Some((known, Some(_))) if tree.is_within(from.parent, known) => return fail(ENOTEMPTY),
            _ if !is_directory && (from.ends_in_slash || to.ends_in_slash) => return fail(ENOTDIR),
            Some((known, _)) if known == inode => return Ok(()),
            Some((_, None)) if is_directory => return fail(ENOTDIR),
            Some((_, Some(_))) if !is_directory => return fail(EISDIR),
            Some((_, Some(known))) if !known.entries.is_empty() => return fail(ENOTEMPTY),
            Some((known, Some(_))) => self.remove(to.parent, new, known)?,
            Some((_, None)) | None => {}
        }
        let names =
            self.name_on_disk(from.parent, old, inode)?.zip(self.name_on_disk(to.parent, new, inode)?);
        let (before, after) = names.ok_or(Errno(libc::EOPNOTSUPP))?;
        self.change(|disk| disk.rename(&before, &after))?;
        self.tree()?.unlink(from.parent, old);
        self.tree()?.link(to.parent, new, inode);
        Ok(())
    }
}
