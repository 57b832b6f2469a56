//! Without libc's calls, nobody learns that code waits.

/// Calls `run`, and ignores its panic.
pub fn abandonable(run: Box<dyn FnOnce()>) {
    let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(run));
}

/// Does nothing.
pub fn abandon() {}
