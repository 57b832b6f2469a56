//! Hands the system calls of a node to a simulated kernel.

#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), path = "no_abandon.rs")]
mod abandon;
mod holes;
pub(crate) mod ids;
pub mod points;
pub(crate) mod threads;
#[cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod trap;
mod unwinding;

use crate::context::{CONTEXT, ThreadContext};
pub use abandon::{abandon, abandonable};
pub use holes::{next_data, punch_hole};
pub use ids::can_repeat_thread_ids;
use misrule_abi::{Call, Error};
pub use points::spins::watch as watch_for_spins;
use std::cell::Cell;
use std::ptr::NonNull;
use std::sync::Arc;
pub use threads::{Thread, suspend};
pub use unwinding::prepare_forgetting_panics;

/// Answers a node's calls on sockets, files and threads.
pub trait Kernel: Send + Sync {
    /// Answers one call. It may run other threads, or [`suspend`] this one.
    ///
    /// # Errors
    /// As the system call.
    fn call(&self, call: Call<'_>) -> Result<usize, Error>;

    /// Takes a thread that `pthread_create` has created, and that has not run yet.
    fn add_thread(&self, thread: Thread);

    /// The running thread has reached the point that [`points::stop_at`] has named.
    fn preempt(&self, may_switch: bool);

    /// The running thread has used up its time slice.
    fn end_slice(&self);

    /// The running thread spins in code without instrumentation. See [`watch_for_spins`].
    fn spins(&self);

    /// The node has made a call that is not simulated. The text names it and its caller.
    fn refuse(&self, text: String);

    /// Reports that the real machine is out of a resource that the node needs. The text names the cause.
    fn report_shortage(&self, what: String);

    /// A call has unwound, which a C function must not. It fails with `EIO` instead.
    fn unwound(&self);

    /// The node is about to end the process. If it has crashed, and its code `may_stay` here, this may never
    /// return.
    fn before_exit(&self, may_stay: bool);

    /// Runs a new thread of the node, from its start to its end.
    fn on_thread(self: Arc<Self>, run: &mut dyn FnMut());

    /// Exchanges the step's thread-locals with a set that the kernel holds. At a thread switch, the thread
    /// that stops calls this first, and then the thread that continues.
    fn swap_locals(&self);
}

thread_local! {
    /// It has no destructor, because `write` and `close` are called while thread-locals are dropped.
    static KERNEL: Cell<Option<NonNull<Arc<dyn Kernel>>>> = const { Cell::new(None) };
    /// How many mutexes of C code this thread holds.
    pub(crate) static C_MUTEXES: Cell<u32> = const { Cell::new(0) };
}

/// Whether this thread holds a `pthread_mutex_t`. Rust's own mutexes are not of that kind.
pub fn holds_c_mutex() -> bool {
    C_MUTEXES.get() > 0
}

/// A new real file that lives only in memory.
///
/// # Errors
/// Those of `memfd_create`.
pub fn memory_file() -> std::io::Result<std::fs::File> {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        use std::os::fd::FromRawFd;
        // SAFETY: the name ends with a null byte.
        let fd = crate::outside(|| unsafe { libc::memfd_create(c"mapped".as_ptr(), libc::MFD_CLOEXEC) });
        if fd < 0 {
            return Err(std::io::Error::last_os_error());
        }
        // SAFETY: the descriptor is new, so nothing else owns it.
        Ok(unsafe { std::fs::File::from_raw_fd(fd) })
    }
    #[cfg(not(all(target_os = "linux", target_env = "gnu")))]
    Err(std::io::ErrorKind::Unsupported.into())
}

/// The inode numbers of the [`memory_file`]s that have a shared mapping at any of these addresses. This reads
/// `maps`, a `/proc/PID/maps` file, since `munmap` and `mremap` do not pass through a node's kernel.
///
/// # Errors
/// If `/proc` cannot be read.
pub fn memory_files_at(maps: &str, addresses: &std::ops::Range<usize>) -> std::io::Result<Vec<u64>> {
    let maps = crate::outside(|| std::fs::read(maps))?;
    let inode = |line: &str| {
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        let [range, permissions, _, _, inode, "/memfd:mapped", ..] = fields[..] else { return None };
        let (start, end) = range.split_once('-')?;
        let start = usize::from_str_radix(start, 16).ok()?.max(addresses.start);
        let end = usize::from_str_radix(end, 16).ok()?.min(addresses.end);
        inode.parse().ok().filter(|_| start < end && permissions.ends_with('s'))
    };
    Ok(String::from_utf8_lossy(&maps).lines().filter_map(inode).collect())
}

/// Runs code whose calls go to `kernel` wherever it is [`inside`](crate::inside) a node.
pub fn with<R>(kernel: &Arc<dyn Kernel>, run: impl FnOnce() -> R) -> R {
    struct Restore(Option<NonNull<Arc<dyn Kernel>>>);
    impl Drop for Restore {
        fn drop(&mut self) {
            set(self.0);
        }
    }
    let _restore = Restore(KERNEL.get());
    set(Some(kernel.into()));
    run()
}

/// The kernel must stay where it is until another is set.
fn set(kernel: Option<NonNull<Arc<dyn Kernel>>>) {
    KERNEL.set(kernel);
    #[cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
    if crate::IS_ACTIVE {
        trap::set(kernel.is_some());
    }
}

/// Whether the running code belongs to a node that has a kernel.
pub(crate) fn is_present() -> bool {
    KERNEL.get().is_some() && CONTEXT.with(ThreadContext::is_inside)
}

/// Asks the kernel of the node whose code runs; `None` if there is none.
pub(crate) fn current<R>(ask: impl FnOnce(&Arc<dyn Kernel>) -> R) -> Option<R> {
    let kernel = KERNEL.get().filter(|_| is_present())?;
    // SAFETY: whoever has set the pointer keeps the kernel there: `with` further up this stack, or this
    // thread until it ends.
    Some(ask(unsafe { kernel.as_ref() }))
}
