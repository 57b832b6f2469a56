//! The steps that a failure, or a single step, depends on.

use super::fields::{is_digest, is_role};
use super::{FieldOf, Late};
use crate::replay::{Step, Trace};
use crate::source::Source;
use misrule_world::{Choice, NodeId, Timing, Violation, log};
use std::collections::BTreeSet;

/// If the violation names no field, this many of the node's last state changes are shown.
const LAST: usize = 3;
/// More steps of operations or races than this would hide the rest of a report.
const OPERATIONS_MAX: usize = 40;
const RACES_MAX: usize = 8;

/// Step `at` and its direct causes: the step that sent its message, the last steps that wrote the fields that
/// it changed, and the node's last change before it. A restart also depends on the node's last write to its
/// disk.
pub fn causes(trace: &Trace, at: usize) -> Vec<usize> {
    let at = at.min(trace.steps.len().saturating_sub(1));
    let Some(step) = trace.steps.get(at) else { return Vec::new() };
    let mut found = BTreeSet::from([at]);
    found.extend(sender(step));
    found.extend(writes_before_restart(trace, at).next());
    if let Some(node) = step.details.node {
        found.extend(writers(trace, at, &changed(step, node)));
        found.extend(previous(trace, at, node).take(1));
    }
    found.into_iter().collect()
}

/// The steps that explain a failure.
pub(super) fn of_failure(
    trace: &Trace,
    fields: &[FieldOf],
    late: Option<&Late>,
    violation: &Violation,
) -> Vec<usize> {
    let last = trace.steps.len() - 1;
    let mut found = BTreeSet::from([last]);
    found.extend((1..last).filter_map(|at| call_hit_by(trace, at)));
    if matches!(Source::of(violation), Some(Source::Progress | Source::Rate)) {
        // The cause of a stall lies before the recovery, so show the faults and the changes of role there.
        let begins = |step: &Step| matches!(step.choice, Some(Choice::Recover { .. }));
        let is_relevant = |step: &Step| is_fault(step) || changes_role(step) || begins(step);
        found.extend((1..last).filter(|at| !trace.steps[*at].recovery && is_relevant(&trace.steps[*at])));
        return found.into_iter().collect();
    }
    let mut written = writers(trace, last, fields);
    if let Some(node) = trace.steps[last].details.node {
        let names_own_field = fields.iter().any(|(of, _)| *of == node);
        if !names_own_field || written.is_empty() {
            written.extend(previous(trace, last, node).take(LAST));
        }
        // A node often acts on old data in a new role, so show its changes of role since it last wrote that
        // data.
        let known: Vec<FieldOf> = fields.iter().filter(|(_, field)| !is_role(field)).cloned().collect();
        let of_node = |at: &usize| trace.steps[*at].details.node == Some(node);
        let since = writers(trace, last, &known).into_iter().filter(of_node).max().unwrap_or(last);
        found.extend((since..last).filter(|at| of_node(at) && changes_role(&trace.steps[*at])));
    }
    found.extend(written);
    if let Some(late) = late {
        found.extend([late.sent, late.newer_sent, late.newer_taken, late.taken]);
    }
    found.extend((1..last).filter(|at| is_fault(&trace.steps[*at])));
    // A step that changes only the disk, such as a checkpoint, shows in no field before the next restart.
    let is_silent = |at: &usize| trace.steps[*at].details.changes.is_empty();
    found.extend((1..=last).filter_map(|at| writes_before_restart(trace, at).find(is_silent)));
    if Source::of(violation) == Some(Source::History) || !trace.steps[last].details.clients.is_empty() {
        // Clients notice a bug late, so show all their calls, and the changes of leader in between.
        let is_relevant = |step: &Step| !step.details.clients.is_empty() || changes_role(step);
        found.extend((1..last).filter(|at| is_relevant(&trace.steps[*at])));
    }
    // A delivery is hard to understand without the step that sent the message.
    let senders: Vec<usize> = found.iter().filter_map(|at| sender(&trace.steps[*at])).collect();
    found.extend(senders);
    found.into_iter().collect()
}

/// For a stall of processes: the requests and answers before the final reads, and the nodes' exchanges with
/// services in that time. A lost update looks like a stall, and only these steps reveal it.
pub(super) fn of_operations(trace: &Trace) -> Vec<usize> {
    let reads = |step: &Step| step.recovery && matches!(step.choice, Some(Choice::Request { .. }));
    let before = trace.steps.iter().take_while(|step| !reads(step)).enumerate();
    let is_relevant = |step: &Step| {
        let is_local = matches!(step.choice, Some(Choice::Local { .. }));
        !step.details.clients.is_empty() || is_local && !step.details.changes.is_empty()
    };
    let all: Vec<usize> = before.filter(|(_, step)| is_relevant(step)).map(|(at, _)| at).collect();
    if all.len() > OPERATIONS_MAX { Vec::new() } else { all }
}

