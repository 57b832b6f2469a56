//! Counts what a campaign was to check. What the user has asked for is needed for a pass. The rest is marked
//! as [unasked](Obligation::unasked), so that a short campaign on a sound target passes.

mod checkers;
mod failures;
mod faults;
mod options;
mod servers;
pub(crate) mod until;
mod workload;

use crate::corpus::Corpus;
use crate::goals::Unreached;
use crate::plan::Plan;
use crate::steady::SteadyExecution;
use crate::summary::followed::Followed;
use crate::verdict::{Account, Obligation, new_failures};
use misrule_files::failures::Saved;
use misrule_search::{Outcome, Summary};

/// After this many steps, some message should have arrived, and each property should have checked something.
const WARM_UP_STEPS: u64 = 1_000;

/// Campaigns of fewer steps are too short to warn that something rare was never seen.
const LONG_CAMPAIGN_STEPS: u64 = 1_000_000;

/// The counts of a search, which may still run.
#[derive(Clone, Copy)]
pub(crate) struct Counted<'a> {
    pub(crate) plan: &'a Plan<'a>,
    pub(crate) summary: &'a Summary,
    pub(crate) followed: Option<&'a Followed>,
    pub(crate) unreached: &'a Unreached,
    pub(crate) steady: Option<&'a SteadyExecution>,
}

impl Counted<'_> {
    /// The account of a campaign that runs, or that has ended early. It leaves out what more time would
    /// probably mend.
    pub(crate) fn so_far(self) -> Account {
        let mut obligations = checkers::decided(self);
        obligations.extend(checkers::specification(self));
        // Until an execution has ended, the counts are those of the few requests in kept schedules.
        if self.summary.executions > 0 {
            obligations.extend(workload::requests(self));
        }
        obligations.extend(workload::goals(self));
        obligations.extend(faults::effective(self));
        obligations.extend(self.steady.into_iter().flat_map(SteadyExecution::obligations));
        let options = &self.plan.options;
        Account {
            obligations,
            waived: options.waive.clone(),
            is_strict: options.strict,
            ..Account::default()
        }
    }
}

/// The results of a campaign that has ended.
pub(crate) struct Evidence<'a> {
    pub(crate) counted: Counted<'a>,
    pub(crate) outcome: &'a Outcome,
    pub(crate) saved: &'a [Saved],
    pub(crate) corpus: &'a Corpus,
    /// The warning about liveness phases without a verdict.
    pub(crate) inconclusive_phases: Option<String>,
    /// What others have counted: the supervisor, and a test that has replayed its saved schedules.
    pub(crate) further: Vec<Obligation>,
}

impl Evidence<'_> {
    pub(crate) fn account(self) -> Account {
        let Self { counted, outcome, saved, corpus, inconclusive_phases, further } = self;
        let plan = counted.plan;
        let mut account = counted.so_far();
        let uncompared = failures::uncompared(plan, outcome, saved);
        let has_found = if plan.options.allows_known() {
            new_failures(outcome, saved) > 0
        } else {
            !outcome.failures.is_empty() || !saved.is_empty()
        };
        account.is_interrupted = outcome.interrupted;
        account.has_failed =
            has_found && uncompared.is_none() || counted.steady.is_some_and(SteadyExecution::is_failure);
        account.has_changed = !counted.summary.gone.is_empty();
        let all = &mut account.obligations;
        all.extend(uncompared);
        all.extend(until::obligations(plan, saved));
        all.extend(further);
        // A failure or a signal ends a campaign early, and then what it has missed says little.
        if outcome.interrupted || has_found {
            all.extend(checkers::undecided_phases(counted.summary, inconclusive_phases));
            return account;
        }
        all.insert(0, workload::executions(counted.summary));
        all.extend(workload::wanted(plan, outcome));
        all.extend(failures::obligations(outcome, corpus));
        // Without an execution, all else is unmet too.
        if counted.summary.executions > 0 {
            all.extend(workload::messages(counted));
            all.extend(checkers::liveness(counted, inconclusive_phases));
            all.extend(checkers::model(counted));
            all.extend(checkers::commits(counted));
            all.extend(checkers::temporal_properties(counted));
            all.extend(faults::named(counted));
            all.extend(options::obligations(counted));
        }
        all.extend(servers::obligations(counted));
        account
    }
}
