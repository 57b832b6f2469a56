//! Ends the process of a node.
//!
//! A real crash runs no code. But all nodes share one heap, so this node's destructors must run and its
//! threads must end, or each crash would leak them. Their calls fail meanwhile, and what never ends is left
//! behind.

use super::Machine;
use crate::state::State;
use crate::state::threads::Until;
use misrule_abi::Error;
use misrule_interpose::{kernel, without_advancing_time};
use misrule_world::machine::{EXITS_AFTER_CRASH, count_left_behind, left_behind};
use std::collections::BTreeSet;
use std::io::Write;
use std::sync::{Mutex, PoisonError};

/// How many turns the threads of a dead node get to exit. Their first `LAST_SLEEPS` sleeps succeed, since a
/// thread may be about to see a stop flag.
const LAST_TURNS: usize = 500;
const LAST_SLEEPS: u32 = 50;

/// The main thread of a dead node is abandoned once it has waited this often.
const LAST_WAITS: u32 = 2_000;

/// The futexes that threads waited for when they were left behind.
static LEAKED: Mutex<BTreeSet<usize>> = Mutex::new(BTreeSet::new());

/// How many threads and stacks one process may leave behind. Each keeps up to four of the 65,530 mappings
/// that Linux allows it.
const LEFT_BEHIND_MAX: usize = 10_000;

pub(super) const OUTLIVES: Error = Error::Unsupported(
    "threads that outlive their node: each must end once the node's tasks are dropped, so replace a global \
    pool with one from `per_node`; rayon's works if the program is not stripped",
);

pub(super) fn with_leaked<R>(act: impl FnOnce(&mut BTreeSet<usize>) -> R) -> R {
    misrule_world::outside(|| act(&mut LEAKED.lock().unwrap_or_else(PoisonError::into_inner)))
}

impl Machine {
    /// Lets the threads finish what they can, as a runtime does when `main` returns.
    pub fn finish(&self) {
        for _ in 0..LAST_TURNS {
            let has_threads = self.with(|state| !state.threads.waiting.is_empty());
            if !has_threads
                || !self.run_thread()
                    && !self.with(|state| {
                        state.finish_pending() || state.is_dead && state.skip_to_timeout(&mut None)
                    })
            {
                break;
            }
        }
    }

    /// Ends the process: `drop` drops its tasks, and then its threads get to end. `end_pool` comes last, for
    /// threads that serve the others. Inside [`enter`](Self::enter) only.
    pub fn kill(&self, drop: impl FnOnce() + 'static, end_pool: impl FnOnce()) {
        self.with(|state| {
            state.is_dead = true;
            state.threads.are_ending = true;
        });
        kernel::points::begin_step();
        without_advancing_time(|| {
            // A real crash runs no destructors, so a panic in one is not a failure.
            self.run_until_dead(drop);
            self.finish();
            end_pool();
            self.finish();
        });
        let left = self.with(|state| std::mem::take(&mut state.threads.waiting));
        for waiting in left {
            if let Until::Futex(word) = waiting.until {
                with_leaked(|all| all.insert(word));
            }
            waiting.thread.leave_behind(self);
            count_left_behind();
        }
    }

    /// Runs code on the main thread, and catches its panic. If the node is dead, and the code waits forever
    /// or aborts, it is abandoned.
    pub fn run_until_dead(&self, code: impl FnOnce() + 'static) {
        if kernel::abandonable(Box::new(code)) {
            count_left_behind();
            // Code that was abandoned in `park` has left this thread marked as parked.
            std::thread::current().unpark();
        }
        self.with(|state| {
            state.threads.main_unwinds = false;
            state.threads.last_waits = 0;
        });
    }

    /// Refuses to go on if abandoned code has left too much behind. Call it between steps.
    pub fn check_remains(&self) {
        // If the unwinding of an abandoned stack was not forgotten, other nodes would take it for their own.
        if std::thread::panicking() || left_behind() > LEFT_BEHIND_MAX {
            self.refuse(
                "a wait that never ends, not even after a crash: misrule cannot free such a node".to_owned(),
            );
        }
    }

    /// Keeps a dead node from ending all others, or else from being blamed for that. To exit is a usual
    /// reaction to a sync that fails.
    pub(super) fn stop_instead_of_exit(&self, may_stay: bool) {
        // An abort may come from inside the kernel, as when memory runs out.
        if !self.state.try_lock().is_ok_and(|state| state.is_dead && !state.hides_crashes) {
            return;
        }
        if may_stay {
            while !self.is_on_main_thread() {
                self.wait(Until::Futex(0), None);
            }
            kernel::abandon();
        }
        let _ = misrule_world::outside(|| writeln!(std::io::stderr(), "{EXITS_AFTER_CRASH}"));
    }
}

impl State {
    /// Counts a wait of the main thread in a dead process.
    pub(super) fn has_waited_enough(&mut self) -> bool {
        if !self.is_dead || self.threads.running.is_some() {
            return false;
        }
        self.threads.main_unwinds = std::thread::panicking();
        // A destructor may poll for a thread with sleeps that are far shorter than a slice.
        self.threads.release_held();
        self.threads.last_waits += 1;
        self.threads.last_waits > LAST_WAITS
    }

    pub(super) fn has_slept_enough(&mut self) -> bool {
        self.threads.last_sleeps += u32::from(self.is_dead);
        self.threads.last_sleeps > LAST_SLEEPS
    }
}
