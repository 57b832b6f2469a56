//! The faults that a campaign was allowed to inject, and that never happened. A pass says nothing about them.

use crate::plan::Plan;
use crate::vary;
use misrule_search::Summary;
use misrule_world::{ChoiceKind, Contract, DiskEvents, DiskOutcome, FaultProfile, On, Role};

/// The names of those faults, as in the summary's other counts. `crash-point` stands for a crash inside a
/// call.
pub fn never_happened(summary: &Summary, plan: &Plan<'_>) -> Vec<&'static str> {
    let contracts = vary::contracts(&plan.search.varied, plan.setup.contract);
    missing(summary, &contracts, plan.search.faults)
}

fn missing(summary: &Summary, contracts: &[Contract], profile: FaultProfile) -> Vec<&'static str> {
    let is_allowed = |kind| profile.draws(kind) && contracts.iter().any(|contract| contract.allows(kind));
    let has_happened = |kind: ChoiceKind| summary.choices[kind as usize].applied > 0;
    // Network faults do not apply to a system without messages, nor disk faults to a system that never
    // writes.
    let applies = |kind: ChoiceKind| {
        has_happened(ChoiceKind::Deliver) || !matches!(kind.row().on, On::Link | On::Message)
    };
    let kinds = ChoiceKind::all().filter(|kind| kind.row().role == Role::Fault && *kind != ChoiceKind::Disk);
    let mut words: Vec<_> = kinds
        .filter(|kind| is_allowed(*kind) && applies(*kind) && !has_happened(*kind))
        .map(ChoiceKind::word)
        .collect();
    let events = summary.disk_events;
    if !events.contains(DiskEvents::WRITE) {
        return words;
    }
    if is_allowed(ChoiceKind::Crash) && !events.contains(DiskEvents::CRASH_POINT) {
        words.push("crash-point");
    }
    for (outcome, word) in DiskOutcome::ALL {
        let is_possible =
            is_allowed(ChoiceKind::Disk) && contracts.iter().any(|contract| contract.disk.allows(outcome));
        if is_possible && !events.contains(outcome.into()) {
            words.push(word);
        }
    }
    words
}
