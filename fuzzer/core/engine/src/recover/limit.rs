//! Distinguishes a slow core from a stalled one when a liveness phase reaches a limit.
//!
//! Rounds are simulated time, and the policy promises progress within them. Steps only bound the cost of the
//! check, and a busy core can use them up early. So a *grace period* follows the step limit. Its steps are
//! neither traced nor counted, and it can only withdraw the stall that was recorded at the limit.

use misrule_world::{Recovery, Run, Violation, bits};

/// The grace period ends at this multiple of the policy's limits.
const GRACE_FACTOR: u32 = 8;

/// Follows the checker's measure of the work that is left.
#[derive(Default)]
pub(super) struct Trend {
    least: Option<u64>,
    /// The last round that ended with a new minimum.
    fell: Option<u32>,
}

impl Trend {
    pub(super) fn record(&mut self, round: u32, remaining: Option<u64>) {
        let Some(remaining) = remaining else { return };
        debug_assert!(self.fell.is_none_or(|fell| fell < round), "rounds come in order");
        // Only a new minimum counts: work that rises and falls again may be a livelock.
        if self.least.is_some_and(|least| remaining < least) {
            self.fell = Some(round);
        }
        self.least = Some(self.least.map_or(remaining, |least| least.min(remaining)));
    }

    /// Whether the work left reached a new minimum in the last quarter of `rounds`.
    pub(super) fn falls(&self, rounds: u32) -> bool {
        self.fell.is_some_and(|fell| rounds - fell <= rounds.div_ceil(4))
    }

    pub(super) fn is_measured(&self) -> bool {
        self.least.is_some()
    }
}

/// The state of a check at its step limit.
pub(super) struct GracePeriod {
    /// The failure to report unless the grace period withdraws it.
    pub(super) stall: Violation,
    pub(super) rounds: u32,
    /// What each node of the core waited for.
    waits: Vec<String>,
    /// Bit set of the nodes that had a local step left after every round of the grace period. They are
    /// working off a queue, such as entries to apply, and the driver lets them take one step per round.
    busy: u64,
}

impl GracePeriod {
    pub(super) fn begin(run: &dyn Run, core: u64, stall: Violation, rounds: u32) -> Self {
        Self { stall, rounds, waits: run.waits(), busy: core }
    }

    pub(super) fn end_round(&mut self, run: &dyn Run) {
        for node in bits(self.busy).filter(|node| run.enabled().locals[usize::from(*node)] == 0) {
            self.busy &= !(1 << node);
        }
    }

    pub(super) fn steps_max(policy: &Recovery) -> u32 {
        policy.steps_max.saturating_mul(GRACE_FACTOR)
    }

    /// The round limit. If the checker does not measure the remaining work, only more rounds can show that a
    /// core is merely slow.
    pub(super) fn rounds_max(policy: &Recovery, trend: &Trend) -> u32 {
        policy.rounds_max.saturating_mul(if trend.is_measured() { 1 } else { GRACE_FACTOR })
    }

    /// Whether the core may still make progress, although it has made none in `rounds` rounds, grace period
    /// included.
    pub(super) fn advances(&self, run: &dyn Run, policy: &Recovery, trend: &Trend, rounds: u32) -> bool {
        let has_time = rounds < policy.rounds_max;
        // Constant remaining work indicates a livelock, unless a node has work that the measure may miss.
        let may_be_work = !trend.is_measured() || self.busy != 0;
        trend.falls(rounds) || (has_time && may_be_work && run.waits() != self.waits)
    }
}
