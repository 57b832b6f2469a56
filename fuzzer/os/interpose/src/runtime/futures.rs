//! Seeds the `select!` of the crate `futures`. Its generator is a thread-local that a `static` counter seeds,
//! so each execution would draw differently.

use super::untested_futures;
use crate::locals;
use crate::memory::Memory;
use crate::{IS_ACTIVE, on_scratch_thread, outside};
use futures_util::__private::async_await::shuffle;
use std::sync::OnceLock;

fn draw() {
    shuffle(std::hint::black_box(&mut [0, 1]));
}

/// Seeds this thread's generator, if it can be found.
pub(super) fn seed(seed: u64) {
    static DISTANCE: OnceLock<Option<isize>> = OnceLock::new();
    let twice = || {
        untested_futures().is_none().then_some(())?;
        on_scratch_thread(find)?
            .filter(|distance| IS_ACTIVE && on_scratch_thread(find) == Some(Some(*distance)))
    };
    if let Some(distance) = outside(|| *DISTANCE.get_or_init(twice)) {
        // The first draw initializes it.
        draw();
        // SAFETY: a `Cell<u64>` of this thread is there, which may hold anything but 0.
        unsafe { locals::at::<u64>(distance).write_volatile(seed | 1) };
    }
}

/// The distance of the nearest word that takes a step of xorshift at each draw.
fn find() -> Option<isize> {
    let next = |word: usize| {
        let word = word ^ word >> 12;
        let word = word ^ word << 25;
        word ^ word >> 27
    };
    let memory = Memory::open()?;
    draw();
    let before = locals::words(&memory);
    draw();
    let words = before.into_iter().zip(locals::words(&memory));
    let moved = words.filter(|((_, before), (_, after))| *before != 0 && next(*before) == *after);
    moved.map(|((distance, _), _)| distance).min_by_key(|distance| distance.abs())
}
