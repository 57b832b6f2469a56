//! Gives each start of a node its own global pool of rayon and its own budget of retries in the AWS SDK, as a
//! process has.
//!
//! Those crates keep them in statics, which hold the node's values while it runs. Other tests of the process
//! may use them outside of nodes, so they stay untouched until there is a sign that nodes do.

use super::statics::{self, Group};
use crate::outside;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The campaigns of one process take turns, since they share the statics.
static TURN: Mutex<()> = Mutex::new(());

thread_local! {
    static HAS_TURN: Cell<bool> = const { Cell::new(false) };
}

/// A node's values of those statics.
#[derive(Default)]
pub struct Globals {
    /// The bytes of each group: the node's, or while it runs, those of the process.
    others: Mutex<[Option<Vec<u8>>; 2]>,
    is_entered: AtomicBool,
}

/// While it lives, the statics are those of a node.
pub struct Entered<'a> {
    globals: &'a Globals,
    _turn: Option<Turn>,
}

fn groups() -> [&'static Group; 2] {
    [&statics::found().pool, &statics::found().budgets]
}

impl Globals {
    /// Gives nodes their own budgets from now on. Call it outside of nodes, if they may use the AWS SDK.
    pub fn separate_budgets() {
        // No other campaign may be inside a step.
        let _turn = take_turn();
        statics::found().budgets.is_separate.store(true, Relaxed);
    }

    /// Notes if the running node is in the middle of starting the pool. Call it whenever it starts a thread.
    pub fn notice_pool() {
        let pool = &statics::found().pool;
        if let [pointer, once] = &pool.statics[..] {
            pool.is_separate.fetch_or(pointer.is_initial() && !once.is_initial(), Relaxed);
        }
    }

    /// Call it before code of the node runs. `None` if the program has no such statics, or the node runs
    /// already.
    pub fn enter(&self) -> Option<Entered<'_>> {
        if groups().iter().all(|group| group.statics.is_empty()) || self.is_entered.swap(true, Relaxed) {
            return None;
        }
        let turn = take_turn();
        self.swap();
        Some(Entered { globals: self, _turn: turn })
    }

    /// Exchanges the statics with the other values. The first node to start the pool thus takes it along, and
    /// leaves the initial values.
    fn swap(&self) {
        let mut others = self.others.lock().unwrap_or_else(PoisonError::into_inner);
        for (group, bytes) in groups().into_iter().zip(&mut *others) {
            if group.is_separate.load(Relaxed) {
                group.swap(bytes.get_or_insert_with(|| group.initial()));
            }
        }
    }

    /// Tells the threads of the pool to end. Call it while the node is entered, once nothing uses the pool.
    /// Without the feature `rayon` it does nothing, and the threads wait forever.
    pub fn end_pool() {
        #[cfg(feature = "rayon")]
        if let [pointer, _] = &statics::found().pool.statics[..]
            && statics::found().pool.is_separate.load(Relaxed)
        {
            let mut bytes = [0; size_of::<usize>()];
            pointer.swap(&mut bytes);
            // SAFETY: the static holds an optional `Arc` of a registry, and a `ThreadPool` is such an `Arc`.
            // A program has only one release of rayon-core.
            drop(unsafe {
                std::mem::transmute::<[u8; size_of::<usize>()], Option<rayon_core::ThreadPool>>(bytes)
            });
        }
    }

    /// Whether the node that is entered has budgets. They leak, since we do not know their type.
    pub fn has_budgets() -> bool {
        let budgets = &statics::found().budgets;
        budgets.is_separate.load(Relaxed) && !budgets.statics.iter().all(statics::Static::is_initial)
    }
}

struct Turn(Option<MutexGuard<'static, ()>>);

impl Drop for Turn {
    fn drop(&mut self) {
        HAS_TURN.set(false);
        outside(|| drop(self.0.take()));
    }
}

/// `None` if this thread has the turn already.
fn take_turn() -> Option<Turn> {
    // The process for snapshots has one thread, and may have inherited the lock from another one.
    let needs_turn = !crate::snapshots::is_inside() && !HAS_TURN.replace(true);
    needs_turn.then(|| Turn(Some(outside(|| TURN.lock().unwrap_or_else(PoisonError::into_inner)))))
}

impl Drop for Entered<'_> {
    fn drop(&mut self) {
        Globals::notice_pool();
        self.globals.swap();
        self.globals.is_entered.store(false, Relaxed);
    }
}
