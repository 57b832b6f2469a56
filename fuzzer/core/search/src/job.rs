//! Jobs, the units of work of a worker: running a task, or minimizing a failure.

use crate::campaign::{Campaign, CampaignError, Effort, Observer};
use crate::codec::{impl_packed, packed};
use crate::found::Found;
use crate::running::TaskRunner;
use crate::signal::open;
use crate::snapshots::Snapshots;
use crate::task::{Place, Task, TaskResult};
use misrule_engine::bugs::{Bench, Bug, Case, Excuse, OnBase};
use misrule_engine::{Attempts, Budget, Drawn, Failure, Opened, Profile, settings_with};
use misrule_world::{Contract, Setup, mix};
use serde::{Deserialize, Serialize};

/// The budget for minimizing a failure of a slow target, if the search continues after that failure.
const SLOW_TARGET_BUDGET: Budget = Budget { stop_after_steps: 300_000, stop_after_executions: 1_000 };

/// Names a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Work {
    /// A task.
    Task(Place),
    /// The minimization of the failure with this [key](field@Found::key).
    Minimize(u64),
}

/// A job, with the input that a worker needs for it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Job {
    /// Run a part of the campaign.
    Task(#[serde(with = "packed")] Box<Task>),
    /// Minimize and classify a failure. This is a job of its own, so that the other workers keep searching.
    Minimize(Box<Found>),
}

/// The result of a job.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Done {
    /// The result of a task.
    Task(#[serde(with = "packed")] Box<TaskResult>),
    /// The failure.
    Minimize(Box<Failure>),
}

impl_packed!(Box<Task>);
impl_packed!(Box<TaskResult>);

impl Job {
    /// Runs the job. `snapshots` only save time: pass the same ones to all jobs of a worker.
    ///
    /// # Errors
    /// A target that cannot be opened, a strategy that does not exist, a mapping that cannot be evaluated, an
    /// internal error.
    pub fn run(
        self,
        campaign: &Campaign<'_>,
        snapshots: &mut Snapshots,
        observer: &mut dyn Observer,
    ) -> Result<Done, CampaignError> {
        match self {
            Self::Task(task) => {
                let result = TaskRunner::run(campaign, *task, snapshots, observer)?;
                Ok(Done::Task(result.into()))
            }
            Self::Minimize(found) => {
                snapshots.release_copies();
                let failure = minimize(campaign, *found, observer)?;
                Ok(Done::Minimize(failure.into()))
            }
        }
    }
}

fn minimize(
    campaign: &Campaign<'_>,
    found: Found,
    observer: &mut dyn Observer,
) -> Result<Failure, CampaignError> {
    let is_capped = campaign.target.capabilities().is_slow && campaign.continues_after(&found);
    let keeps_end = found.outlier.is_some();
    let Found { seed: own_seed, combination, .. } = found;
    let setup = campaign.setup_of(combination)?;
    let mut run = open(campaign.target, &setup)?;
    let varied = &campaign.options.varied;
    let drawn = (!varied.is_empty()).then_some(Drawn { varied, base: campaign.setup, combination });
    let seed = own_seed.unwrap_or(mix(campaign.options.seed));
    let mut budget = campaign.options.minimize;
    if is_capped {
        budget.stop_after_steps = budget.stop_after_steps.min(SLOW_TARGET_BUDGET.stop_after_steps);
        budget.stop_after_executions =
            budget.stop_after_executions.min(SLOW_TARGET_BUDGET.stop_after_executions);
    }
    let mut case = Case::new(found.violation.clone(), found.choices.clone());
    let mut excuse = Excuse::None;
    let mut close = Vec::new();
    if campaign.has_excuses() {
        let mut bench = Bench { target: campaign.target, setup: &setup, run: &mut *run, seed };
        case = bench.shortened(&case, budget, &mut |attempts| !observer.minimizing(attempts));
        excuse = bench.excuse(&campaign.options.bugs, &case);
        let shortened = found.as_found().shortened_to(case.clone());
        let base = observer.on_base(&shortened, Effort::Replay);
        if excuse.bug().is_some() {
            // If the base passes it, the change may have added a bug that the rule describes too.
            if base != Some(OnBase::Passes) {
                return Ok(Failure { known: true, excuse, ..shortened });
            }
        } else if base.as_ref().is_some_and(OnBase::has_failure) {
            return Ok(shortened.compared(base));
        } else {
            close = bench.worth_asking_again(&campaign.options.bugs, &case);
        }
    }
    let opened = Opened { target: campaign.target, setup: &setup, run: &mut *run, drawn, keeps_end };
    let Case { violation, choices, .. } = case;
    let mut goes_on = |attempts: &Attempts<'_>| !observer.minimizing(attempts);
    let failure =
        Failure::examine_captured(opened, seed, violation, choices, found.captured, budget, &mut goes_on);
    let excuse = excuse_minimized(campaign, &setup, seed, &failure, &close).map_or(excuse, Excuse::By);
    // Without a capture, the failure has not shown again.
    let needs = found.needs.filter(|_| failure.capture().is_some());
    let known = excuse.bug().is_some() || campaign.has_kept(&failure, needs.as_ref());
    let profile = failure.profile.or(needs.map(Profile::of_faults));
    let failure =
        Failure { found: found.choices, seed: own_seed, combination, known, excuse, profile, ..failure };
    Ok(compared(failure, observer))
}

/// A minimized failure, with the answer of the base if that matters.
///
/// A harmless change may open another way to an open bug. So the base overrules an excuse only if it fails
/// nowhere near a minimal schedule.
fn compared(failure: Failure, observer: &mut dyn Observer) -> Failure {
    let doubted = failure.excuse.bug().filter(|_| failure.minimal).map(str::to_owned);
    if failure.known && doubted.is_none() {
        return failure;
    }
    match (observer.on_base(&failure, Effort::Repair), doubted) {
        (base, None) => failure.compared(base),
        (base @ Some(OnBase::Passes), Some(bug)) => {
            let excuse = Excuse::Refuted { bug, why: "has come with the change".to_owned() };
            Failure { known: false, excuse, base, ..failure }
        }
        (_, Some(_)) => failure,
    }
}

/// The one of these bugs that excuses a minimized failure, which was found with `setup`.
fn excuse_minimized(
    campaign: &Campaign<'_>,
    setup: &Setup,
    seed: u64,
    failure: &Failure,
    bugs: &[Bug],
) -> Option<String> {
    bugs.first()?;
    let target = campaign.target;
    let shrunk = failure.shrunk.iter().map(|it| (&*it.name, &*it.to));
    let contract =
        failure.contract.as_ref().map_or(Ok(setup.contract), |it| Contract::default().overridden(it));
    let settings = settings_with(target, &setup.settings, shrunk).ok()?;
    let setup = Setup { settings, contract: contract.ok()?, lenses: Vec::new() };
    let mut bench = Bench { target, setup: &setup, run: &mut *target.open(&setup).ok()?, seed };
    // This finds the checkers under which it fails.
    let case = Case::new(failure.violation.clone(), failure.minimized.clone());
    let case = bench.shortened(&case, campaign.options.minimize, &mut |_| true);
    bench.excuse(bugs, &case).bug().map(str::to_owned)
}
