//! File descriptors, and what they stand for.

mod epoll;

use crate::state::files::FileId;
use crate::state::net::SocketId;
use crate::state::{Errno, Result, State};
use epoll::Epoll;
use misrule_abi::{FIRST_FD, Fd};
use misrule_world::{NodeId, Rng};
use std::collections::BTreeMap;

/// Each node has its own range of descriptors, and each start begins elsewhere in it. So a stale descriptor
/// in a `static` is invalid.
const FDS_PER_NODE: Fd = 1 << 24;

/// What a descriptor stands for. Copies of a descriptor share it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Object {
    Socket(SocketId),
    File(FileId),
    /// An epoll, by its first descriptor.
    Epoll(Fd),
    /// An eventfd, by its first descriptor.
    Counter(Fd),
    /// An instance of inotify, by its first descriptor.
    Watcher(Fd),
    /// A device that the caller simulates, by its first descriptor.
    Device(Fd),
    /// `/dev/urandom`.
    Random,
}

#[derive(Clone)]
pub(crate) struct Description {
    descriptors: u32,
    pub(crate) is_nonblocking: bool,
}

#[derive(Clone)]
pub(crate) struct Descriptors {
    open: BTreeMap<Fd, Object>,
    descriptions: BTreeMap<Object, Description>,
    last: Fd,
    epolls: BTreeMap<Fd, Epoll>,
    pub(crate) counters: BTreeMap<Fd, u64>,
    /// What `poll` finds for each device.
    devices: BTreeMap<Fd, i16>,
    /// The first epoll is that of the node's runtime.
    pub(crate) of_runtime: Option<Fd>,
    pub(crate) random: Rng,
    /// The unfinished last line on standard output.
    output: Vec<u8>,
    /// How often an object has changed.
    changes: u64,
}

impl Descriptors {
    pub(crate) fn new(node: NodeId, seed: u32) -> Self {
        Self {
            open: BTreeMap::new(),
            descriptions: BTreeMap::new(),
            last: FIRST_FD + Fd::from(node) * FDS_PER_NODE + (seed >> 9).cast_signed(),
            epolls: BTreeMap::new(),
            counters: BTreeMap::new(),
            devices: BTreeMap::new(),
            of_runtime: None,
            random: Rng::new(seed.into()),
            output: Vec::new(),
            changes: 0,
        }
    }

    /// The number that the next descriptor gets. None is used twice.
    pub(crate) fn next(&self) -> Fd {
        self.last + 1
    }

    /// A new descriptor, or a copy of one.
    pub(crate) fn add(&mut self, object: Object, is_nonblocking: bool) -> usize {
        self.last += 1;
        self.open.insert(self.last, object);
        self.descriptions
            .entry(object)
            .or_insert(Description { descriptors: 0, is_nonblocking })
            .descriptors += 1;
        self.last.unsigned_abs() as usize
    }

    /// A new eventfd.
    pub(crate) fn add_counter(&mut self, count: u64, is_nonblocking: bool) -> usize {
        let first = self.next();
        self.counters.insert(first, count);
        self.add(Object::Counter(first), is_nonblocking)
    }

    /// A new epoll.
    pub(crate) fn add_epoll(&mut self) -> usize {
        let first = self.next();
        self.of_runtime.get_or_insert(first);
        self.epolls.insert(first, Epoll::default());
        self.add(Object::Epoll(first), false)
    }

    /// Takes bytes for standard output, and returns the lines that they complete.
    pub(crate) fn whole_lines(&mut self, bytes: &[u8]) -> String {
        let (ended, rest) =
            bytes.split_at(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1));
        let lines =
            if ended.is_empty() { Vec::new() } else { [&std::mem::take(&mut self.output), ended].concat() };
        self.output.extend(rest);
        String::from_utf8_lossy(&lines).into_owned()
    }

    #[cfg(target_os = "linux")]
    pub(crate) fn add_watcher(&mut self, first: Fd) -> usize {
        self.add(Object::Watcher(first), true)
    }

    pub(crate) fn watcher_changed(&mut self, first: Fd) {
        self.changed(Object::Watcher(first));
    }

    pub(crate) fn object(&self, fd: Fd) -> Result<Object> {
        self.open.get(&fd).copied().ok_or(Errno(libc::EBADF))
    }

    pub(crate) fn description(&mut self, fd: Fd) -> Result<&mut Description> {
        let object = self.object(fd)?;
        self.descriptions.get_mut(&object).ok_or(Errno(libc::EBADF))
    }
}

impl State {
    /// Grows whenever a descriptor may have become ready.
    pub fn changes(&self) -> u64 {
        self.descriptors.changes
    }

    /// Makes all calls that wait in the node try again.
    pub fn notify_all(&mut self) {
        self.descriptors.changes += 1;
    }

    /// A descriptor for a device that the caller simulates. The kernel only lets programs poll it.
    pub fn new_device(&mut self) -> usize {
        let first = self.descriptors.next();
        self.descriptors.devices.insert(first, 0);
        self.descriptors.add(Object::Device(first), true)
    }

    /// Something has happened to a device, for which `poll` now finds these events.
    pub fn set_device_events(&mut self, fd: Fd, events: i16) {
        self.descriptors.devices.entry(fd).and_modify(|known| *known = events);
        self.descriptors.changed(Object::Device(fd));
    }

    /// The socket behind a descriptor.
    pub fn socket_of(&self, fd: Fd) -> Option<SocketId> {
        if let Ok(Object::Socket(id)) = self.descriptors.object(fd) { Some(id) } else { None }
    }

    pub(crate) fn close(&mut self, fd: Fd) -> Result<()> {
        let table = &mut self.descriptors;
        let object = table.object(fd)?;
        let description = table.description(fd)?;
        description.descriptors -= 1;
        let is_last = description.descriptors == 0;
        table.open.remove(&fd);
        if is_last {
            table.descriptions.remove(&object);
            table.epolls.values_mut().for_each(|epoll| epoll.forget(object));
            match object {
                Object::Socket(id) => self.close_socket(id),
                Object::File(id) => {
                    self.report_close(id);
                    self.close_file(id);
                }
                Object::Watcher(first) => _ = self.files.watchers.remove(&first),
                Object::Epoll(first) => _ = table.epolls.remove(&first),
                Object::Counter(first) => _ = table.counters.remove(&first),
                Object::Device(first) => _ = table.devices.remove(&first),
                Object::Random => {}
            }
        }
        Ok(())
    }
}
