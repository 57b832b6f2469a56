//! Seeds the `select!` of the crate `futures`. Its generator is a thread-local that a `static` counter seeds,
//! so each execution would draw differently.

use super::layout::{Memory, WORD};
use crate::{IS_ACTIVE, on_scratch_thread, outside};
use futures_util::__private::async_await::shuffle;
use std::cell::Cell;
use std::sync::OnceLock;

/// How far from [`ANCHOR`] to search for the generator, in words.
const REACH: isize = 4_096;

thread_local! {
    /// The thread-locals of one executable lie at the same distances in every thread.
    static ANCHOR: Cell<u64> = const { Cell::new(0) };
}

fn draw() {
    shuffle(std::hint::black_box(&mut [0, 1]));
}

/// Seeds this thread's generator, if it can be found.
pub(super) fn seed(seed: u64) {
    static DISTANCE: OnceLock<Option<isize>> = OnceLock::new();
    let twice = || {
        on_scratch_thread(find)?
            .filter(|distance| IS_ACTIVE && on_scratch_thread(find) == Some(Some(*distance)))
    };
    if let Some(distance) = outside(|| *DISTANCE.get_or_init(twice)) {
        // The first draw initializes it.
        draw();
        let address = ANCHOR.with(|anchor| anchor.as_ptr().addr()).wrapping_add_signed(distance);
        // SAFETY: a `Cell<u64>` of this thread is there, which may hold anything but 0.
        unsafe { std::ptr::with_exposed_provenance_mut::<u64>(address).write_volatile(seed | 1) };
    }
}

/// The distance from [`ANCHOR`] to the nearest word that takes a step of xorshift at each draw.
fn find() -> Option<isize> {
    let next = |word: usize| {
        let word = word ^ word >> 12;
        let word = word ^ word << 25;
        word ^ word >> 27
    };
    let memory = Memory::open()?;
    let anchor = ANCHOR.with(|anchor| anchor.as_ptr().addr());
    let read = || memory.words(anchor - REACH.unsigned_abs() * WORD, 2 * REACH.unsigned_abs());
    draw();
    let before = read();
    draw();
    let words = (-REACH..).zip(before.into_iter().zip(read()));
    let moved = words.filter(|(_, (before, after))| *before != 0 && next(*before) == *after);
    moved.map(|(at, _)| at * WORD.cast_signed()).min_by_key(|distance| distance.abs())
}
