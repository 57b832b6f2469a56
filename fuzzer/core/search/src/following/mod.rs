//! Decides which executions a TLA+ specification follows, that is, checks step by step.
//!
//! A followed step costs as much as twenty to a thousand plain ones. So the search runs without the
//! specification, and a second world runs executions again: each one that reaches new coverage, and a sample
//! of the others. Steps of the search earn credit for that sample. Costs are counted, never timed, so a task
//! stays a pure function.
//!
//! For a branch, the specification resumes from a [checkpoint](checkpoints). Its work before the branch's
//! origin is not counted, so results do not depend on which checkpoints a worker has.

mod checkpoints;

use crate::campaign::{Campaign, Conformance};
use crate::observed::Observed;
use crate::summary::Summary;
use crate::varying::Worlds;
use checkpoints::{CheckpointCursor, Checkpoints, SPACING};
use misrule_engine::{
    Chooser, Combination, Execution, IfDisabled, Mode, SPEC, Unwatched, apart, execute, recover,
};
use misrule_world::observe::{SpecCounts, has_spec_lens};
use misrule_world::{Choice, Report, Rng, Run, Setup, SetupError, Tally, Violation, mix};
use serde::{Deserialize, Serialize};

/// Of the executions without new coverage, a specification follows at most one step in this many.
pub const FOLLOWED_ONE_IN: u64 = 32;

/// The [work](SpecCounts::work) that a specification may do for each step of a campaign. It takes about as
/// long as a step of a fast target. A specification that needs more follows fewer executions.
pub const WORK_PER_STEP: u64 = 3;

/// An execution with new coverage is followed for this many steps after its last new point.
const STEPS_AFTER_NEW: usize = 256;

/// Following an execution of the sample stops after this much work, or after one part in [`EARNED_ONE_IN`] of
/// all that the campaign has earned if that is more. Without a bound, the supervisor would assume that the
/// worker hangs.
const WORK_ALWAYS_ALLOWED: u64 = 100_000;
const EARNED_ONE_IN: u64 = 4;

/// Separates this RNG from others with the same seed.
const SALT: u64 = 31;

/// Which executions a campaign's specification follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Following {
    /// No execution, or there is no specification.
    Never,
    /// The executions that compute coverage, because a lens reads the specification.
    Keyed,
    /// The executions that a [`SpecSampler`] picks.
    Sampled,
    /// Every execution.
    Always,
}

impl Following {
    pub(crate) fn of(campaign: &Campaign<'_>) -> Self {
        let guides = has_spec_lens(&campaign.setup.lenses);
        match campaign.options.conformance {
            _ if !campaign.target.has_observer() => Self::Never,
            Conformance::Off if guides => Self::Keyed,
            Conformance::Off => Self::Never,
            Conformance::Sampled if !guides && !campaign.target.capabilities().is_slow => Self::Sampled,
            Conformance::Sampled | Conformance::Always => Self::Always,
        }
    }
}

/// The cost of the specification in a campaign, as far as a task knows.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SpecCost {
    /// Steps of the search.
    searched: u64,
    /// Steps that the specification followed.
    followed: u64,
    /// The specification's work for those steps.
    work: u64,
}

impl SpecCost {
    pub(crate) fn of<'a>(summaries: impl Iterator<Item = &'a Summary>) -> Self {
        let mut spec_cost = Self::default();
        for summary in summaries {
            spec_cost.searched += summary.steps + summary.recovery.steps;
            spec_cost.charge(&summary.tally.spec.clone().unwrap_or_default());
        }
        spec_cost
    }

    fn charge(&mut self, counts: &SpecCounts) {
        self.followed += counts.steps;
        self.work += counts.work;
    }

    /// The work budget that the search's steps have earned.
    fn earned(self) -> u64 {
        self.searched * WORK_PER_STEP
    }

    /// How many steps of the search pay for one followed step. The price rises while the specification is
    /// over its budget, as after new coverage or a long execution.
    fn price(self) -> u64 {
        let fair = self.work / self.followed.max(1) / WORK_PER_STEP;
        let overrun = self.work.div_ceil(self.earned().max(WORK_ALWAYS_ALLOWED));
        fair.saturating_mul(overrun * overrun).max(FOLLOWED_ONE_IN)
    }
}

/// Steps of the search that have not yet been spent on following.
#[derive(Default)]
struct Credit(u64);

