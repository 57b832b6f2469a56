//! Who watches which files, and the events that wait for them, as in `inotify(7)`. `changes.rs` says which
//! events a change causes.

use super::masks::{
    IN_ALL_EVENTS, IN_EXCL_UNLINK, IN_IGNORED, IN_MASK_ADD, IN_MASK_CREATE, IN_ONESHOT, IN_Q_OVERFLOW,
};
use super::tree::Inode;
use crate::state::{Errno, Result, State, fail};
use libc::EINVAL;
use misrule_abi::Fd;
use std::collections::{BTreeMap, VecDeque};

/// The default of `fs.inotify.max_queued_events`.
const EVENTS_MAX: usize = 16_384;
/// The size of an `inotify_event`. Its name is padded to a multiple of that.
const HEADER: usize = 16;

/// A file that can be watched.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Watched {
    /// One of the node's own.
    Own(Inode),
    /// Any other, by its path. No program can change it.
    Fixed(Vec<u8>),
}

/// What has happened to a watched file, or to a name in a watched directory.
#[derive(Clone, Copy, Default)]
pub(super) struct Change<'a> {
    pub(super) mask: u32,
    /// Pairs the two halves of a rename.
    pub(super) cookie: u32,
    pub(super) name: &'a [u8],
    /// Whether the file has lost that name, and is only still open.
    pub(super) is_unlinked: bool,
}

#[derive(Clone, Copy)]
struct Watch {
    number: i32,
    mask: u32,
}

#[derive(Clone, PartialEq, Eq)]
struct Event {
    watch: i32,
    mask: u32,
    cookie: u32,
    name: Vec<u8>,
}

impl Event {
    fn bytes(&self) -> Vec<u8> {
        let padded = if self.name.is_empty() { 0 } else { (self.name.len() + 1).next_multiple_of(HEADER) };
        let header = [self.watch.cast_unsigned(), self.mask, self.cookie, padded as u32];
        let mut bytes = [header.map(u32::to_ne_bytes).as_flattened(), &self.name].concat();
        bytes.resize(HEADER + padded, 0);
        bytes
    }
}

/// An instance of inotify.
#[derive(Clone, Default)]
pub(crate) struct Watcher {
    watches: BTreeMap<Watched, Watch>,
    last_number: i32,
    events: VecDeque<Event>,
}

impl Watcher {
    #[cfg(target_os = "linux")]
    pub(crate) fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    fn push(&mut self, event: Event) {
        let overflow = Event { watch: -1, mask: IN_Q_OVERFLOW, cookie: 0, name: Vec::new() };
        if self.events.len() >= EVENTS_MAX {
            if !self.events.iter().rev().any(|known| *known == overflow) {
                self.events.push_back(overflow);
            }
        } else if self.events.back() != Some(&event) {
            self.events.push_back(event);
        }
    }

    /// Returns whether there was such a watch.
    fn end_watch(&mut self, file: &Watched) -> bool {
        let Some(watch) = self.watches.remove(file) else { return false };
        self.push(Event { watch: watch.number, mask: IN_IGNORED, cookie: 0, name: Vec::new() });
        true
    }

