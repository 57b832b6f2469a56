//! The recovery that checks [`eventually`](crate::TargetBuilder::eventually).
//!
//! All clocks run at one speed, and a message takes far less time than any timer. So no timeout fires early,
//! and a property may take as long as the protocol's slowest timer. The protocol need not fall silent.

use super::Environment;
use super::violations::checker_violation;
use crate::adapter::actor_state::{Clocks, Connections, MILLISECOND, nanoseconds};
use crate::adapter::context::CallState;
use crate::liveness::eventually::{Pending, steps_max};
use crate::liveness::{Direction, Recovery};
use crate::schedule::choice::Choice;
use crate::support::bit_set::bits;
use crate::support::panics::guard;
use crate::support::rng::mix;
use misrule_interpose::CHECKER;
use misrule_models::NodeId;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// The fastest kind of timer lasts at least this many rounds. A message takes one or two.
const ROUNDS_PER_PERIOD: u64 = 16;
/// The period of timers that have no delay.
const USUAL_PERIOD: u64 = ROUNDS_PER_PERIOD * MILLISECOND;
/// By default a property gets this many periods of the fastest kind of timer, or of the slowest.
const FAST_PERIODS: u64 = 500;
const SLOW_PERIODS: u64 = 10;
/// More fast periods for each node and request. A protocol may repair one update per timer, hop by hop.
const CATCH_UP_PERIODS: u64 = 20;
/// A timer without a delay grows to this multiple of its first duration.
const GROWTH_MAX: u32 = 4;
/// The messages that the faults left may still break a property, so it counts only once none wait, or after
/// this many rounds.
const BACKLOG_ROUNDS: u32 = 32;

/// The state of such a recovery. `Run::direct` takes a shared borrow, hence the cells.
#[derive(Default)]
pub(crate) struct TimedRounds {
    elapsed: Cell<u64>,
    state: RefCell<State>,
}

impl TimedRounds {
    pub(super) fn elapsed(&self) -> u64 {
        self.elapsed.get()
    }
}

#[derive(Default)]
struct State {
    /// The rest of this round.
    plan: VecDeque<Planned>,
    rounds: u32,
    steps: u32,
    /// The timers without a delay, by node and kind.
    undelayed: BTreeMap<(NodeId, u8), Undelayed>,
    /// How many entries of `CallState::started_over` have been read.
    started_over: usize,
    /// The time by which the timers that the faults left have fired. Like messages, they may still do harm.
    settled: Option<u64>,
    /// Bit set of the properties that have held.
    held: u64,
    /// The time since which all properties hold.
    held_since: Option<u64>,
}

#[derive(Default)]
struct Undelayed {
    due: Option<u64>,
    fired: u32,
    /// Its duration in periods, if the node has given one.
    ticks: Option<u32>,
}

/// A step that an earlier one of the round may disable.
#[derive(Clone, Copy)]
enum Planned {
    Deliver(usize),
    Local(NodeId, u8),
    Undelayed(NodeId, u8),
    Delayed(NodeId),
}

/// The inputs of one decision.
struct Rounds<'a> {
    env: &'a Environment,
    clocks: Option<&'a Clocks>,
    connections: Option<&'a Connections>,
    core: u64,
    state: &'a mut State,
}

impl Environment {
    /// The next step of the recovery of `core`, or its verdict.
    pub(crate) fn timed_direction(
        &self,
        core: u64,
        call_state: &CallState,
        pending: &dyn Pending,
    ) -> Direction {
        let clocks = call_state.actors.as_ref().and_then(|actors| actors.clocks.as_ref());
        let connections = call_state.actors.as_ref().and_then(|actors| actors.connections.as_ref());
        let mut rounds =
            Rounds { env: self, clocks, connections, core, state: &mut self.timed_rounds.state.borrow_mut() };
        rounds.start_over(call_state.started_over.as_deref().unwrap_or_default());
        loop {
            if let Some(choice) = rounds.next_choice() {
                rounds.state.steps += 1;
                let is_in_budget = rounds.state.steps < steps_max(self.nodes());
                return if is_in_budget { Direction::Step(choice) } else { Direction::Inconclusive };
            }
            match guard(CHECKER, || rounds.next_round(pending)) {
                Ok(None) => {}
                Ok(Some(verdict)) => return verdict,
                Err(unwound) => return Direction::Failed(checker_violation(*unwound)),
            }
        }
    }
}

