//! The requests that led to a panic.

use crate::replay::Trace;
use misrule_world::{Choice, NodeId};
use std::collections::BTreeSet;

/// At most this many requests are named.
const REQUESTS_MAX: usize = 3;

/// The steps of the requests in the causal past of the last step, in order. If there are too many, it keeps
/// the latest, and the one whose messages led straight to that step.
pub(super) fn before_last(trace: &Trace) -> Vec<usize> {
    let Some(last) = trace.steps.len().checked_sub(1) else { return Vec::new() };
    let sender = |at: &usize| trace.steps[*at].sent_at.map(|step| step as usize).filter(|step| step < at);
    let direct = std::iter::successors(Some(last), sender).last();
    // Walking backward, a step is in the past if it sent a message of the past, or if a later step of its
    // node is.
    let mut steps = BTreeSet::from([last]);
    let mut nodes = BTreeSet::<NodeId>::new();
    let past = (1..=last).rev().filter(|at| {
        let node = trace.steps[*at].choice.and_then(|choice| choice.caller());
        let is_past = steps.contains(at) || node.is_some_and(|node| nodes.contains(&node));
        if is_past {
            nodes.extend(node);
            steps.extend(sender(at));
        }
        is_past
    });
    let mut requests = BTreeSet::new();
    for request in direct.into_iter().chain(past).filter_map(|at| request(trace, at)) {
        requests.insert(request);
        if requests.len() == REQUESTS_MAX {
            break;
        }
    }
    requests.into_iter().collect()
}

/// The step itself if it is a request, or the request that it repeats.
fn request(trace: &Trace, at: usize) -> Option<usize> {
    match trace.steps[at].choice? {
        Choice::Request { .. } => Some(at),
        Choice::Retry { client: again, .. } => trace.steps[..at]
            .iter()
            .rposition(|step| matches!(step.choice, Some(Choice::Request { client, .. }) if client == again)),
        _ => None,
    }
}