    /// Returns whether it has asked for this change.
    fn take_change(&mut self, file: &Watched, change: Change<'_>) -> bool {
        let Some(&Watch { number, mask }) = self.watches.get(file) else { return false };
        if mask & change.mask & IN_ALL_EVENTS == 0 || change.is_unlinked && mask & IN_EXCL_UNLINK != 0 {
            return false;
        }
        self.push(Event {
            watch: number,
            mask: change.mask,
            cookie: change.cookie,
            name: change.name.into(),
        });
        if mask & IN_ONESHOT != 0 {
            self.end_watch(file);
        }
        true
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `inotify_init`.
    #[cfg(target_os = "linux")]
    pub fn new_watcher(&mut self) -> usize {
        let first = self.descriptors.next();
        self.files.watchers.insert(first, Watcher::default());
        self.descriptors.add_watcher(first)
    }

    fn watcher(&mut self, fd: Fd) -> Result<&mut Watcher> {
        self.files.watchers.get_mut(&fd).ok_or(Errno(EINVAL))
    }

    /// `inotify_add_watch`. Returns the number of the watch.
    pub fn add_watch(&mut self, fd: Fd, file: Watched, mask: u32) -> Result<i32> {
        let watcher = self.watcher(fd)?;
        match watcher.watches.get_mut(&file) {
            Some(_) if mask & IN_MASK_CREATE != 0 => fail(libc::EEXIST),
            Some(known) => {
                known.mask = if mask & IN_MASK_ADD == 0 { mask } else { known.mask | mask };
                Ok(known.number)
            }
            None => {
                watcher.last_number += 1;
                watcher.watches.insert(file, Watch { number: watcher.last_number, mask });
                Ok(watcher.last_number)
            }
        }
    }

    /// `inotify_rm_watch`.
    pub fn remove_watch(&mut self, fd: Fd, number: i32) -> Result<()> {
        let watcher = self.watcher(fd)?;
        let (file, _) = watcher.watches.iter().find(|(_, it)| it.number == number).ok_or(Errno(EINVAL))?;
        watcher.end_watch(&file.clone());
        #[cfg(target_os = "linux")]
        self.descriptors.watcher_changed(fd);
        Ok(())
    }

    /// `read`, of as many whole events as fit into `room` bytes.
    pub fn read_events(&mut self, fd: Fd, room: usize) -> Result<Vec<u8>> {
        let events = &mut self.watcher(fd)?.events;
        let mut bytes = Vec::new();
        while let Some(next) = events.front().map(Event::bytes).filter(|it| bytes.len() + it.len() <= room) {
            bytes.extend(next);
            events.pop_front();
        }
        match (bytes.is_empty(), events.is_empty()) {
            (false, _) => Ok(bytes),
            (true, true) => fail(libc::EAGAIN),
            (true, false) => fail(EINVAL),
        }
    }

    /// `FIONREAD`.
    pub fn size_of_events(&mut self, fd: Fd) -> Result<usize> {
        Ok(self.watcher(fd)?.events.iter().map(|event| event.bytes().len()).sum())
    }

    /// Calls `make`, which gives a fixed path a file of the node. Programs believe that file to be old, so
    /// they get no event, and their watches move to it.
    pub fn stand_in_for(&mut self, path: &[u8], make: impl FnOnce(&mut Self) -> Result<Inode>) -> Result<()> {
        let watchers = std::mem::take(&mut self.files.watchers);
        let made = make(self);
        self.files.watchers = watchers;
        let inode = made?;
        for watcher in self.files.watchers.values_mut() {
            let watch = watcher.watches.remove(&Watched::Fixed(path.into()));
            watcher.watches.extend(watch.map(|watch| (Watched::Own(inode), watch)));
        }
        Ok(())
    }

    #[cfg_attr(not(target_os = "linux"), expect(unused_variables, reason = "only Linux has descriptors"))]
    fn tell_each(&mut self, mut tell: impl FnMut(&mut Watcher) -> bool) {
        for (first, watcher) in &mut self.files.watchers {
            if tell(watcher) {
                #[cfg(target_os = "linux")]
                self.descriptors.watcher_changed(*first);
            }
        }
    }

    pub(super) fn tell_watchers(&mut self, inode: Inode, change: Change<'_>) {
        self.tell_each(|watcher| watcher.take_change(&Watched::Own(inode), change));
    }

    pub(super) fn end_watches(&mut self, inode: Inode) {
        self.tell_each(|watcher| watcher.end_watch(&Watched::Own(inode)));
    }

    pub(super) fn is_watched(&self, inode: Inode) -> bool {
        self.files.watchers.values().any(|watcher| watcher.watches.contains_key(&Watched::Own(inode)))
    }

    pub(super) fn watched_inodes(&self) -> impl Iterator<Item = Inode> {
        let all = self.files.watchers.values().flat_map(|watcher| watcher.watches.keys());
        all.filter_map(|file| if let Watched::Own(inode) = file { Some(*inode) } else { None })
    }
}
