//! Files and directories on the node's disk. There are no links, owners, permissions or times.

mod mapped;
mod names;
mod open;
mod paths;
mod shared;
mod syncs;
mod tree;

use crate::state::{Errno, Result, Rules, State, fail};
use mapped::Mirror;
use misrule_abi::Status;
pub use misrule_interpose::kernel::{memory_file, memory_files_at};
use misrule_world::{DiskError, DiskHandle};
use open::Open;
pub use open::{FileId, Lock, Mode};
pub use paths::Place;
pub use shared::Shared;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
pub use syncs::SyncId;
use syncs::Syncs;
use tree::{Inode, Tree};

/// The types of `stat`, with the permissions that everything has.
const FILE: u32 = 0o100_644;
const DIRECTORY: u32 = 0o040_755;

/// How many changes appear to succeed once the process is dead. An error could make a destructor panic while
/// its thread unwinds.
const PRETENDED_MAX: u32 = 1_000;

/// Whether `stat` describes a directory.
pub fn is_directory(status: Status) -> bool {
    status.mode == DIRECTORY
}

pub(crate) struct Files {
    disk: DiskHandle,
    device: u32,
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only calls from libc read real files"))]
    pub(crate) shared: Arc<Shared>,
    tree: Option<Tree>,
    open: BTreeMap<FileId, Open>,
    mirrors: BTreeMap<Inode, Mirror>,
    count: u32,
    syncs: Syncs,
    has_failed: bool,
    has_written: bool,
    pub(crate) is_for_processes: bool,
    pretended: u32,
    /// The last path that was opened in this step and was not there.
    pub(crate) missing: Option<String>,
}

impl Files {
    pub(crate) fn new(disk: DiskHandle, shared: Arc<Shared>, rules: Rules) -> Self {
        // All nodes of all worlds share their statics, and SQLite keeps its locks in one, by device and
        // inode. So each start of a node gets a device of its own. As on Linux, the number itself means
        // nothing.
        static DEVICES: AtomicU32 = AtomicU32::new(1);
        Self {
            disk: disk.with_any_name(),
            device: if rules >= Rules::V3 { DEVICES.fetch_add(1, Ordering::Relaxed) } else { 0 },
            shared,
            tree: None,
            open: BTreeMap::new(),
            mirrors: BTreeMap::new(),
            count: 0,
            syncs: Syncs::default(),
            has_failed: false,
            has_written: false,
            is_for_processes: false,
            pretended: 0,
            missing: None,
        }
    }
}

impl State {
    /// Declares that the node's code runs in other processes. Their files may be large and sparse, and they
    /// cannot make a mapping writable later.
    pub fn serve_processes(&mut self) {
        self.files.is_for_processes = true;
        self.files.disk.keep_holes();
    }

    /// Whether a file operation has failed. A service is allowed to give up after that.
    pub fn has_disk_failed(&self) -> bool {
        self.files.has_failed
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
        act(self.files.disk).map_err(|error| {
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
        if self.is_dead && self.files.pretended <= PRETENDED_MAX { Ok(()) } else { result }
    }

    fn tree(&mut self) -> Result<&mut Tree> {
        if self.files.tree.is_none() {
            let files = self.on_disk(|disk| {
                let mut names = Vec::new();
                disk.list(|name| names.push(name.to_owned()))?;
                names
                    .into_iter()
                    .map(|name| disk.open(&name).map(|file| (name, file)))
                    .collect::<std::result::Result<Vec<_>, _>>()
            })?;
            let (tree, hidden) = Tree::read(&files, self.rules);
            for name in hidden {
                self.change(|disk| disk.remove(name))?;
            }
            self.files.tree = Some(tree);
        }
        self.files.tree.as_mut().ok_or(Errno(libc::EIO))
    }

    fn status_of(&mut self, inode: Inode) -> Result<Status> {
        let item = &self.tree()?.items[inode];
        let file = item.file.filter(|_| item.directory.is_none());
        let links = item.is_linked.into();
        let len = file.map_or(Ok(4096), |file| self.on_disk(|_| file.len()))?;
        Ok(Status {
            mode: if file.is_some() { FILE } else { DIRECTORY },
            len,
            device: self.files.device,
            inode: inode as u64 + 1,
            links,
        })
    }
}
