//! Syncs. A sync that a task or thread waits for takes a step of its own, so that the node may crash or do
//! other things first.

use super::Files;
use super::content::Content;
use super::names::{Entry, escape};
use super::open::{FileId, Open};
use super::tree::{Device, Inode, ROOT, TEMPORARY, VAR_TMP};
use crate::state::{Result, State};
use misrule_world::DiskError;
use std::collections::{BTreeMap, VecDeque};
use std::task::{Poll, Waker};

/// Identifies a requested sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SyncId(u32);

#[derive(Clone)]
struct PendingSync {
    ticket: SyncId,
    inode: Inode,
    with_metadata: bool,
    waker: Option<Waker>,
}

#[derive(Clone, Default)]
pub(super) struct Syncs {
    waiting: VecDeque<PendingSync>,
    done: BTreeMap<SyncId, Result<()>>,
    count: u32,
}

impl Files {
    pub(crate) fn is_synced(&self, ticket: SyncId) -> bool {
        self.syncs.done.contains_key(&ticket)
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `fsync` or `fdatasync`, at once.
    pub fn sync(&mut self, id: FileId, with_metadata: bool) -> Result<()> {
        let inode = self.opened(id)?.inode;
        self.sync_inode(inode, with_metadata)
    }

    /// Syncs the bytes of the last write, which had this offset and length.
    pub fn sync_written(&mut self, id: FileId, at: Option<u64>, count: u64) -> Result<()> {
        let Open { inode, mode, position, .. } = *self.opened(id)?;
        let Content::Disk(file) = self.content(inode)? else { return Ok(()) };
        let end =
            if mode.appends { self.status_of(inode)?.len } else { at.map_or(position, |at| at + count) };
        self.change(|_| file.sync_range(end - count..end))
    }

    /// Requests a sync, which a later [`sync_next`](Self::sync_next) performs.
    pub fn ask_for_sync(&mut self, id: FileId, with_metadata: bool) -> Result<SyncId> {
        let inode = self.opened(id)?.inode;
        let syncs = &mut self.files.syncs;
        syncs.count += 1;
        let ticket = SyncId(syncs.count);
        syncs.waiting.push_back(PendingSync { ticket, inode, with_metadata, waker: None });
        Ok(ticket)
    }

    /// Takes the result of a sync, or wakes a task when it is there.
    pub fn poll_sync(&mut self, ticket: SyncId, waker: &Waker) -> Poll<Result<()>> {
        let syncs = &mut self.files.syncs;
        if let Some(pending) = syncs.waiting.iter_mut().find(|pending| pending.ticket == ticket) {
            self.wakes.extend(pending.waker.replace(waker.clone()).filter(|old| !old.will_wake(waker)));
        }
        syncs.done.remove(&ticket).map_or(Poll::Pending, Poll::Ready)
    }

    /// `sync`.
    pub fn sync_all(&mut self) -> Result<()> {
        for inode in 0..self.tree()?.items.len() {
            let tree = self.tree()?;
            // The sync of `/tmp` covers `/var/tmp` too, and the other given directories have nothing on the
            // disk.
            if tree.items[inode].links > 0 && !(TEMPORARY + 1..tree.given).contains(&inode) {
                self.sync_inode(inode, true)?;
            }
        }
        Ok(())
    }

    /// Whether a sync waits for its step.
    pub fn has_syncs(&self) -> bool {
        !self.files.syncs.waiting.is_empty()
    }

    /// Does the sync that has waited the longest. Returns whether there was one.
    pub fn sync_next(&mut self) -> bool {
        let Some(pending) = self.files.syncs.waiting.pop_front() else { return false };
        let result = self.sync_inode(pending.inode, pending.with_metadata);
        self.files.syncs.done.insert(pending.ticket, result);
        self.wakes.extend(pending.waker);
        true
    }

    pub(super) fn sync_inode(&mut self, inode: Inode, with_metadata: bool) -> Result<()> {
        if self.tree()?.items[inode].device == Device::Memory {
            return Ok(());
        }
        self.write_back_before(inode)?;
        let tree = self.tree()?;
        let file = tree.items[inode].file;
        let id = tree.directory(inode).ok().map(|directory| directory.id.clone());
        let shown = if inode == ROOT { "/".to_owned() } else { escape(&tree.path(inode)) };
        self.change(|disk| {
            let synced = match (id, file) {
                (None, Some(file)) if with_metadata => file.sync_all(),
                (None, Some(file)) => file.sync_data_and_creation(),
                (Some(id), _) => disk.sync_names(&shown, file, |name| {
                    let parent = Entry::parse(name).parent;
                    parent == id || inode == TEMPORARY && parent == VAR_TMP
                }),
                (None, None) => disk.sync_dir(),
            };
            // The file was closed and removed meanwhile.
            if synced == Err(DiskError::NotFound) { Ok(()) } else { synced }
        })
    }
}
