//! The part of the tracer's state that only a server has.

use super::debug::Core;
use super::effort::Effort;
use super::handler::{Shared, SyscallHandler};
use super::limits::Limits;
use super::namespace::{Life, Namespace};
use super::thread::Id;
use crate::step::Incidents;
use libc::c_int;
use rustix::process::Resource;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex};

/// The user and the group of a server.
pub(super) const NOBODY: u32 = 65_534;

/// The simulated machine on which a server runs.
#[derive(Debug)]
pub struct Node {
    /// Answers the program's calls.
    pub handler: Arc<Mutex<dyn SyscallHandler>>,
    /// The program joins these processes. The caller [removes](Namespace::remove) it after its end.
    pub namespace: Namespace,
    /// Gets the core file of the first process that crashes in a step.
    pub crashes: Option<Sender<io::Result<Core>>>,
}

/// `SIGKILL` does not tell who has sent it, so the tracer keeps track of those from inside the node.
#[derive(Clone, Debug, Default)]
pub(super) struct Kills {
    /// Whether one is being delivered.
    pub(super) is_under_way: bool,
    /// The processes that have asked Linux for one, from a timer or at the end of their parent.
    pub(super) arranged: BTreeSet<Id>,
}

#[derive(Clone, Debug)]
pub(super) struct Server {
    /// The ID of the first process.
    pub(super) program: Id,
    pub(super) namespace: Namespace,
    /// `None` while it decides on a call.
    pub(super) handler: Option<Shared>,
    /// The handler's count of changes when the tracer last checked it.
    pub(super) handler_changes: u64,
    /// The tracer's count of changes, as far as other programs know of them.
    pub(super) announced_changes: u64,
    /// Whether the real machine limits memory, so that allocations may fail.
    pub(super) watches_allocations: bool,
    pub(super) kills: Kills,
    /// Whether a thread has ever waited in `futex_waitv`. Until then, no wake looks for such waiters.
    pub(super) has_futex_vectors: bool,
    /// The signals that the program has queued itself, each with the sender that it has claimed.
    pub(super) queued: BTreeSet<(c_int, c_int)>,
    pub(super) effort: Effort,
    pub(super) incidents: Incidents,
    pub(super) crashes: Option<Sender<io::Result<Core>>>,
    /// The files in memory that it mapped when it was made as a copy, by their inode numbers.
    pub(super) memory_files: BTreeMap<u64, Arc<File>>,
}

impl Server {
    pub(super) fn new(node: Node, program: Id) -> Self {
        let limits = Limits::default();
        Self {
            program,
            namespace: node.namespace,
            handler: Some(node.handler),
            handler_changes: 0,
            announced_changes: 0,
            watches_allocations: limits.is_short_of(Resource::As) || limits.is_short_of(Resource::Data),
            kills: Kills::default(),
            has_futex_vectors: false,
            queued: BTreeSet::new(),
            effort: Effort::default(),
            incidents: Incidents::default(),
            crashes: node.crashes,
            memory_files: BTreeMap::new(),
        }
    }

    pub(super) fn move_to(&mut self, Node { handler, namespace, crashes }: Node) {
        self.handler = Some(handler);
        self.namespace = namespace;
        self.crashes = crashes;
    }

    /// A process has ended, with this status of `wait`.
    pub(super) fn ended(&mut self, process: Id, status: c_int) {
        let is_expected = self.kills.arranged.remove(&process) || self.kills.is_under_way;
        if libc::WIFSIGNALED(status) && libc::WTERMSIG(status) == libc::SIGKILL && !is_expected {
            self.incidents.outside_signal = Some(libc::SIGKILL);
        }
        self.namespace.update(process, |member| {
            member.life = Life::Zombie;
            member.threads.clear();
        });
    }
}
