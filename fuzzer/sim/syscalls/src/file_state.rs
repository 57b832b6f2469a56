//! What the calls on files keep for one program.

use crate::host_tmp::HostTmp;
use crate::mapping_filter::Stops;
use libc::c_int;
use misrule_abi::Fd;
use misrule_kernel::files::{FileId, FileType, Inode, Mode};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The length of the largest file on ext4.
pub(crate) const LENGTH_MAX: u64 = (16 << 40) - 4_096;

/// A file of the node that the caller has open, as it is during one call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct OpenFile {
    pub(crate) fd: Fd,
    pub(crate) id: FileId,
    pub(crate) inode: Inode,
    pub(crate) file_type: FileType,
    pub(crate) mode: Mode,
    pub(crate) flags: c_int,
}

/// A context of `io_setup(2)`.
#[derive(Clone, Default)]
pub(crate) struct AioContext {
    /// Each is a `struct io_event`: the caller's own word, the address of the request, and two results.
    pub(crate) complete: VecDeque<[u64; 4]>,
}

/// What a new process takes over from its parent.
#[derive(Clone, Copy)]
pub(crate) struct Inherited {
    /// The working directory, if `chdir` has chosen one of the node's own. It stays that under any name.
    pub(crate) directory: Option<Inode>,
    pub(crate) umask: u32,
    pub(crate) nice: i32,
    /// The argument of `personality`.
    pub(crate) persona: u32,
    /// The session whose terminal it has given up, although it does not lead that session.
    pub(crate) left_terminal_of: Option<u32>,
    pub(crate) stops: Stops,
}

impl Default for Inherited {
    fn default() -> Self {
        Self {
            directory: None,
            umask: 0o022,
            nice: 0,
            persona: 0,
            left_terminal_of: None,
            stops: Stops::Never,
        }
    }
}

/// A call that holds something while it blocks.
#[derive(Clone, Copy)]
pub(crate) struct Waiting {
    pub(crate) process: u32,
    /// The end of a named pipe that it opens. Without one, it waits for a lock.
    pub(crate) fifo: Option<FileId>,
}

/// A transfer that has blocked after a part.
#[derive(Clone)]
pub(crate) struct Partial {
    /// Its retry has the same arguments, even after a signal.
    pub(crate) arguments: [u64; 6],
    pub(crate) done: usize,
}

#[derive(Clone, Default)]
pub(crate) struct FileState {
    /// By thread.
    pub(crate) waiting: BTreeMap<u32, Waiting>,
    /// By thread.
    pub(crate) partial: BTreeMap<u32, Partial>,
    /// The processes that have inherited mappings, and have made no call yet.
    pub(crate) unwatched: BTreeSet<u32>,
    pub(crate) host_tmp: HostTmp,
    /// By process and ID.
    pub(crate) contexts: BTreeMap<(u32, u64), AioContext>,
}
