//! Runs each execution with empty thread-locals, on a new thread if this one has been used.

use crate::context::{CONTEXT, in_execution, outside};
use crate::{generators, record};
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, OnceLock, Weak};
use std::thread::{Builder, JoinHandle, current};

/// The stack size of a main thread.
pub(crate) const STACK: usize = 8 << 20;

thread_local! {
    /// Set on threads that [`lend`] has started.
    static THIS: RefCell<Weak<Parked>> = const { RefCell::new(Weak::new()) };
    /// The address in `THIS`, or 0. Cheap enough to read at every step.
    static ADDRESS: Cell<usize> = const { Cell::new(0) };
}

/// A thread that waits, once its execution is over, until this value is dropped.
struct Parked {
    release: Option<Sender<()>>,
    thread: OnceLock<JoinHandle<()>>,
}

impl Drop for Parked {
    fn drop(&mut self) {
        drop(self.release.take());
        // Its thread-locals may share an `Rc` with the caller, so their destructors must finish first.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// Keeps threads that [`lend`] has started alive, and with them their thread-locals. Declare it after the
/// values that it protects, so that it is dropped last.
#[derive(Default)]
pub struct KeepAlive(Vec<Arc<Parked>>);

impl KeepAlive {
    /// Adds the current thread, if [`lend`] has started it.
    #[inline]
    pub fn add_current(&mut self) {
        let address = ADDRESS.get();
        if address != 0 && self.0.last().is_none_or(|last| Arc::as_ptr(last).addr() != address) {
            self.add();
        }
    }

    /// A separate function, so that the check in `add_current` is inlined into each step.
    #[cold]
    fn add(&mut self) {
        self.0.extend(THIS.with_borrow(Weak::upgrade));
    }
}

/// Begins an execution: entropy depends on the seed of its schedule, and its clocks show the start.
pub fn seed(seed: u64) {
    CONTEXT.with(|here| here.begin(seed));
    generators::seed(seed);
}

/// Whether this thread has handed out deterministic entropy or time, which thread-locals may have cached.
pub fn has_answered() -> bool {
    CONTEXT.with(|here| here.answered.get()) || generators::are_used()
}

/// Ends the execution, after a panic too.
struct ExecutionGuard;
impl Drop for ExecutionGuard {
    fn drop(&mut self) {
        CONTEXT.with(|here| here.in_execution.set(false));
    }
}

/// Runs a whole execution, so that the same schedule leaves the same values in thread-locals.
///
/// `run` runs on this thread if the thread has never asked for entropy and no node on it has read a clock.
/// Otherwise it runs on a new thread. An execution inside another one is part of the outer one.
///
/// ```
/// assert_eq!(*misrule_interpose::execution(|| std::sync::Arc::new(7)), 7);
/// ```
///
/// Values that are tied to a thread can neither enter nor leave; [`lend`] takes those.
///
/// ```compile_fail,E0277
/// misrule_interpose::execution(|| std::rc::Rc::new(7));
/// ```
///
/// ```compile_fail,E0277
/// let shared = std::rc::Rc::new(7);
/// misrule_interpose::execution(|| *shared);
/// ```
///
/// # Panics
/// If `run` does, or if the system cannot start a thread.
pub fn execution<R: Send>(run: impl FnOnce() -> R + Send) -> R {
    // SAFETY: the closure and its result are `Send`, so neither is tied to a thread.
    unsafe { lend(run) }
}

/// Like [`execution`], for a closure and a result that are not `Send`.
///
/// The caller is blocked while `run` runs, so `Rc`, `Cell` and the like are never used by two threads at
/// once.
///
/// ```compile_fail,E0133
/// misrule_interpose::lend(|| std::rc::Rc::new(7));
/// ```
///
/// # Safety
/// `run` may be called on another thread, which ends when this call has returned and no [`KeepAlive`] holds
/// it.
///
/// - A value that `run` returns or stores, and that may point into thread-locals, must be dropped before that
///   thread ends. Call [`KeepAlive::add_current`] inside `run`, and keep the `KeepAlive` for as long as the
///   value.
/// - The memory safety of what `run` captures or returns must not depend on which thread uses it.
///
/// # Panics
/// If `run` does, or if the system cannot start a thread.
pub unsafe fn lend<R>(run: impl FnOnce() -> R) -> R {
    generators::install();
    if in_execution() {
        return run();
    }
    // A new thread costs as much as a short execution, so this one serves until its thread-locals are used.
    let is_used = CONTEXT.with(|here| here.is_used.get());
    if !(is_used && crate::IS_ACTIVE) {
        return here(run);
    }
    let inherited = CONTEXT.with(|here| here.seed.get());
    let mut recording = record::swap(None);
    let mut run = Some(run);
    let mut result = None;
    let mut job = || {
        seed(inherited);
        record::swap(recording.take());
        result = run.take().map(|run| catch_unwind(AssertUnwindSafe(|| here(run))));
        recording = record::swap(None);
    };
    // SAFETY: the caller vouches for `run` and its result. All else in `job` is `Send`.
    let thread = unsafe { on_new_thread(&mut job) };
    record::swap(recording);
    // A panic's payload is `Send`, and the caller keeps the thread alive for any other result that needs it.
    drop(thread);
    result.expect("the thread has run the job").unwrap_or_else(|panic| resume_unwind(panic))
}

/// Runs `run` on a new thread, outside of any node, and waits for it. `None` if it panics or no thread can
/// start.
///
/// Use it for one-time initialization: `run` leaves the thread-locals of executions untouched, and is outside
/// of any tokio runtime.
pub fn on_scratch_thread<R: Send + 'static>(run: fn() -> R) -> Option<R> {
    outside(|| Builder::new().spawn(run).ok()?.join().ok())
}

/// Runs an execution on this thread.
pub(crate) fn here<R>(run: impl FnOnce() -> R) -> R {
    CONTEXT.with(|here| here.in_execution.set(true));
    let _guard = ExecutionGuard;
    run()
}

/// The panic payload of an execution for which no thread could be started.
#[derive(Debug)]
pub struct NoThread(std::io::Error);

impl NoThread {
    /// How its message begins.
    pub const TEXT: &str = "cannot start a thread for an execution";
}

impl std::fmt::Display for NoThread {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", Self::TEXT, self.0)
    }
}

