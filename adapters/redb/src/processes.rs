//! Processes that share the file: each is a backend with locks of its own, and can meet a [`ProcessFault`].

use crate::backend::{Backend, Failure, MAGIC};
use crate::locks::{Bytes, Locks, Mode, bytes};
use crate::options::{Options, Peer, Rare};
use misrule_goals::always;
use redb::{BackendError, StorageBackend};
use std::fmt;
use std::io;
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The bytes of the header, and of its lock (redb's `docs/design.md`).
const HEADER: Bytes = 0..=319;
/// The bytes whose locks say which processes have the file open, and how (redb's `docs/design.md`).
const PROTOCOL: Bytes = (1 << 62)..=(1 << 62) + 68;
/// The first of the bytes whose locks announce active transactions.
const TRANSACTIONS: u64 = (1 << 62) + 1024;
/// Bits of the byte after [`MAGIC`]. The second hides the newest commit from readers until it is synced.
const TWO_PHASE: u8 = 4;
const PRIMARY_UNFLUSHED: u8 = 8;

/// A fault that hits a process after a given number of calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProcessFault {
    /// The process dies. Its writes stay in the page cache, and its locks are released. Only header writes,
    /// syncs and resizes count as calls, since other writes go to pages that no commit refers to yet.
    Kill,
    /// One request for a lock fails, as with `ENOLCK`.
    NoLock,
}

impl fmt::Display for ProcessFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Kill => "is killed",
            Self::NoLock => "gets no lock",
        })
    }
}

/// How far the newest commit is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Newest {
    Written,
    Synced,
    /// Visible to readers. Also used if the stage is unknown, after a restart or a failed write.
    #[default]
    Published,
}

/// What the kernel knows of the processes.
#[derive(Debug, Default)]
struct Kernel {
    locks: Locks,
    newest: Newest,
    started: u32,
    /// The next fault, and how many calls succeed before it.
    countdown: Option<(ProcessFault, u32)>,
    /// The last fault that fired, and its process.
    victim: Option<(ProcessFault, u32)>,
}

impl Kernel {
    /// Counts a call that this fault can hit, and returns whether the fault fires now.
    fn fires(&mut self, fault: ProcessFault, process: u32) -> bool {
        let Some((_, calls)) = self.countdown.filter(|(armed, _)| *armed == fault) else { return false };
        self.countdown = calls.checked_sub(1).map(|calls| (fault, calls));
        if calls == 0 {
            self.victim = Some((fault, process));
        }
        calls == 0
    }
}

/// The processes of one machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct Processes(Arc<Mutex<Kernel>>);

impl Processes {
    fn kernel(&self) -> MutexGuard<'_, Kernel> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn start(&self, backend: Backend, options: Options) -> Process {
        let mut kernel = self.kernel();
        kernel.started += 1;
        Process {
            backend,
            all: self.clone(),
            number: kernel.started,
            options,
            is_spared: AtomicBool::new(false),
            is_killed: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
        }
    }

    /// The number of the process that was started last.
    pub(crate) fn last_started(&self) -> u32 {
        self.kernel().started
    }

    /// Arms a fault, in place of any that is still armed.
    pub(crate) fn arm(&self, fault: ProcessFault, calls: u32) {
        self.kernel().countdown = Some((fault, calls));
    }

    /// Takes the last fault that fired, and its process.
    pub(crate) fn take_victim(&self) -> Option<(ProcessFault, u32)> {
        self.kernel().victim.take()
    }

    pub(crate) fn has_victim(&self) -> bool {
        self.kernel().victim.is_some()
    }

    pub(crate) fn is_commit_hidden(&self) -> bool {
        self.kernel().newest != Newest::Published
    }

    pub(crate) fn is_transaction_pinned(&self) -> bool {
        self.kernel().locks.any_from(TRANSACTIONS)
    }

    /// Whether a new process would get none of these locks, whichever version of the protocol it speaks.
    pub(crate) fn is_protocol_locked(&self) -> bool {
        let kernel = self.kernel();
        PROTOCOL.into_iter().all(|byte| kernel.locks.conflict(0, &(byte..=byte), Mode::Shared))
    }
}

/// A process as redb's storage. Once it is killed, its calls fail and do nothing, so that redb returns.
#[derive(Debug)]
pub(crate) struct Process {
    backend: Backend,
    all: Processes,
    number: u32,
    options: Options,
    /// Whether the next sync is safe from a kill; see [`Rare::All`].
    is_spared: AtomicBool,
    is_killed: AtomicBool,
    is_closed: AtomicBool,
}

impl Process {
    pub(crate) fn number(&self) -> u32 {
        self.number
    }

