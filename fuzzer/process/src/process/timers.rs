//! Lets time pass for a node.

use super::settle::PAUSE;
use super::{Fault, Process, now};
use misrule_warp::{POLL_INTERVAL, Traced};
use misrule_world::cancel;
use std::time::Duration;

impl Process {
    /// When the node will next do something by itself, if ever. In real time that is not known, so it is looked at often.
    pub(crate) fn due(&mut self) -> Option<Duration> {
        let soon = self.passed + POLL_INTERVAL;
        match &self.traced {
            Some(traced) => traced.due().into_iter().chain(traced.needs_real_time().then_some(soon)).min(),
            None => (self.threads.has_timer() || !self.is_still()).then_some(soon),
        }
    }

    /// Fires the node's timers in their order, until it writes something or the next one is later than `until`.
    pub(crate) fn pass(&mut self, until: Duration) -> Result<(), Fault> {
        while self.news().is_none() {
            let Some(due) = self.due().filter(|due| *due <= until) else { break };
            self.fire(due);
        }
        self.take_failure()
    }

    /// Fails if something went wrong in a timer.
    pub(crate) fn take_failure(&mut self) -> Result<(), Fault> {
        self.failure.take().map_or(Ok(()), Err)
    }

    /// Lets time pass up to the node's next timer, which is `due`, and fires it. This may be in the step of another node, so what
    /// it does waits for its own next step. Returns whether it has computed until it was paused.
    pub(crate) fn fire(&mut self, due: Duration) -> bool {
        self.fired += 1;
        let mut result = Ok(false);
        if self.needs_real_time() {
            result = self.sleep(due.saturating_sub(self.clock.now()), false).map(|()| false);
        } else {
            self.clock.advance_to(due);
        }
        if result.is_ok() && self.traced.as_ref().is_some_and(Traced::wake) {
            // A long computation must not be slower on the simulated clock than on a real one.
            result = self.settle(POLL_INTERVAL);
        }
        self.fired_at = self.clock.now();
        result.unwrap_or_else(|fault| {
            self.failure = Some(fault);
            false
        })
    }

    /// Since when it has had output or a failure that no step has taken yet.
    pub(crate) fn news(&self) -> Option<Duration> {
        (self.failure.is_some() || self.written.contains(&b'\n')).then_some(self.fired_at)
    }

    /// Whether something that misrule does not simulate may wake it.
    pub(crate) fn needs_real_time(&self) -> bool {
        self.traced.as_ref().is_none_or(Traced::needs_real_time)
    }

    /// Lets real time pass until something in the node has run by itself, for `longest` at most.
    pub(crate) fn wait(&mut self, longest: Duration) -> Result<(), Fault> {
        self.sleep(longest, true)
    }

    /// Sleeps in real time, and counts that on the clock. Output ends it early.
    fn sleep(&mut self, longest: Duration, ends_if_it_runs: bool) -> Result<(), Fault> {
        let begun = now();
        let before = self.clock.now();
        while begun.elapsed() < longest && !cancel::requested() {
            if self.read()? || ends_if_it_runs && !self.is_still() {
                break;
            }
            self.pause(PAUSE.1);
        }
        self.clock.advance_to(before + begun.elapsed().min(longest));
        self.passed = self.clock.now();
        self.settle(Duration::ZERO).map(drop)
    }

    /// Whether nothing in the node has run since it was quiet last.
    fn is_still(&mut self) -> bool {
        self.threads.asleep().is_ok_and(|runs| runs == Some(self.runs))
    }
}
