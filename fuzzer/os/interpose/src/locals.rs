//! Reads and addresses the thread-locals of other crates. Those of one executable lie at the same distances
//! in every thread.

use crate::memory::{Memory, WORD};
use std::cell::Cell;

/// How far from [`ANCHOR`] thread-locals are searched, in bytes.
const REACH: usize = 32 << 10;

thread_local! {
    static ANCHOR: Cell<u64> = const { Cell::new(0) };
}

fn anchor() -> usize {
    ANCHOR.with(|anchor| anchor.as_ptr().addr())
}

/// The words around this thread's thread-locals, each with its distance.
pub(crate) fn words(memory: &Memory) -> Vec<(isize, usize)> {
    let distances = (-REACH.cast_signed()..).step_by(WORD);
    distances.zip(memory.words(anchor() - REACH, 2 * REACH / WORD)).collect()
}

/// This thread's thread-local at a distance from [`words`].
pub(crate) fn at<T>(distance: isize) -> *mut T {
    std::ptr::with_exposed_provenance_mut(anchor().wrapping_add_signed(distance))
}
