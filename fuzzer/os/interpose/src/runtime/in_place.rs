//! Allows `block_in_place` on a runtime without workers, where it just runs its closure.
//!
//! Tokio keeps one byte for each thread, which says whether the thread drives a runtime, and whether it may
//! block there. This module finds the byte by watching it change.

use crate::locals;
use crate::memory::Memory;
use crate::{on_scratch_thread, outside};
use std::cell::Cell;
use std::sync::OnceLock;
use tokio::runtime::Builder;

const FORBIDS: u8 = 0;
const ALLOWS: u8 = 1;
/// The value outside of a runtime, and also inside the closure of `block_in_place`.
const OUTSIDE: u8 = 2;

thread_local! {
    /// The [`depth`] at which tasks run.
    static OWN_DEPTH: Cell<Option<usize>> = const { Cell::new(None) };
}

fn byte() -> Option<*mut u8> {
    static DISTANCE: OnceLock<Option<isize>> = OnceLock::new();
    let twice = || on_scratch_thread(find)?.filter(|found| on_scratch_thread(find) == Some(Some(*found)));
    outside(|| *DISTANCE.get_or_init(|| super::is_controlled().then(twice)?)).map(locals::at)
}

/// The distance of the only byte that is `FORBIDS` inside each `block_on`, and `OUTSIDE` around it.
fn find() -> Option<isize> {
    let local = std::hint::black_box(0_u8);
    find_above((&raw const local).addr())
}

#[inline(never)]
fn find_above(stack: usize) -> Option<isize> {
    let memory = Memory::open()?;
    let runtime = Builder::new_current_thread().build().ok()?;
    // The kind of the current runtime would otherwise change between the same two values.
    let _entered = runtime.enter();
    let with_value = |wanted: u8| -> Vec<isize> {
        // The stack lies below the thread-locals.
        let is_local = |(distance, _): &(isize, usize)| locals::at::<u8>(*distance).addr() > stack;
        let words = locals::words(&memory).into_iter().filter(is_local);
        let bytes = words.flat_map(|(distance, word)| (distance..).zip(word.to_ne_bytes()));
        bytes.filter(|(_, value)| *value == wanted).map(|(distance, _)| distance).collect()
    };
    runtime.block_on(async {});
    let mut found = with_value(OUTSIDE);
    for _ in 0..3 {
        let inside = runtime.block_on(async { with_value(FORBIDS) });
        let after = with_value(OUTSIDE);
        found.retain(|distance| inside.binary_search(distance).is_ok() && after.contains(distance));
    }
    (found.len() == 1).then(|| found[0])
}

/// Tokio's count of the runtimes that this thread has entered, one within the other.
fn depth() -> Option<usize> {
    static DISTANCE: OnceLock<Option<isize>> = OnceLock::new();
    let distance = outside(|| *DISTANCE.get_or_init(|| byte().and_then(|_| on_scratch_thread(find_depth)?)))?;
    // SAFETY: it is a word among the thread-locals of this thread.
    Some(unsafe { locals::at::<usize>(distance).read_volatile() })
}

fn find_depth() -> Option<isize> {
    let runtime = Builder::new_current_thread().build().ok()?;
    let mut search = locals::CounterSearch::new()?;
    let mut guards = Vec::new();
    for depth in 1..=3 {
        guards.push(runtime.enter());
        search.observe(depth);
    }
    // Tokio wants them dropped in reverse.
    while guards.pop().is_some() {}
    search.found()
}

/// Looks for both values. Call it outside of nodes, before [`allow`].
pub(super) fn prepare() {
    depth();
}

/// Allows it until the running `block_on` returns.
pub(super) fn allow() {
    OWN_DEPTH.set(depth());
    // SAFETY: it is a `Cell` of this thread, for which both values are valid.
    byte().inspect(|byte| unsafe {
        if byte.read_volatile() == FORBIDS {
            byte.write_volatile(ALLOWS);
        }
    });
}

/// Whether a task has entered a runtime once more, as `Handle::block_on` does inside `block_in_place`. That
/// call also hides the byte's value.
pub(super) fn has_entered_again() -> bool {
    depth() > OWN_DEPTH.get()
}

/// Whether this thread, which is in a `block_on`, runs the closure of a `block_in_place`.
pub(super) fn is_inside() -> bool {
    // SAFETY: it is a `Cell` of this thread.
    byte().is_some_and(|byte| unsafe { byte.read_volatile() } == OUTSIDE)
}
