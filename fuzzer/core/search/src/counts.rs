//! The counters that a world accumulates over its executions.

use misrule_world::observe::SpecCounts;
use misrule_world::{About, CallCounts, ChoiceKind, FaultCount, Run, Tally};
use serde::{Deserialize, Serialize};

/// The counts of [`Run::about`], or a sum of them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Counts {
    pub(crate) tally: Tally,
    pub(crate) faults: [FaultCount; ChoiceKind::COUNT],
    pub(crate) overflow: u64,
    pub(crate) calls: CallCounts,
}

impl Counts {
    pub(crate) fn of(run: &dyn Run) -> Self {
        let About { tally, faults, overflow, calls, .. } = run.about();
        Self { tally, faults, overflow, calls }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.tally.add(&other.tally);
        add_faults(&mut self.faults, &other.faults);
        self.overflow += other.overflow;
        self.calls.add(other.calls);
    }

    /// The counts of a branch that continued from its origin without a restore. A specification cannot see
    /// such a branch begin, so its execution is counted here.
    pub(crate) fn of_branch(run: &dyn Run, at_origin: &Self) -> Self {
        let mut counts = Self::of(run).since(at_origin);
        let has_followed =
            |spec: &SpecCounts| spec.steps + spec.refused > 0 || !spec.out_of_bounds.is_empty();
        if counts.tally.spec.as_ref().is_some_and(has_followed) {
            let mut branch = SpecCounts::default();
            branch.executions = 1;
            counts.tally.add_spec(&branch);
        }
        counts
    }

    /// Lists the world's goals that these counts lack, as not reached.
    pub(crate) fn declare_goals_of(&mut self, run: &dyn Run) {
        let sometimes = run.about().tally.sometimes.into_iter().map(|(name, _)| (name, 0)).collect();
        self.tally.add(&Tally { sometimes, ..Tally::default() });
    }

    /// The difference from `earlier` counts of the same world.
    pub(crate) fn since(mut self, earlier: &Self) -> Self {
        for (now, then) in self.faults.iter_mut().zip(earlier.faults) {
            now.drawn -= then.drawn;
            now.applied -= then.applied;
        }
        Self {
            tally: self.tally.since(&earlier.tally),
            faults: self.faults,
            overflow: self.overflow - earlier.overflow,
            calls: self.calls.since(earlier.calls),
        }
    }
}

/// Adds the counts of each kind of choice.
pub(crate) fn add_faults(sums: &mut [FaultCount], more: &[FaultCount]) {
    for (sum, more) in sums.iter_mut().zip(more) {
        sum.drawn += more.drawn;
        sum.applied += more.applied;
    }
}
