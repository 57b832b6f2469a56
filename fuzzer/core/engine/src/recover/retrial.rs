//! A stall gets a second trial if growing timeouts may have caused it.
//!
//! In a long recovery a heartbeat outgrows the election timeout, and a sound leader is deposed again and again.
//! So the core gets its time once more, with the policy's own timeouts. Stored traces depend on the growth, which
//! is why it stays. Like overtime, a retrial is in no trace and no count, and can only withdraw the stall.

use super::limit::Overtime;
use super::{Driver, Over, PROGRESS, with_time_to_catch_up};

impl Driver<'_> {
    /// Returns `over`, unless it is a lack of progress and `attempt` succeeds.
    pub(super) fn retry(&mut self, over: Over, attempt: impl FnOnce(&mut Self) -> Result<(), Over>) -> Over {
        let is_stall = matches!(&over, Over::Stalled(violation) if violation.checker == PROGRESS);
        let count = self.run.about().vocabulary.timers.len() as u8;
        if !is_stall || !self.promised || !self.timers.have_drifted(&self.policy, self.core, count) {
            return over;
        }
        let Some(policy) = self.run.recovery() else { return over };
        // The requests of the first trial have lengthened the logs too.
        self.policy = with_time_to_catch_up(policy, self.run.enabled().totals.requests);
        self.policy.steps_max = Overtime::steps_max(&self.policy).saturating_add(self.steps);
        self.timers.stop_growing();
        self.timers.set_all(&self.policy, self.core, self.rounds);
        self.is_retrial = true;
        let counts = (self.rounds, self.steps);
        let result = attempt(self);
        (self.rounds, self.steps) = counts;
        if result.is_ok() { Over::Inconclusive } else { over }
    }

    pub(super) fn progress_again(&mut self) -> Result<(), Over> {
        for _ in 0..self.policy.rounds_max {
            self.round()?;
            self.request()?;
            if self.checked()?.progressed {
                return Ok(());
            }
        }
        Err(Over::Inconclusive)
    }
}
