//! A caller that stands in for a part of Linux, as for the sockets and files of a server.

use super::sys::Tid;
use libc::{c_int, c_long};
use std::fmt::Debug;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// It hears of each call before the tracer, except those on memory and signals. IDs are those that the program sees.
pub trait Host: Debug + Send {
    /// The tracer's thread calls this before and after each step, so that thread-locals can move there and back.
    fn swap_locals(&mut self);

    /// Decides on a call.
    ///
    /// # Errors
    /// Those of [`Stopped::make`].
    fn call(&mut self, call: &mut dyn Stopped) -> io::Result<Outcome>;

    /// Grows whenever something happens that a call may [wait](Outcome::Wait) for.
    fn changes(&self) -> u64;

    /// A process has started another.
    fn forked(&mut self, parent: u32, child: u32);

    /// A process has loaded a program, which closes some descriptors.
    fn loaded(&mut self, process: u32, memory: Memory);

    /// A process has ended, with this status of `wait`.
    fn ended(&mut self, process: u32, status: c_int);
}

pub(super) type Shared = Arc<Mutex<dyn Host>>;

pub(super) fn lock(host: &Shared) -> MutexGuard<'_, dyn Host + 'static> {
    host.lock().unwrap_or_else(PoisonError::into_inner)
}

/// What becomes of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It returns this.
    Return(i64),
    /// The same, and it has done nothing. A thread that goes on so is paused, and makes the call again later.
    InVain(i64),
    /// The host hears of it again after any change, and at this time.
    Wait(Option<Duration>, OnSignal),
    /// Linux takes it. It cannot wait, or end a wait.
    Pass,
    /// The tracer takes it.
    Usual,
    /// The step ends as [`CalledOff`](crate::End::CalledOff).
    Halt,
}

/// What a signal's handler does to a call that waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnSignal {
    /// It fails with `EINTR`.
    Fails,
    /// That depends on `SA_RESTART`.
    MayRestart,
    /// It is made again.
    Restarts,
}

/// A call, and who makes it.
#[derive(Clone, Copy, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub struct Asked {
    pub number: c_long,
    pub arguments: [u64; 6],
    pub thread: u32,
    pub process: u32,
    pub memory: Memory,
    pub now: Duration,
    /// If it has [waited](Outcome::Wait), since when.
    pub since: Option<Duration>,
    /// Grows whenever a real descriptor may have become ready.
    pub changes: u64,
}

/// A thread at the start of a call.
pub trait Stopped {
    /// That call.
    fn asked(&self) -> Asked;

    /// Makes a real call that cannot wait. After that, only the host can answer the thread's own.
    ///
    /// # Errors
    /// The thread is gone.
    fn make(&mut self, number: c_long, arguments: &[u64]) -> io::Result<i64>;

    /// A real descriptor may have become ready.
    fn stir(&mut self);

    /// Whether the tracer has rules of its own for the call.
    fn is_known(&self) -> bool;
}

/// The memory of a thread that is stopped.
#[derive(Clone, Copy, Debug)]
pub struct Memory(pub(super) Tid);

impl Memory {
    /// `None` if a byte cannot be read, as in all methods.
    pub fn bytes(self, address: u64, length: usize) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.0.read_into(address, &mut bytes).ok().map(|()| bytes)
    }

    /// A few bytes.
    pub fn array<const N: usize>(self, address: u64) -> Option<[u8; N]> {
        self.0.read(address).ok()
    }

    /// Up to a zero byte.
    pub fn text(self, address: u64) -> Option<Vec<u8>> {
        self.0.read_string(address)
    }

    /// Overwrites some.
    pub fn write(self, address: u64, bytes: &[u8]) -> Option<()> {
        self.0.write(address, bytes).ok()
    }

    /// Puts an argument for a call where the program has nothing, with a zero byte after it. Returns the address.
    pub fn put(self, bytes: &[u8]) -> Option<u64> {
        self.write(super::clock::SCRATCH, &[bytes, &[0]].concat()).map(|()| super::clock::SCRATCH)
    }

    /// Its entry with this name in the real `/proc`.
    pub fn entry(self, name: impl std::fmt::Display) -> String {
        format!("/proc/{}/{name}", self.0.0)
    }
}
