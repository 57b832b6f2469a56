//! Directs a recovery as Maelstrom runs a test: steady requests if the settings ask for them, a quiet time,
//! and final reads. Messages arrive and timers fire in the order of their times.
//!
//! The world's own recovery counts rounds, which say nothing about nodes that keep time in seconds. So a
//! process target picks each step itself.
//!
//! Nodes have stalled only when final reads have shown nothing new for a long time. Time is that of the
//! nodes, so the load of the machine plays no part.

use crate::execution::Execution;
use crate::node::{Nodes, View, WAIT};
use crate::pace::CLIENT_TIMEOUT;
use misrule_models::stable_hash;
use misrule_world::{Choice, Core, Direction, Enabled, NodeId, Recovering, Rng, bits};
use std::collections::BTreeSet;
use std::time::Duration;

/// Maelstrom waits this long before its final reads. In real time that would be too slow.
const QUIET: Duration = Duration::from_secs(10);
const QUIET_IN_REAL_TIME: Duration = Duration::from_millis(100);
/// After a search, the quiet time also ends after this many steps for each node. Reads are repeated anyway.
const QUIET_STEPS: u64 = 20;
/// The least and the most time between two rounds of reads that show nothing new.
const PAUSE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));
/// Nodes have stalled after the first of these times without progress, if they have also had `STALL_STEPS`
/// steps, or no timer is set. Nodes that take few steps get up to the second time.
const STALL_TIME: (Duration, Duration) = (Duration::from_secs(12), Duration::from_mins(5));
const STALL_STEPS: u64 = 600;
/// After this many steps without a request of the steady load, a recovery is inconclusive.
const STEPS_MAX: u64 = 200_000;
/// This many messages at the front of a link may overtake each other.
const REORDER_WINDOW: usize = 32;

pub(crate) struct RecoveryDriver {
    phase: Phase,
    /// The operation of final reads, if the workload has them.
    read: Option<u8>,
    /// No stall begins before this: a node that backs off may sleep for as long as faults have lasted.
    earliest_stall: Duration,
    begun: Duration,
    steps: u64,
    rng: Rng,
}

enum Phase {
    Load { next: Duration, until: Duration },
    Quiet { until: Duration, steps_max: u64 },
    Reads(Reads),
}

#[derive(Default)]
struct Reads {
    /// The nodes that this round has yet to read from, and the time at which the round begins.
    left: Vec<NodeId>,
    from: Duration,
    pause: Duration,
    /// Whether the nodes have stalled if this round shows nothing new.
    is_last: bool,
    /// Hashes of each node with the data that it was missing, over all rounds so far.
    seen: BTreeSet<u64>,
    /// The time and the step of the last round that showed something new.
    progress: (Duration, u64),
}

impl RecoveryDriver {
    pub(crate) fn new(execution: &Execution, read: Option<u8>) -> Self {
        let now = execution.clock.now();
        Self {
            phase: Phase::Load { next: now, until: now + execution.pace.load },
            read,
            earliest_stall: now + now.saturating_sub(execution.first_fault_at.unwrap_or(now)),
            begun: now,
            steps: 0,
            rng: Rng::new(0),
        }
    }

    pub(crate) fn next(
        &mut self,
        execution: &mut Execution,
        now: &Recovering<'_, Nodes>,
        enabled: &Enabled,
    ) -> Direction {
        self.steps += 1;
        if execution.is_unwatched || self.steps > STEPS_MAX {
            return Direction::Inconclusive;
        }
        let event = next_event(now, enabled);
        loop {
            let timeout = self.next_timeout(execution, enabled);
            let asks = matches!(self.phase, Phase::Reads(_)) || !execution.pace.load.is_zero();
            let earliest = execution.awaited_until(|open| asks && open.since < self.begun);
            let turn =
                self.next_turn(enabled).max(earliest).min(timeout.map_or(Duration::MAX, |(time, _)| time));
            if let Some((time, choice)) = event.filter(|(time, _)| *time < turn) {
                // A timer's own step lets its time pass.
                match choice {
                    Choice::Timer { .. } => execution.recovery = Some(time),
                    _ => execution.clock.advance_to(time),
                }
                return Direction::Step(choice);
            }
            execution.clock.advance_to(turn);
            if let Some((_, client)) = timeout.filter(|(time, _)| *time == turn) {
                if let Some(open) = execution.last_call(client).filter(|open| open.since >= self.begun) {
                    execution.time_out(open.invocation.call);
                }
                return Direction::Step(Choice::Abandon { client });
            }
            if let Some(direction) = self.take_turn(execution, now, enabled) {
                return direction;
            }
        }
    }

    /// The client that gives up next, and when.
    fn next_timeout(&self, execution: &Execution, enabled: &Enabled) -> Option<(Duration, u8)> {
        let timeout = |client| match execution.last_call(client) {
            Some(open) if open.since >= self.begun => open.since + CLIENT_TIMEOUT,
            // The client sent its request before the recovery, or got an error that leaves the outcome
            // unknown.
            _ => Duration::ZERO,
        };
        bits(enabled.clients_waiting).map(|client| (timeout(client), client)).min()
    }

    /// When the phase has something to do, unless it waits for a reply.
    fn next_turn(&self, enabled: &Enabled) -> Duration {
        let is_any_free = enabled.clients_free() != 0;
        let is_none_waiting = enabled.clients_waiting == 0;
        match &self.phase {
            Phase::Load { next, until } if is_any_free => *next.min(until),
            Phase::Quiet { steps_max, .. } if self.steps > *steps_max => Duration::ZERO,
            Phase::Quiet { .. } if self.read.is_none() && is_none_waiting => Duration::ZERO,
            Phase::Load { until, .. } | Phase::Quiet { until, .. } => *until,
            Phase::Reads(reads) if is_none_waiting || is_any_free && !reads.left.is_empty() => reads.from,
            Phase::Reads(_) => Duration::MAX,
        }
    }

