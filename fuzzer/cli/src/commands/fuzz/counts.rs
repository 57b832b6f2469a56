//! The counts of a campaign, as lines of its summary and as JSON fields.

use misrule_campaign::Plan;
use misrule_models::Outcome as Event;
use misrule_report::terminal::{counted, grouped};
use misrule_search::{Sample, Summary};
use misrule_world::{CallCounts, Requests, Traffic};
use serde_json::{Map, Value, json};
use std::fmt::Write;

/// The share of the compared steps that the model could follow; `None` if no step was compared.
pub(super) fn walked_share(summary: &Summary) -> Option<f64> {
    let tally = &summary.tally;
    (tally.steps_followed > 0).then(|| ratio(tally.steps_walked, tally.steps_followed))
}

#[expect(clippy::cast_precision_loss, reason = "a share for people")]
pub(super) fn ratio(part: u64, whole: u64) -> f64 {
    part as f64 / whole as f64
}

/// Coverage over time: the executions, steps, seconds and coverage points (of all lenses) of each sample.
pub(super) fn coverage(summary: &Summary) -> Value {
    let sample = |sample: &Sample| {
        let cells: u64 = sample.cells.iter().map(|(_, cells)| cells).sum();
        json!([sample.executions, sample.steps, sample.elapsed.as_secs_f64(), cells])
    };
    summary.samples.iter().map(sample).collect()
}

/// The cost and the yield of each mutator.
pub(super) fn mutators(summary: &Summary) -> Value {
    let all = summary.mutators.iter().map(|m| {
        json!({
            "name": m.name,
            "executions": m.executions,
            "steps": m.steps,
            "new_cells": m.new_cells,
            "failures": m.failures,
        })
    });
    all.collect()
}

/// The counts of requests.
pub(super) fn calls(summary: &Summary) -> Value {
    let calls = summary.calls;
    json!({
        "asked": calls.asked,
        "retried": calls.retried,
        "answered": calls.answered,
        "failed": calls.failed,
        "abandoned": calls.abandoned,
        "ignored": calls.ignored,
    })
}

/// The counts of liveness phases, by outcome.
pub(super) fn recovery(plan: &Plan<'_>, summary: &Summary) -> Value {
    json!({
        "when": plan.options.recovery.word(),
        "executions": summary.recovery.executions,
        "steps": summary.recovery.steps,
        "progressed": summary.recovery.progressed,
        "stalled": summary.recovery.stalled,
        "inconclusive": summary.recovery.inconclusive,
    })
}

/// The line on liveness phases; empty if there was none.
pub(super) fn recovery_words(summary: &Summary) -> String {
    let recovery = summary.recovery;
    if recovery.executions == 0 {
        return String::new();
    }
    let unless_zero = |count, what| match count {
        0 => String::new(),
        _ => format!(", {} {what}", grouped(count)),
    };
    let inconclusive = unless_zero(recovery.inconclusive, "inconclusive");
    let others = recovery.executions - recovery.progressed - recovery.stalled - recovery.inconclusive;
    let others = unless_zero(others, "cut short, as by another failure");
    format!(
        "liveness   {}: {} progressed, {} stalled{inconclusive}{others}; {} steps outside the budget\n",
        counted(recovery.executions, "phase"),
        grouped(recovery.progressed),
        grouped(recovery.stalled),
        grouped(recovery.steps)
    )
}

/// The line on how deterministic the nodes' processes were; empty if no process repeated a step.
pub(super) fn repeats_words(summary: &Summary) -> String {
    let repeats = summary.tally.repeats;
    if repeats.steps == 0 {
        return String::new();
    }
    let class = if repeats.same == repeats.steps { "deterministic so far" } else { "replays may differ" };
    let same = grouped(repeats.same);
    let steps = grouped(repeats.steps);
    format!("repeats    {same} of {steps} steps that a node repeated had the same result: {class}\n")
}

/// The line on requests; empty if there was none.
///
/// It counts how requests ended. Several branches can end one that was asked before them, so beside the
/// number of those asked, the answers would read as duplicates.
pub(super) fn request_words(calls: CallCounts) -> String {
    if calls.asked == 0 {
        return String::new();
    }
    format!(
        "requests   {} ended: {} succeeded, {} failed, {} abandoned; {} retried, {} answers ignored\n",
        grouped(calls.answered + calls.abandoned),
        grouped(calls.succeeded()),
        grouped(calls.failed),
        grouped(calls.abandoned),
        grouped(calls.retried),
        grouped(calls.ignored)
    )
}

/// The lines on requests, time and inexact replays, for nodes that are processes.
pub(super) fn traffic_words(traffic: &Traffic) -> String {
    let one = |it: &Requests| format!("{} {} of {}", it.name, grouped(it.succeeded), grouped(it.asked));
    let requests: Vec<String> = traffic.requests.iter().map(one).collect();
    let mut out = String::new();
    if !requests.is_empty() {
        let _ = writeln!(out, "succeeded  {}", requests.join(", "));
    }
    if traffic.real_time {
        out.push_str(
            "time       nodes ran in real time, which is slower: simulated time is not available for them\n",
        );
    } else if let (all @ 1.., disturbed) = traffic.simulated {
        let [all, disturbed] = [all, disturbed].map(|millis| grouped(millis.div_ceil(1_000)));
        let requests = counted(traffic.after_fault, "request");
        let _ = writeln!(
            out,
            "time       {all} s simulated; {requests} succeeded in the {disturbed} s after a fault"
        );
    }
    for (why, executions) in &traffic.inexact {
        let _ = writeln!(out, "inexact    replays of {} executions may differ: {why}", grouped(*executions));
    }
    out
}

/// The JSON field for how the model followed.
pub(super) fn events(summary: &Summary) -> Map<String, Value> {
    let tally = &summary.tally;
    let mut events: Map<String, Value> = Event::ALL
        .iter()
        .map(|(outcome, name)| ((*name).to_owned(), tally.events.count(*outcome).into()))
        .collect();
    let deviations: Map<String, Value> =
        tally.deviations.iter().map(|(name, count)| ((*name).to_owned(), (*count).into())).collect();
    events.insert("walked_share".to_owned(), json!(walked_share(summary)));
    events.insert("steps_followed".to_owned(), tally.steps_followed.into());
    events.insert("steps_walked".to_owned(), tally.steps_walked.into());
    events.insert("deviations".to_owned(), deviations.into());
    events
}

#[cfg(test)]
mod tests {
    use super::{CallCounts, request_words};

    #[test]
    fn requests_add_up_although_branches_end_some_twice() {
        let calls = CallCounts { asked: 259, retried: 2, abandoned: 1, answered: 269, failed: 9, ignored: 3 };
        assert_eq!(
            request_words(calls),
            "requests   270 ended: 260 succeeded, 9 failed, 1 abandoned; 2 retried, 3 answers ignored\n"
        );
    }
}
