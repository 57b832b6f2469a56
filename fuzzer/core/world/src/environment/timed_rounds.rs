//! The recovery that checks [`eventually`](crate::TargetBuilder::eventually).
//!
//! All clocks run at one speed, and a message takes far less time than any timer. So no timeout fires early,
//! and a property may take as long as the protocol's slowest timer. The protocol need not fall silent.

use super::Environment;
use super::violations::checker_violation;
use crate::actor_state::{Clocks, MILLISECOND, nanoseconds};
use crate::bit_set::bits;
use crate::choice::Choice;
use crate::eventually::{Pending, steps_max};
use crate::panics::guard;
use crate::recovery::{Direction, Recovery};
use crate::rng::mix;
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
/// The messages that the faults left may still break a property, so it counts only once none wait, or after
/// this many rounds.
const BACKLOG_ROUNDS: u32 = 32;

/// The state of such a recovery. `Run::direct` is released with a shared borrow, hence the cells.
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
    /// Bit set of the properties that have held.
    held: u64,
}

#[derive(Default)]
struct Undelayed {
    due: Option<u64>,
    fired: u32,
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
    core: u64,
    state: &'a mut State,
}

impl Environment {
    /// The next step of the recovery of `core`, or its verdict.
    pub(crate) fn timed_direction(
        &self,
        core: u64,
        clocks: Option<&Clocks>,
        pending: &dyn Pending,
    ) -> Direction {
        let mut rounds = Rounds { env: self, clocks, core, state: &mut self.timed_rounds.state.borrow_mut() };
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
    fn next_choice(&mut self) -> Option<Choice> {
        loop {
            let planned = self.state.plan.pop_front()?;
            if let Some(choice) = self.choice(planned).filter(|choice| self.env.check(*choice).is_ok()) {
                return Some(choice);
            }
        }
    }

    fn choice(&self, planned: Planned) -> Option<Choice> {
        let enabled = &self.env.enabled;
        match planned {
            Planned::Deliver(link) => {
                let (from, to) = enabled.ends(link);
                enabled.links.message(from, to, 0).map(Choice::Deliver)
            }
            Planned::Local(node, step) => Some(Choice::Local { node, step }),
            Planned::Undelayed(node, timer) => Some(Choice::Timer { node, timer }),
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
        let counts = !is_busy || self.state.rounds >= BACKLOG_ROUNDS;
        if counts && pending.have_held(&mut self.state.held) {
            return Some(Direction::Progressed);
        }
        let (fastest, slowest) = self.clocks.and_then(Clocks::periods).unwrap_or((USUAL_PERIOD, 0));
        let usual = fastest.saturating_mul(FAST_PERIODS).max(slowest.saturating_mul(SLOW_PERIODS));
        let limit = pending.within().map_or(usual, nanoseconds);
        // A network that takes a large part of the limit would cause the failure itself.
        let period = fastest.min(limit / ROUNDS_PER_PERIOD).max(ROUNDS_PER_PERIOD);
        let next_timer = self.time_to_next_timer(period);
        let Some(passes) = is_busy.then_some(period / ROUNDS_PER_PERIOD).or(next_timer) else {
            return Some(Direction::Failed(pending.violation(self.state.held, None)));
        };
        let elapsed = self.env.timed_rounds.elapsed().saturating_add(passes);
        if counts && elapsed > limit {
            let waited = Some(Duration::from_nanos(limit));
            return Some(Direction::Failed(pending.violation(self.state.held, waited)));
        }
        self.env.timed_rounds.elapsed.set(elapsed);
        self.plan();
        None
    }

    /// Gives each timer without a delay its deadline. `None` if no timer is set.
    fn time_to_next_timer(&mut self, period: u64) -> Option<u64> {
        let now = self.env.shared_time();
        for node in bits(self.core) {
            let armed = self.armed(node);
            for kind in bits(self.env.enabled.timers[usize::from(node)]).filter(|it| Some(*it) != armed) {
                let timer = self.state.undelayed.entry((node, kind)).or_default();
                // Timeouts differ and grow, so that nodes do not tie or interrupt each other forever.
                let spread = mix(u64::from(node) << 40 | u64::from(kind) << 32 | u64::from(timer.fired));
                let least = period.saturating_mul(u64::from(1 + timer.fired / Recovery::FIRED_TO_GROW));
                timer.due.get_or_insert(now.saturating_add(least).saturating_add(spread % period));
            }
        }
        let delayed = bits(self.core).filter_map(|node| self.due(node).next());
        let undelayed = self.state.undelayed.values().filter_map(|timer| timer.due);
        Some(delayed.chain(undelayed).min()?.saturating_sub(now))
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
            let locals = bits(enabled.locals[usize::from(node)]);
            self.state.plan.extend(locals.map(|step| Planned::Local(node, step)));
            self.state.plan.extend(std::iter::repeat_n(Planned::Delayed(node), expired));
        }
        for ((node, kind), timer) in &mut self.state.undelayed {
            if timer.due.take_if(|due| *due <= now).is_some() {
                timer.fired += 1;
                self.state.plan.push_back(Planned::Undelayed(*node, *kind));
            }
        }
    }
}
