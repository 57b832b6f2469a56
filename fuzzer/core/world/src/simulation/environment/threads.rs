//! Keeps the threads alive whose thread-locals the target may point into.
//!
//! Systems and nodes need not be `Send`. Yet if a target keeps random state in thread-locals, its world is
//! built and run on short-lived threads. Some handles to such state are plain pointers.

use misrule_interpose::{CHECKER, KeepAlive, inside, lend, seed};

/// The threads on which a world's values were made.
#[derive(Default)]
pub(crate) struct Threads {
    /// Built the system and the checker.
    built: KeepAlive,
    /// Ran the previous execution. Views and the checker drop its values only when the current one starts.
    previous: KeepAlive,
    current: KeepAlive,
}

impl Threads {
    /// Runs `build`, which makes a system and its checker. It gets fixed entropy and time, because they may
    /// hold hash maps or timestamps.
    ///
    /// # Safety
    /// `build` may run on another thread. Drop everything that it stores before the result of this call.
    #[expect(unsafe_code, reason = "systems and checkers need not be `Send`")]
    pub(crate) unsafe fn building(build: &mut dyn FnMut()) -> Self {
        let mut threads = Self::default();
        let run = || {
            threads.built.add_current();
            seed(0);
            inside(CHECKER, build);
        };
        // SAFETY: `threads` keeps the thread alive, and the caller keeps `threads` for long enough. `System`
        // rules out types that depend on the thread in other ways.
        unsafe { lend(run) };
        threads
    }

    /// Notes that a step runs on this thread.
    #[inline]
    pub(super) fn step(&mut self) {
        self.current.add_current();
    }

    /// Lets the threads of the execution before the last one end.
    pub(super) fn next_execution(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }
}
