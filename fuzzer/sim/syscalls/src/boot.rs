//! What a node knows of its programs from its boot to its next power loss.

use libc::c_int;
use misrule_abi::Fd;
use misrule_tracer::{Clock, Namespace};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, Weak};

/// What one program shows the others in `/proc`.
pub(crate) trait Program: Send {
    fn directory_of_process(&mut self, process: u32) -> PathBuf;

    /// What a descriptor's link says. `None` unless the descriptor is simulated.
    fn link_of_descriptor(&mut self, process: u32, number: c_int) -> Option<PathBuf>;
}

#[derive(Clone, Default)]
pub(crate) struct Boot {
    pub(crate) namespace: Namespace,
    /// Both are set when the first program starts.
    pub(crate) clock: Option<Clock>,
    pub(crate) id: u64,
    /// By the ID of the first process.
    pub(crate) programs: BTreeMap<u32, Weak<Mutex<dyn Program>>>,
    pub(crate) unix: UnixNames,
    /// The stand-ins that were sent over Unix sockets, by their real IDs.
    pub(crate) passed: BTreeMap<u32, Passed>,
    /// How many random UUIDs programs have read.
    pub(crate) uuids: u64,
    /// Whether a program has made the file [`OUTBOX`](crate::OUTBOX).
    pub(crate) has_outbox: bool,
}

/// What a stand-in stood for when it was last sent.
#[derive(Clone, Copy)]
pub(crate) struct Passed {
    pub(crate) program: Option<u32>,
    pub(crate) fd: Fd,
}

/// What a program connects to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum UnixName {
    File { device: u32, inode: u64 },
    Abstract(Vec<u8>),
}

#[derive(Clone)]
pub(crate) struct Binding {
    /// The address as `getsockname` returns it.
    pub(crate) address: Vec<u8>,
    pub(crate) program: u32,
    /// The type of the socket.
    pub(crate) kind: c_int,
}

/// Each name of the node stands for a real abstract name, which ends in a number.
#[derive(Clone)]
pub(crate) struct UnixNames {
    /// Keeps them apart from all other sockets on the real machine.
    pub(crate) prefix: String,
    pub(crate) numbers: BTreeMap<UnixName, u32>,
    pub(crate) bindings: BTreeMap<u32, Binding>,
}

pub(crate) fn new_socket_prefix() -> String {
    static NODES: AtomicU32 = AtomicU32::new(0);
    format!("\0misrule{:06x}{:08x}", std::process::id(), NODES.fetch_add(1, Ordering::Relaxed))
}

impl Default for UnixNames {
    fn default() -> Self {
        Self { prefix: new_socket_prefix(), numbers: BTreeMap::new(), bindings: BTreeMap::new() }
    }
}
