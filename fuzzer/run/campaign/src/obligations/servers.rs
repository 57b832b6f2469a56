//! Whether servers have served, and whether the user's patterns, tests and checker have seen anything.

use super::Counted;
use crate::plan::Plan;
use crate::verdict::{Demand, Obligation};
use misrule_report::terminal::{counted, grouped};
use misrule_search::{Conformance, Summary};
use misrule_world::ServerCounts;
use std::collections::BTreeMap;

/// Fewer requests are too few to say that none overlap.
const REQUESTS_MIN: u64 = 100;

pub(super) fn obligations(Counted { plan, summary, .. }: Counted<'_>) -> Vec<Obligation> {
    if !plan.target.is_of_servers() {
        return Vec::new();
    }
    let counts = &summary.tally.servers;
    let mut all: Vec<_> = undecided_failures(counts, summary).into_iter().collect();
    if summary.executions > 0 {
        all.extend(serving(counts, summary));
        all.extend(own_checks(counts, plan));
        all.extend(applications(counts));
        all.extend(patterns(counts));
        all.extend(assertions(counts));
        all.extend(warnings(counts, summary).into_iter().map(Obligation::unasked));
    }
    all
}

fn count_of(counts: &BTreeMap<String, u64>, name: &str) -> u64 {
    counts.get(name).copied().unwrap_or(0)
}

fn undecided_failures(counts: &ServerCounts, summary: &Summary) -> Option<Obligation> {
    let lack = "the campaign ended before an execution that seemed to fail was confirmed; `fuzz --resume` \
        repeats the unfinished work, so give it several times the --time";
    if summary.snapshots.unconfirmed > 0 {
        return Some(Obligation::unmet("confirmation", lack));
    }
    // A sound queue with leases needs overtime again and again, so a time limit often cuts one short.
    let ended = Obligation::new("confirmation", counts.overtimes_ended, counts.overtimes_begun, lack);
    (counts.overtimes_begun > 0).then(|| ended.needs(Demand::Percent(50)).warns_below(Demand::ALWAYS))
}

/// The nodes that did not serve while others did.
fn serving(counts: &ServerCounts, summary: &Summary) -> Option<Obligation> {
    let one = |(node, phases): (&u8, &u64)| format!("n{} in {}", node + 1, grouped(*phases));
    let nodes: Vec<_> = counts.stayed_out.iter().map(one).collect();
    let lack = format!(
        "not every node served after faults stopped ({} of {} liveness phases); if only some nodes are meant \
         to serve, set `serving`",
        nodes.join(", "),
        grouped(summary.recovery.executions)
    );
    (!nodes.is_empty()).then(|| Obligation::unmet("serving", lack))
}

/// The user's checker, or else their tests, commands and assertions.
fn own_checks(counts: &ServerCounts, plan: &Plan<'_>) -> Option<Obligation> {
    let checker = plan.setup.settings.iter().find(|(name, _)| *name == "checker");
    let (name, lack) = match checker.map_or("", |(_, command)| command) {
        "spec" if !plan.attached.has_observer() => {
            return Some(Obligation::unmet("checker", "`checker` is `spec`, but no specification is given"));
        }
        "spec" if plan.search.conformance == Conformance::Off => {
            return Some(Obligation::unmet("checker", "`checker` is `spec`, but conformance is off"));
        }
        "" => (
            "tests",
            "your tests never passed or never talked to a server, as when all are skipped, and no `always` \
             assertion or command of a test template has checked anything either",
        ),
        _ => ("checker", "the checker never passed a history in which an operation had succeeded"),
    };
    (counts.to_check > 0).then(|| Obligation::new(name, counts.checked, counts.to_check, lack))
}

fn applications(counts: &ServerCounts) -> Vec<Obligation> {
    let role = |(name, executions): (&String, &u64)| {
        let lack = format!(
            "the application `{name}` never sent data or accepted a connection; check that its command \
             starts it"
        );
        Obligation::new(format!("app:{name}"), count_of(&counts.active_apps, name), *executions, lack)
    };
    let listening: Vec<&str> = counts.listening_apps.keys().map(String::as_str).collect();
    let lack = format!(
        "nothing ever connected to the application `{}`. Tests that only load its code, as with a \
         framework's test client, meet none of its faults; a worker whose port only serves metrics needs no \
         connection",
        listening.join("` or `")
    );
    let asked = Obligation::new("app-connections", counts.accepted_by_apps, counts.accepted_by_apps, lack);
    counts.apps.iter().map(role).chain((!listening.is_empty()).then_some(asked)).collect()
}

fn patterns(counts: &ServerCounts) -> impl Iterator<Item = Obligation> {
    counts.patterns.iter().map(|(name, executions)| {
        let lack = match name.as_str() {
            "never" => "the servers logged no line, so `never` checked nothing; make them log to standard \
                        output or error, unbuffered"
                .to_owned(),
            name => {
                format!("no line of a log ever matched `{name}`; correct the pattern, or raise the budget")
            }
        };
        Obligation::new(format!("pattern:{name}"), count_of(&counts.matched, name), *executions, lack)
    })
}

fn assertions(counts: &ServerCounts) -> Option<Obligation> {
    let lack = "a server opened the file for assertions but never wrote to it, so none of them was checked; \
        its SDK may not flush";
    (counts.outboxes > 0).then(|| Obligation::new("assertions", counts.outbox_writes, counts.outboxes, lack))
}

fn warnings(counts: &ServerCounts, summary: &Summary) -> Vec<Obligation> {
    let lack = "no two requests ever overlapped, so races between requests are untested";
    let mut all =
        vec![Obligation::new("overlap", counts.overlapping, summary.calls.asked, lack).after(REQUESTS_MIN)];
    all.extend(counts.errors_without_fault.iter().map(|(what, count)| {
        Obligation::unmet("errors", format!("{what} {} without any fault", counted(*count, "time")))
    }));
    let phases = summary.recovery.executions;
    let lack = format!(
        "in {}, missing data came only after all clocks had skipped ahead; a skip also ends the leases of \
         live workers, so that may hide a loss",
        counted(counts.passed_after_skips, "liveness phase")
    );
    let in_time = phases.saturating_sub(counts.passed_after_skips);
    all.push(Obligation::new("skips", in_time, phases, lack).needs(Demand::ALWAYS));
    all
}
