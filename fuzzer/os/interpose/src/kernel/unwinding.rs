//! Makes a thread forget a panic whose unwinding was [abandoned](fn@super::abandon).
//!
//! Only a panic that is caught lowers the thread's count of panics, so all later code would take itself for
//! unwinding. This module finds the count by watching it on a trial thread, and tests the result there.

use crate::{locals, on_scratch_thread, outside};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::OnceLock;
use std::thread::panicking;

/// Sets this thread's count to 0, if it can be found. No unwinding of this thread may ever go on.
pub(super) fn forget_panics() {
    static DISTANCE: OnceLock<Option<isize>> = OnceLock::new();
    if let Some(distance) = outside(|| *DISTANCE.get_or_init(|| on_scratch_thread(find)?)) {
        // SAFETY: a `Cell` of this thread is there, whose first word may hold any count.
        unsafe { locals::at::<usize>(distance).write_volatile(0) };
    }
}

/// Looks for the count. The snapshot process could start no trial thread later.
pub fn prepare_forgetting_panics() {
    if !panicking() {
        forget_panics();
    }
}

/// Calls `look` inside this many unwindings. They run no panic hook.
fn while_unwinding(depth: usize, look: &mut dyn FnMut()) {
    struct Destructor<'a>(usize, &'a mut dyn FnMut());
    impl Drop for Destructor<'_> {
        fn drop(&mut self) {
            while_unwinding(self.0, self.1);
        }
    }
    let Some(rest) = depth.checked_sub(1) else { return look() };
    let _ = catch_unwind(AssertUnwindSafe(|| {
        let _destructor = Destructor(rest, look);
        resume_unwind(Box::new(()))
    }));
}

fn find() -> Option<isize> {
    cfg!(panic = "unwind").then_some(())?;
    let mut search = locals::CounterSearch::new()?;
    for depth in [0, 3, 1, 2, 0] {
        while_unwinding(depth, &mut || search.observe(depth));
    }
    let distance = search.found()?;
    let mut is_count = false;
    while_unwinding(1, &mut || {
        // SAFETY: the word is one of this thread's, and has its value again before anything else reads it.
        unsafe {
            let count = locals::at::<usize>(distance);
            count.write_volatile(0);
            is_count = !panicking();
            count.write_volatile(1);
        }
    });
    is_count.then_some(distance)
}
