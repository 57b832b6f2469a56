//! Everything that a node's kernel knows. Each child module has one part of [`State`], and the methods that
//! work on it.

#[cfg(target_os = "linux")]
pub(crate) mod descriptors;
pub mod files;
pub mod net;
pub(crate) mod threads;

use crate::disorder::Disorder;
#[cfg(target_os = "linux")]
use descriptors::{Descriptors, Object};
use files::{Files, Shared};
use misrule_world::{DiskHandle, NodeId};
use net::{Network, SocketId};
use std::io;
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;
use threads::Threads;

/// An error number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Errno(pub i32);

impl Errno {
    /// `EAGAIN`.
    pub const WOULD_BLOCK: Self = Self(libc::EAGAIN);
}

impl From<Errno> for io::Error {
    fn from(error: Errno) -> Self {
        Self::from_raw_os_error(error.0)
    }
}

pub(crate) type Result<T> = std::result::Result<T, Errno>;

/// Fails with this error number.
pub(crate) fn fail<T>(number: i32) -> Result<T> {
    Err(Errno(number))
}

/// What a node starts with.
pub struct Setup {
    /// The node.
    pub me: NodeId,
    /// How many nodes there are.
    pub nodes: NodeId,
    /// Whether its writes, syncs and sends appear to succeed after its crash point. They have no effect
    /// either way.
    pub hides_crashes: bool,
    /// Its disk.
    pub disk: DiskHandle,
    /// The real files that it may read.
    pub shared: Arc<Shared>,
    /// Picks its first port for clients.
    pub seed: u32,
    /// Its clock.
    pub now: Duration,
}

/// The sockets, files and threads of a node. No method blocks: one that would fails with `EAGAIN`.
#[derive(Clone)]
pub struct State {
    pub(crate) me: NodeId,
    pub(crate) nodes: NodeId,
    pub(crate) hides_crashes: bool,
    pub(crate) now: Duration,
    /// The choices inside this step.
    pub disorder: Disorder,
    pub(crate) net: Network,
    pub(crate) files: Files,
    pub(crate) threads: Threads,
    #[cfg(target_os = "linux")]
    pub(crate) descriptors: Descriptors,
    /// Tasks to wake once the state is unlocked.
    pub(crate) wakes: Vec<Waker>,
    /// Whether the process is gone. Its code may still run, until its tasks are dropped and its threads have
    /// ended.
    pub(crate) is_dead: bool,
    /// Whether a file was used or bytes were sent since [`State::take_work`].
    pub(crate) has_worked: bool,
    pub(crate) refused: Option<String>,
    /// Describes a resource that the real machine could not give the node.
    pub(crate) shortage: Option<String>,
    /// The place and message of a panic inside a call.
    pub(crate) panic: Option<(String, String)>,
}

impl State {
    pub(crate) fn new(setup: Setup) -> Self {
        let Setup { me, nodes, hides_crashes, disk, shared, seed, now } = setup;
        Self {
            me,
            nodes,
            hides_crashes,
            now,
            disorder: Disorder::default(),
            net: Network::new(seed),
            files: Files::new(disk, shared),
            threads: Threads::default(),
            #[cfg(target_os = "linux")]
            descriptors: Descriptors::new(me, seed),
            wakes: Vec::new(),
            is_dead: false,
            has_worked: false,
            refused: None,
            shortage: None,
            panic: None,
        }
    }

    /// Notifies the tasks and epolls that wait for a socket.
    fn changed(&mut self, id: SocketId) {
        if let Some(wakers) = self.net.wakers(id) {
            self.wakes.append(wakers);
            #[cfg(target_os = "linux")]
            self.descriptors.changed(Object::Socket(id));
        }
    }

    /// Begins a step with this draw for its [`Disorder`].
    pub fn begin(&mut self, disorder: u32) {
        self.disorder = Disorder::new(disorder);
        self.files.missing = None;
    }

    /// How many nodes there are.
    pub fn nodes(&self) -> NodeId {
        self.nodes
    }

    /// The node's clock.
    pub fn now(&self) -> Duration {
        self.now
    }

    /// Moves the node's clock.
    pub fn set_now(&mut self, now: Duration) {
        if std::mem::replace(&mut self.now, now) != now {
            self.expire_connections();
            self.send_probes();
        }
    }

    /// The next time at which a thread or a connection stops waiting.
    pub fn deadline(&self) -> Option<Duration> {
        self.threads.deadline().into_iter().chain(self.net.deadline()).min()
    }

    /// Whether there are delayed bytes, datagrams or threads for [`catch_up`](Self::catch_up) to release.
    pub fn has_late(&self) -> bool {
        self.net.has_late() || self.threads.has_late()
    }

    /// Releases all delayed bytes, datagrams and threads.
    pub fn catch_up(&mut self) {
        self.deliver_late();
        self.threads.release_late();
    }

    /// Whether the runtime's own epoll has events for it.
    pub fn has_events(&mut self) -> bool {
        #[cfg(target_os = "linux")]
        return self.runtime_has_events();
        #[cfg(not(target_os = "linux"))]
        false
    }

    /// Whether the node has passed its crash point, or cannot go on for another reason.
    pub fn is_dead(&self) -> bool {
        self.is_dead
    }

    /// Whether the calls of a dead process appear to succeed, because an error would stop all nodes.
    ///
    /// While a thread unwinds, a panic of a destructor aborts the process, and so may one of a thread that
    /// the destructor joins. And a step cannot end while its main thread waits for a thread that has given
    /// up.
    pub(crate) fn pretends(&self) -> bool {
        let holds_up_step = self.threads.main_futex.is_some() && !self.threads.are_ending;
        self.hides_crashes || holds_up_step || self.threads.main_unwinds || std::thread::panicking()
    }

    /// Whether a file was used or bytes were sent since the last call.
    pub fn take_work(&mut self) -> bool {
        std::mem::take(&mut self.has_worked)
    }

    /// The first call that was not simulated, with its caller.
    pub fn refused(&self) -> Option<&str> {
        self.refused.as_deref()
    }

    /// Takes the description of a resource that the real machine could not give the node, such as a thread.
    /// Its consequences are not failures of the service.
    pub fn take_shortage(&mut self) -> Option<String> {
        self.shortage.take()
    }

    /// Takes the place and message of a panic inside a call, such as that of a step's budget.
    pub fn take_panic(&mut self) -> Option<(String, String)> {
        self.panic.take()
    }
}
