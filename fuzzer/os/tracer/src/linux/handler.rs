//! Lets the tracer's user handle system calls in place of Linux, such as those on a server's sockets and
//! files.

use super::sys::Tid;
use libc::{c_int, c_long};
use std::fmt::Debug;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Sees each call before the tracer handles it, except calls on memory and signals. All IDs are the virtual
/// ones that the program sees.
pub trait SyscallHandler: Debug + Send {
    /// The tracer's thread calls this before and after each step, so that thread-locals can move there and
    /// back.
    fn swap_locals(&mut self);

    /// Decides on a call.
    ///
    /// # Errors
    /// Those of [`StoppedThread::make`].
    fn call(&mut self, call: &mut dyn StoppedThread) -> io::Result<Outcome>;

    /// Grows whenever something happens that a call may [wait](Outcome::Wait) for.
    fn changes(&self) -> u64;

    /// Whether a real descriptor only keeps a number for the handler, so that copies may share it.
    fn is_stand_in(&self, _process: u32, _number: c_int) -> bool {
        false
    }

    /// A signal ends a thread's [wait](Outcome::Wait). Returns the result of its call if that is complete
    /// already, so that the signal must not make it fail.
    fn interrupted(&mut self, _thread: u32, _memory: Memory) -> Option<i64> {
        None
    }

    /// A process has started another.
    fn forked(&mut self, parent: u32, child: u32);

    /// A process has loaded a program, which closes some descriptors.
    fn loaded(&mut self, process: u32, memory: Memory);

    /// A process has ended, with this status of `wait`.
    fn ended(&mut self, process: u32, status: c_int);
}

pub(super) type Shared = Arc<Mutex<dyn SyscallHandler>>;

pub(super) fn lock(handler: &Shared) -> MutexGuard<'_, dyn SyscallHandler + 'static> {
    handler.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A handler's decision on a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The call returns this value.
    Return(i64),
    /// The handler has [attempted](StoppedThread::attempt) the thread's call on a socket, with this
    /// result. If that is a count of bytes, and Linux would have waited for more, the tracer goes on.
    Attempted(u64),
    /// The call returns this value, and had no effect. A thread that keeps making such calls is paused, and
    /// retries later.
    NoProgress(i64),
    /// The call blocks. The handler sees it again after any change, and at the given time.
    Wait(Option<Duration>, OnSignal),
    /// Linux executes the call, which must neither block nor end another thread's wait.
    Pass,
    /// The tracer handles the call as it would without a handler.
    Unhandled,
    /// The step ends as [`Canceled`](crate::End::Canceled).
    Halt,
}

/// How a caught signal affects a blocked call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnSignal {
    /// It fails with `EINTR`.
    Fails,
    /// It restarts if the signal's action has `SA_RESTART`.
    MayRestart,
    /// It is made again.
    Restarts,
}

/// What the receiver of a signal learns of its cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reason {
    /// The caller has sent it as with `kill`.
    Kill,
    /// The caller has sent it as with `sigqueue`, with this value.
    Queue(u64),
    /// Something has happened to the receiver's descriptor with this number.
    Descriptor(c_int),
}

/// A call, and who makes it.
#[derive(Clone, Copy, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub struct Syscall {
    pub number: c_long,
    pub arguments: [u64; 6],
    pub thread: u32,
    pub process: u32,
    pub memory: Memory,
    pub now: Duration,
    /// When the call began to [wait](Outcome::Wait), if this is a retry.
    pub since: Option<Duration>,
    /// Grows whenever a real descriptor may have become ready.
    pub changes: u64,
}

/// A thread at the start of a call.
pub trait StoppedThread {
    /// The call that the thread is about to make.
    fn syscall(&self) -> Syscall;

    /// Makes a real call in the thread. It must not block. Afterward the handler must answer the thread's own
    /// call itself.
    ///
    /// # Errors
    /// The thread is gone.
    fn make(&mut self, number: c_long, arguments: &[u64]) -> io::Result<i64>;

    /// Like [`make`](Self::make), for a call that may block: then it has no effect, and this returns `None`.
    /// The handler must not have made another call before it.
    ///
    /// # Errors
    /// The thread is gone.
    fn attempt(&mut self, number: c_long, arguments: &[u64]) -> io::Result<Option<i64>>;

    /// Reports that a real descriptor may have become ready.
    fn notify_change(&mut self);

    /// Lets the call take this long on the program's clock. No other thread runs meanwhile.
    fn spend(&mut self, time: Duration);

    /// Sends the thread a signal, which it gets when its call returns.
    fn raise(&mut self, signal: c_int);

    /// Sends a signal to a process of the node. `SIGKILL`, and a signal to another program, arrive only once
    /// the caller's program is idle.
    ///
    /// # Errors
    /// The thread is gone.
    fn send(&mut self, process: u32, signal: c_int, reason: Reason) -> io::Result<()>;

    /// Changes an argument of the thread's call, which the handler must then [pass](Outcome::Pass).
    ///
    /// # Errors
    /// The thread is gone.
    fn replace_argument(&mut self, position: usize, value: u64) -> io::Result<()>;

    /// Whether a thread of the caller's program waits only for its turn.
    fn is_runnable(&self, thread: u32) -> bool;

    /// The mask of the cores on which a thread may run. One of another program has all.
    fn cores(&self, thread: u32) -> u8;

    /// Whether the tracer has rules of its own for the call.
    fn is_known(&self) -> bool;
}

/// The memory of a thread that is stopped.
#[derive(Clone, Copy, Debug)]
pub struct Memory(pub(super) Tid);

impl Memory {
    /// Reads `length` bytes. Like the other methods, it returns `None` if the memory is not accessible.
    pub fn bytes(self, address: u64, length: usize) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.0.read_into(address, &mut bytes).ok().map(|()| bytes)
    }

    /// Reads `N` bytes.
    pub fn array<const N: usize>(self, address: u64) -> Option<[u8; N]> {
        self.0.read(address).ok()
    }

    /// Reads a string up to its zero byte.
    pub fn text(self, address: u64) -> Option<Vec<u8>> {
        self.0.read_string(address)
    }

    /// Writes bytes at an address.
    pub fn write(self, address: u64, bytes: &[u8]) -> Option<()> {
        self.0.write(address, bytes).ok()
    }

    /// Copies an argument for a call to scratch memory, with a zero byte after it. Returns the address.
    pub fn put(self, bytes: &[u8]) -> Option<u64> {
        self.write(super::clock::SCRATCH, &[bytes, &[0]].concat()).map(|()| super::clock::SCRATCH)
    }

    /// The path of an entry in the thread's real `/proc` directory.
    pub fn entry(self, name: impl std::fmt::Display) -> String {
        format!("/proc/{}/{name}", self.0.0)
    }
}
