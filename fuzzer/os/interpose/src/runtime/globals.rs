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

/// Once nodes have their own values, the campaigns of one process take turns.
static TURN: Mutex<()> = Mutex::new(());

thread_local! {
    static HAS_TURN: Cell<bool> = const { Cell::new(false) };
}

/// A node's values of those statics.
#[derive(Default)]
pub struct Globals {
    /// One for each of the [`groups`].
    slots: Mutex<[Slot; 2]>,
    is_entered: AtomicBool,
}

#[derive(Default)]
struct Slot {
    /// The node's bytes, or while it runs, those of the process. `None` stands for the initial ones.
    others: Option<Vec<u8>>,
    /// Whether the statics hold the node's bytes.
    is_in_place: bool,
}

impl Slot {
    fn swap(&mut self, group: &Group) {
        group.swap(self.others.get_or_insert_with(|| group.initial()));
        self.is_in_place = !self.is_in_place;
    }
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
    /// Gives nodes their own budgets from now on. Call it if they may use the AWS SDK.
    pub fn separate_budgets() {
        statics::found().budgets.is_separate.store(true, Relaxed);
    }

    /// Notes if the node is the first to start the pool. It then takes the pool along, and leaves the initial
    /// values. Call it whenever the node starts a thread.
    pub fn notice_pool(&self) {
        let pool = &statics::found().pool;
        if let [pointer, once] = &pool.statics[..]
            && pointer.is_initial()
            && !once.is_initial()
            && !pool.is_separate.swap(true, Relaxed)
        {
            self.slots()[0].is_in_place = true;
        }
    }

    /// Call it before code of the node runs. `None` if the program has no such statics, or the node runs
    /// already.
    pub fn enter(&self) -> Option<Entered<'_>> {
        if groups().iter().all(|group| group.statics.is_empty()) || self.is_entered.swap(true, Relaxed) {
            return None;
        }
        let are_separate = groups().map(|group| group.is_separate.load(Relaxed) && !group.statics.is_empty());
        let turn = are_separate.contains(&true).then(take_turn).flatten();
        for ((slot, group), is_separate) in self.slots().iter_mut().zip(groups()).zip(are_separate) {
            if is_separate {
                slot.swap(group);
            }
        }
        Some(Entered { globals: self, _turn: turn })
    }

    fn slots(&self) -> MutexGuard<'_, [Slot; 2]> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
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
        self.globals.notice_pool();
        for (slot, group) in
            self.globals.slots().iter_mut().zip(groups()).filter(|(slot, _)| slot.is_in_place)
        {
            slot.swap(group);
        }
        self.globals.is_entered.store(false, Relaxed);
    }
}
