//! Reports the nodes' clock and timers to the search and the summary.

use super::{Message, Nodes};
use crate::process::Race;
use crate::settings::has_third_rules;
use misrule_tracer::Inexact;
use misrule_world::observe::is_followed;
use misrule_world::{Context, Timing};
use std::time::Duration;

fn microseconds(time: Duration) -> u64 {
    time.as_micros().try_into().unwrap_or(u64::MAX)
}

/// How the schedule lets the node's threads race in this step. A specification must not see half of a step, so with one they do not.
pub(super) fn race(cx: &mut Context<Message>) -> Race {
    if is_followed() {
        return Race::default();
    }
    Race { hold: cx.fixed_draw(Timing::HOLD), order: cx.fixed_draw(Timing::ORDER) }
}

impl Nodes {
    /// `can_reorder` says whether a message between the current node and a service can overtake another.
    pub(super) fn tell_timing(&self, is_crowded: bool, cx: &mut Context<Message>) {
        let mut play = self.play.borrow_mut();
        if !play.clock.is_simulated() {
            return;
        }
        let now = play.clock.now();
        play.crowded = play.crowded & !(1 << cx.me()) | u64::from(is_crowded) << cx.me();
        let mut timing = Timing { now: microseconds(now), crowded: play.crowded, ..Timing::default() };
        let mut next = None;
        for (node, process) in
            self.running.borrow().iter().filter_map(|(node, it)| Some((*node, it.upgrade()?)))
        {
            let mut process = process.borrow_mut();
            self.starter.watch(&process);
            play.timeout = play.timeout.max(process.timeout());
            play.inexact = play.inexact.max(process.inexact());
            timing.has_threads |= process.has_threads() && !is_followed();
            if process.news().is_some() {
                timing.acted |= 1 << node;
            } else if let Some(due) = process.due().filter(|_| !play.is_paused(node)) {
                next = next.into_iter().chain([(due, node)]).min();
            }
        }
        let (disturbed, inexact) = (play.disturbed, play.inexact);
        play.counts.passed(now, disturbed.is_some(), inexact);
        if has_third_rules(&self.settings) {
            let next = next.map(|(_, node)| node);
            let inexact = inexact.map(Inexact::text);
            cx.tell_timing(Timing { next, timeout: microseconds(play.timeout), inexact, ..timing });
        }
    }
}
