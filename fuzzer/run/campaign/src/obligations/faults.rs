//! Whether the faults that the user has named have happened.

use super::{Counted, LONG_CAMPAIGN_STEPS};
use crate::options::vary;
use crate::summary::faults::drawn;
use crate::verdict::Obligation;
use misrule_world::{Contract, FaultKind, FaultProfile, FaultWeights, Role, ServerFault};

/// Warns of faults that a long campaign has drawn, and that never had an effect.
pub(super) fn effective(Counted { summary, .. }: Counted<'_>) -> impl Iterator<Item = Obligation> {
    let is_long = summary.steps >= LONG_CAMPAIGN_STEPS;
    let idle = drawn(summary).filter(move |(_, count)| is_long && count.drawn > 0 && count.applied == 0);
    idle.map(|(kind, count)| {
        let word = kind.word();
        let lack = format!("the fault `{word}` was drawn {} times and never had an effect", count.drawn);
        Obligation::new(format!("fault:{word}"), 0, count.drawn, lack).unasked()
    })
}

/// The faults that the profile or the contract names.
pub(super) fn named(counted: Counted<'_>) -> Vec<Obligation> {
    let plan = counted.plan;
    let weights = match plan.search.faults {
        FaultProfile::Custom(weights) => weights,
        _ => FaultWeights::default(),
    };
    let contracts = vary::contracts(&plan.search.varied, plan.setup.contract);
    let usual = FaultKind::all().filter_map(|kind| of_profile(counted, &contracts, weights, kind));
    usual
        .chain(ServerFault::faults().filter_map(|kind| of_servers(counted, &contracts, weights, kind)))
        .collect()
}

fn of_profile(
    Counted { plan, summary, .. }: Counted<'_>,
    contracts: &[Contract],
    weights: FaultWeights,
    kind: FaultKind,
) -> Option<Obligation> {
    let usual = FaultWeights::default().of(kind);
    let is_named = ![0, usual].contains(&weights.of(kind));
    let choice = kind.choice().filter(|choice| is_named && choice.row().role == Role::Fault)?;
    // Some faults of servers follow the weight of another kind, as `kill` follows that of `crash`.
    let without = weights.with(kind, 0);
    let follows = |fault: &ServerFault| weights.of_server_fault(*fault) != without.of_server_fault(*fault);
    let followers: Vec<_> =
        ServerFault::faults().filter(follows).filter(|_| plan.target.is_of_servers()).collect();
    let count = summary.choices[choice as usize].applied
        + followers.iter().map(|fault| summary.tally.servers.of(*fault)).sum::<u64>();
    let allows =
        |it: &Contract| it.allows(choice) || followers.iter().any(|fault| it.allows_server_fault(*fault));
    let why_not = (!contracts.iter().any(allows)).then(|| "the contract excludes it".to_owned());
    Some(obligation(kind.name(), count, summary.steps, why_not, weights.of(kind) > usual))
}

fn of_servers(
    Counted { plan, summary, .. }: Counted<'_>,
    contracts: &[Contract],
    weights: FaultWeights,
    kind: ServerFault,
) -> Option<Obligation> {
    let with_crashes = Contract { down: Contract::ANY_NUMBER, ..plan.setup.contract };
    let weight = weights.of_named_fault(kind);
    let is_in_contract = kind.destroys_data() && with_crashes.allows_server_fault(kind);
    if !weight.map_or(is_in_contract, |weight| weight > 0) {
        return None;
    }
    let word = kind.word();
    let why_not = match contracts.iter().any(|contract| contract.allows_server_fault(kind)) {
        _ if !plan.target.is_of_servers() => Some("only servers have that fault".to_owned()),
        true => None,
        false if with_crashes.allows_server_fault(kind) => Some("the contract has `no-crash`".to_owned()),
        false if kind.destroys_data() => Some(format!("the contract lacks `{word}=1`")),
        false => Some(format!("the contract has `no-{word}`")),
    };
    let is_wanted = weight >= Some(ServerFault::WEIGHT);
    Some(obligation(word, summary.tally.servers.of(kind), summary.steps, why_not, is_wanted))
}

/// `is_wanted` is false if the user has only allowed the fault, or has made it rarer. A short campaign may
/// then lack it.
fn obligation(word: &str, count: u64, steps: u64, why_not: Option<String>, is_wanted: bool) -> Obligation {
    let steps_min = if is_wanted || why_not.is_some() { 0 } else { LONG_CAMPAIGN_STEPS };
    let lack = match why_not {
        Some(why) => format!("`{word}` cannot happen, because {why}"),
        None => format!(
            "the fault `{word}` never happened; raise the budget, or check that the target can have it"
        ),
    };
    Obligation::new(format!("fault:{word}"), count, steps, lack).after(steps_min)
}
