//! Whether the executions have made the target do anything: steps, messages, requests and goals.

use super::{Counted, LONG_CAMPAIGN_STEPS, WARM_UP_STEPS};
use crate::goals;
use crate::plan::Plan;
use crate::verdict::{Demand, Obligation};
use misrule_engine::Combination;
use misrule_report::terminal::grouped;
use misrule_search::{Outcome, Summary};
use misrule_world::{ChoiceKind, FaultProfile, Requests};
use std::collections::BTreeMap;

/// Faults keep a sound target from serving many requests. So a kind that was never served is suspect only if,
/// at the rate of the other kinds, this many would have been. By chance, that happens once in a thousand.
const EXPECTED_MIN: u64 = 7;

/// After this many requests of one kind, one must have been served, whatever that rate.
const REQUESTS_ENOUGH: u64 = 300;

/// If fewer requests succeed, the checkers see little.
const RARELY: Demand = Demand::Percent(1);

const START: &str = "does a node send or set a timer when it starts?";

pub(super) fn executions(summary: &Summary) -> Obligation {
    if (summary.exhausted || summary.executions > 0) && summary.steps == 0 {
        return Obligation::unmet("steps", format!("no step was possible; {START}"));
    }
    let count = summary.executions;
    Obligation::new("executions", count, count, "no execution finished; give the campaign more time")
}

/// A cluster in which nobody ever sent or asked anything has tested little. Usually a node lacks its first
/// timer.
pub(super) fn messages(Counted { plan, summary, .. }: Counted<'_>) -> Option<Obligation> {
    let happened = |kind: ChoiceKind| summary.choices[kind as usize].applied > 0;
    if happened(ChoiceKind::Deliver) || happened(ChoiceKind::Request) {
        return None;
    }
    let vocabulary = plan.vocabulary(Combination::default()).ok()?;
    // The kinds of processes are open whether or not they send anything.
    let has_open_kinds = vocabulary.open_kinds && !plan.target.capabilities().starts_programs;
    let should_talk = vocabulary.nodes > 1 && (has_open_kinds || !vocabulary.kinds.is_empty());
    let lack = format!("no node got a message in {} steps; {START}", grouped(summary.steps));
    let messages = Obligation::new("messages", 0, summary.steps, lack).after(WARM_UP_STEPS);
    // Other targets may be silent on purpose, such as services that only use their files.
    should_talk.then(|| if plan.target.must_talk { messages } else { messages.unasked() })
}

/// All requests together, and then each kind.
pub(super) fn requests(counted: Counted<'_>) -> Vec<Obligation> {
    let kinds = kinds_of_requests(counted);
    let asked: u64 = kinds.values().map(|(asked, _)| asked).sum();
    let served: u64 = kinds.values().map(|(_, served)| served).sum();
    let advice = match counted.plan.search.faults {
        FaultProfile::None => "check how the nodes reply",
        _ => "try --faults none, and check how the nodes reply",
    };
    let lack = match served {
        0 => format!("no request of a client ever succeeded ({} asked); {advice}", grouped(asked)),
        _ => format!(
            "only {} of {} requests succeeded, so the checkers saw little",
            grouped(served),
            grouped(asked)
        ),
    };
    let all = Obligation::new("requests", served, asked, lack).warns_below(RARELY);
    let (all_asked, all_served) = (asked, served);
    let kind = |(name, (asked, served)): (&str, (u64, u64))| {
        let needed = (EXPECTED_MIN * (all_asked - asked)).checked_div(all_served - served);
        let chances_min = needed.map_or(REQUESTS_ENOUGH, |needed| needed.min(REQUESTS_ENOUGH));
        let lack = format!("no `{name}` request ever succeeded ({} asked); {advice}", grouped(asked));
        Obligation::new(format!("request:{name}"), served, asked, lack).after(chances_min)
    };
    (asked > 0).then_some(all).into_iter().chain(kinds.into_iter().map(kind)).collect()
}

/// For each kind of request, how many were asked and how many were served.
fn kinds_of_requests(
    Counted { plan, summary, steady, .. }: Counted<'_>,
) -> BTreeMap<&'static str, (u64, u64)> {
    let mut kinds: BTreeMap<_, (u64, u64)> = BTreeMap::new();
    // The driver of a test template may check assertions forever, so its successes are no measure.
    if plan.target.is_of_servers() && summary.calls.asked == 0 {
        return kinds;
    }
    let tally = &summary.tally;
    let traffic = [&tally.traffic].into_iter().chain(steady.map(|steady| &steady.traffic));
    for Requests { name, asked, succeeded } in traffic.flat_map(|traffic| &traffic.requests) {
        let sums = kinds.entry(*name).or_default();
        *sums = (sums.0 + asked, sums.1 + succeeded);
    }
    // Servers leave out the write of the liveness phase, which the world would count.
    if plan.target.is_of_servers() {
        return kinds;
    }
    // Maelstrom programs count a missing key or a mismatch as an error. The world counts it as served, since
    // a checker learns as much from it as from a value.
    for &(name, asked) in &tally.asked {
        let served = tally.served.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count);
        let sums = kinds.entry(name).or_default();
        if sums.1 == 0 {
            *sums = (sums.0.max(asked), served);
        }
    }
    kinds
}

/// The goals of the model and the checkers that no execution has reached.
pub(super) fn goals(Counted { summary, unreached, .. }: Counted<'_>) -> Vec<Obligation> {
    let steps = summary.steps;
    let one = |name: &&str| {
        let lack = format!("the goal `{name}` was never reached in {} steps", grouped(steps));
        let goal = Obligation::new(format!("goal:{name}"), 0, steps, &lack);
        if unreached.essential.contains(name) {
            let lack = format!("{lack}, so its property has checked nothing");
            Obligation::new(goal.name, 0, steps, lack).after(WARM_UP_STEPS)
        } else {
            goal.unasked().after(unreached.steps_min)
        }
    };
    let lack = "no goal of the model could be reached: the model was never on";
    let of_model = Obligation::new("model", 0, steps, lack).unasked().after(LONG_CAMPAIGN_STEPS);
    unreached.expected.iter().map(one).chain(unreached.lacks_model.then_some(of_model)).collect()
}

/// The goal, the scenario or the counterexample that the campaign concentrates on.
pub(super) fn wanted(plan: &Plan<'_>, outcome: &Outcome) -> Option<Obligation> {
    let (name, count) = goals::wanted(&plan.attached, &plan.options, outcome)?;
    let summary = &outcome.summary;
    let Some((_, reading)) = plan.counterexample() else {
        let lack = format!("the goal `{name}` was not reached");
        return Some(Obligation::new(format!("goal:{name}"), count, summary.executions, lack));
    };
    let lack = goals::following::unreproduced(reading, plan.attached.watched()?, &summary.staged);
    let count = if lack.is_some() { 0 } else { count };
    let lack =
        lack.unwrap_or_else(|| "no execution went through all states of the counterexample".to_owned());
    Some(Obligation::new(name, count, summary.executions, lack))
}
