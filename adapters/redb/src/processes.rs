//! Processes that share the file: each is a backend with locks of its own, and can be killed.

use crate::backend::{Backend, Failure, MAGIC};
use crate::locks::{Bytes, Locks, Mode, bytes};
use misrule_goals::always;
use redb::{BackendError, StorageBackend};
use std::io;
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The bytes of the header, and of its lock (redb's `docs/design.md`).
const HEADER: Bytes = 0..=319;
/// The first of the bytes whose locks announce active transactions (there too).
const TRANSACTIONS: u64 = (1 << 62) + 1024;
/// The bit of the byte after [`MAGIC`] that hides the newest commit from readers until it is synced (there too).
const PRIMARY_UNFLUSHED: u8 = 8;

/// How far the newest commit is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Newest {
    Written,
    Synced,
    /// Also where that is not known, after a restart or a failed write.
    #[default]
    Published,
}

/// What the kernel knows of the processes.
#[derive(Debug, Default)]
struct Kernel {
    locks: Locks,
    newest: Newest,
    started: u32,
    /// So many more calls that change what is committed go through, and the next one kills its process.
    fuse: Option<u32>,
    victim: Option<u32>,
}

/// The processes of one machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct Processes(Arc<Mutex<Kernel>>);

impl Processes {
    fn kernel(&self) -> MutexGuard<'_, Kernel> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn start(&self, backend: Backend) -> Process {
        let mut kernel = self.kernel();
        kernel.started += 1;
        Process {
            backend,
            all: self.clone(),
            number: kernel.started,
            is_killed: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
        }
    }

    /// Counts writes of the header, syncs and resizes. Other writes go to pages that no commit names yet.
    pub(crate) fn kill_after(&self, calls: u32) {
        self.kernel().fuse = Some(calls);
    }

    /// The process that was killed since the last call of this.
    pub(crate) fn take_victim(&self) -> Option<u32> {
        self.kernel().victim.take()
    }

    pub(crate) fn hide_a_commit(&self) -> bool {
        self.kernel().newest != Newest::Published
    }

    pub(crate) fn pin_a_transaction(&self) -> bool {
        self.kernel().locks.any_from(TRANSACTIONS)
    }
}

/// A process as redb's storage. Once it is killed, its calls fail and do nothing, so that redb returns.
#[derive(Debug)]
pub(crate) struct Process {
    backend: Backend,
    all: Processes,
    number: u32,
    is_killed: AtomicBool,
    is_closed: AtomicBool,
}

impl Process {
    pub(crate) fn number(&self) -> u32 {
        self.number
    }

    /// Before each call.
    fn enter<F: From<io::Error>>(&self) -> Result<(), F> {
        always!("closed-file-is-left-alone", !self.is_closed.load(Ordering::Relaxed));
        if self.is_killed.load(Ordering::Relaxed) { Err(io::Error::other("killed").into()) } else { Ok(()) }
    }

    /// Before a call that [`Processes::kill_after`] counts.
    fn enter_or_die(&self) -> Result<(), Failure> {
        self.enter::<Failure>()?;
        let mut kernel = self.all.kernel();
        if kernel.fuse == Some(0) {
            kernel.victim = Some(self.number);
            kernel.locks.release_all(self.number);
            self.is_killed.store(true, Ordering::Relaxed);
        }
        kernel.fuse = kernel.fuse.and_then(|calls| calls.checked_sub(1));
        self.enter()
    }

    fn write_header(&self, data: &[u8]) -> Result<(), Failure> {
        // Calls of two processes never overlap here, so no reader would see half a header.
        always!("header-is-locked", self.all.kernel().locks.guard(self.number, &HEADER));
        self.enter_or_die()?;
        let hides = data.get(MAGIC.len()).is_some_and(|flags| flags & PRIMARY_UNFLUSHED != 0);
        let before = std::mem::take(&mut self.all.kernel().newest);
        // This write would show that commit, or replace the one that readers see. Few power losses come in time
        // to prove the harm.
        always!("commits-show-once-synced", before != Newest::Written);
        self.backend.write(0, data)?;
        if hides {
            self.all.kernel().newest = Newest::Written;
        }
        Ok(())
    }

    fn try_take(&self, bytes: Bytes, mode: Mode) -> Result<bool, BackendError> {
        self.enter::<BackendError>()?;
        Ok(self.all.kernel().locks.try_take(self.number, bytes, mode))
    }

    /// The client never asks for what must wait, and the other process is between two calls.
    fn take(&self, bytes: Bytes, mode: Mode) -> Result<(), BackendError> {
        let stuck = || BackendError::Other("waits for a lock that an idle process holds".into());
        self.try_take(bytes, mode)?.then_some(()).ok_or_else(stuck)
    }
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
        self.enter_or_die()?;
        self.backend.set_len(len)
    }

    fn sync_data(&self) -> Result<(), Failure> {
        self.enter_or_die()?;
        self.backend.sync_data()?;
        let mut kernel = self.all.kernel();
        if kernel.newest == Newest::Written {
            kernel.newest = Newest::Synced;
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), Failure> {
        self.enter::<Failure>()?;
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
