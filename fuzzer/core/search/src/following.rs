//! Which executions a specification follows.
//!
//! A followed step costs as much as twenty to a thousand plain ones. So the search runs without the
//! specification, and a second world runs a sample of its executions again, each from the start. Steps of the
//! search earn credit, and followed steps spend it. All of this is counted, never timed, so a task stays a
//! pure function.

use crate::campaign::{Campaign, Conformance};
use crate::observed::Observed;
use crate::summary::Summary;
use crate::varying::Worlds;
use misrule_engine::{
    Chooser, Combination, Execution, Misfit, Mode, SPEC, Unwatched, apart, execute, recover,
};
use misrule_world::observe::{SpecCounts, has_spec_lens};
use misrule_world::{Choice, Report, Rng, Run, Setup, SetupError, Tally, Violation, mix};
use serde::{Deserialize, Serialize};

/// A specification follows at most one step in this many of a campaign, and as many again in kept executions.
pub const FOLLOWED_ONE_IN: u64 = 32;

/// The [work](SpecCounts::work) that a specification may do for each step of a campaign. It takes about as
/// long as a step of a fast target. A specification that needs more follows fewer executions.
pub const WORK_PER_STEP: u64 = 3;

/// Following one execution stops after this much work, or after a quarter of all that the campaign has earned
/// if that is more. Without a bound, the supervisor would take the worker for hung.
const WORK_ALWAYS_ALLOWED: u64 = 100_000;
/// Steps between two checks of that bound.
const LOOK_EVERY: usize = 64;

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

/// What following has cost in a campaign, as far as a task knows.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Ledger {
    /// Steps of the search.
    searched: u64,
    /// Steps that the specification followed.
    followed: u64,
    /// The work that those took.
    work: u64,
}

impl Ledger {
    pub(crate) fn of<'a>(summaries: impl Iterator<Item = &'a Summary>) -> Self {
        let mut ledger = Self::default();
        for summary in summaries {
            ledger.searched += summary.steps + summary.recovery.steps;
            ledger.charge(&summary.tally.of_spec().unwrap_or_default());
        }
        ledger
    }

    fn charge(&mut self, counts: &SpecCounts) {
        self.followed += counts.steps;
        self.work += counts.work;
    }

    /// The work that the search has paid for.
    fn earned(self) -> u64 {
        self.searched * WORK_PER_STEP
    }

    /// Steps of the search that pay for one followed step, in each of the two credits. It rises further while
    /// the campaign is in debt, since long executions cost more than the mean.
    fn price(self) -> u64 {
        // Two credits spend the same steps, so each pays double.
        let fair = 2 * self.work / self.followed.max(1) / WORK_PER_STEP;
        let debt = self.work.div_ceil(self.earned().max(WORK_ALWAYS_ALLOWED));
        fair.saturating_mul(debt * debt).max(FOLLOWED_ONE_IN)
    }
}

/// Steps of the search that have not paid for anything yet.
#[derive(Default)]
struct Credit(u64);

impl Credit {
    /// Pays the price. A credit that is too small buys with a chance of `credit / price`, and is used up
    /// either way. So short tasks follow their share of long executions too, and no more.
    fn buys(&mut self, price: u64, rng: &mut Rng) -> bool {
        let buys = rng.next() % price.max(1) < self.0;
        self.0 = self.0.saturating_sub(price);
        buys
    }
}

fn counts(run: &dyn Run) -> SpecCounts {
    run.about().tally.of_spec().unwrap_or_default()
}

/// Gives choices until the world's specification has done so much work.
struct Rationed<'a> {
    choices: &'a [Choice],
    given: usize,
    work_max: u64,
}

impl Chooser for Rationed<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        if self.given.is_multiple_of(LOOK_EVERY) && counts(run).work > self.work_max {
            return None;
        }
        let choice = *self.choices.get(self.given)?;
        self.given += 1;
        Some(choice)
    }
}

/// Picks executions of one task, and follows them.
pub(crate) struct Sample {
    worlds: Worlds,
    /// What the specification has counted in this task.
    tally: Tally,
    ledger: Ledger,
    rng: Rng,
    /// Whether the next execution is followed whatever its price.
    is_due: bool,
    /// Pays for any execution.
    for_any: Credit,
    /// Pays only for executions that the archive keeps.
    for_kept: Credit,
}

impl Sample {
    /// Reuses the `worlds` of earlier tasks, because loading a specification takes longer
    /// than a short task.
    pub(crate) fn new(
        campaign: &Campaign<'_>,
        worlds: Worlds,
        seed: u64,
        ledger: Ledger,
    ) -> Result<Self, SetupError> {
        let mut sample = Self {
            worlds,
            tally: Tally::default(),
            ledger,
            rng: Rng::new(mix(seed ^ SALT)),
            // Even the shortest campaign must meet the specification once.
            is_due: ledger.followed == 0,
            for_any: Credit::default(),
            for_kept: Credit::default(),
        };
        // A task that follows nothing still names the actions.
        sample.enter(campaign, Combination::default())?;
        let earlier = counts(sample.worlds.current());
        sample.tally.add_spec(&earlier.since(&earlier));
        Ok(sample)
    }

