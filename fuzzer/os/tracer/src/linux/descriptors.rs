//! What the tracer knows of a program's real descriptors.

use super::streams::{Stream, Streams};
use super::sys::Tid;
use super::thread::Id;
use rustix::fs::{FileType, makedev, stat};
use std::collections::BTreeMap;

/// What a descriptor stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum File {
    Own(Stream),
    Random,
    /// It never waits: a file, a directory, a device, or a descriptor that is not open.
    Plain,
    /// A pipe, a socket, an eventfd or the like.
    Channel,
}

/// One end of a `socketpair`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Socket {
    /// The inode of the first end.
    pub(super) pair: u64,
    pub(super) kind: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Descriptors {
    /// A cache, by thread and descriptor.
    kinds: BTreeMap<(Id, u32), File>,
    /// By inode.
    pub(super) sockets: BTreeMap<u64, Socket>,
}

impl Descriptors {
    pub(super) fn kind(&mut self, id: Id, tid: Tid, descriptor: u64, streams: &Streams) -> File {
        let key = (id, descriptor as u32);
        if let Some(known) = self.kinds.get(&key) {
            return *known;
        }
        let Ok(file) = stat(tid.path_of(descriptor)) else { return File::Plain };
        let random = makedev(1, 8);
        let urandom = makedev(1, 9);
        let kind = match (streams.which(&file), FileType::from_raw_mode(file.st_mode)) {
            (Some(stream), _) => File::Own(stream),
            (_, FileType::CharacterDevice) if [random, urandom].contains(&file.st_rdev) => File::Random,
            (_, FileType::CharacterDevice | FileType::BlockDevice | FileType::Directory) => File::Plain,
            // Some kernels show an eventfd as a file, but not on a disk.
            (_, FileType::RegularFile) if file.st_size > 0 || !is_anonymous(tid, descriptor) => File::Plain,
            _ => File::Channel,
        };
        self.kinds.insert(key, kind);
        kind
    }

    /// Any call that may close a descriptor must clear the cache.
    pub(super) fn forget_kinds(&mut self) {
        self.kinds.clear();
    }

    pub(super) fn forget_thread(&mut self, id: Id) {
        self.kinds.retain(|(thread, _), _| *thread != id);
    }
}

fn is_anonymous(tid: Tid, descriptor: u64) -> bool {
    std::fs::read_link(tid.path_of(descriptor)).is_ok_and(|name| name.is_relative())
}
