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
    ///
    /// The longer it stays silent, the more its threads oversleep. So a program that ticks every few milliseconds gets through
    /// seconds in a few dozen ticks.
    pub(crate) fn pass(&mut self, until: Duration) -> Result<(), Fault> {
        let begun = self.clock.now();
        while self.written.last() != Some(&b'\n') {
            let now = self.clock.now();
            let Some(due) = self.due().filter(|due| *due <= until.max(begun)) else { break };
            if self.traced.as_ref().is_some_and(Traced::wake) {
                self.settle()?;
            } else if self.traced.as_ref().is_none_or(Traced::needs_real_time) {
                self.sleep(due.saturating_sub(now), false)?;
            } else {
                self.clock.advance_to(due.max(now + now.saturating_sub(begun) / 4).min(until));
            }
        }
        Ok(())
    }

    /// Lets real time pass until something in the node has run by itself, at most for so long.
    pub(crate) fn wait(&mut self, longest: Duration) -> Result<(), Fault> {
        self.sleep(longest, true)
    }

    /// Sleeps in real time, and counts that on the clock. Output ends it early.
    fn sleep(&mut self, longest: Duration, ends_if_it_runs: bool) -> Result<(), Fault> {
        let (begun, before) = (now(), self.clock.now());
        while begun.elapsed() < longest && !cancel::requested() {
            if self.read()? || ends_if_it_runs && !self.is_still() {
                break;
            }
            self.pause(PAUSE.1);
        }
        self.clock.advance_to(before + begun.elapsed().min(longest));
        self.passed = self.clock.now();
        self.settle()
    }

    /// Whether nothing in the node has run since it was quiet last.
    fn is_still(&mut self) -> bool {
        self.threads.asleep().is_ok_and(|runs| runs == Some(self.runs))
    }
}
