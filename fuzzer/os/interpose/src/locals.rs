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

/// A search for a counter among this thread's thread-locals, by the values that it takes.
pub(crate) struct CounterSearch {
    memory: Memory,
    distances: Vec<isize>,
}

impl CounterSearch {
    pub(crate) fn new() -> Option<Self> {
        let memory = Memory::open()?;
        let distances = words(&memory).into_iter().map(|(distance, _)| distance).collect();
        Some(Self { memory, distances })
    }

    /// Keeps the words that have this value now.
    pub(crate) fn observe(&mut self, value: usize) {
        let words = words(&self.memory);
        self.distances.retain(|distance| words.binary_search(&(*distance, value)).is_ok());
    }

    /// The distance of the counter. The search must be a local of the function that has the expected values,
    /// since copies of those are on the stack, which lies below the thread-locals.
    pub(crate) fn found(&self) -> Option<isize> {
        let stack = std::ptr::from_ref(self).addr();
        self.distances.last().copied().filter(|distance| at::<u8>(*distance).addr() > stack)
    }
}
