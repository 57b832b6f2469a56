//! Files and directories on the node's disk.

mod attributes;
mod changes;
mod content;
mod copy;
mod export;
mod fifos;
mod links;
mod lookup;
mod mapped;
mod masks;
mod mirror;
mod names;
mod open;
mod paths;
mod shared;
mod syncs;
mod touched;
mod tree;
mod watches;

use crate::state::{Errno, Result, State, fail};
#[cfg(target_os = "linux")]
pub(crate) use attributes::START_NANOS;
pub use copy::CopyFile;
pub use export::{Listed, list_disk};
use fifos::Fifo;
pub use lookup::{Follow, Location, Lookup};
use mirror::Mirror;
pub use misrule_abi::NewTime;
use misrule_abi::{Fd, Status};
pub use misrule_interpose::kernel::{memory_file, memory_files_at};
use misrule_world::{DiskError, DiskHandle, has_caught_panic};
use open::Open;
pub use open::{FileId, Lock, Mode};
pub use paths::Place;
pub use shared::Shared;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
pub use syncs::SyncId;
use syncs::Syncs;
pub use touched::{Mapper, Region};
use tree::Tree;
pub use tree::{Device, FileType, Inode};
pub use watches::Watched;
use watches::Watcher;

/// How many changes appear to succeed while a dead process [pretends](State::pretends).
const PRETENDED_MAX: u32 = 1_000;

/// Whether `stat` describes a directory.
pub fn is_directory(status: Status) -> bool {
    FileType::of(status.mode) == FileType::Directory
}

#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "each may hold with any other")]
pub(crate) struct Files {
    disk: DiskHandle,
    device: u32,
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only calls from libc read real files"))]
    pub(crate) shared: Arc<Shared>,
    tree: Option<Tree>,
    open: BTreeMap<FileId, Open>,
    mirrors: BTreeMap<Inode, Mirror>,
    /// The processes that can store to mapped files, by their IDs.
    mappers: BTreeMap<u32, Mapper>,
    /// The named pipes that are open.
    fifos: BTreeMap<Inode, Fifo>,
    /// The instances of inotify, by their first descriptors.
    pub(crate) watchers: BTreeMap<Fd, Watcher>,
    /// How many renames there were.
    renames: u32,
    /// Tells the node's time of day.
    calendar: Arc<dyn Fn() -> Duration + Send + Sync>,
    /// Decides the order in which programs see the entries of a directory.
    order: u64,
    count: u32,
    syncs: Syncs,
    has_failed: bool,
    /// Whether the last operation has failed, or the last one before a panic.
    has_just_failed: bool,
    has_written: bool,
    pub(crate) is_for_processes: bool,
    pretended: u32,
    /// The last path that was opened in this step and was not there.
    pub(crate) missing: Option<String>,
}

impl Files {
    pub(crate) fn new(disk: DiskHandle, shared: Arc<Shared>) -> Self {
        // All nodes of all worlds share their statics, and SQLite keeps its locks in one, by device and
        // inode. So each start of a node gets a device of its own. As on Linux, the number itself means
        // nothing.
        static DEVICES: AtomicU32 = AtomicU32::new(1);
        disk.keep_holes();
        Self {
            disk: disk.with_any_name(),
            device: DEVICES.fetch_add(1, Ordering::Relaxed),
            shared,
            tree: None,
            open: BTreeMap::new(),
            mirrors: BTreeMap::new(),
            mappers: BTreeMap::new(),
            fifos: BTreeMap::new(),
            watchers: BTreeMap::new(),
            renames: 0,
            calendar: Arc::new(|| Duration::ZERO),
            order: 0,
            count: 0,
            syncs: Syncs::default(),
            has_failed: false,
            has_just_failed: false,
            has_written: false,
            is_for_processes: false,
            pretended: 0,
            missing: None,
        }
    }
}

impl State {
    /// Declares that the node's code runs in other processes. They see the files as part of a whole machine,
    /// and bring their own clock.
    pub fn serve_processes(&mut self) {
        self.files.is_for_processes = true;
    }

    /// Gives the files of processes their times, from a clock that counts from 1970.
    pub fn set_calendar(&mut self, calendar: impl Fn() -> Duration + Send + Sync + 'static) {
        self.files.calendar = Arc::new(calendar);
    }

    /// Seeds the order of directories. As on ext4, each start of a node should use the same seed.
    pub fn set_directory_order(&mut self, seed: u64) {
        self.files.order = seed;
    }

    /// Whether a file operation has failed. A service is allowed to give up after that.
    pub fn has_disk_failed(&self) -> bool {
        self.files.has_failed
    }

    /// Whether the last file operation has failed. Those that follow a panic in its step do not count.
    pub fn has_disk_just_failed(&self) -> bool {
        self.files.has_just_failed
    }

    /// Whether the node has written to a file since it started.
    pub fn has_written(&self) -> bool {
        self.files.has_written
    }

    /// The last path that was opened in this step and was not there.
    pub fn missing_path(&self) -> Option<&str> {
        self.files.missing.as_deref()
    }

    fn on_disk<R>(&mut self, act: impl FnOnce(DiskHandle) -> std::result::Result<R, DiskError>) -> Result<R> {
        if self.is_dead {
            return fail(libc::EIO);
        }
        self.has_worked = true;
        let result = act(self.files.disk);
        if !(self.files.has_failed && has_caught_panic()) {
            self.files.has_just_failed = result.is_err();
        }
        result.map_err(|error| {
            self.is_dead = matches!(error, DiskError::Crashed | DiskError::OutsideStep(_));
            self.files.has_failed = true;
            Errno(if matches!(error, DiskError::NoSpace | DiskError::Short { .. }) {
                libc::ENOSPC
            } else {
                libc::EIO
            })
        })
    }

    /// Like `on_disk`, for an operation that changes the disk. See [`PRETENDED_MAX`].
    fn change(&mut self, act: impl FnOnce(DiskHandle) -> std::result::Result<(), DiskError>) -> Result<()> {
        let result = self.on_disk(act);
        self.files.pretended += u32::from(self.is_dead);
        if self.is_dead && self.pretends() && self.files.pretended <= PRETENDED_MAX { Ok(()) } else { result }
    }

    /// An error of a file in memory is the real machine's, and must not look like a fault of the node's disk.
    fn on_machine<R>(&mut self, result: std::io::Result<R>) -> Result<R> {
        result.map_err(|error| {
            self.shortage.get_or_insert_with(|| format!("cannot keep a mapped file in memory: {error}"));
            Errno(libc::ENOMEM)
        })
    }

    fn tree(&mut self) -> Result<&mut Tree> {
        if self.files.tree.is_none() {
            let mut tree = Tree::new();
            if self.files.is_for_processes {
                tree.mount_for_processes(self.date());
            }
            // Listing fails unless the node runs.
            let files = self.on_disk(|disk| disk.list(|_| {}).map(|()| disk.stored_files()))?;
            for name in tree.read(&files) {
                self.change(|disk| disk.remove(name))?;
            }
            self.files.tree = Some(tree);
        }
        self.files.tree.as_mut().ok_or(Errno(libc::EIO))
    }
}
