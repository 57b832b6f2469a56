//! `random`: draws enabled choices by weight, in executions of several lengths. It is the baseline for all
//! other strategies.

use super::lengths::{EqualShares, lengths};
use super::{Plan, Strategy};
use crate::archive::Archive;
use misrule_engine::{ChoiceGenerator, Execution};
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, Rng, Run};
use std::ops::ControlFlow;

/// Where [calls are long](Enabled::has_long_calls), each execution makes timers and abandoned calls this many
/// times rarer while there is something else to do. At their usual weight, a timer ends nearly every call.
/// A `tail` line is not affected.
const RARER: [u32; 4] = [1, 8, 32, 32];

/// A random walk with weights that each execution draws.
pub(super) struct Random {
    generator: ChoiceGenerator,
    lengths: Vec<u32>,
    shares: EqualShares,
    /// Whether the next pick is the first of an execution.
    fresh: bool,
    /// While messages or local steps wait, only one in this many drawn timers and abandoned calls happens.
    rarer: u32,
}

impl Random {
    pub(super) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        let lengths = lengths(steps_max);
        let shares = EqualShares::new(lengths.len());
        Self { generator: ChoiceGenerator::new(faults), lengths, shares, fresh: true, rarer: 1 }
    }

    /// A choice of that kind, if one is enabled.
    pub(super) fn of_kind(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        self.begin(enabled, rng);
        self.generator.of_kind(kind, enabled, rng)
    }

    /// Draws the execution's weights, if this is its first pick.
    fn begin(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if std::mem::take(&mut self.fresh) {
            self.generator.reset(enabled, rng);
            if enabled.has_long_calls() {
                self.rarer = RARER[rng.below(RARER.len() as u32) as usize];
            }
        }
    }
}

impl Strategy for Random {
    fn plan(&mut self, _archive: &Archive, _rng: &mut Rng) -> Plan {
        let arm = self.shares.next();
        self.fresh = true;
        Plan::fresh(self.lengths[arm], arm)
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        self.begin(enabled, rng);
        loop {
            let choice = self.generator.pick(enabled, rng)?;
            let may_end_a_call = matches!(choice, Choice::Timer { .. } | Choice::Abandon { .. });
            let has_work = enabled.waiting + enabled.locals_enabled > 0;
            let is_early = may_end_a_call && has_work;
            if self.rarer == 1 || !is_early || rng.chance(1, self.rarer) {
                return Some(choice);
            }
        }
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        self.shares.charge(plan.arm, u64::from(run.steps()));
        ControlFlow::Continue(())
    }
}
