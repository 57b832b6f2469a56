//! A tokio runtime whose random generator can be seeded, and whose queues can be reordered.
//!
//! Tokio takes a seed only with `tokio_unstable`, and cannot reorder tasks, so this module writes to its
//! memory. It assumes no layout: `layout` locates the seed and the two queues by experiment, once per
//! process, and tests the result. If that fails, or if the release of tokio is one that we have not tested,
//! the runtime is an ordinary one.

mod futures;
mod globals;
mod in_place;
mod layout;
mod local;
mod release;
mod statics;

use crate::context::{CONTEXT, ThreadContext};
use layout::{Layout, Path};
use std::cell::Cell;
use std::collections::VecDeque;
use std::io;
use std::mem::MaybeUninit;
use std::ptr;
use tokio::runtime::Builder;

pub use globals::Globals;
pub use release::{untested_futures, untested_tokio};

/// An entry of the run queue: a pointer to the task.
type Task = [MaybeUninit<usize>; 1];
/// An entry of the blocking pool's queue: a pointer to the task, and a flag.
type Closure = [MaybeUninit<usize>; 2];

/// The addresses of a runtime's two queues, which do not move while it lives.
#[derive(Clone, Copy)]
struct Queues {
    tasks: usize,
    closures: usize,
}

thread_local! {
    /// The queues of the runtime that is in [`Runtime::block_on`].
    static RUNNING: Cell<Option<Queues>> = const { Cell::new(None) };
}

/// A runtime on the current thread.
pub struct Runtime {
    runtime: local::Local,
    queues: Option<Queues>,
}

/// Whether runtimes can be seeded and reordered. The first call runs a few trial runtimes on another thread.
pub fn is_controlled() -> bool {
    layout::found().is_some()
}

/// Runs the experiments for [`allow_block_in_place`], and looks for statics. Call it once, outside of nodes.
pub fn prepare() {
    in_place::prepare();
    statics::found();
}

/// Makes the seeds of the runtimes and pools that a node builds itself independent of earlier executions.
/// Call it at the start of a step.
pub fn reset_counters() {
    statics::found().counters.iter().for_each(statics::Static::reset);
}

/// Seeds a runtime that a node is about to build, if runtimes [are controlled](is_controlled).
pub fn seed_builder(builder: &mut Builder) {
    layout::found().inspect(|layout| layout.seed(builder, CONTEXT.with(ThreadContext::entropy)));
}

/// Lets tasks call `block_in_place` until the running [`Runtime::block_on`] returns, if the runtime
/// [is controlled](is_controlled).
pub fn allow_block_in_place() {
    if RUNNING.get().is_some() {
        in_place::allow();
    }
}

/// Whether a task on this thread has entered a runtime itself, as with `Handle::block_on`.
pub fn has_nested_runtime() -> bool {
    RUNNING.get().is_some() && in_place::has_entered_again()
}

/// Whether a task on this thread is inside `block_in_place`, and has entered no runtime there.
pub fn blocks_in_place() -> bool {
    RUNNING.get().is_some() && in_place::is_inside()
}

/// Seeds the generators that would look at this thread's id. Call it first on a new thread, once Rust has set
/// the thread up.
pub fn seed_thread() {
    let seed = CONTEXT.with(ThreadContext::entropy);
    fastrand::seed(seed);
    futures::seed(seed);
}

impl Runtime {
    /// Builds a runtime. `watch`, and the `select!` of tokio and of `futures`, draw from `seed`.
    ///
    /// # Errors
    /// Those of tokio's builder.
    pub fn new(builder: Builder, seed: u64) -> io::Result<Self> {
        futures::seed(seed);
        Self::with_layout(layout::found(), builder, seed)
    }

    fn with_layout(layout: Option<Layout>, mut builder: Builder, seed: u64) -> io::Result<Self> {
        layout.inspect(|layout| layout.seed(&mut builder, seed));
        let runtime = local::build(&mut builder)?;
        // SAFETY: this word of every runtime that is not running is a pointer.
        let address = |path: Path| unsafe {
            (&raw const runtime).byte_add(path.pointer).cast::<*const u8>().read().expose_provenance()
                + path.offset
        };
        let queues =
            layout.map(|layout| Queues { tasks: address(layout.tasks), closures: address(layout.closures) });
        Ok(Self { runtime, queues })
    }

    /// As in tokio. Meanwhile the functions of this module reorder this runtime's queues.
    pub fn block_on<F: Future>(&self, future: F) -> F::Output {
        struct Restore(Option<Queues>);
        impl Drop for Restore {
            fn drop(&mut self) {
                RUNNING.set(self.0);
            }
        }
        let _restore = Restore(RUNNING.replace(self.queues));
        self.runtime.block_on(future)
    }

    /// Drops all tasks, without waiting for the blocking pool.
    pub fn shutdown_background(self) {
        self.runtime.shutdown_background();
    }
}

/// Lets one of the tasks that are ready run next. `pick` gets their number, if there are several.
pub fn pick_task(pick: impl FnOnce(usize) -> usize) {
    if let Some(queues) = RUNNING.get() {
        // SAFETY: only this thread uses the run queue, and tokio calls no other code while it borrows it.
        unsafe { swap::<Task>(queues.tasks, 0, pick) };
    }
}

/// Shuffles the closures that wait for the blocking pool. `pick` gets a bound. It does nothing outside of
/// nodes with a [kernel](crate::kernel), where the threads of the pool run at the same time.
pub fn shuffle_closures(mut pick: impl FnMut(usize) -> usize) {
    if let Some(queues) = RUNNING.get().filter(|_| crate::kernel::is_present()) {
        let mut at = 0;
        // SAFETY: the node's other threads are suspended in system calls or before atomic operations, and
        // tokio makes neither while it changes the queue.
        while unsafe { swap::<Closure>(queues.closures, at, &mut pick) } {
            at += 1;
        }
    }
}

/// Swaps an entry with itself or a later one. Returns whether there is a later one.
///
/// # Safety
/// There must be a `VecDeque` of entries like `T` at the address, which nobody else uses meanwhile.
unsafe fn swap<T>(address: usize, at: usize, pick: impl FnOnce(usize) -> usize) -> bool {
    let queue = ptr::with_exposed_provenance_mut::<VecDeque<T>>(address);
    // SAFETY: as the caller says. No reference lives while `pick` runs.
    unsafe {
        let left = (*queue).len().saturating_sub(at);
        if left > 1 {
            let other = at + pick(left);
            (*queue).swap(at, other);
        }
        left > 1
    }
}