/// For a system with [its own clock](Timing): the draws and inputs that made threads race, and the steps that
/// resumed a held thread.
pub(super) fn of_races(trace: &Trace) -> Vec<usize> {
    let races = |(at, step): (usize, &Step)| match step.choice {
        Some(Choice::Draw { node, name: Timing::HOLD | Timing::ORDER, .. }) => {
            [Some(at), next_call(trace, at, node)]
        }
        Some(Choice::Local { step: Timing::RESUME, .. }) => [Some(at), None],
        _ => [None; 2],
    };
    let all: Vec<usize> = trace.steps.iter().enumerate().flat_map(races).flatten().collect();
    all[all.len().saturating_sub(RACES_MAX)..].to_vec()
}

/// The last steps in which a preemption or the fault of a host took effect.
pub(super) fn of_delayed_choices(trace: &Trace) -> impl Iterator<Item = usize> {
    let tells = |at: &usize| trace.steps[*at].details.log.iter().any(|it| log::is_of_choice(it));
    (0..trace.steps.len()).rev().filter(tells).take(RACES_MAX)
}

fn is_fault(step: &Step) -> bool {
    step.choice.is_some_and(|choice| choice.role().is_of_fault())
}

/// If step `at` is a crash point or a disk fault: the node's next call, in which it takes effect.
fn call_hit_by(trace: &Trace, at: usize) -> Option<usize> {
    let (Choice::CrashAt { node, .. } | Choice::Disk { node, .. }) = trace.steps[at].choice? else {
        return None;
    };
    next_call(trace, at, node)
}

fn next_call(trace: &Trace, at: usize, node: NodeId) -> Option<usize> {
    let runs_node = |step: &Step| step.choice.is_some_and(|choice| choice.caller() == Some(node));
    trace.steps[at..].iter().position(runs_node).map(|offset| at + offset)
}

fn changes_role(step: &Step) -> bool {
    step.details.changes.iter().any(|change| is_role(&change.field))
}

/// The step that sent this step's message; `None` if the message was sent at the start.
fn sender(step: &Step) -> Option<usize> {
    step.sent_at.map(|at| at as usize).filter(|at| *at > 0)
}

/// The earlier steps that changed something at the node, the latest first.
fn previous(trace: &Trace, at: usize, node: NodeId) -> impl Iterator<Item = usize> {
    let changed = move |at: &usize| {
        let details = &trace.steps[*at].details;
        details.node == Some(node) && !details.changes.is_empty()
    };
    (1..at).rev().filter(changed)
}

/// If step `at` is a restart: the steps since the node's previous start in which it wrote to its disk, the
/// latest first.
fn writes_before_restart(trace: &Trace, at: usize) -> impl Iterator<Item = usize> {
    let restart = trace.steps[at].choice.filter(|choice| matches!(choice, Choice::Restart { .. }));
    let life =
        (1..at).rev().take_while(move |earlier| restart.is_some() && trace.steps[*earlier].choice != restart);
    life.filter(move |earlier| {
        let step = &trace.steps[*earlier];
        step.has_written && step.details.node == trace.steps[at].details.node
    })
}

fn changed(step: &Step, node: NodeId) -> Vec<FieldOf> {
    let changes = step.details.changes.iter().filter(|change| !is_digest(&change.field));
    changes.map(|change| (node, change.field.clone())).collect()
}

/// For each field the last step before `at` that changed it.
fn writers(trace: &Trace, at: usize, fields: &[FieldOf]) -> BTreeSet<usize> {
    let writes = |at: usize, (node, field): &FieldOf| {
        let details = &trace.steps[at].details;
        details.node == Some(*node) && details.changes.iter().any(|change| change.field == *field)
    };
    fields.iter().filter_map(|field| (1..at).rev().find(|at| writes(*at, field))).collect()
}

#[cfg(test)]
mod tests {
    use super::{causes, of_failure};
    use crate::replay::{Step, Trace};
    use misrule_world::{Choice, TraceStep, Violation};

    #[test]
    fn a_restart_shows_the_write_that_changed_no_field() {
        let step = |choice, node, has_written| Step {
            choice,
            sent: Vec::new(),
            sent_at: None,
            details: TraceStep { node, ..TraceStep::default() },
            recovery: false,
            has_written,
            is_cut_by_crash: false,
            events: None,
        };
        let timer = |node, has_written| step(Some(Choice::Timer { node, timer: 0 }), Some(node), has_written);
        let restart = step(Some(Choice::Restart { node: 0 }), Some(0), false);
        let start = step(None, None, false);
        let before = [start, timer(0, true), timer(0, true), timer(0, false), timer(1, true)];
        let after = [restart.clone(), timer(0, false), restart, timer(1, false)];
        let trace = Trace { steps: before.into_iter().chain(after).collect() };
        assert_eq!(causes(&trace, 5), [2, 5]);
        assert_eq!(causes(&trace, 7), [7]);
        assert_eq!(of_failure(&trace, &[], None, &Violation::new("checker", "holds", "no")), [2, 5, 7, 8]);
    }
}
