//! What a world counts over all its executions.

use misrule_world::{CallCounts, ChoiceKind, FaultCount, Run, Tally};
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
        let about = run.about();
        Self { tally: about.tally, faults: about.faults, overflow: about.overflow, calls: about.calls }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.tally.add(&other.tally);
        add_faults(&mut self.faults, &other.faults);
        self.overflow += other.overflow;
        self.calls.add(other.calls);
    }

    /// What the same world has counted since it had the `earlier` counts.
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
