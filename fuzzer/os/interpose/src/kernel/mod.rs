//! Hands the system calls of a node to a simulated kernel.

mod call;
pub(crate) mod threads;

use crate::here::{HERE, Here};
pub use call::{
    Call, Error, Event, FIRST_FD, Fd, OnDescriptor, OnPath, OnSocket, OnThread, Place, Polled, Status,
};
use std::cell::Cell;
use std::ptr::NonNull;
use std::sync::Arc;
pub use threads::{Thread, suspend};

/// Answers a node's calls on sockets, files and threads.
pub trait Kernel: Send + Sync {
    /// Answers one call. It may run other threads, or [`suspend`] this one.
    ///
    /// # Errors
    /// As the system call.
    fn call(&self, call: Call<'_>) -> Result<usize, Error>;

    /// The node has made a call that is not simulated. The text names it and its caller.
    fn refuse(&self, text: String);

    /// A call has unwound, which a C function must not. It fails with `EIO` instead.
    fn unwound(&self);

    /// Runs a new thread of the node, from its start to its end.
    fn on_thread(self: Arc<Self>, run: &mut dyn FnMut());

    /// Exchanges thread-locals of the step with those that the kernel holds. Where threads take turns, the
    /// one that stops calls it, and then the one that continues.
    fn swap_locals(&self);
}

thread_local! {
    /// Without a destructor: `write` and `close` are called while thread-locals are dropped.
    static KERNEL: Cell<Option<NonNull<Arc<dyn Kernel>>>> = const { Cell::new(None) };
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
    crate::trap_raw_calls(kernel.is_some());
}

/// Whether code of a node runs that has a kernel.
pub(crate) fn is_present() -> bool {
    KERNEL.get().is_some() && HERE.with(Here::is_inside)
}

/// Asks the kernel of the node whose code runs; `None` if there is none.
pub(crate) fn current<R>(ask: impl FnOnce(&Arc<dyn Kernel>) -> R) -> Option<R> {
    let kernel = KERNEL.get().filter(|_| is_present())?;
    // SAFETY: whoever has set the pointer keeps the kernel there: `with` further up this stack, or this
    // thread until it ends.
    Some(ask(unsafe { kernel.as_ref() }))
}