impl Credit {
    /// Spends credit, and returns whether the execution is followed. If the credit is below the price, the
    /// chance is `credit / price`, and the credit is used up either way. So short tasks follow their share of
    /// long executions too, and no more.
    fn try_spend(&mut self, price: u64, rng: &mut Rng) -> bool {
        let is_paid = rng.next() % price.max(1) < self.0;
        self.0 = self.0.saturating_sub(price);
        is_paid
    }
}

fn counts(run: &dyn Run) -> SpecCounts {
    run.about().tally.spec.unwrap_or_default()
}

/// Replays choices until the specification has done `work_max` work after the origin, and saves checkpoints
/// meanwhile.
struct BudgetedReplay<'a> {
    choices: &'a [Choice],
    given: usize,
    origin: usize,
    /// The specification's counts before the execution. `at_origin` has them at the origin.
    before: SpecCounts,
    at_origin: Option<SpecCounts>,
    work_max: u64,
    cursor: CheckpointCursor<'a>,
}

impl BudgetedReplay<'_> {
    /// Whether the specification has used up its work, or has given up.
    fn is_over(&self, run: &dyn Run) -> bool {
        let now = counts(run);
        let is_spent = self.at_origin.as_ref().is_some_and(|origin| now.work - origin.work > self.work_max);
        is_spent || !now.since(&self.before).out_of_bounds.is_empty()
    }
}

impl Chooser for BudgetedReplay<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        if self.given == self.origin && self.at_origin.is_none() {
            self.at_origin = Some(counts(run));
        }
        if self.given.is_multiple_of(SPACING) {
            // Check first: a later execution that resumed from this checkpoint would miss that the
            // specification has given up.
            if self.is_over(run) {
                return None;
            }
            self.cursor.checkpoint(self.given, run);
        }
        let choice = *self.choices.get(self.given)?;
        self.given += 1;
        Some(choice)
    }
}

/// The worlds and checkpoints that a worker keeps between tasks, because loading a specification takes longer
/// than a short task.
#[derive(Default)]
pub(crate) struct SpecCache {
    worlds: Worlds,
    checkpoints: Checkpoints,
}

/// How far an execution is followed.
#[derive(Clone, Copy)]
struct Extent {
    steps: usize,
    work: u64,
}

/// Picks executions of one task, and follows them.
pub(crate) struct SpecSampler {
    followed: SpecCache,
    /// The specification's counts in this task.
    tally: Tally,
    spec_cost: SpecCost,
    rng: Rng,
    /// Whether the next execution is followed whatever its price.
    is_due: bool,
    credit: Credit,
}

impl SpecSampler {
    pub(crate) fn new(
        campaign: &Campaign<'_>,
        followed: SpecCache,
        seed: u64,
        spec_cost: SpecCost,
    ) -> Result<Self, SetupError> {
        let mut spec_sampler = Self {
            followed,
            tally: Tally::default(),
            spec_cost,
            rng: Rng::new(mix(seed ^ SALT)),
            // Even the shortest campaign checks one execution against the specification.
            is_due: spec_cost.followed == 0,
            credit: Credit::default(),
        };
        // Add zero counts, so that a task that follows nothing still lists the specification's actions.
        spec_sampler.enter(campaign, Combination::default())?;
        let earlier = counts(spec_sampler.followed.worlds.current());
        spec_sampler.tally.add_spec(&earlier.since(&earlier));
        Ok(spec_sampler)
    }

    fn enter(&mut self, campaign: &Campaign<'_>, combination: Combination) -> Result<(), SetupError> {
        let open = || campaign.target.open(&Setup { lenses: Vec::new(), ..campaign.setup_of(combination)? });
        // A checkpoint would keep the specification of a closed world in memory.
        if self.followed.worlds.enter(combination, open)?.is_some() {
            self.followed.checkpoints = Checkpoints::default();
        }
        Ok(())
    }

    /// Follows the execution if it is picked. Returns the specification's violation, with the choices that
    /// lead to it.
    pub(crate) fn follow(
        &mut self,
        campaign: &Campaign<'_>,
        observed: &Observed,
    ) -> Result<Option<(Violation, Vec<Choice>)>, SetupError> {
        let Some(extent) = self.picks(observed) else { return Ok(None) };
        self.enter(campaign, observed.combination)?;
        let followed = self.execute(observed, extent);
        Ok(followed.violation.map(|violation| (violation, followed.choices)))
    }

