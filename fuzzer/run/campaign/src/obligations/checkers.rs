//! Whether the checkers, the liveness phase, the model and the specification have decided anything.

use super::{Counted, WARM_UP_STEPS};
use crate::plan::Plan;
use crate::verdict::{Demand, Obligation};
use misrule_engine::Combination;
use misrule_files::resolve;
use misrule_models::Outcome as Event;
use misrule_report::terminal::grouped;
use misrule_search::{Conformance, RecoveryWhen, Summary};
use misrule_world::whole_core;

/// A checker that gives up in more executions than it decides has left most of the campaign unchecked.
const MOST: Demand = Demand::Percent(50);

/// With `--conformance sampled`, the model may have been off in each of fewer executions.
const SAMPLED_EXECUTIONS_MIN: u64 = 20;

/// A sound cluster under heavy faults may go without a leader for a few executions.
const COMMIT_STEPS_MIN: u64 = 5 * WARM_UP_STEPS;

/// The checkers that can give up, and have.
pub(super) fn decided(Counted { summary, .. }: Counted<'_>) -> Vec<Obligation> {
    let one = |&(name, undecided): &(&str, u64)| {
        // Replays of the corpora count as undecided, but not as executions.
        let all = (summary.executions + summary.seeds.replayed).max(undecided);
        let lack = format!(
            "the checker `{name}` could not decide in {} of {} executions; shorten them with --steps-max",
            grouped(undecided),
            grouped(all)
        );
        Obligation::new(format!("checker:{name}"), all - undecided, all, lack)
            .needs(MOST)
            .warns_below(Demand::ALWAYS)
    };
    summary.tally.undecided.iter().filter(|(_, undecided)| *undecided > 0).map(one).collect()
}

pub(super) fn specification(Counted { summary, followed, .. }: Counted<'_>) -> Option<Obligation> {
    let followed = followed.filter(|_| summary.executions > 0)?;
    let all = followed.executions();
    let reasons: Vec<_> = followed.inconclusive().collect();
    let given_up: u64 = reasons.iter().map(|(_, count)| count).sum();
    let obligation = |count, lack: &str| Obligation::new("spec", count, all, lack);
    Some(if all == 0 {
        obligation(0, "the specification followed no execution")
    } else if followed.was_idle() && given_up == 0 {
        obligation(
            0,
            "the specification took no action: no node emitted an event, and no Step or Agrees needed one \
             that is no Deviation",
        )
    } else {
        let reasons: Vec<&str> = reasons.iter().map(|(why, _)| *why).collect();
        let lack = format!(
            "the specification was inconclusive in {} of {} executions: {}; raise its bounds, or shorten the \
             executions with --steps-max",
            grouped(given_up),
            grouped(all),
            reasons.join("; ")
        );
        let decided = if followed.was_idle() { 0 } else { all.saturating_sub(given_up) };
        obligation(decided, &lack).needs(MOST).warns_below(Demand::ALWAYS)
    })
}

pub(super) fn temporal_properties(Counted { plan, .. }: Counted<'_>) -> Option<Obligation> {
    let names = plan.skipped.properties.join(", ");
    let lack = format!("a campaign cannot check all of {names}; --skip-liveness accepts that");
    (!names.is_empty() && !plan.options.skip_liveness).then(|| Obligation::unmet("spec-liveness", lack))
}

/// A model that follows the target must take actions, or it has compared nothing with the protocol.
pub(super) fn model(Counted { plan, summary, .. }: Counted<'_>) -> Option<Obligation> {
    let is_on = match plan.search.conformance {
        Conformance::Always => true,
        Conformance::Sampled => summary.executions >= SAMPLED_EXECUTIONS_MIN,
        Conformance::Off => false,
    };
    let has_model = plan.target.has_model() && resolve::is_followed(plan.target, &plan.setup.settings);
    // A setting that varies may turn the model off.
    if !is_on
        || !has_model
        || plan.options.spec.only
        || !plan.search.varied.is_empty() && summary.tally.steps_followed == 0
    {
        return None;
    }
    let events = summary.tally.events;
    let actions = events.count(Event::Accepted) + events.count(Event::Ambiguous);
    let lack = format!(
        "the model took no action in {} steps; does its mapping turn steps into actions?",
        grouped(summary.steps)
    );
    Some(Obligation::new("model", actions, summary.steps, lack).after(WARM_UP_STEPS))
}

/// Nearly all properties of a replicated log are about committed entries.
pub(super) fn commits(Counted { summary, .. }: Counted<'_>) -> Option<Obligation> {
    let lack = format!(
        "no node committed an entry in {} steps; can a leader be elected, and does `replica` give `commit`?",
        grouped(summary.steps)
    );
    Some(Obligation::new("commits", summary.tally.commits?, summary.steps, lack).after(COMMIT_STEPS_MIN))
}

/// Liveness phases without a verdict, in a campaign that does not depend on them.
pub(super) fn undecided_phases(summary: &Summary, warning: Option<String>) -> Option<Obligation> {
    let all = summary.recovery.executions;
    let decided = Obligation::new("liveness", all - summary.recovery.inconclusive, all, warning?);
    Some(decided.needs(Demand::ALWAYS).unasked())
}

/// The progress that the target promises. `inconclusive` is the warning about phases without a verdict.
pub(super) fn liveness(
    Counted { plan, summary, .. }: Counted<'_>,
    inconclusive: Option<String>,
) -> Option<Obligation> {
    let recovery = summary.recovery;
    // A scenario puts off liveness phases until it is complete, and is unmet itself if it never is.
    let is_put_off = plan.attached.watched().is_some() && summary.staged.completed == 0;
    let is_due = plan.search.recovery != RecoveryWhen::Never && !is_put_off && summary.steps > 0;
    let obligation =
        |lack: String| Obligation::new("liveness", recovery.progressed, recovery.executions, lack);
    if recovery.progressed > 0 {
        let wish = if inconclusive.is_some() { Demand::ALWAYS } else { Demand::Nothing };
        return Some(obligation(inconclusive.unwrap_or_default()).warns_below(wish));
    }
    // For nodes that are processes, the liveness phase is the main check.
    if !(is_due || plan.target.capabilities().is_slow && recovery.inconclusive > 0) {
        return undecided_phases(summary, inconclusive);
    }
    let why = without_progress(plan, recovery.executions)?;
    Some(obligation(format!(
        "no liveness phase {why}{}",
        inconclusive.map_or_default(|it| format!(". {it}"))
    )))
}

/// Why none of these phases has shown progress. `None` if the target promises none.
fn without_progress(plan: &Plan<'_>, phases: u64) -> Option<String> {
    const FINISHED: &str = "finished; raise the campaign's budget, or";
    Some(if phases == 0 {
        let run = plan.open(Combination::default()).ok()?;
        let nodes = run.vocabulary().nodes;
        match run.recovery()?.refusal(whole_core(nodes), nodes) {
            Some(why) => format!("ran, because the target's `Recovery` accepts no core: {why}"),
            None => "ran, although the target promises progress".to_owned(),
        }
    } else if plan.target.capabilities().is_slow {
        "finished; give the campaign more time".to_owned()
    } else if plan.attached.eventual_properties.is_empty() {
        format!("{FINISHED} the limits of the target's `Recovery`")
    } else {
        format!("{FINISHED} give `eventually` a shorter `within` or `stays_for`")
    })
}
