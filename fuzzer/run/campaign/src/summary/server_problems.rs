//! What a campaign of servers has left unchecked, although it found no failure.

use crate::options::vary;
use crate::plan::Plan;
use misrule_files::functions::packages;
use misrule_report::terminal::{counted, grouped};
use misrule_search::{Conformance, Summary};
use misrule_world::{Contract, FaultProfile, NodeFault, ServerCounts, ServerFault};

/// Fewer requests are too few to say that none overlap.
const REQUESTS_MIN: u64 = 100;

/// Warnings about checks that saw nothing, and about errors that no fault explains.
pub(crate) fn unexercised(counts: &ServerCounts, summary: &Summary) -> Vec<String> {
    let idle = counts.patterns.keys().filter(|name| !counts.matched.contains_key(*name));
    let warning = |name: &String| match name.as_str() {
        "never" => "the servers logged no line, so `never` checked nothing; make them log to standard \
                    output or error, unbuffered"
            .to_owned(),
        name => format!("no line of a log ever matched `{name}`"),
    };
    let mut warnings: Vec<_> = idle.map(warning).collect();
    if counts.overlapping == 0 && summary.calls.asked >= REQUESTS_MIN {
        warnings.push("no two requests ever overlapped, so races between requests are untested".to_owned());
    }
    warnings.extend(
        counts
            .errors_without_fault
            .iter()
            .map(|(what, count)| format!("{what} {} without any fault", counted(*count, "time"))),
    );
    if counts.passed_after_skips > 0 {
        warnings.push(format!(
            "in {}, missing data came only after all clocks had skipped ahead; a skip also ends the \
             leases of live workers, so that may hide a loss",
            counted(counts.passed_after_skips, "liveness phase")
        ));
    }
    if counts.overtimes_begun > counts.overtimes_ended || summary.snapshots.unconfirmed > 0 {
        let text = "the campaign ended before an execution that seemed to fail was confirmed; \
                    `fuzz --resume` with more time decides it";
        warnings.push(text.to_owned());
    }
    if counts.outboxes > 0 && counts.outbox_writes == 0 {
        let text = "a server opened the file for assertions but never wrote to it, so none of them was \
                    checked; its SDK may not flush";
        warnings.push(text.to_owned());
    }
    warnings
}

/// Why the campaign is inconclusive, if some nodes did not serve while others did.
pub(crate) fn stayed_out(counts: &ServerCounts, summary: &Summary) -> Option<String> {
    let one = |(node, phases): (&u8, &u64)| format!("n{} in {}", node + 1, grouped(*phases));
    let nodes: Vec<_> = counts.stayed_out.iter().map(one).collect();
    (!nodes.is_empty()).then(|| {
        format!(
            "inconclusive: not every node served after faults stopped ({} of {} liveness phases); if only \
             some nodes are meant to serve, set `serving`",
            nodes.join(", "),
            grouped(summary.recovery.executions)
        )
    })
}

/// Why the campaign is inconclusive, if it relies on the user's own checks and those saw nothing.
pub(crate) fn unchecked(counts: &ServerCounts, plan: &Plan<'_>) -> Option<String> {
    let checker = plan.setup.settings.iter().find(|(name, _)| *name == "checker");
    let why = match checker.map_or("", |(_, command)| command) {
        "spec" if !plan.attached.has_observer() => "`checker` is `spec`, but no specification is given",
        "spec" if plan.search.conformance == Conformance::Off => {
            "`checker` is `spec`, but conformance is off"
        }
        _ if counts.to_check == 0 || counts.checked > 0 => return None,
        "" => {
            "no `always` assertion was evaluated, and no command of a template succeeded; if there are \
             `tests`, they never passed or sent no data to another node, as when all are skipped"
        }
        _ => "the checker never passed a history in which an operation had succeeded",
    };
    Some(format!("inconclusive: {why}"))
}

/// Warnings about faults of servers that the user has asked for, although they cannot happen.
pub(crate) fn impossible_faults(plan: &Plan<'_>) -> Vec<String> {
    let contracts = vary::contracts(&plan.search.varied, plan.setup.contract);
    let with_crashes = Contract { down: Contract::ANY_NUMBER, ..plan.setup.contract };
    let is_asked_for = |kind: &ServerFault| {
        let weight = match plan.search.faults {
            FaultProfile::Custom(weights) => weights.of_named_fault(*kind),
            _ => None,
        };
        weight > Some(0) || kind.destroys_data() && with_crashes.allows_server_fault(*kind)
    };
    let warning = |kind: ServerFault| {
        let word = kind.word();
        let why = match contracts.iter().any(|contract| contract.allows_server_fault(kind)) {
            _ if !plan.target.is_of_servers() => "only servers have that fault".to_owned(),
            true => return None,
            false if with_crashes.allows_server_fault(kind) => "the contract has `no-crash`".to_owned(),
            false if kind.destroys_data() => format!("the contract lacks `{word}=1`"),
            false => format!("the contract has `no-{word}`"),
        };
        Some(format!("`{word}` cannot happen, because {why}"))
    };
    ServerFault::faults().filter(is_asked_for).filter_map(warning).collect()
}

/// The faults that the campaign was allowed to inject, and that never happened.
pub fn untested_faults(counts: &ServerCounts, summary: &Summary, plan: &Plan<'_>) -> Vec<&'static str> {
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
