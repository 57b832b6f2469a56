//! Whether the guards have run, and whether the failures that do not count are excused with good reason.

use crate::corpus::Corpus;
use crate::plan::Plan;
use crate::verdict::{Demand, Obligation, new_failures};
use misrule_engine::bugs::{Excuse, OnBase};
use misrule_engine::{Failure, Source};
use misrule_files::failures::Saved;
use misrule_search::{Outcome, Summary};

/// With fewer executions, their share says little.
const EXECUTIONS_MIN: u64 = 20;

/// An execution ends at its first violation, so a bug that nearly all of them meet hides what comes later.
const BEYOND_KNOWN: Demand = Demand::Percent(5);

/// Those of a campaign without a new failure.
pub(super) fn obligations(outcome: &Outcome, corpus: &Corpus) -> Vec<Obligation> {
    let mut all: Vec<_> = guards(outcome, corpus).into_iter().chain(beyond_known(outcome)).collect();
    all.extend(outcome.failures.iter().filter_map(|failure| excuse(failure, &outcome.failures)));
    all.dedup_by(|one, other| one.lack == other.lack);
    all
}

fn guards(outcome: &Outcome, corpus: &Corpus) -> Option<Obligation> {
    let Summary { idle_guards: idle, passed_guards: passed, .. } = &outcome.summary;
    let guards: Vec<_> = corpus.guards().collect();
    let all = (guards.len() + corpus.unrun.len()) as u64;
    let drifted =
        idle.iter().map(|path| format!("{path} has drifted or is inconclusive; run `regress --repair`"));
    let late = guards.iter().find(|name| !idle.contains(**name) && !passed.contains(**name));
    let late = late.map(|name| format!("the campaign ended before {name} did; give it more time"));
    let reasons: Vec<String> = corpus.unrun.iter().cloned().chain(drifted).chain(late).collect();
    let lack = format!("not every kept schedule was checked: {}", reasons.join("; "));
    let checked = guards.iter().filter(|name| passed.contains(**name)).count() as u64;
    (all > 0).then(|| Obligation::new("guards", checked, all, lack).needs(Demand::ALWAYS))
}

fn beyond_known(outcome: &Outcome) -> Option<Obligation> {
    let all = outcome.summary.executions + outcome.summary.seeds.replayed;
    let failed = outcome.failures.iter().map(|failure| failure.count).sum::<u64>().min(all);
    let lack = format!(
        "{} % of the executions ended in a known failure, so little was tested beyond it; fix that bug, or \
         avoid it by a setting",
        (failed * 100).checked_div(all).filter(|_| failed > 0)?
    );
    Some(Obligation::new("beyond-known", all - failed, all, lack).needs(BEYOND_KNOWN).after(EXECUTIONS_MIN))
}

/// A campaign tests only a sample of the failures with one fingerprint, so one confirmed excuse will do. A
/// failure that ends its process can never be tested.
fn excuse(failure: &Failure, all: &[Failure]) -> Option<Obligation> {
    let Excuse::Untested(bug) = &failure.excuse else { return None };
    let is_confirmed =
        |it: &&Failure| it.fingerprint == failure.fingerprint && it.excuse == Excuse::By(bug.clone());
    let confirmed = all.iter().filter(is_confirmed).count() as u64;
    let property = &failure.violation.property;
    let lack = format!(
        "the bug {bug} may excuse a failure of {property}, but the time ran out before that was tested, or \
         the failure did not show again; `fuzz --resume` with several times the --time may decide it"
    );
    let obligation = Obligation::new(format!("excuse:{bug}"), confirmed, confirmed + 1, lack);
    (Source::of(&failure.violation) != Some(Source::Process)).then(|| obligation.warns_below(Demand::ALWAYS))
}

/// A long schedule drifts easily, and may run into an old bug on the base before it reaches its own. If the
/// user waives this, such failures count as new.
pub(super) fn uncompared(plan: &Plan<'_>, outcome: &Outcome, saved: &[Saved]) -> Option<Obligation> {
    const NAME: &str = "base";
    let is_unsure = |it: &&Failure| !it.known && !it.minimal && it.base == Some(OnBase::FailsOtherwise);
    let unsure = outcome.failures.iter().filter(is_unsure).count();
    let lack = "no new failure is minimal, and the base fails in another way on each, so they may be old; \
        give the campaign more time to minimize them";
    let is_waived = plan.options.waive.iter().any(|name| name == NAME);
    (unsure > 0 && unsure == new_failures(outcome, saved) && !is_waived)
        .then(|| Obligation::unmet(NAME, lack))
}
