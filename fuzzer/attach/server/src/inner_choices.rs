//! Lets time pass: picks the packets, timers and requests of loads inside one step, in the order of time.

use crate::config::Config;
use crate::doubt::Doubt;
use crate::execution::Execution;
use crate::node::Message;
use crate::{quiet, waits};
use misrule_world::inspect::{Event, EventKind};
use misrule_world::{Choice, Cluster, Enabled, Keep, Messages, bits, cancel, log};
use std::time::Duration;

/// The packet that arrives next or the node that runs next, and when.
fn next_event(
    execution: &Execution,
    enabled: &Enabled,
    links: &Messages<'_, Message>,
) -> Option<(Duration, Choice)> {
    let open = enabled
        .deliverable
        .iter()
        .enumerate()
        .filter(|(_, count)| **count > 0)
        .map(|(link, _)| enabled.ends(link));
    let packets = open.filter_map(|(from, to)| {
        let id = enabled.links.message(from, to, 0)?;
        Some((links.get(id)?.due, Choice::Deliver(id)))
    });
    let timers = bits(enabled.up).filter_map(|node| {
        Some((execution.records[usize::from(node)].due?, Choice::Timer { node, timer: 0 }))
    });
    packets.chain(timers).min_by_key(|(time, _)| *time)
}

/// The next request of a steady load, if it comes before this time.
fn load_request(execution: &mut Execution, enabled: &Enabled, before: Duration) -> Option<Choice> {
    let due = |node| Some((execution.records[usize::from(node)].load.as_ref()?.due(enabled)?, node));
    let (time, node) = bits(enabled.up).filter_map(due).min()?;
    let now = Some(execution.now.max(time)).filter(|time| *time < before)?;
    execution.now = now;
    let record = execution.record(node);
    Some(record.load.as_mut()?.request(node, now, record.error.is_some(), enabled))
}

/// `None` once the step is over.
pub(crate) fn next(
    config: &Config,
    execution: &mut Execution,
    enabled: &Enabled,
    links: &Messages<'_, Message>,
) -> Option<Choice> {
    if cancel::requested() {
        execution.excuses.unwatched.get_or_insert(Doubt::Unwatched);
    }
    if !execution.is_ready() {
        execution.report_startup(config);
    }
    if execution.is_over() {
        return None;
    }
    // Other nodes may have gone down since the failpoint was chosen, and the contract's limit still holds.
    if let Some(node) = execution.loses_power.take_if(|node| !enabled.may_crash(*node)) {
        execution
            .log(node, "failpoint: the node keeps its power, since the contract allows no further crash");
    }
    if let Some(node) = execution.loses_power.take() {
        execution.log(node, "failpoint: the node loses power");
        if log::wanted() {
            execution.diagnostics.events.push(Event { time: execution.now, node, kind: EventKind::Crashed });
        }
        return Some(Choice::Crash { node, keep: Keep::NONE });
    }
    execution.note_power_losses(enabled.up);
    let is_lost = |client: &u8| !execution.requests.is_open_for(*client);
    if let Some(client) = bits(enabled.clients_waiting).find(is_lost) {
        return Some(Choice::Abandon { client });
    }
    let until = match execution.wait {
        _ if !execution.is_ready() => Duration::MAX,
        Some(wait) if wait.timer == Cluster::REPLIES && enabled.clients_waiting == 0 => execution.now,
        Some(wait) if wait.timer == waits::QUIET => quiet::end(execution, enabled)?,
        wait => wait?.until,
    };
    let event = next_event(execution, enabled, links).filter(|(time, _)| *time <= until);
    if let Some(request) = load_request(execution, enabled, event.map_or(until, |(time, _)| time)) {
        return Some(request);
    }
    // Only a node's step can report the time to the world, so the wait ends with one.
    let last = || {
        bits(enabled.up)
            .next()
            .filter(|_| execution.now < until)
            .map(|node| (until, Choice::Timer { node, timer: 0 }))
    };
    let Some((time, choice)) = event.or_else(last) else {
        execution.now = execution.now.max(until);
        execution.wait = None;
        execution.waits += 1;
        return None;
    };
    execution.now = execution.now.max(time);
    execution.is_inner = true;
    Some(choice)
}
