//! Why a failure happened, as far as it can be derived: from the trace of its schedule, and from replays of
//! schedules that differ in one place.

mod fields;
mod late;
mod needs;
mod passing;
mod requests;
mod steps;

pub use late::Late;
pub use passing::{Change, Passing};
pub use steps::causes;

use crate::examination_of;
use crate::replay::Replay;
use crate::source::Source;
use misrule_history::sort::sort_by_number;
use misrule_world::{NodeId, Run};

/// A field of a node's view.
pub type FieldOf = (NodeId, String);

/// The facts that explain a failure. Steps are positions in its trace; 0 is the start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    /// The steps that matter most, in order. The violating one is the last.
    pub steps: Vec<usize>,
    /// The fields that the violation names, and the role of each node.
    pub fields: Vec<FieldOf>,
    /// For a panic, the requests that led to it.
    pub requests: Vec<usize>,
    /// A message that was delivered after a newer one.
    pub late: Option<Late>,
    /// The nearest schedule that does not fail.
    pub passing: Option<Passing>,
    /// One phrase for each kind of fault that the failure needs, including links that reorder.
    pub needs: Vec<String>,
}

/// The property that a panic breaks if it ends a node's process or task, where misrule cannot catch it.
const NODE_RUNS: &str = "node-runs";

/// A late message counts as the cause if it is among this many last steps of the violating node.
const RECENT: usize = 3;

/// Explains the failure that a replay shows; its steps must have been kept.
pub fn explain(run: &mut dyn Run, seed: u64, replay: &Replay) -> Explanation {
    let Some(violation) = &replay.violation else { return Explanation::default() };
    let trace = &replay.trace;
    let Some(last) = trace.steps.len().checked_sub(1) else { return Explanation::default() };
    let examination = examination_of(run);
    if examination.timers_run_all_nodes {
        // Each step then depends on all earlier steps.
        let steps = (1..=last).filter(|at| !trace.steps[*at].recovery || *at == last).collect();
        return Explanation { steps, needs: needs::needs(run, seed, replay), ..Explanation::default() };
    }
    let fields = fields::named(trace, violation, run.vocabulary().numbering);
    let of_violator =
        (0..=last).rev().filter(|at| trace.steps[*at].details.node == trace.steps[last].details.node);
    let late = of_violator.take(RECENT).find_map(|at| late::overtaken(trace, at));
    let passing = passing::by_one_change(run, seed, replay, late.as_ref());
    let mut steps = steps::of_failure(trace, &fields, late.as_ref(), violation);
    steps.extend(passing.iter().flat_map(|passing| passing.change.steps()));
    steps.extend(steps::of_delayed_choices(trace));
    if run.enabled().timing().is_some() {
        steps.extend(steps::of_races(trace));
    }
    if examination.explains_stalls_by_operations && Source::of(violation) == Some(Source::Progress) {
        steps.extend(steps::of_operations(trace));
    }
    // A panic's text seldom names a field, so the requests that led to it are the best hint.
    let is_panic = Source::of(violation) == Some(Source::Panic) || violation.property == NODE_RUNS;
    let requests = if is_panic { requests::before_last(trace) } else { Vec::new() };
    steps.extend(&requests);
    sort_by_number(&mut steps, |step| *step as u64);
    steps.dedup();
    debug_assert!(steps.contains(&last), "the violating step is always shown");
    let fields = fields.into_iter().chain(fields::roles(trace)).collect();
    let needs = needs::needs(run, seed, replay);
    Explanation { steps, fields, requests, late, passing, needs }
}
