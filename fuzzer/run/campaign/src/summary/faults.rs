//! The faults that a campaign has injected, and those that it was allowed to inject but never did. A pass
//! says nothing about the latter.

use crate::options::vary;
use crate::plan::Plan;
use misrule_files::functions::packages;
use misrule_search::Summary;
use misrule_world::{
    ChoiceKind, DiskEvents, DiskOutcome, FaultCount, NodeFault, On, Role, ServerCounts, ServerFault,
};

/// How often each kind of fault was drawn, and had an effect.
pub fn drawn(summary: &Summary) -> impl Iterator<Item = (ChoiceKind, FaultCount)> {
    ChoiceKind::all().filter(|kind| kind.is_fault()).map(|kind| (kind, summary.choices[kind as usize]))
}

/// The names of the faults that were allowed and never happened, as in the summary's other counts.
/// `crash-point` stands for a crash inside a call.
pub fn untested(summary: &Summary, plan: &Plan<'_>) -> Vec<&'static str> {
    let servers = plan.target.is_of_servers().then_some(&summary.tally.servers);
    let mut words = untested_choices(summary, plan, servers);
    words.extend(servers.into_iter().flat_map(|counts| untested_on_servers(counts, summary, plan)));
    words
}

fn untested_choices(summary: &Summary, plan: &Plan<'_>, servers: Option<&ServerCounts>) -> Vec<&'static str> {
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

fn untested_on_servers(counts: &ServerCounts, summary: &Summary, plan: &Plan<'_>) -> Vec<&'static str> {
    let contracts = vary::contracts(&plan.search.varied, plan.setup.contract);
    let may_jump = plan.setup.settings.iter().any(|(name, value)| name == "jumps" && value != "0");
    // The summary's line `functions` says why a server has none.
    let has_functions = !packages(&summary.functions).is_empty();
    let is_allowed = |kind: &ServerFault| {
        plan.search.faults.draws_server_fault(*kind)
            && contracts.iter().any(|contract| contract.allows_server_fault(*kind))
            && counts.roles_allow(NodeFault::Server(*kind))
            && (has_functions || *kind != ServerFault::Failpoint)
            && (may_jump || *kind != ServerFault::ClockJump)
    };
    let untested = ServerFault::faults().filter(is_allowed).filter(|kind| counts.of(*kind) == 0);
    untested.map(ServerFault::word).collect()
}
