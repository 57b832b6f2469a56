//! The events of `inotify(7)` that each change to a file causes, in the order of Linux.

use super::lookup::Location;
use super::masks::{
    IN_ATTRIB, IN_CLOSE_NOWRITE, IN_CLOSE_WRITE, IN_DELETE_SELF, IN_ISDIR, IN_MOVE_SELF, IN_MOVED_FROM,
    IN_MOVED_TO,
};
use super::open::FileId;
use super::tree::{Inode, Tree};
use super::watches::Change;
use crate::state::State;

/// The flag that the events of a directory have.
fn type_flag(tree: &Tree, inode: Inode) -> u32 {
    if tree.directory(inode).is_ok() { IN_ISDIR } else { 0 }
}

impl State {
    /// `None` if nobody watches any file, as in most nodes.
    fn watched_tree(&self) -> Option<&Tree> {
        self.files.tree.as_ref().filter(|_| !self.files.watchers.is_empty())
    }

    /// The directory and the name of a file that was found at `found`, and may have moved since. A directory
    /// that nobody watches may be left out.
    fn watched_name(&self, tree: &Tree, found: &Location, inode: Inode) -> Option<(Inode, Vec<u8>)> {
        let first = found.name().map(|name| (found.parent, name.to_vec()));
        let is_there = found.name().is_some_and(|name| tree.lookup(found.parent, name) == Some(inode));
        if is_there || tree.items[inode].links == 0 {
            return first;
        }
        let name_in = |parent| {
            let (name, _) = tree.directory(parent).ok()?.entries.iter().find(|(_, it)| **it == inode)?;
            Some((parent, name.clone()))
        };
        match tree.directory(inode) {
            Ok(directory) => Some(directory.parent).filter(|it| self.is_watched(*it)).and_then(name_in),
            Err(_) => self.watched_inodes().find_map(name_in),
        }
    }

    /// Reports an event to those who watch a file, or the directory in which it was found.
    pub fn report_at(&mut self, found: &Location, inode: Inode, mask: u32) {
        let Some(tree) = self.watched_tree() else { return };
        let is_unlinked = tree.items[inode].links == 0;
        let change = Change { mask: mask | type_flag(tree, inode), is_unlinked, ..Change::default() };
        if let Some((parent, name)) = self.watched_name(tree, found, inode) {
            self.tell_watchers(parent, Change { name: &name, ..change });
        }
        self.tell_watchers(inode, change);
    }

    /// Like [`report_at`](Self::report_at), for an open file.
    pub fn report(&mut self, id: FileId, mask: u32) {
        if let Some(open) = self.watched_tree().and_then(|_| self.files.open.get(&id)) {
            self.report_at(&open.origin.clone(), open.inode, mask);
        }
    }

    /// A program has closed its last descriptor of an open file. `O_PATH` causes no event.
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only Linux has descriptors"))]
    pub(crate) fn report_close(&mut self, id: FileId) {
        match self.mode(id).map(|mode| (mode.reads, mode.writes)) {
            Ok((_, true)) => self.report(id, IN_CLOSE_WRITE),
            Ok((true, _)) => self.report(id, IN_CLOSE_NOWRITE),
            _ => {}
        }
    }

    /// Tells a directory's watchers that a file has got or lost this name.
    pub(super) fn report_name(&mut self, at: &Location, inode: Inode, mask: u32, cookie: u32) {
        if let (Some(tree), Some(name)) = (self.watched_tree(), at.name()) {
            let mask = mask | type_flag(tree, inode);
            self.tell_watchers(at.parent, Change { mask, cookie, name, is_unlinked: false });
        }
    }

    /// The count of a file's links has changed. Its directories hear nothing of that.
    pub(super) fn report_links(&mut self, inode: Inode) {
        if let Some(tree) = self.watched_tree() {
            let mask = IN_ATTRIB | type_flag(tree, inode);
            self.tell_watchers(inode, Change { mask, ..Change::default() });
        }
    }

    /// Ends the watches of a file once it has no name, and nobody has it open.
    pub(super) fn report_if_gone(&mut self, inode: Inode) {
        if self.watched_tree().is_some_and(|tree| tree.items[inode].links + tree.items[inode].opens == 0) {
            self.tell_watchers(inode, Change { mask: IN_DELETE_SELF, ..Change::default() });
            self.end_watches(inode);
        }
    }

    pub(super) fn report_move(&mut self, inode: Inode, from: &Location, to: &Location, lost: Option<Inode>) {
        self.files.renames = self.files.renames.wrapping_add(1).max(1);
        self.report_name(from, inode, IN_MOVED_FROM, self.files.renames);
        self.report_name(to, inode, IN_MOVED_TO, self.files.renames);
        lost.inspect(|lost| self.report_links(*lost));
        self.tell_watchers(inode, Change { mask: IN_MOVE_SELF, ..Change::default() });
        lost.inspect(|lost| self.report_if_gone(*lost));
    }
}
