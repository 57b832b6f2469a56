//! Limits the cost of climbing, relative to the cost of the task's other executions.
//!
//! Climbing pays where a lens shows progress toward a bug, and is a loss elsewhere. So its share depends on
//! how likely its guide is to show progress.

use super::energy::BASE_MAX;
use misrule_world::Rng;

/// A scenario's climbs may cost this many times as much as all other executions, which is seven eighths of
/// the time. Its stages are progress by definition.
const SCENARIO_FACTOR: u64 = 7;
/// Once all stages have matched, they get half of the time. Ordinary branches then search for a failure.
const COMPLETE_SCENARIO_FACTOR: u64 = 1;
/// A scenario's climbs may exceed their share by this much, so that a task can begin with them.
const SCENARIO_HEAD_START: u64 = 4 * BASE_MAX;

/// [`Share::Large`] is one step for this many of other executions.
const LARGE_ONE_IN: u64 = 4;
/// The same for [`Share::Small`]. General lenses have shown no gain from climbing, so it must cost little.
const SMALL_ONE_IN: u64 = 48;
/// A climb that has just made a gain may exceed its share by this much, so that it can follow up at once.
const OVERDRAFT: u64 = 2 * BASE_MAX;

/// The part of the budget that an objective draws on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Share {
    /// The objective's own energy limits it, or the share of scenarios.
    Unlimited,
    /// For the user's lenses.
    Large,
    /// For general lenses, and for objectives that have used up their energy.
    Small,
}

/// The costs of a task so far, in steps.
#[derive(Clone, Debug, Default)]
pub(super) struct Budget {
    /// The cost of all climbs. `large` and `small` are parts of it.
    climbing: u64,
    large: u64,
    small: u64,
    /// The cost of all other executions.
    other: u64,
    /// How many more executions have run outside of climbs than in them, if the campaign's limit counts
    /// executions.
    spare_executions: Option<i64>,
}

impl Budget {
    /// The budget of a task that climbs by lenses.
    pub(super) fn for_lenses(counts_executions: bool, rng: &mut Rng) -> Self {
        // If each short task began by spending one base energy, general lenses would exceed their share. So
        // a task starts as if it had spent a random part of that.
        let small = rng.below(BASE_MAX as u32).into();
        Self { small, spare_executions: counts_executions.then_some(0), ..Self::default() }
    }

    /// The cost of the executions that were no climbs.
    pub(super) fn other(&self) -> u64 {
        self.other
    }

    pub(super) fn allows_scenario(&self, is_complete: bool) -> bool {
        let factor = if is_complete { COMPLETE_SCENARIO_FACTOR } else { SCENARIO_FACTOR };
        self.climbing <= self.other * factor + SCENARIO_HEAD_START
    }

    /// A try has only a few steps, so climbs get at most half of a limit that counts executions.
    pub(super) fn has_spare_execution(&self) -> bool {
        self.spare_executions.is_none_or(|spare| spare > 0)
    }

    pub(super) fn allows(&self, share: Share) -> bool {
        self.is_within(share, 0)
    }

    pub(super) fn allows_after_gain(&self, share: Share) -> bool {
        self.is_within(share, OVERDRAFT)
    }

    fn is_within(&self, share: Share, overdraft: u64) -> bool {
        match share {
            Share::Unlimited => true,
            Share::Large => self.large <= self.other / LARGE_ONE_IN + overdraft,
            Share::Small => self.small <= self.other / SMALL_ONE_IN + overdraft,
        }
    }

    /// Counts a branch of the climber. It has no share if its gain has ended the climb.
    pub(super) fn charge_climb(&mut self, share: Option<Share>, cost: u64) {
        self.climbing += cost;
        match share {
            Some(Share::Large) => self.large += cost,
            Some(Share::Small) => self.small += cost,
            Some(Share::Unlimited) | None => {}
        }
        self.spare_executions = self.spare_executions.map(|spare| spare - 1);
    }

    pub(super) fn charge_other(&mut self, cost: u64) {
        self.other += cost;
        self.spare_executions = self.spare_executions.map(|spare| spare + 1);
    }
}

#[cfg(test)]
mod tests {
    use super::{Budget, Share};

    /// The steps of climbing for each 1,000 of other executions, if it runs whenever it may.
    fn per_thousand(share: Share, allows: impl Fn(&Budget) -> bool) -> u64 {
        let mut budget = Budget::default();
        while budget.other < 10_000_000 {
            if allows(&budget) { budget.charge_climb(Some(share), 500) } else { budget.charge_other(1_000) }
        }
        budget.climbing * 1_000 / budget.other
    }

    #[test]
    fn each_guide_gets_its_share() {
        assert_eq!(per_thousand(Share::Unlimited, |it| it.allows_scenario(false)), 6_999);
        assert_eq!(per_thousand(Share::Unlimited, |it| it.allows_scenario(true)), 1_000);
        assert_eq!(per_thousand(Share::Large, |it| it.allows(Share::Large)), 250);
        assert_eq!(per_thousand(Share::Small, |it| it.allows(Share::Small)), 20);
    }
}