    fn picks(&mut self, observed: &Observed) -> Option<Extent> {
        let execution = &observed.execution;
        let recovery_steps = execution.recovery.map_or(0, |recovered| recovered.steps);
        let steps = u64::from(execution.steps() + recovery_steps);
        self.spec_cost.searched += steps;
        self.credit.0 += steps;
        // The specification follows a failing execution later, when its cause is classified.
        if execution.violation.is_some() {
            return None;
        }
        let is_due = std::mem::take(&mut self.is_due);
        if let Some(last) = observed.new_points.iter().map(|(number, _)| *number).max() {
            // The observer bounds the work of an execution itself.
            return Some(Extent { steps: last as usize + STEPS_AFTER_NEW, work: u64::MAX });
        }
        // The price covers all steps from the start, because there may be no checkpoint before the origin.
        let steps_from_start = u64::from(execution.resumed) + steps;
        let price = steps_from_start.saturating_mul(self.spec_cost.price());
        let work = WORK_ALWAYS_ALLOWED.max(self.spec_cost.earned() / EARNED_ONE_IN);
        (is_due || self.credit.try_spend(price, &mut self.rng)).then_some(Extent { steps: usize::MAX, work })
    }

    fn execute(&mut self, observed: &Observed, extent: Extent) -> Execution {
        let all = observed.choices();
        let (choices, core) = match all.split_last() {
            Some(_) if extent.steps < all.len() => (&all[..extent.steps], None),
            Some((Choice::Recover { core }, before)) => (before, Some(*core)),
            _ => (&all[..], None),
        };
        let origin = choices.len().min((observed.execution.resumed + observed.returned) as usize);
        let SpecCache { worlds, checkpoints } = &mut self.followed;
        let before = counts(worlds.current());
        let mode = Mode { seed: observed.draws, watch: SPEC, if_disabled: IfDisabled::Skip };
        let mut replay = BudgetedReplay {
            choices,
            given: 0,
            origin,
            // A root also counts the start.
            at_origin: (origin == 0).then(|| before.clone()),
            before,
            work_max: extent.work,
            cursor: checkpoints.cursor_for((observed.combination, observed.draws), choices, origin),
        };
        let mut execution = Execution::default();
        let mut report = Report::default();
        apart(worlds.current_mut(), |run| {
            replay.cursor.resume(run);
            execute(run, mode, &[], Some(&mut replay), &mut Unwatched, &mut report, &mut execution);
            let has_run_all = replay.given == choices.len();
            let has_passed = execution.violation.is_none() && !execution.ended_early;
            if let Some(core) = core
                && has_run_all
                && has_passed
                && !replay.is_over(run)
            {
                recover(run, core, &mut Unwatched, &mut report, &mut execution);
            }
        });
        let after = counts(worlds.current());
        let mut counted = after.since(replay.at_origin.as_ref().unwrap_or(&after));
        // No checkpoint is saved after a verdict, so a verdict before the origin is always seen and can count
        // too.
        let whole = after.since(&replay.before);
        counted.executions = 1;
        counted.refused = whole.refused;
        counted.out_of_bounds = whole.out_of_bounds;
        self.spec_cost.charge(&counted);
        self.tally.add_spec(&counted);
        execution
    }

    /// Returns this task's counts, and the cache for the next task.
    pub(crate) fn close(self) -> (Tally, SpecCache) {
        (self.tally, self.followed)
    }
}

#[cfg(test)]
mod tests {
    use super::{Credit, FOLLOWED_ONE_IN, SpecCost, WORK_PER_STEP};
    use misrule_world::Rng;

    #[test]
    fn short_tasks_follow_their_share_of_long_executions() {
        let mut rng = Rng::new(1);
        let tasks = 20_000;
        let earned = 12_500;
        let price = 160_000;
        let spent = (0..tasks).filter(|_| Credit(earned).try_spend(price, &mut rng)).count() as u64 * price;
        assert!(spent.abs_diff(tasks * earned) < tasks * earned / 10, "{spent}");
        let mut rich = Credit(price + 7);
        assert!(rich.try_spend(price, &mut rng));
        assert_eq!(rich.0, 7);
    }

    #[test]
    fn the_price_follows_the_work_and_the_debt() {
        let price = |searched, followed, each| SpecCost { searched, followed, work: followed * each }.price();
        assert_eq!([price(0, 0, 0), price(1 << 20, 100, WORK_PER_STEP)], [FOLLOWED_ONE_IN; 2]);
        assert_eq!(price(1 << 20, 100, 500 * WORK_PER_STEP), 500);
        assert!(price(1 << 20, 5_000, 500 * WORK_PER_STEP) > 1_000);
    }
}
