//! The parent's side: starts the child, sends it requests, and notices when it is gone.

mod child;
pub(crate) mod fibers;
mod heap;
mod images;
mod pages;
mod wire;
mod written;

pub use child::{heartbeat, is_inside};
pub(crate) use child::{refuse_thread, spare_stack};

use super::{Call, Handler, Image, ProcessError};
use std::io::{self, ErrorKind};
use std::os::unix::net::UnixStream;
use std::ptr::{self, NonNull};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{Sender, channel};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;
use wire::{Counters, Envelope, ExitReason, Frames};

/// How often the waiting parent checks on the child.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// After this many checks without a [`heartbeat`], the child has stalled.
const MISSED_CHECKS_MAX: u32 = 40;

/// The CPU time of all children so far, in nanoseconds.
static CPU_TIME: AtomicU64 = AtomicU64::new(0);

/// The CPU time that the children of this process have used, up to their last answers.
pub fn cpu_time() -> Duration {
    Duration::from_nanos(CPU_TIME.load(Relaxed))
}

/// A child that holds images. Dropping it ends the child.
pub struct Process {
    /// `None` once it has ended.
    child: Option<Child>,
    frames: Frames,
    shared: Shared,
    forgotten: Vec<Image>,
    /// The part of the child's CPU time that has been added to [`CPU_TIME`].
    counted: u64,
}

