//! The threads of a node. Each has its own stack and thread-locals, but only one runs at a time. They are
//! real threads, except in the snapshot process, where they are fibers.

use super::{Kernel, points};
use crate::context::{CONTEXT, ThreadContext, outside};
use crate::{generators, record};
use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Condvar, Mutex, PoisonError};

/// A thread of a node. It runs only inside [`Thread::resume`].
#[derive(Clone)]
pub struct Thread {
    pub(crate) id: usize,
    pub(crate) turn: Arc<Turn>,
}

/// Hands control back and forth between a thread and the thread that resumes it.
pub(crate) struct Turn {
    /// `None` for a real thread, which runs by itself once it has the turn.
    switches: Option<Switches>,
    state: Mutex<(Phase, Option<MovedLocals>)>,
    changed: Condvar,
    /// Whether the thread is to end at its next turn, wherever it waits.
    is_left_behind: AtomicBool,
}

/// The functions that switch to the fiber with a given id, and back.
#[derive(Clone, Copy)]
pub(crate) struct Switches {
    pub(crate) run: fn(usize),
    pub(crate) pause: unsafe fn(),
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    /// Not started, suspended or ended.
    #[default]
    Stopped,
    Runs,
}

/// This crate's thread-locals, while they are handed to the thread that runs next.
struct MovedLocals {
    here: ThreadContext,
    recording: Option<record::Recording>,
    maps: usize,
    points: points::Count,
}

impl MovedLocals {
    fn take(kernel: &dyn Kernel) -> Self {
        kernel.swap_locals();
        Self {
            here: CONTEXT.with(ThreadContext::clone),
            recording: record::swap(None),
            maps: generators::swap_maps(0),
            points: points::swap(points::Count::default()),
        }
    }

    fn put(self, kernel: &dyn Kernel) {
        CONTEXT.with(|here| here.swap(&self.here));
        record::swap(self.recording);
        generators::swap_maps(self.maps);
        points::swap(self.points);
        kernel.swap_locals();
    }
}

impl Turn {
    pub(crate) fn new(switches: Option<Switches>) -> Self {
        Self {
            switches,
            state: Mutex::default(),
            changed: Condvar::new(),
            is_left_behind: AtomicBool::new(false),
        }
    }

    fn give(&self, phase: Phase, carried: MovedLocals) {
        outside(|| {
            *self.state.lock().unwrap_or_else(PoisonError::into_inner) = (phase, Some(carried));
            if self.switches.is_none() {
                self.changed.notify_one();
            }
        });
    }

    /// Waits until `phase` is over, and continues where the other thread has stopped.
    fn continue_after(&self, phase: Phase, kernel: &dyn Kernel) {
        let carried = outside(|| {
            let state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
            let waited = self.changed.wait_while(state, |state| state.0 == phase);
            waited.unwrap_or_else(PoisonError::into_inner).1.take()
        });
        if let Some(carried) = carried {
            carried.put(kernel);
        }
    }

    /// The body of a new thread: waits for its first turn, and then calls `run`.
    pub(crate) fn thread_main(self: Arc<Self>, kernel: Arc<dyn Kernel>, run: &mut dyn FnMut()) {
        // Thread-locals are dropped in reverse order of their first use. So those of the step outlive `OWN`,
        // and the node's own are dropped before it, while the thread still has its turn and its kernel.
        self.continue_after(Phase::Stopped, &*kernel);
        OWN.set(Some(Own { turn: self, kernel: Arc::clone(&kernel) }));
        OWN.with_borrow(|own| super::set(own.as_ref().map(|own| (&own.kernel).into())));
        kernel.on_thread(run);
    }
}

/// A thread's own handle to its [`Turn`]. Dropping it, when the thread exits, hands control back.
struct Own {
    turn: Arc<Turn>,
    kernel: Arc<dyn Kernel>,
}

impl Drop for Own {
    fn drop(&mut self) {
        super::set(None);
        self.turn.give(Phase::Stopped, MovedLocals::take(&*self.kernel));
    }
}

thread_local! {
    static OWN: RefCell<Option<Own>> = const { RefCell::new(None) };
}

impl Thread {
    /// Its `pthread_t`.
    pub fn id(&self) -> usize {
        self.id
    }

    /// Runs the thread until it calls [`suspend`] or ends. Do not resume one that has ended.
    pub fn resume(&self, kernel: &dyn Kernel) {
        self.turn.give(Phase::Runs, MovedLocals::take(kernel));
        if let Some(Switches { run, .. }) = self.turn.switches {
            outside(|| run(self.id));
            // Fibers share what Linux knows of the thread.
            super::set(super::KERNEL.get());
        }
        self.turn.continue_after(Phase::Runs, kernel);
    }

    /// Gives up on a thread that waits forever. It runs no more code of its node, and keeps only the memory
    /// that it uses.
    pub fn leave_behind(self, kernel: &dyn Kernel) {
        if self.turn.switches.is_none() {
            self.turn.is_left_behind.store(true, Relaxed);
            self.resume(kernel);
        }
    }
}

/// Makes [`Thread::resume`] return, and blocks until this thread is resumed again. It does nothing on a
/// thread that no node has started.
pub fn suspend(kernel: &dyn Kernel) {
    if let Some(turn) = OWN.with_borrow(|own| own.as_ref().map(|own| Arc::clone(&own.turn))) {
        turn.give(Phase::Stopped, MovedLocals::take(kernel));
        if let Some(Switches { pause, .. }) = turn.switches {
            // SAFETY: this is the fiber that has the turn.
            unsafe { pause() };
        }
        turn.continue_after(Phase::Stopped, kernel);
        if turn.is_left_behind.load(Relaxed) {
            super::set(None);
            super::abandon::leave_thread(|| turn.give(Phase::Stopped, MovedLocals::take(kernel)));
        }
    }
}
