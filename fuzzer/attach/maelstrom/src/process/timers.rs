//! Lets time pass for a node.

use super::real_time::sleep_real_time;
use super::{NodeError, Process, Race, Runner};
use misrule_models::stable_hash;
use misrule_tracer::{Cause, POLL_INTERVAL};
use std::time::Duration;

/// A timer that is further off is no timeout of a protocol. Go's monitor thread sleeps for a minute.
const TIMEOUT_MAX: Duration = Duration::from_secs(30);

impl Process {
    /// When the node will next act by itself, if ever. In real time that is unknown, so the node is polled.
    pub(crate) fn due(&mut self) -> Option<Duration> {
        let soon = self.passed + POLL_INTERVAL;
        match &mut self.runner {
            Runner::Traced(traced) => {
                traced.last.due.into_iter().chain(traced.is_connected().then_some(soon)).min()
            }
            Runner::RealTime(real_time) => real_time.may_wake().then_some(soon),
        }
    }

    /// Fires the node's timers in their order, until it writes something or the next one is later than
    /// `until`.
    pub(crate) fn pass(&mut self, until: Duration) -> Result<(), NodeError> {
        while self.pending_since().is_none() {
            let Some(due) = self.due().filter(|due| *due <= until) else { break };
            self.fire(due, Race::default());
        }
        self.take_failure()
    }

    /// The node's progress has a deadline from now on. It may measure time by counting its sleeps, so the
    /// tracer must not lengthen them.
    pub(crate) fn mark_urgent(&mut self) {
        if let Runner::Traced(traced) = &mut self.runner {
            traced.is_urgent = true;
        }
    }

    /// Fails if something went wrong in a timer.
    pub(crate) fn take_failure(&mut self) -> Result<(), NodeError> {
        self.failure.take().map_or(Ok(()), Err)
    }

    /// Lets time pass up to the node's next timer, which is `due`, and fires it. This may happen in another
    /// node's step, so the output waits for this node's next step. Returns whether the node computed until it
    /// was paused.
    pub(crate) fn fire(&mut self, due: Duration, race: Race) -> bool {
        self.fired = stable_hash(&(self.fired, self.clock.state()));
        // A pause is no part of a timeout.
        self.last_activity += self.clock.now().saturating_sub(due.max(self.last_activity));
        self.failure = self.sleep(due.saturating_sub(self.clock.now()), false, race).err();
        self.fired_at = self.clock.now();
        if self.pending_since().is_some() {
            self.note_timeout(self.fired_at.saturating_sub(self.last_activity));
            self.last_activity = self.fired_at;
        }
        matches!(&self.runner, Runner::Traced(traced) if traced.last.has_spun)
    }

    /// Records a likely timeout of the protocol: an idle time after which the node writes, or a timer that an
    /// input postpones.
    pub(super) fn note_timeout(&mut self, timeout: Duration) {
        if timeout < TIMEOUT_MAX {
            self.timeout = self.timeout.max(timeout);
        }
    }

    /// The longest timeout that the node has shown.
    pub(crate) fn timeout(&self) -> Duration {
        self.timeout
    }

    /// Since when the node has had output or a failure that no step has taken yet.
    pub(crate) fn pending_since(&self) -> Option<Duration> {
        (self.failure.is_some() || self.written.output.contains(&b'\n')).then_some(self.fired_at)
    }

    /// Whether something that misrule does not simulate may wake it.
    pub(crate) fn needs_real_time(&self) -> bool {
        !matches!(&self.runner, Runner::Traced(traced) if !traced.is_connected())
    }

    /// Lets real time pass until something in the node has run by itself, for `longest` at most.
    pub(crate) fn wait(&mut self, longest: Duration) -> Result<(), NodeError> {
        self.sleep(longest, true, Race::default())
    }

    fn sleep(&mut self, longest: Duration, ends_if_it_runs: bool, race: Race) -> Result<(), NodeError> {
        let before = self.clock.now();
        let result = match &mut self.runner {
            Runner::Traced(traced) => {
                if traced.is_connected() {
                    sleep_real_time(longest);
                }
                self.clock.advance_to(before + longest);
                traced.step(Cause::Time, race, &mut self.written)
            }
            Runner::RealTime(real_time) => real_time
                .sleep(longest, ends_if_it_runs, &mut self.written)
                .map(|passed| self.clock.advance_to(before + passed)),
        };
        self.passed = self.clock.now();
        result.map_err(|error| self.with_log(error))
    }
}