impl Process {
    /// Forks. The child calls `make`, and its result answers each request. It sees this process as it is now.
    ///
    /// # Errors
    /// The system has no thread, process or descriptor left.
    pub fn start<'a>(make: &(dyn Fn() -> Handler<'a> + Sync)) -> Result<Self, ProcessError> {
        let start = || {
            let (ours, theirs) = UnixStream::pair()?;
            ours.set_read_timeout(Some(CHECK_INTERVAL))?;
            let shared = Shared::new()?;
            let child = Child::fork(&theirs, shared.counters(), make)?;
            Ok(Self {
                child: Some(child),
                frames: Frames::new(ours),
                shared,
                forgotten: Vec::new(),
                counted: 0,
            })
        };
        start().map_err(|error: io::Error| ProcessError::System(error.to_string()))
    }

    /// Sends a request to the handler, and returns its answer. During a long wait, this calls `is_canceled`
    /// periodically, and stops if that returns true.
    ///
    /// # Errors
    /// The child has ended, or is ended now. All later calls fail too.
    pub fn call(
        &mut self,
        call: Call,
        request: &[u8],
        is_canceled: &dyn Fn() -> bool,
    ) -> Result<&[u8], ProcessError> {
        let envelope = Envelope { call, forgotten: std::mem::take(&mut self.forgotten), request };
        let waited = match self.frames.send(&envelope.encode()) {
            Ok(()) => self.wait(is_canceled),
            Err(_) => Err(self.end()),
        };
        let used = self.shared.counters().cpu_time.load(Relaxed);
        CPU_TIME.fetch_add(used.saturating_sub(std::mem::replace(&mut self.counted, used)), Relaxed);
        waited.map(|()| self.frames.received())
    }

    /// Drops an image, with the next call.
    pub fn forget(&mut self, image: Image) {
        self.forgotten.push(image);
    }

    /// The bytes of its images. The figure may lack the last one.
    pub fn bytes(&self) -> u64 {
        self.shared.counters().bytes.load(Relaxed)
    }

    fn wait(&mut self, is_canceled: &dyn Fn() -> bool) -> Result<(), ProcessError> {
        let mut heartbeats = self.shared.counters().heartbeats.load(Relaxed);
        let mut missed = 0;
        loop {
            match self.frames.receive().map_err(|error| error.kind()) {
                Ok(()) => return Ok(()),
                Err(ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
                Err(_) => return Err(self.end()),
            }
            let before = std::mem::replace(&mut heartbeats, self.shared.counters().heartbeats.load(Relaxed));
            missed = if before == heartbeats { missed + 1 } else { 0 };
            let cause = match missed {
                _ if is_canceled() => ProcessError::Canceled,
                MISSED_CHECKS_MAX.. => ProcessError::Stalled,
                _ => continue,
            };
            self.end();
            return Err(cause);
        }
    }

    /// Kills the child. If it had exited already, the result gives the reason.
    fn end(&mut self) -> ProcessError {
        match self.child.take().and_then(Child::end) {
            Some(ExitReason::Allocator) => ProcessError::Allocator,
            Some(ExitReason::Thread) => ProcessError::Thread,
            Some(ExitReason::Memory) => ProcessError::Memory,
            Some(ExitReason::System) => {
                ProcessError::System("it cannot map or list its memory; `--memory` may be too low".to_owned())
            }
            Some(ExitReason::Crashed) | None => ProcessError::Crashed,
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.end();
    }
}

struct Child {
    id: libc::pid_t,
    /// The thread that forked. It lives until `release` is dropped, since Linux kills the child when it ends.
    thread: JoinHandle<()>,
    release: Sender<()>,
}

/// A pointer to a `&dyn Fn` on the stack of a blocked thread.
struct Fork(*const ());

// SAFETY: the closure is `Sync`.
unsafe impl Send for Fork {}

impl Child {
    /// Forks on a new thread, so that the child starts with empty thread-locals.
    fn fork<'a>(
        socket: &UnixStream,
        counters: &Counters,
        make: &(dyn Fn() -> Handler<'a> + Sync),
    ) -> io::Result<Self> {
        type Forks<'f> = &'f (dyn Fn() -> io::Result<libc::pid_t> + Sync);
        let fork: Forks<'_> = &|| child::fork(socket, counters, make);
        let fork = Fork((&raw const fork).cast());
        let (report, reported) = channel();
        let (release, released) = channel::<()>();
        let thread = Builder::new().stack_size(crate::thread::STACK).spawn(move || {
            // Moves the wrapper here, and not only its field.
            let fork = fork;
            // SAFETY: the owner of the closure waits for the report. In the child, its stack stays for ever.
            let _ = report.send(unsafe { (*fork.0.cast::<Forks<'_>>())() });
            let _ = released.recv();
        })?;
        let id = reported.recv().map_err(io::Error::other)??;
        Ok(Self { id, thread, release })
    }

    fn end(self) -> Option<ExitReason> {
        let mut status = 0;
        // SAFETY: nobody has waited for the child, so the id is still its own.
        unsafe { libc::kill(self.id, libc::SIGKILL) };
        // SAFETY: the status is writable.
        while unsafe { libc::waitpid(self.id, &raw mut status, 0) } < 0
            && io::Error::last_os_error().kind() == ErrorKind::Interrupted
        {}
        drop(self.release);
        let _ = self.thread.join();
        libc::WIFEXITED(status).then(|| ExitReason::of(libc::WEXITSTATUS(status)))?
    }
}

/// Memory that parent and child share.
struct Shared(NonNull<Counters>);

impl Shared {
    fn new() -> io::Result<Self> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let flags = libc::MAP_SHARED | libc::MAP_ANONYMOUS;
        // SAFETY: a new mapping replaces nothing.
        let start = unsafe { libc::mmap(ptr::null_mut(), size_of::<Counters>(), access, flags, -1, 0) };
        let start = NonNull::new(start).filter(|start| start.as_ptr() != libc::MAP_FAILED);
        start.map(|start| Self(start.cast())).ok_or_else(io::Error::last_os_error)
    }

    fn counters(&self) -> &Counters {
        // SAFETY: it is mapped until `self` is dropped, and any bytes are valid counters.
        unsafe { self.0.as_ref() }
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        // SAFETY: no reference to it is left.
        unsafe { libc::munmap(self.0.as_ptr().cast(), size_of::<Counters>()) };
    }
}
