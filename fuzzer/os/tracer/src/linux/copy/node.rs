//! The real objects that the programs of a node may share.

use super::sockets::Sockets;
use rustix::fs::{
    MemfdFlags, SealFlags, SeekFrom, fcntl_add_seals, fcntl_get_seals, memfd_create, seek, sendfile,
};
use rustix::io::Errno;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Files in memory, by their inode numbers.
pub(super) type MemoryFiles = BTreeMap<u64, Arc<File>>;

/// A copy of a node in the making. What its programs share, their copies share too. Drop it before a copy
/// runs, because it keeps their sockets open.
#[derive(Clone, Debug)]
pub struct NodeCopy(Arc<Mutex<Shared>>);

#[derive(Debug, Default)]
pub(super) struct Shared {
    /// The complete copies, by the inode numbers of their originals.
    pub(super) files: MemoryFiles,
    /// The same for files that only mappings lead to.
    pub(super) unnamed: MemoryFiles,
    /// The parts of those that are copied: the inode number, the offset and the length.
    pub(super) filled: BTreeSet<[u64; 3]>,
    pub(super) sockets: Sockets,
    /// The size of the processes' own memory.
    pub(super) private_bytes: u64,
}

/// An empty file in memory. `shown` is the name of its original in `/proc`, by which a handler knows it.
pub(super) fn memory_file_like(shown: &str) -> io::Result<File> {
    let name = shown.trim_start_matches("/memfd:").trim_end_matches(" (deleted)");
    Ok(memfd_create(name, MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?.into())
}

impl Shared {
    pub(super) fn file(&mut self, original: &File) -> io::Result<Arc<File>> {
        let metadata = original.metadata()?;
        if let Some(copy) = self.files.get(&metadata.ino()) {
            return Ok(Arc::clone(copy));
        }
        let path = crate::linux::sys::own_path(original);
        let copy = memory_file_like(&fs::read_link(&path)?.to_string_lossy())?;
        copy.set_len(metadata.len())?;
        // Looking for holes moves the position, so this needs an open file of its own.
        copy_data(&File::open(path)?, &copy)?;
        // Sealing the mode of an executable file would also forbid writes.
        copy.set_permissions(metadata.permissions())?;
        // This seal would keep the copy's processes from mapping it as their originals have.
        let seals = fcntl_get_seals(original).unwrap_or(SealFlags::empty()) - SealFlags::FUTURE_WRITE;
        fcntl_add_seals(&copy, seals)?;
        Ok(Arc::clone(self.files.entry(metadata.ino()).or_insert(copy.into())))
    }
}

/// Holes stay holes.
fn copy_data(from: &File, to: &File) -> io::Result<()> {
    let mut at = 0;
    loop {
        at = match seek(from, SeekFrom::Data(at)) {
            Err(Errno::NXIO) => return Ok(()),
            start => start?,
        };
        let end = seek(from, SeekFrom::Hole(at))?;
        seek(to, SeekFrom::Start(at))?;
        while let left @ 1.. = (end - at) as usize {
            if sendfile(to, from, Some(&mut at), left)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
}

impl NodeCopy {
    /// Begins a copy.
    pub fn begin() -> Self {
        // Each copy takes a few descriptors, and many systems allow only 1,024 unless a program asks.
        let limit = getrlimit(Resource::Nofile);
        // If this is refused, a copy that runs out of descriptors reports it.
        _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
        Self(Arc::default())
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Shared> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Copies a file in memory. Programs that are copied later map the copy in its place.
    ///
    /// # Errors
    /// The machine is out of memory or descriptors.
    pub fn file(&self, original: &File) -> io::Result<Arc<File>> {
        self.lock().file(original)
    }

    /// The abstract names of the copied Unix sockets begin with these bytes, in place of as many others.
    pub fn set_socket_prefix(&self, prefix: &[u8]) {
        self.lock().sockets.prefix = prefix.to_vec();
    }

    /// The memory that the copy takes once it shares no page with its original.
    pub fn bytes(&self) -> u64 {
        let shared = self.lock();
        let files = shared.files.values().chain(shared.unnamed.values());
        let blocks: u64 = files.filter_map(|file| file.metadata().ok()).map(|file| file.blocks()).sum();
        shared.private_bytes + 512 * blocks
    }
}