    /// Makes a request, goes on to the next phase or round, or ends the recovery.
    fn take_turn(
        &mut self,
        execution: &mut Execution,
        now: &Recovering<'_, Nodes>,
        enabled: &Enabled,
    ) -> Option<Direction> {
        let (time, core): (_, Vec<NodeId>) = (execution.clock.now(), Core(now.core).nodes().collect());
        match &mut self.phase {
            Phase::Load { next, until } if time < *until => {
                *next = time + execution.pace.interval(self.rng.next());
                self.steps = 0;
                let client = self.rng.bit_of(enabled.clients_free())?;
                // As in Maelstrom, each client has its node.
                let Some(node) = core.get(usize::from(client) % core.len().max(1)) else {
                    return Some(Direction::Inconclusive);
                };
                let operation = draw_operation(enabled, &mut self.rng);
                return Some(Direction::Request { node: *node, operation, client });
            }
            Phase::Load { .. } => {
                execution.services.begin_recovery();
                let is_whole = !execution.pace.load.is_zero();
                let quiet =
                    if is_whole || execution.clock.is_simulated() { QUIET } else { QUIET_IN_REAL_TIME };
                let steps_max = if is_whole { STEPS_MAX / 2 } else { QUIET_STEPS * core.len() as u64 };
                self.phase = Phase::Quiet { until: time + quiet, steps_max };
            }
            Phase::Quiet { .. } if self.read.is_none() => {
                return Some(conclude(execution, Direction::Progressed));
            }
            Phase::Quiet { .. } => {
                execution.workload.begin_recovery();
                let left = core
                    .into_iter()
                    .rev()
                    .filter(|node| execution.workload.missing_at(*node).is_some())
                    .collect();
                self.phase = Phase::Reads(Reads { left, from: time, ..Reads::default() });
            }
            Phase::Reads(reads) => {
                let Some(node) = reads.left.pop() else {
                    let is_idle = now.core_views().all(View::is_idle);
                    let end = reads.end_round(execution, &core, self.steps, is_idle, self.earliest_stall)?;
                    return Some(conclude(execution, end));
                };
                let client = bits(enabled.clients_free()).next()?;
                return Some(Direction::Request { node, operation: self.read?, client });
            }
        }
        None
    }
}

impl Reads {
    /// Every read of the round is answered or given up. Ends the recovery, or plans the next round.
    fn end_round(
        &mut self,
        execution: &Execution,
        core: &[NodeId],
        steps: u64,
        is_idle: bool,
        earliest: Duration,
    ) -> Option<Direction> {
        let time = execution.clock.now();
        let mut is_new = false;
        for node in core.iter().rev() {
            if let Some(lacks) = execution.workload.missing_at(*node) {
                is_new |= self.seen.insert(stable_hash(&(node, lacks)));
                self.left.push(*node);
            }
        }
        if self.left.is_empty() {
            return Some(Direction::Progressed);
        }
        if is_new {
            self.progress = (time, steps);
            self.pause = Duration::ZERO;
        } else if self.is_last && self.left.iter().all(|node| execution.refusing & 1 << node != 0) {
            // Any request may fail, so nothing is known of what these nodes hold.
            return Some(Direction::Inconclusive);
        } else if self.is_last {
            return Some(Direction::Stalled(format!("{} s", time.saturating_sub(self.progress.0).as_secs())));
        } else {
            self.pause = (self.pause * 2).clamp(PAUSE.0, PAUSE.1);
        }
        self.from = time + self.pause;
        let waited = self.from.saturating_sub(self.progress.0.max(earliest));
        let is_done = is_idle || !execution.clock.is_simulated() || steps - self.progress.1 >= STALL_STEPS;
        self.is_last = waited >= if is_done { STALL_TIME.0 } else { STALL_TIME.1 };
        None
    }
}

/// Returns `end`, unless the workload's final check finds a violation.
fn conclude(execution: &mut Execution, end: Direction) -> Direction {
    execution.workload.final_check().map_or(end, Direction::Failed)
}

fn draw_operation(enabled: &Enabled, rng: &mut Rng) -> u8 {
    let weights = || enabled.operations.iter().map(|(weight, _)| u32::from(*weight));
    let drawn = rng.below(weights().sum());
    let sums = weights().scan(0, |sum, weight| {
        *sum += weight;
        Some(*sum)
    });
    sums.take_while(|sum| *sum <= drawn).count() as u8
}

/// The message that arrives next or the timer that fires next, and when.
fn next_event(now: &Recovering<'_, Nodes>, enabled: &Enabled) -> Option<(Duration, Choice)> {
    let links = enabled.deliverable.iter().enumerate().filter(|(_, count)| **count > 0);
    let messages = links.flat_map(|(link, count)| {
        let (from, to) = enabled.ends(link);
        let ids = enabled.links.waiting(from, to).take(REORDER_WINDOW.min(usize::from(*count)));
        let both = ids.zip(now.links.waiting(from, to));
        both.map(|((id, _), (message, _))| (message.stamp.due, Choice::Deliver(id)))
    });
    let of_nodes = Core(now.core).nodes().zip(now.core_views()).flat_map(|(node, view)| {
        let local = view.next_local.map(|(time, step)| (time, Choice::Local { node, step }));
        local.into_iter().chain(view.due.map(|time| (time, Choice::Timer { node, timer: WAIT })))
    });
    messages.chain(of_nodes).min_by_key(|(time, _)| *time)
}
