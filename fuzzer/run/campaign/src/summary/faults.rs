//! The faults that a campaign was allowed to inject, and that never happened. A pass says nothing about them.

use crate::options::vary;
use crate::plan::Plan;
use misrule_search::Summary;
use misrule_world::{ChoiceKind, DiskEvents, DiskOutcome, NodeFault, On, Role, ServerCounts};

/// The names of those faults, as in the summary's other counts. `crash-point` stands for a crash inside a
/// call. `servers` is set if the nodes are servers.
pub fn never_happened(
    summary: &Summary,
    plan: &Plan<'_>,
    servers: Option<&ServerCounts>,
) -> Vec<&'static str> {
    let contracts = vary::contracts(&plan.search.varied, plan.setup.contract);
    let roles_allow = |kind| {
        let fault = match kind {
            ChoiceKind::Cut | ChoiceKind::Clog => NodeFault::Partition,
            ChoiceKind::Crash => NodeFault::Crash,
            ChoiceKind::Disk => NodeFault::Disk,
            _ => return true,
        };
        servers.is_none_or(|counts| counts.roles_allow(fault))
    };
    let is_allowed = |kind| {
        plan.search.faults.draws(kind) && contracts.iter().any(|it| it.allows(kind)) && roles_allow(kind)
    };
    let has_happened = |kind: ChoiceKind| summary.choices[kind as usize].applied > 0;
    // Servers deliver nearly all their packets without a step.
    let has_messages = servers.map_or(has_happened(ChoiceKind::Deliver), |counts| counts.packets > 0);
    // Network faults do not apply to a system without messages, nor disk faults to a system that never
    // writes.
    let applies = |kind: ChoiceKind| has_messages || !matches!(kind.row().on, On::Link | On::Message);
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
