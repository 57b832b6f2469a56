//! Which executions a specification follows. That costs some twenty times as much as the step itself, so the search runs
//! without it, and a second world executes a sample again, each from its start.

use crate::campaign::{Campaign, Conformance};
use crate::observed::Observed;
use misrule_engine::{Execution, Misfit, Mode, SPEC, execute_explicit};
use misrule_world::observe::{SpecCounts, has_spec_lens};
use misrule_world::{Choice, Rng, Run, Setup, SetupError, Violation, mix};

/// A specification follows one step for this many of a campaign, and up to as many again in executions that are kept.
pub const FOLLOWED_ONE_IN: u64 = 32;

/// Tells the generator of this sample from others with the same seed.
const SALT: u64 = 31;

/// Where a campaign's specification follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Following {
    /// Nowhere, or there is none.
    Never,
    /// In the executions that make keys, since a lens needs it.
    Keyed,
    /// In a [`Sample`].
    Sampled,
    /// In every execution.
    Always,
}

impl Following {
    pub(crate) fn of(campaign: &Campaign<'_>) -> Self {
        let guides = has_spec_lens(&campaign.setup.lenses);
        match campaign.options.conformance {
            _ if !campaign.target.has_observer() => Self::Never,
            Conformance::Off if guides => Self::Keyed,
            Conformance::Off => Self::Never,
            Conformance::Sampled if !guides && !campaign.target.processes => Self::Sampled,
            Conformance::Sampled | Conformance::Always => Self::Always,
        }
    }
}

/// Steps of the campaign that nothing was followed for yet.
#[derive(Default)]
struct Credit(u64);

impl Credit {
    /// Whether to follow so many steps. If the credit is too small, it is all staked on a draw with fair odds: so short tasks
    /// follow their share of long executions too, and no more.
    fn buys(&mut self, steps: u64, rng: &mut Rng) -> bool {
        let price = steps.max(1) * FOLLOWED_ONE_IN;
        let buys = rng.next() % price < self.0;
        self.0 = self.0.saturating_sub(price);
        buys
    }
}

/// Picks executions of one task by counts alone, and follows them.
pub(crate) struct Sample {
    world: Box<dyn Run>,
    mode: Mode,
    /// What the world had counted in earlier tasks.
    before: SpecCounts,
    rng: Rng,
    /// Whether the next execution is followed whatever it costs.
    is_due: bool,
    for_any: Credit,
    for_kept: Credit,
    execution: Execution,
}

impl Sample {
    /// `world` is that of an earlier task's sample, if there was one: to load a specification takes longer than a short task.
    /// The first tasks follow their first execution, so that even the shortest campaign meets the specification.
    pub(crate) fn new(
        campaign: &Campaign<'_>,
        world: Option<Box<dyn Run>>,
        seed: u64,
        generation: u32,
    ) -> Result<Self, SetupError> {
        let open = || campaign.target.open(&Setup { lenses: Vec::new(), ..campaign.setup.clone() });
        let world = world.map_or_else(open, Ok)?;
        Ok(Self {
            before: world.about().tally.of_spec().unwrap_or_default(),
            world,
            mode: Mode { seed: mix(campaign.options.seed), watch: SPEC, misfit: Misfit::Skip },
            rng: Rng::new(mix(seed ^ SALT)),
            is_due: generation == 1,
            for_any: Credit::default(),
            for_kept: Credit::default(),
            execution: Execution::default(),
        })
    }

    /// Follows the execution if it is picked, and returns the objection with the choices that lead to it. A failing execution
    /// is followed when it is minimized.
    pub(crate) fn follow(&mut self, observed: &Observed) -> Option<(Violation, Vec<Choice>)> {
        let execution = &observed.execution;
        let run = u64::from(execution.steps() + execution.recovery.map_or(0, |recovered| recovered.steps));
        self.for_any.0 += run;
        self.for_kept.0 += run;
        if execution.violation.is_some() {
            return None;
        }
        let whole = u64::from(execution.resumed) + run;
        let is_picked = std::mem::take(&mut self.is_due)
            || !observed.exemplars.is_empty() && self.for_kept.buys(whole, &mut self.rng)
            || self.for_any.buys(whole, &mut self.rng);
        if !is_picked {
            return None;
        }
        execute_explicit(&mut *self.world, self.mode, &observed.choices(), &mut self.execution);
        Some((self.execution.violation.take()?, self.execution.choices.clone()))
    }

    /// What was counted in this task, and the world for the next one.
    pub(crate) fn close(self) -> (SpecCounts, Box<dyn Run>) {
        (self.world.about().tally.of_spec().unwrap_or_default().since(&self.before), self.world)
    }
}

#[cfg(test)]
mod tests {
    use super::{Credit, FOLLOWED_ONE_IN};
    use misrule_world::Rng;

    #[test]
    fn short_tasks_follow_their_share_of_long_executions() {
        let mut rng = Rng::new(1);
        let (tasks, earned, whole) = (20_000, 12_500, 5_000);
        let followed = (0..tasks).filter(|_| Credit(earned).buys(whole, &mut rng)).count() as u64 * whole;
        let share = tasks * earned / FOLLOWED_ONE_IN;
        assert!(followed.abs_diff(share) < share / 10, "{followed} steps, not {share}");
        let mut rich = Credit(whole * FOLLOWED_ONE_IN + 7);
        assert!(rich.buys(whole, &mut rng));
        assert_eq!(rich.0, 7);
    }
}
