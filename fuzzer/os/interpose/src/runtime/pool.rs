//! Gives each start of a node its own global pool of rayon, as a process has.
//!
//! Rayon keeps that pool in two statics. While a node runs, they hold the node's values. Other tests of the
//! process may use the pool outside of nodes, so the statics stay untouched until a node starts it.

use super::statics::{self, Static, Value};
use crate::outside;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Whether a node has started the pool.
static IS_USED: AtomicBool = AtomicBool::new(false);

/// The campaigns of one process take turns, since they share the statics.
static TURN: Mutex<()> = Mutex::new(());

thread_local! {
    static HAS_TURN: Cell<bool> = const { Cell::new(false) };
}

/// A node's global pool.
#[derive(Default)]
pub struct GlobalPool {
    /// The node's values of the statics, once it has run. While it runs, those of the process.
    others: Mutex<Option<[Value; 2]>>,
    is_entered: AtomicBool,
}

/// While it lives, the statics are those of a node.
pub struct Entered<'a> {
    pool: &'a GlobalPool,
    turn: Option<MutexGuard<'static, ()>>,
}

impl GlobalPool {
    /// Call it before code of the node runs. `None` if the program has no such pool, or the node runs
    /// already.
    pub fn enter(&self) -> Option<Entered<'_>> {
        statics::found().pool.as_ref().filter(|_| !self.is_entered.swap(true, Relaxed))?;
        // The process for snapshots has one thread, and may have inherited the lock from another one.
        let needs_turn = !crate::snapshots::is_inside() && !HAS_TURN.replace(true);
        let turn = needs_turn.then(|| outside(|| TURN.lock().unwrap_or_else(PoisonError::into_inner)));
        self.swap();
        Some(Entered { pool: self, turn })
    }

    /// Exchanges the statics with the other values. The first node to start the pool thus takes it along, and
    /// leaves the initial values.
    fn swap(&self) {
        let Some(pool) = statics::found().pool.as_ref().filter(|_| IS_USED.load(Relaxed)) else { return };
        let mut others = self.others.lock().unwrap_or_else(PoisonError::into_inner);
        let values = others.replace(pool.each_ref().map(Static::get));
        let values = values.unwrap_or(pool.each_ref().map(|it| it.initial));
        pool.iter().zip(values).for_each(|(it, value)| it.set(value));
    }

    /// Tells the threads of the pool to end. Call it while the node is entered, once nothing uses the pool.
    /// Without the feature `rayon` it does nothing, and the threads wait forever.
    pub fn end(&self) {
        #[cfg(feature = "rayon")]
        if let Some([pointer, _]) = statics::found().pool.as_ref().filter(|_| IS_USED.load(Relaxed)) {
            let value = pointer.get();
            pointer.set(pointer.initial);
            // SAFETY: the static holds an optional `Arc` of a registry, and a `ThreadPool` is such an `Arc`.
            // A program has only one release of rayon-core.
            drop(unsafe { std::mem::transmute::<Value, Option<rayon_core::ThreadPool>>(value) });
        }
    }
}

impl Drop for Entered<'_> {
    fn drop(&mut self) {
        notice_start();
        self.pool.swap();
        self.pool.is_entered.store(false, Relaxed);
        if let Some(turn) = self.turn.take() {
            HAS_TURN.set(false);
            outside(|| drop(turn));
        }
    }
}

/// Notes if the running node is in the middle of starting the pool. Call it whenever a node starts a thread.
pub fn notice_start() {
    if let Some([pointer, once]) = &statics::found().pool {
        IS_USED.fetch_or(pointer.is_initial() && !once.is_initial(), Relaxed);
    }
}
