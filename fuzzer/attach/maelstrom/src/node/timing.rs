//! Reports the nodes' clock and timers to the search and the summary.

use super::{Message, Nodes};
use crate::process::Race;
use misrule_tracer::Inexact;
use misrule_world::observe::is_followed;
use misrule_world::{Context, Timing};
use std::time::Duration;

fn microseconds(time: Duration) -> u64 {
    time.as_micros().try_into().unwrap_or(u64::MAX)
}

/// How the schedule lets the node's threads race in this step. A specification must not see half of a step,
/// so with one they do not.
pub(super) fn race(cx: &mut Context<Message>) -> Race {
    if is_followed() {
        return Race::default();
    }
    Race { hold: cx.fixed_draw(Timing::HOLD), order: cx.fixed_draw(Timing::ORDER) }
}

impl Nodes {
    /// `can_reorder` says whether a message between the current node and a service can overtake another.
    pub(super) fn tell_timing(&self, can_reorder: bool, cx: &mut Context<Message>) {
        let mut execution = self.execution.borrow_mut();
        if !execution.clock.is_simulated() {
            return;
        }
        let now = execution.clock.now();
        execution.crowded = execution.crowded & !(1 << cx.me()) | u64::from(can_reorder) << cx.me();
        let mut timing = Timing { now: microseconds(now), crowded: execution.crowded, ..Timing::default() };
        let mut next = None;
        for (node, process) in
            self.running.borrow().iter().filter_map(|(node, it)| Some((*node, it.upgrade()?)))
        {
            let mut process = process.borrow_mut();
            self.launcher.invalidate_images(&process);
            execution.timeout = execution.timeout.max(process.timeout());
            execution.inexact = execution.inexact.max(process.inexact());
            timing.has_threads |= process.has_threads() && !is_followed();
            if process.pending_since().is_some() {
                timing.acted |= 1 << node;
            } else if let Some(due) = process.due().filter(|_| !execution.is_paused(node)) {
                next = next.into_iter().chain([(due, node)]).min();
            }
        }
        let (first_fault_at, inexact) = (execution.first_fault_at, execution.inexact);
        execution.counts.passed(now, first_fault_at.is_some(), inexact);
        let next = next.map(|(_, node)| node);
        let inexact = inexact.map(Inexact::text);
        cx.tell_timing(Timing { next, timeout: microseconds(execution.timeout), inexact, ..timing });
    }
}
