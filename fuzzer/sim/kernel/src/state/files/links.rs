//! Makes, removes and moves the names of files. Each function checks its errors in the order of Linux.

use super::lookup::{Last, Location};
use super::masks::{IN_CREATE, IN_DELETE};
use super::tree::{Device, FileType, Inode, new_attributes};
use crate::state::{Errno, Result, State, fail};
use libc::{EBUSY, EEXIST, EINVAL, EISDIR, ENOENT, ENOTDIR, ENOTEMPTY, EXDEV, W_OK};
use misrule_interpose::kernel::memory_file;
use misrule_world::DiskHandle;
use std::sync::Arc;

const SET_GROUP_ID: u32 = 0o2000;

/// The name that a new file gets at this location.
fn free_name(found: &Location, is_directory: bool) -> Result<&[u8]> {
    let (None, Some(name)) = (found.checked()?, found.name()) else { return fail(EEXIST) };
    if found.ends_in_slash && !is_directory { fail(ENOENT) } else { Ok(name) }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `mkdir`, `mknod` and `symlink`. Only a symbolic link has a target.
    pub fn make_at(
        &mut self,
        found: &Location,
        file_type: FileType,
        permissions: u32,
        target: &[u8],
    ) -> Result<Inode> {
        debug_assert_eq!(target.is_empty(), file_type != FileType::Link);
        let is_directory = file_type == FileType::Directory;
        let name = free_name(found, is_directory)?;
        let tree = self.tree()?;
        tree.permit(found, found.parent, W_OK)?;
        let id = is_directory.then(|| tree.new_id(name));
        let whole = tree.on_disk(found.parent, name, id.as_deref());
        let parent = &tree.items[found.parent];
        let device = parent.device;
        let inherited = if is_directory { parent.attributes.mode & SET_GROUP_ID } else { 0 };
        let is_stored = device == Device::Disk;
        let file = is_stored.then(|| self.on_disk(|disk| disk.create(&whole))).transpose()?;
        let inode = self.tree()?.add_unnamed(file, id);
        self.initialize(inode, device, file_type, permissions | inherited, target)?;
        self.tree()?.link(found.parent, name, inode);
        self.report_name(found, inode, IN_CREATE, 0);
        self.mark_modified(found.parent).map(|()| inode)
    }

    /// Makes the file of `O_TMPFILE`, on the device of this directory.
    pub fn make_unnamed(&mut self, found: &Location, permissions: u32, is_linkable: bool) -> Result<Inode> {
        let directory = self.existing(found)?;
        let tree = self.tree()?;
        tree.directory(directory)?;
        tree.permit(found, directory, W_OK | libc::X_OK)?;
        let device = tree.items[directory].device;
        let file = (device == Device::Disk).then(|| self.on_disk(DiskHandle::create_unnamed)).transpose()?;
        let inode = self.tree()?.add_unnamed(file, None);
        self.tree()?.items[inode].is_linkable = is_linkable;
        self.initialize(inode, device, FileType::Regular, permissions, &[]).map(|()| inode)
    }

    /// Gives a new file its attributes.
    fn initialize(
        &mut self,
        inode: Inode,
        device: Device,
        file_type: FileType,
        permissions: u32,
        target: &[u8],
    ) -> Result<()> {
        let has_memory = device == Device::Memory && file_type == FileType::Regular;
        let memory = has_memory.then(|| self.on_machine(memory_file())).transpose()?;
        let date = self.date();
        let item = &mut self.tree()?.items[inode];
        item.attributes = new_attributes(item.attributes.number, file_type, permissions, date);
        item.device = device;
        item.memory = memory.map(Arc::new);
        item.target = target.to_vec();
        item.file.inspect(|file| file.initialize(item.attributes.clone(), target));
        Ok(())
    }

    /// `readlink`.
    pub fn link_target(&mut self, found: &Location) -> Result<Vec<u8>> {
        let inode = self.existing(found)?;
        let item = &self.tree()?.items[inode];
        if item.file_type() == FileType::Link { Ok(item.target.clone()) } else { fail(EINVAL) }
    }

    /// `link`.
    pub fn link_at(&mut self, inode: Inode, to: &Location) -> Result<()> {
        let name = free_name(to, false)?;
        self.check_device(inode, to.parent)?;
        let tree = self.tree()?;
        tree.permit(to, to.parent, W_OK)?;
        let item = &tree.items[inode];
        if item.directory.is_some() {
            return fail(libc::EPERM);
        }
        if item.links == 0 && !item.is_linkable {
            return fail(ENOENT);
        }
        if let Some(file) = item.file {
            let whole = tree.on_disk(to.parent, name, None);
            self.change(|_| file.link(&whole))?;
        }
        self.tree()?.link(to.parent, name, inode);
        self.report_links(inode);
        self.report_name(to, inode, IN_CREATE, 0);
        self.mark_changed(inode)?;
        self.mark_modified(to.parent)
    }

    fn check_device(&mut self, one: Inode, other: Inode) -> Result<()> {
        let items = &self.tree()?.items;
        if items[one].device == items[other].device { Ok(()) } else { fail(EXDEV) }
    }

    /// `unlink`.
    pub fn remove_file_at(&mut self, found: &Location) -> Result<()> {
        let inode = self.existing(found)?;
        let name = found.name().filter(|_| !found.ends_in_slash).ok_or(Errno(EISDIR))?;
        let tree = self.tree()?;
        tree.permit(found, found.parent, W_OK)?;
        if tree.directory(inode).is_ok() {
            return fail(EISDIR);
        }
        self.remove(found.parent, name, inode)?;
        self.report_links(inode);
        self.report_if_gone(inode);
        self.report_name(found, inode, IN_DELETE, 0);
        Ok(())
    }

    /// `rmdir`.
    pub fn remove_directory_at(&mut self, found: &Location) -> Result<()> {
        let inode = found.checked()?.ok_or(Errno(ENOENT))?;
        let name = match &found.last {
            Last::Name(name) => name,
            Last::Dot => return fail(EINVAL),
            Last::DotDot => return fail(ENOTEMPTY),
            Last::Nothing => return fail(EBUSY),
        };
        self.tree()?.permit(found, found.parent, W_OK)?;
        self.tree()?.directory(inode)?;
        self.remove(found.parent, name, inode)?;
        self.report_if_gone(inode);
        self.report_name(found, inode, IN_DELETE, 0);
        Ok(())
    }

    fn remove(&mut self, parent: Inode, name: &[u8], inode: Inode) -> Result<()> {
        let tree = self.tree()?;
        if inode < tree.given {
            return fail(EBUSY);
        }
        if tree.directory(inode).is_ok_and(|directory| !directory.entries.is_empty()) {
            return fail(ENOTEMPTY);
        }
        if let Some(whole) = self.name_on_disk(parent, name, inode)? {
            self.change(|disk| disk.remove(&whole))?;
        }
        self.tree()?.unlink(parent, name);
        self.mark_changed(inode)?;
        self.mark_modified(parent)
    }

    /// What a file or directory would be called on the disk at this place; `None` if the disk does not have
    /// it.
    fn name_on_disk(&mut self, parent: Inode, name: &[u8], inode: Inode) -> Result<Option<String>> {
        let tree = self.tree()?;
        let id = tree.directory(inode).ok().map(|directory| directory.id.as_str());
        Ok(tree.items[inode].file.map(|_| tree.on_disk(parent, name, id)))
    }

    /// Checks that a file may move, and returns its names on the disk before and after.
    fn plan_move(
        &mut self,
        inode: Inode,
        from: &Location,
        to: &Location,
    ) -> Result<Option<(String, String)>> {
        let tree = self.tree()?;
        let (Some(old), Some(new), false) = (from.name(), to.name(), inode < tree.given) else {
            return fail(EBUSY);
        };
        // The entry `..` of a directory changes.
        if tree.directory(inode).is_ok() && from.parent != to.parent {
            tree.permit(from, inode, W_OK)?;
        }
        Ok(self.name_on_disk(from.parent, old, inode)?.zip(self.name_on_disk(to.parent, new, inode)?))
    }

    fn mark_moved(&mut self, from: &Location, to: &Location) -> Result<()> {
        from.inode.into_iter().chain(to.inode).try_for_each(|inode| self.mark_changed(inode))?;
        self.mark_modified(from.parent)?;
        self.mark_modified(to.parent)
    }

    /// `renameat2`, with or without `RENAME_NOREPLACE`.
    pub fn rename_at(&mut self, from: &Location, to: &Location, replaces: bool) -> Result<()> {
        self.check_device(from.parent, to.parent)?;
        let old = from.name().ok_or(Errno(EBUSY))?;
        let new = to.name().ok_or(Errno(if to.is_for_program && !replaces { EEXIST } else { EBUSY }))?;
        let inode = from.checked()?.ok_or(Errno(ENOENT))?;
        let replaced = to.checked()?;
        let tree = self.tree()?;
        let is_directory = tree.directory(inode).is_ok();
        match replaced {
            Some(_) if !replaces => return fail(EEXIST),
            _ if tree.is_within(to.parent, inode) => return fail(EINVAL),
            Some(known) if tree.is_within(from.parent, known) => return fail(ENOTEMPTY),
            _ if !is_directory && (from.ends_in_slash || to.ends_in_slash) => return fail(ENOTDIR),
            Some(known) if known == inode => return Ok(()),
            _ => tree.permit(from, from.parent, W_OK).and(tree.permit(to, to.parent, W_OK))?,
        }
        if replaced.is_some_and(|known| tree.directory(known).is_ok() != is_directory) {
            return fail(if is_directory { ENOTDIR } else { EISDIR });
        }
        let names = self.plan_move(inode, from, to)?;
        if let Some(known) = replaced.filter(|_| is_directory) {
            self.remove(to.parent, new, known)?;
        }
        if let Some((before, after)) = names {
            self.change(|disk| disk.rename(&before, &after))?;
        }
        self.tree()?.link(to.parent, new, inode);
        self.tree()?.unlink(from.parent, old);
        self.report_move(inode, from, to, replaced);
        self.mark_moved(from, to)
    }

    /// `renameat2` with `RENAME_EXCHANGE`.
    pub fn exchange_at(&mut self, from: &Location, to: &Location) -> Result<()> {
        self.check_device(from.parent, to.parent)?;
        let (Some(old), Some(new)) = (from.name(), to.name()) else { return fail(EBUSY) };
        let one = self.existing(from)?;
        let other = self.existing(to)?;
        let tree = self.tree()?;
        if tree.is_within(to.parent, one) || tree.is_within(from.parent, other) {
            return fail(EINVAL);
        }
        if one == other {
            return Ok(());
        }
        tree.permit(from, from.parent, W_OK).and(tree.permit(to, to.parent, W_OK))?;
        if let (Some(there), Some(back)) = (self.plan_move(one, from, to)?, self.plan_move(other, to, from)?)
        {
            self.change(|disk| disk.exchange((&there.0, &there.1), (&back.0, &back.1)))?;
        }
        let tree = self.tree()?;
        // `other` must not be freed while it has no name.
        tree.items[other].opens += 1;
        tree.link(to.parent, new, one);
        tree.link(from.parent, old, other);
        tree.items[other].opens -= 1;
        self.report_move(one, from, to, None);
        self.report_move(other, to, from, None);
        self.mark_moved(from, to)
    }
}