/// A pointer to a `&mut dyn FnMut()` on the stack of a blocked thread.
struct Job(*mut ());

// SAFETY: only `on_new_thread` makes one, and its caller vouches that the closure may run on another thread.
unsafe impl Send for Job {}

impl Job {
    /// # Safety
    /// The closure must be alive, and nobody else may use it until this returns.
    unsafe fn run(self) {
        // SAFETY: `on_new_thread` made the pointer from this type, and the caller vouches for the rest.
        unsafe { (*self.0.cast::<&mut dyn FnMut()>())() }
    }
}

/// Calls `job` on a new thread and waits until it has returned. The thread lives until the result is dropped.
///
/// # Safety
/// As for [`lend`].
unsafe fn on_new_thread(mut job: &mut dyn FnMut()) -> Arc<Parked> {
    let (release, released) = channel();
    let (running, finished) = channel::<()>();
    let parked = Arc::new(Parked { release: Some(release), thread: OnceLock::new() });
    let this = Arc::downgrade(&parked);
    let job = Job((&raw mut job).cast());
    // With the same name, a panic or a stack overflow prints the same on either thread.
    let name = current().name().unwrap_or("execution").to_owned();
    let thread = Builder::new().name(name).stack_size(STACK).spawn(move || {
        ADDRESS.set(this.as_ptr().addr());
        THIS.set(this);
        // SAFETY: the owner of the closure is blocked until `running` is dropped.
        unsafe { job.run() };
        drop(running);
        let _ = released.recv();
    });
    let thread = thread.unwrap_or_else(|error| std::panic::resume_unwind(Box::new(NoThread(error))));
    // Nothing is ever sent: the call returns when the sender is dropped.
    let _ = finished.recv();
    let _ = parked.thread.set(thread);
    parked
}
