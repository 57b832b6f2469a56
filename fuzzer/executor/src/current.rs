//! The running executor, which code under test finds through a thread-local.

use crate::blocked::Wait;
use crate::instant::Instant;
use crate::pending::Shared;
use crate::task::{Body, TaskId};
use std::cell::RefCell;
use std::sync::Arc;

/// The part of an executor that is in the thread-local while its code runs.
#[derive(Debug, Default)]
pub(crate) struct Current {
    pub(crate) shared: Arc<Shared>,
    /// Tasks that were spawned and are not known to the executor yet.
    pub(crate) spawned: Vec<Spawned>,
    /// The task that is being polled.
    pub(crate) task: Option<TaskId>,
    /// What the polled task waits for. Only the futures of this crate report that.
    pub(crate) waits: Vec<Wait>,
    /// Numbers the polls, so that a future can tell whether it noted its wait in the current one.
    pub(crate) poll: u64,
    /// The tasks are being dropped: nothing is spawned any more.
    pub(crate) closing: bool,
    /// The state of the generator behind [`random`].
    pub(crate) random: u64,
}

/// A task before its first poll.
pub(crate) struct Spawned {
    pub(crate) name: String,
    pub(crate) body: Body,
}

impl std::fmt::Debug for Spawned {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(&self.name)
    }
}

thread_local! {
    static CURRENT: RefCell<Option<Box<Current>>> = const { RefCell::new(None) };
}

/// Puts the executor's part back, also when the call unwinds.
struct Entered<'a> {
    slot: &'a mut Option<Box<Current>>,
}

impl Drop for Entered<'_> {
    fn drop(&mut self) {
        CURRENT.with(|current| std::mem::swap(&mut *current.borrow_mut(), self.slot));
    }
}

/// Runs `call` with `slot` as the current executor. Calls may nest, one executor inside another.
pub(crate) fn enter<R>(slot: &mut Option<Box<Current>>, call: impl FnOnce() -> R) -> R {
    CURRENT.with(|current| std::mem::swap(&mut *current.borrow_mut(), slot));
    let _entered = Entered { slot };
    call()
}

/// The current executor, if there is one. `call` must not run code of a target.
pub(crate) fn try_with<R>(call: impl FnOnce(&mut Current) -> R) -> Option<R> {
    CURRENT.with(|current| current.borrow_mut().as_mut().map(|current| call(current)))
}

/// Calls `call` with the current executor. Panics without one: such code has escaped the simulation, and its
/// author must know.
pub(crate) fn with<R>(what: &str, call: impl FnOnce(&mut Current) -> R) -> R {
    try_with(call).unwrap_or_else(|| {
        let thread = std::thread::current().name().unwrap_or("unnamed").to_owned();
        panic!("`{what}` was called outside an executor, on thread `{thread}`")
    })
}

/// The poll in which a future noted its wait, if it did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Noted(Option<u64>);

/// Notes what the polled task waits for.
pub(crate) fn note(wait: Wait) -> Noted {
    let poll = try_with(|current| {
        current.task?;
        current.waits.push(wait);
        Some(current.poll)
    });
    Noted(poll.flatten())
}

/// Takes back a wait that was noted in this poll. The task does not wait for a future that it has dropped.
pub(crate) fn forget(noted: Noted, is_it: impl Fn(&Wait) -> bool) {
    if noted.0.is_none() {
        return;
    }
    try_with(|current| {
        if noted.0 == Some(current.poll)
            && let Some(at) = current.waits.iter().rposition(is_it)
        {
            current.waits.remove(at);
        }
    });
}

impl Instant {
    /// The time of the running executor.
    ///
    /// # Panics
    /// Outside an executor.
    pub fn now() -> Self {
        with("now", |current| current.shared.now())
    }
}

/// A number that depends on the executor's seed and on how many were asked for before: `SplitMix64` (Steele,
/// Lea and Flood, *Fast splittable pseudorandom number generators*, figure 15).
///
/// # Panics
/// Outside an executor.
pub fn random() -> u64 {
    with("random", |current| {
        current.random = current.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = current.random;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    })
}