impl Rounds<'_> {
    fn start_over(&mut self, timers: &[(NodeId, u8, Option<u32>)]) {
        for (node, kind, ticks) in &timers[std::mem::replace(&mut self.state.started_over, timers.len())..] {
            let timer = self.state.undelayed.entry((*node, *kind)).or_default();
            timer.due = None;
            timer.ticks = ticks.or(timer.ticks);
        }
    }

    fn next_choice(&mut self) -> Option<Choice> {
        loop {
            let planned = self.state.plan.pop_front()?;
            if let Some(choice) = self.choice(planned).filter(|choice| self.env.check(*choice).is_ok()) {
                return Some(choice);
            }
        }
    }

    fn choice(&mut self, planned: Planned) -> Option<Choice> {
        let enabled = &self.env.enabled;
        match planned {
            Planned::Deliver(link) => {
                let (from, to) = enabled.ends(link);
                enabled.links.message(from, to, 0).map(Choice::Deliver)
            }
            Planned::Local(node, step) => Some(Choice::Local { node, step }),
            Planned::Undelayed(node, timer) => {
                let state = self.state.undelayed.get_mut(&(node, timer))?;
                state.due.take()?;
                state.fired += 1;
                Some(Choice::Timer { node, timer })
            }
            Planned::Delayed(node) => {
                let is_due = self.due(node).next()? <= self.env.shared_time();
                is_due.then_some(Choice::Timer { node, timer: self.armed(node)? })
            }
        }
    }

    fn due(&self, node: NodeId) -> impl Iterator<Item = u64> {
        self.clocks.into_iter().flat_map(move |clocks| clocks.nodes[usize::from(node)].due())
    }

    fn armed(&self, node: NodeId) -> Option<u8> {
        self.clocks?.nodes[usize::from(node)].armed.map(|(kind, _)| kind)
    }

    /// Checks the properties, lets time pass and plans a round. Returns a verdict if there is one.
    fn next_round(&mut self, pending: &dyn Pending) -> Option<Direction> {
        let enabled = &self.env.enabled;
        let is_busy = enabled.waiting > 0 || bits(self.core).any(|it| enabled.locals[usize::from(it)] != 0);
        let now = self.env.shared_time();
        let within = pending.within(self.env.nodes()).map(nanoseconds);
        let fastest = self.clocks.and_then(Clocks::periods).map_or(USUAL_PERIOD, |(fastest, _)| fastest);
        // A network that takes a large part of the limit would cause the failure itself.
        let period = fastest.min(within.unwrap_or(u64::MAX) / ROUNDS_PER_PERIOD).max(ROUNDS_PER_PERIOD);
        let period = pending.tick().map_or(period, nanoseconds);
        self.schedule_undelayed(period);
        let limit = within.unwrap_or_else(|| self.usual_limit(period));
        if self.state.settled.is_none() {
            let soon = self.deadlines(usize::MAX).filter(|due| due.saturating_sub(now) <= limit / 2);
            self.state.settled = Some(soon.max().unwrap_or(now));
        }
        // One kind of timer may serve a long period and a short timeout, so rounds are short in any case.
        let round = (period / ROUNDS_PER_PERIOD).min(MILLISECOND);
        let passes =
            if is_busy { Some(round) } else { self.deadlines(1).min().map(|it| it.saturating_sub(now)) };
        let elapsed = passes.map(|passes| self.env.timed_rounds.elapsed().saturating_add(passes));
        let has_backlog = is_busy && self.state.rounds < BACKLOG_ROUNDS;
        let is_over = !has_backlog && elapsed.is_none_or(|elapsed| elapsed > limit);
        let counts =
            is_over || self.state.held_since.is_some() || !has_backlog && Some(now) >= self.state.settled;
        if counts && self.has_held_long_enough(pending, passes) {
            return Some(Direction::Progressed);
        }
        let Some(elapsed) = elapsed.filter(|_| !is_over || self.state.held_since.is_some()) else {
            let waited = passes.map(|_| Duration::from_nanos(limit));
            return Some(Direction::Failed(pending.violation(self.state.held, waited)));
        };
        self.env.timed_rounds.elapsed.set(elapsed);
        self.plan();
        None
    }

    /// Checks the properties in a state that `lasts` for this long, or forever.
    fn has_held_long_enough(&mut self, pending: &dyn Pending, lasts: Option<u64>) -> bool {
        let wanted = nanoseconds(pending.stays_for());
        if wanted > 0 {
            self.state.held = 0;
        }
        if !pending.have_held(&mut self.state.held) {
            self.state.held_since = None;
            return false;
        }
        let now = self.env.timed_rounds.elapsed();
        let so_far = now - *self.state.held_since.get_or_insert(now);
        lasts.is_none_or(|lasts| so_far.saturating_add(lasts) >= wanted)
    }

    fn usual_limit(&self, period: u64) -> u64 {
        let work = self.env.enabled.totals.requests + u64::from(self.env.nodes());
        let delayed = self.clocks.and_then(Clocks::periods).into_iter().flat_map(<[u64; 2]>::from);
        let ticks = self.state.undelayed.values().filter_map(|timer| timer.ticks);
        let periods = delayed.chain(ticks.map(|ticks| period.saturating_mul(ticks.max(1).into())));
        let fast =
            periods.clone().min().unwrap_or(period).saturating_mul(FAST_PERIODS + CATCH_UP_PERIODS * work);
        fast.max(periods.max().unwrap_or(period).saturating_mul(SLOW_PERIODS))
    }

    /// Gives each timer without a delay its deadline.
    fn schedule_undelayed(&mut self, period: u64) {
        let now = self.env.shared_time();
        let have_durations = self.state.undelayed.values().any(|timer| timer.ticks > Some(1));
        for node in bits(self.core) {
            let armed = self.armed(node);
            for kind in bits(self.env.enabled.timers[usize::from(node)]).filter(|it| Some(*it) != armed) {
                let timer = self.state.undelayed.entry((node, kind)).or_default();
                let declared = self.env.vocabulary.timer_ticks.get(usize::from(kind)).copied();
                let ticks = *timer.ticks.get_or_insert(declared.unwrap_or(1));
                // Timeouts differ, so that nodes do not tie forever. If none has a duration, they grow, so
                // that nodes stop interrupting each other.
                let spread = mix(u64::from(node) << 40 | u64::from(kind) << 32 | u64::from(timer.fired));
                let grown = GROWTH_MAX.min(1 + timer.fired / Recovery::FIRED_TO_GROW);
                let periods = if have_durations { ticks } else { ticks.max(grown) };
                let duration = period.saturating_mul(periods.into()).saturating_add(spread % period);
                timer.due.get_or_insert(now.saturating_add(duration));
            }
        }
    }

    /// The deadlines of all timers without a delay, and of this many others at each node.
    fn deadlines(&self, each: usize) -> impl Iterator<Item = u64> {
        let delayed = bits(self.core).flat_map(move |node| self.due(node).take(each));
        delayed.chain(self.state.undelayed.values().filter_map(|timer| timer.due))
    }

    fn plan(&mut self) {
        let enabled = &self.env.enabled;
        let now = self.env.shared_time();
        self.state.rounds += 1;
        let round = u64::from(self.state.rounds);
        let links = if enabled.waiting > 0 { &enabled.deliverable[..] } else { &[] };
        for (link, waiting) in links.iter().enumerate().filter(|(_, waiting)| **waiting > 0) {
            // Some links skip a round. With equal delays, symmetric nodes could stay in lockstep forever.
            if round % 2 == 1 || mix(round << 16 | link as u64) & 1 == 0 {
                self.state.plan.extend(std::iter::repeat_n(Planned::Deliver(link), usize::from(*waiting)));
            }
        }
        for node in bits(self.core) {
            let expired = self.due(node).take_while(|due| *due <= now).count();
            // One local step stands for all of a node's notices.
            let repeats = self.connections.map_or(1, |all| all.ended[usize::from(node)].count_ones());
            let locals = (0..repeats).flat_map(|_| bits(enabled.locals[usize::from(node)]));
            self.state.plan.extend(locals.map(|step| Planned::Local(node, step)));
            self.state.plan.extend(std::iter::repeat_n(Planned::Delayed(node), expired));
        }
        let expired =
            self.state.undelayed.iter().filter(|(_, timer)| timer.due.is_some_and(|due| due <= now));
        self.state.plan.extend(expired.map(|((node, kind), _)| Planned::Undelayed(*node, *kind)));
    }
}
