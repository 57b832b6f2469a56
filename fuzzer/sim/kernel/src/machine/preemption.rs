//! Switches threads at the [points](misrule_interpose::kernel::points) of instrumented code: where the
//! schedule says so, and at the end of a time slice.

use super::Machine;
use crate::preemptions::Preemption;
use crate::state::State;
use crate::state::threads::Until;
use misrule_interpose::kernel::{self, points};
use misrule_world::log;
use std::time::Duration;

/// The time that a thread's slice takes. A thread that spins thus lets the step end, and the clock advance.
const SLICE_TIME: Duration = Duration::from_millis(1);

/// After this many slices in a step, the main thread is taken to spin. Syncs then finish inside the step,
/// where no crash can come before them.
const SLICES_OF_WORK: u32 = 50;

impl Machine {
    /// Makes this step preempt threads as the draw says, if there is one. Call it before any code of the
    /// node.
    pub fn plan_preemptions(&self, draw: Option<u32>) {
        points::begin_step();
        points::stop_at(self.with(|state| {
            state.threads.turns_while_held = 0;
            state.threads.main_slices = 0;
            state.threads.planned.plan(draw)
        }));
    }

    pub(super) fn preempt_at_point(&self, may_switch: bool) {
        let (preemption, next, is_dead) = self
            .with(|state| (state.threads.planned.take(), state.threads.planned.next_point(), state.is_dead));
        points::stop_at(next);
        let may_switch = may_switch && !is_dead && !std::thread::panicking() && !Self::must_keep_turn();
        let Some(preemption) = preemption.filter(|_| may_switch) else { return };
        self.with(|state| state.threads.rotate(preemption.skipped));
        if self.is_on_main_thread() {
            self.preempt_main(preemption);
        } else if preemption.is_long {
            tell("until `late`");
            self.wait(Until::Preempted, None);
        } else {
            tell("briefly");
            self.wait(Until::Now, None);
        }
    }

    /// A step cannot end inside the main thread's code, so the other threads run in the middle of it.
    fn preempt_main(&self, preemption: Preemption) {
        if preemption.is_long {
            self.with(|state| state.threads.release_late());
        }
        if self.with(|state| state.can_run_thread()) {
            tell("briefly");
            for _ in 0..preemption.turns {
                self.run_thread();
            }
        }
    }

    pub(super) fn end_slice_of_thread(&self) {
        if Self::must_keep_turn() {
            return;
        }
        if !self.is_on_main_thread() {
            self.wait(Until::NextSlice, Some(SLICE_TIME));
        } else if self.with(State::has_waited_enough) {
            kernel::abandon();
        } else if !self.run_thread() {
            self.with(|state| {
                state.threads.main_slices += 1;
                let spins = state.threads.main_slices > SLICES_OF_WORK || state.is_dead;
                spins && (state.finish_pending() || state.skip_to_timeout(&mut Some(SLICE_TIME)))
            });
        }
    }

    /// Ends the slice of a thread that spins without instrumentation. Each such slice takes real time, so
    /// nothing stays held back.
    pub(super) fn end_spin(&self) {
        if Self::must_keep_turn() {
            return;
        }
        self.with(|state| {
            state.threads.release_held();
            state.threads.release_late();
            state.threads.main_slices = SLICES_OF_WORK;
        });
        self.end_slice_of_thread();
    }

    /// Passes a wake on to the other nodes. Nodes share statics, so one of their threads may wait for a lock
    /// that a preempted thread of this node has held.
    pub(super) fn wake_other_nodes(&self, word: usize, count: usize) -> usize {
        let others = if points::is_instrumented() { self.hooks.other_nodes() } else { Vec::new() };
        others.iter().map(|other| other.with(|state| state.threads.wake(word, count))).sum()
    }

    /// For a main thread that may wait for such a lock: lets one preempted thread of another node run up to
    /// its next system call. Returns whether there was one.
    pub(super) fn borrow_thread(&self) -> bool {
        points::stop_at(None);
        self.hooks.other_nodes().iter().any(|other| {
            let Some(thread) = other.with(|state| state.threads.lend()) else { return false };
            other.hooks.lends(&mut || thread.resume(&**other));
            other.with(|state| state.threads.end_turn());
            true
        })
    }

    /// Holds a thread that runs in another node's step, and so must not use the disk or the network.
    pub(super) fn wait_for_own_step(&self) {
        if self.with(|state| state.threads.is_lent) {
            self.wait(Until::Late, None);
        }
    }
}

/// Writes the place of a preemption into the log of a traced step.
fn tell(length: &str) {
    if log::wanted() {
        log::line(format_args!("{} {length} at {}", log::PREEMPTED, points::place()));
    }
}