    fn enter(&mut self, campaign: &Campaign<'_>, combination: Combination) -> Result<(), SetupError> {
        let open = || campaign.target.open(&Setup { lenses: Vec::new(), ..campaign.setup_of(combination)? });
        self.worlds.enter(combination, open).map(drop)
    }

    /// Follows the execution if it is picked. Returns the specification's violation, with the choices that
    /// lead to it.
    pub(crate) fn follow(
        &mut self,
        campaign: &Campaign<'_>,
        observed: &Observed,
    ) -> Result<Option<(Violation, Vec<Choice>)>, SetupError> {
        if !self.picks(observed) {
            return Ok(None);
        }
        self.enter(campaign, observed.combination)?;
        let followed = self.execute(observed.draws, &observed.choices());
        Ok(followed.violation.map(|violation| (violation, followed.choices)))
    }

    fn picks(&mut self, observed: &Observed) -> bool {
        let execution = &observed.execution;
        let recovery_steps = execution.recovery.map_or(0, |recovered| recovered.steps);
        let steps = u64::from(execution.steps() + recovery_steps);
        self.ledger.searched += steps;
        self.for_any.0 += steps;
        self.for_kept.0 += steps;
        // The specification follows a failing execution later, when its cause is classified.
        if execution.violation.is_some() {
            return false;
        }
        // The second world has no snapshots, so it also pays for the steps before this one's.
        let steps_from_start = u64::from(execution.resumed) + steps;
        let price = steps_from_start.saturating_mul(self.ledger.price());
        let is_kept = !observed.exemplars.is_empty();
        std::mem::take(&mut self.is_due)
            || (is_kept && self.for_kept.buys(price, &mut self.rng))
            || self.for_any.buys(price, &mut self.rng)
    }

    fn execute(&mut self, seed: u64, choices: &[Choice]) -> Execution {
        let (choices, core) = match choices.split_last() {
            Some((Choice::Recover { core }, before)) => (before, Some(*core)),
            _ => (choices, None),
        };
        let before = counts(self.worlds.current());
        let mode = Mode { seed, watch: SPEC, misfit: Misfit::Skip };
        let work_max = before.work + WORK_ALWAYS_ALLOWED.max(self.ledger.earned() / 4);
        let mut execution = Execution::default();
        let mut report = Report::default();
        apart(self.worlds.current_mut(), |run| {
            let mut rationed = Rationed { choices, given: 0, work_max };
            execute(run, mode, &[], Some(&mut rationed), &mut Unwatched, &mut report, &mut execution);
            let has_run_all = rationed.given == choices.len();
            let has_passed = execution.violation.is_none() && !execution.disk_full;
            if let Some(core) = core
                && has_run_all
                && has_passed
                && counts(run).work <= work_max
            {
                recover(run, core, &mut Unwatched, &mut report, &mut execution);
            }
        });
        let counted = counts(self.worlds.current()).since(&before);
        self.ledger.charge(&counted);
        self.tally.add_spec(&counted);
        execution
    }

    /// What was counted in this task, and the worlds for the next one.
    pub(crate) fn close(self) -> (Tally, Worlds) {
        (self.tally, self.worlds)
    }
}

#[cfg(test)]
mod tests {
    use super::{Credit, FOLLOWED_ONE_IN, Ledger, WORK_PER_STEP};
    use misrule_world::Rng;

    #[test]
    fn short_tasks_follow_their_share_of_long_executions() {
        let mut rng = Rng::new(1);
        let tasks = 20_000;
        let earned = 12_500;
        let price = 160_000;
        let spent = (0..tasks).filter(|_| Credit(earned).buys(price, &mut rng)).count() as u64 * price;
        assert!(spent.abs_diff(tasks * earned) < tasks * earned / 10, "{spent}");
        let mut rich = Credit(price + 7);
        assert!(rich.buys(price, &mut rng));
        assert_eq!(rich.0, 7);
    }

    #[test]
    fn the_price_follows_the_work_and_the_debt() {
        let price = |searched, followed, each| Ledger { searched, followed, work: followed * each }.price();
        assert_eq!([price(0, 0, 0), price(1 << 20, 100, WORK_PER_STEP)], [FOLLOWED_ONE_IN; 2]);
        assert_eq!(price(1 << 20, 100, 500 * WORK_PER_STEP), 1_000);
        assert!(price(1 << 20, 5_000, 500 * WORK_PER_STEP) > 2_000);
    }
}