    /// Fails if the process was killed. Each call begins with this.
    fn enter<F: From<io::Error>>(&self) -> Result<(), F> {
        always!("closed-file-is-left-alone", !self.is_closed.load(Ordering::Relaxed));
        if self.is_killed.load(Ordering::Relaxed) { Err(killed()) } else { Ok(()) }
    }

    /// Counts a call toward [`ProcessFault::Kill`], and kills the process if the fault fires.
    fn die_if_due(&self) -> Result<(), Failure> {
        let mut kernel = self.all.kernel();
        if !kernel.fires(ProcessFault::Kill, self.number) {
            return Ok(());
        }
        kernel.locks.release_all(self.number);
        self.is_killed.store(true, Ordering::Relaxed);
        Err(killed())
    }

    fn write_header(&self, data: &[u8]) -> Result<(), Failure> {
        self.die_if_due()?;
        let has = |bit| data.get(MAGIC.len()).is_some_and(|flags| flags & bit != 0);
        // Others trust a commit without verifying it, so its pages must be synced first.
        always!("commits-show-once-synced", !self.options.peer.shares() || has(TWO_PHASE));
        let before = std::mem::take(&mut self.all.kernel().newest);
        // If the newest commit is unsynced, this write would publish it, or replace the commit that readers
        // see. Few crashes would come in time to show the harm.
        always!("commits-show-once-synced", before != Newest::Written);
        self.backend.write(0, data)?;
        if has(PRIMARY_UNFLUSHED) {
            self.all.kernel().newest = Newest::Written;
        }
        Ok(())
    }

    fn try_take(&self, bytes: Bytes, mode: Mode) -> Result<bool, BackendError> {
        self.enter::<BackendError>()?;
        let mut kernel = self.all.kernel();
        if kernel.fires(ProcessFault::NoLock, self.number) {
            return Err(io::Error::other("no locks available").into());
        }
        Ok(kernel.locks.try_take(self.number, bytes, mode))
    }

    /// Takes a lock, and fails where it would block: the client makes no request that must wait, and the
    /// other process is between two calls.
    fn take(&self, bytes: Bytes, mode: Mode) -> Result<(), BackendError> {
        let stuck = || BackendError::Other("waits for a lock that an idle process holds".into());
        self.try_take(bytes, mode)?.then_some(()).ok_or_else(stuck)
    }
}

fn killed<F: From<io::Error>>() -> F {
    io::Error::other("killed").into()
}

impl StorageBackend for Process {
    fn len(&self) -> Result<u64, Failure> {
        self.enter::<Failure>()?;
        self.backend.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), Failure> {
        self.enter::<Failure>()?;
        self.backend.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), Failure> {
        self.enter::<Failure>()?;
        self.die_if_due()?;
        let Options { peer, rare, .. } = self.options;
        self.is_spared.store(peer == Peer::Writer && rare != Rare::All, Ordering::Relaxed);
        self.backend.set_len(len)
    }

    fn sync_data(&self) -> Result<(), Failure> {
        self.enter::<Failure>()?;
        if !self.is_spared.swap(false, Ordering::Relaxed) {
            self.die_if_due()?;
        }
        self.backend.sync_data()?;
        let mut kernel = self.all.kernel();
        if kernel.newest == Newest::Written {
            kernel.newest = Newest::Synced;
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), Failure> {
        self.enter::<Failure>()?;
        // Calls of two processes never overlap here, so no reader would see half a header.
        if HEADER.contains(&offset) {
            always!("header-is-locked", self.all.kernel().locks.guard(self.number, &HEADER));
        }
        if offset == 0 { self.write_header(data) } else { self.backend.write(offset, data) }
    }

    fn close(&self) -> Result<(), Failure> {
        let entered = self.enter();
        self.is_closed.store(true, Ordering::Relaxed);
        self.all.kernel().locks.release_all(self.number);
        entered
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.try_take(bytes(start, end), Mode::Exclusive)
    }

    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.try_take(bytes(start, end), Mode::Shared)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.take(bytes(start, end), Mode::Exclusive)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.take(bytes(start, end), Mode::Shared)
    }

    /// redb promises to release exactly the ranges that it has locked.
    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.enter::<BackendError>()?;
        let was_held = self.all.kernel().locks.release(self.number, &bytes(start, end));
        was_held
            .then_some(())
            .ok_or_else(|| BackendError::Other("releases a lock that it does not hold".into()))
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.enter::<BackendError>()?;
        Ok(self.all.kernel().locks.conflict(self.number, &bytes(start, end), Mode::Exclusive))
    }
}
