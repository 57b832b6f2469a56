//! A stall gets a second trial if growing timeouts may have caused it.
//!
//! In a long recovery, work that waits for a timer gets ever slower. A heartbeat also outgrows the election
//! timeout that it puts off, so that a sound leader is deposed again and again. So the core gets its time
//! once more, with the policy's own timeouts. Stored traces depend on the growth, which is why it stays. Like
//! overtime, a retrial is in no trace and no count of steps, and can only withdraw the stall.

use super::limit::{Overtime, Trend};
use super::{Driver, Over, PROGRESS, with_time_to_catch_up};

impl Driver<'_> {
    /// Nothing else stops timeouts from growing.
    pub(super) fn is_retrial(&self) -> bool {
        !self.timers.grows
    }

    /// Runs an errand, and once more if it does not finish.
    pub(super) fn with_retrial<T>(
        &mut self,
        errand: impl Fn(&mut Self) -> Result<T, Over>,
    ) -> Result<T, Over> {
        errand(self).map_err(|over| self.retry(over, |driver| errand(driver).map(drop)))
    }

    /// Returns `over`, unless it is a lack of progress and a specification objects or `attempt` casts doubt on it.
    pub(super) fn retry(&mut self, over: Over, attempt: impl FnOnce(&mut Self) -> Result<(), Over>) -> Over {
        let is_stall = matches!(&over, Over::Stalled(violation) if violation.checker == PROGRESS);
        if !is_stall || !self.promised || !self.timers.have_grown() || self.run.keeps_pace() {
            return over;
        }
        let Some(policy) = self.run.recovery() else { return over };
        // The checks that a specification has put off must not be lost with a stall that is withdrawn.
        self.run.conclude(self.report);
        if let Some(violation) = self.report.violation.take() {
            return Over::Failed(violation);
        }
        // The requests of the first trial have lengthened the logs too.
        self.policy = with_time_to_catch_up(policy, self.run.enabled().totals.requests);
        self.policy.steps_max = Overtime::steps_max(&self.policy).saturating_add(self.steps);
        self.timers.grows = false;
        self.timers.set_all(&self.policy, self.core, self.rounds);
        self.awaited = None;
        let counts = (self.rounds, self.steps);
        let result = attempt(self);
        (self.rounds, self.steps) = counts;
        if matches!(result, Ok(()) | Err(Over::DiskFull)) { Over::Inconclusive } else { over }
    }

    /// Succeeds also if the core still advances when a limit is reached.
    pub(super) fn progress_again(&mut self) -> Result<(), Over> {
        let mut trend = Trend::default();
        let mut rounds = 0;
        while rounds < self.policy.rounds_max {
            match self.round().and_then(|()| self.request()) {
                Err(Over::Inconclusive) => break,
                other => other?,
            }
            if self.checked()?.progressed {
                return Ok(());
            }
            rounds += 1;
            trend.note(rounds, self.run.remaining());
        }
        if trend.falls(rounds) { Ok(()) } else { Err(Over::Inconclusive) }
    }
}
