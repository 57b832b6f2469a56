//! Seeds the random generators that use more than the system's entropy: addresses, a process-wide counter or
//! a thread ID. Their crates have an API for seeding them.

use crate::context::{CONTEXT, with_scratch_entropy};
use ahash::random_state::{RandomSource, RandomState, set_random_source};
use std::cell::Cell;
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering};

thread_local! {
    /// How many hash maps of `ahash` this thread has made since it was seeded.
    static MAPS: Cell<usize> = const { Cell::new(0) };
    static SEED: Cell<u64> = const { Cell::new(0) };
}

/// Seeds each hash map of an execution with its serial number.
struct SerialSeeds;

impl RandomSource for SerialSeeds {
    fn gen_hasher_seed(&self) -> usize {
        static OTHERS: AtomicUsize = AtomicUsize::new(0);
        if CONTEXT.with(|here| here.in_execution.get() || here.is_inside()) {
            return MAPS.replace(MAPS.get() + 1);
        }
        // Other code in the process, such as a neighboring test, keeps getting an order that varies between
        // runs.
        OTHERS.fetch_add(1, Ordering::Relaxed).wrapping_add((&raw const OTHERS).addr())
    }
}

/// Replaces the source of `ahash`'s seeds, once per process.
pub(crate) fn install() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        // This fails if the process has made a map before.
        let _ = set_random_source(SerialSeeds);
        // Draws the keys that all its maps share.
        with_scratch_entropy(|| {
            RandomState::with_seed(0);
        });
    });
}

/// Seeds all generators of this thread.
pub(crate) fn seed(seed: u64) {
    MAPS.set(0);
    fastrand::seed(seed);
    SEED.set(fastrand::get_seed());
}

/// Replaces this thread's count of hash maps.
pub(crate) fn swap_maps(count: usize) -> usize {
    MAPS.replace(count)
}

/// Whether a generator of this thread was used since [`seed`].
pub(crate) fn are_used() -> bool {
    MAPS.get() != 0 || fastrand::get_seed() != SEED.get()
}
