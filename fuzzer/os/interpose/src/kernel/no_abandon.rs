//! Without libc's calls, nobody learns that code waits.

/// Calls `run`, and ignores its panic. Returns false.
pub fn abandonable(run: Box<dyn FnOnce()>) -> bool {
    let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(run));
    false
}

/// Does nothing.
pub fn abandon() {}

pub(super) fn leave_thread(_: impl FnOnce()) -> ! {
    unreachable!("nodes have no threads here")
}
