//! Draws choices from a world's enabled choices by weight: the generator behind tails and every random
//! strategy.

pub(crate) mod clients;
pub(crate) mod disk;
mod links;

use crate::tactics_of;
use clients::Operations;
use links::Pending;
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, FaultWeights, MessageId, NodeId, Rng};

/// Each execution multiplies the weights of these kinds by one of their factors. No fixed rate suits all
/// systems and all bugs.
const RATES: [(ChoiceKind, [u32; 4]); 3] = [
    (ChoiceKind::Request, [1, 1, 3, 9]),
    (ChoiceKind::Timer, [1, 1, 1, 2]),
    (ChoiceKind::Crash, [1, 1, 2, 5]),
];

/// A message on a slow link is drawn this many times less often.
const SLOW_LINK_FACTOR: u32 = 16;

/// Draws enabled choices.
///
/// A *macro* is drawn as a whole and expands to plain choices, one per step, so that the minimizer can take
/// it apart. An isolation expands to cuts. A swizzle expands to clogs, with other choices between them.
#[derive(Clone, Debug)]
pub struct ChoiceGenerator {
    profile: FaultProfile,
    /// The weights of this execution.
    faults: FaultWeights,
    /// This execution's factors from [`RATES`].
    rates: [u32; RATES.len()],
    operations: Operations,
    pending: Pending,
    /// For each link, whether it is slow in this execution; empty if the profile has no slow links.
    slow: Vec<bool>,
    /// Bit set of the kinds that the contract and the target's vocabulary allow.
    possible: u32,
    /// Bit set of the kinds that `table` was made for.
    offered: u32,
    /// Those kinds, each with the running sum of the weights. It is cached because most steps offer the same
    /// kinds as the step before.
    table: Vec<(u32, ChoiceKind)>,
}

impl ChoiceGenerator {
    /// A generator that draws faults by this profile.
    pub fn new(profile: FaultProfile) -> Self {
        Self {
            profile,
            faults: FaultWeights::default(),
            rates: [1; RATES.len()],
            operations: Operations::default(),
            pending: Pending::default(),
            slow: Vec::new(),
            possible: 0,
            offered: 0,
            table: Vec::new(),
        }
    }

    /// Drops the rest of any macro, and draws the weights of an execution. Call it before each execution.
    pub fn reset(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.pending.clear();
        let faults = self.profile.weights(rng);
        let rates = RATES.map(|(_, factors)| factors[rng.below(factors.len() as u32) as usize]);
        // The table stays valid as long as the weights do.
        if faults != self.faults || rates != self.rates {
            self.faults = faults;
            self.rates = rates;
            self.offered = 0;
            self.table.clear();
        }
        links::slow_links(&self.faults, enabled, rng, &mut self.slow);
        self.operations.reset(enabled, rng);
        let possible = |kind: &ChoiceKind| match kind {
            ChoiceKind::Request => self.operations.any(),
            ChoiceKind::Draw => !enabled.draws.is_empty() || tactics_of(enabled).draws_faults(),
            ChoiceKind::Cut | ChoiceKind::Clog => enabled.nodes > 1,
            // A recovery ends the execution, and the campaign decides when that happens.
            ChoiceKind::Recover => false,
            ChoiceKind::Retry => !enabled.asks_once,
            kind => enabled.contract.allows(*kind),
        };
        self.possible = ChoiceKind::all().filter(possible).map(bit).sum();
    }

    /// An enabled choice, or `None` when nothing at all can happen.
    pub fn pick(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let choice = self.pick_by_weight(enabled, rng);
        debug_assert!(choice.is_none_or(|choice| is_enabled(enabled, choice)), "{choice:?} is not enabled");
        choice
    }

    #[inline]
    fn pick_by_weight(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if let Some(choice) = self.pending.next(enabled) {
            return Some(choice);
        }
        let offered = self.offered(enabled);
        if offered != self.offered {
            self.tabulate(offered);
        }
        let total = self.table.last()?.0;
        // A kind may turn out to have nothing to offer, such as a cut where every link is cut already.
        for _ in 0..DRAWS_MAX {
            let found = match self.drawn(rng.below(total)) {
                // Most picks are deliveries, so they skip the call of `choice`.
                ChoiceKind::Deliver if self.slow.is_empty() => message(enabled, rng).map(Choice::Deliver),
                kind => self.choice(kind, enabled, rng),
            };
            if found.is_some() {
                return found;
            }
        }
        // Every waiting message may be on a slow link. That must not end the execution.
        message(enabled, rng).map(Choice::Deliver)
    }

    /// The next choice of a macro that has begun.
    pub fn rest(&mut self, enabled: &Enabled) -> Option<Choice> {
        self.pending.next(enabled)
    }

    /// The weights of this execution.
    pub fn faults(&self) -> &FaultWeights {
        &self.faults
    }

    /// A choice of that kind whatever its weight, or `None` if there is none now.
    pub fn of_kind(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if self.offered(enabled) & bit(kind) == 0 {
            return None;
        }
        let choice = self.choice(kind, enabled, rng);
        debug_assert!(choice.is_none_or(|choice| is_enabled(enabled, choice)), "{choice:?} is not enabled");
        choice
    }

    /// A request or a retry at this node, which must be running.
    pub fn ask(&self, kind: ChoiceKind, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        match kind {
            _ if self.offered(enabled) & bit(kind) == 0 => None,
            ChoiceKind::Retry => {
                clients::retry(node, enabled, rng).filter(|it| enabled.exclusion_of(*it).is_none())
            }
            _ => clients::request(Some(node), enabled, &self.operations, rng)
                .filter(|choice| enabled.exclusion_of(*choice).is_none()),
        }
    }

    /// A crash of this node, which [may crash](Enabled::may_crash).
    pub fn crash(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Choice {
        let crash = disk::crash(node, enabled, rng, &mut self.pending);
        // A crash point hits the node's next call, and nodes write the most in local steps.
        if matches!(crash, Choice::CrashAt { .. })
            && let Some(local) = local_of(node, enabled, rng)
        {
            self.pending.push(local);
        }
        crash
    }

    /// Bit set of the kinds that may have a choice now.
    fn offered(&self, enabled: &Enabled) -> u32 {
        let mut offered = self.possible;
        let mut require = |holds: bool, kinds: u32| offered &= if holds { u32::MAX } else { !kinds };
        let of_messages = bit(ChoiceKind::Deliver) | bit(ChoiceKind::Drop) | bit(ChoiceKind::Duplicate);
        require(enabled.waiting > 0, of_messages);
        require(enabled.timers_set > 0, bit(ChoiceKind::Timer));
        require(enabled.locals_enabled > 0, bit(ChoiceKind::Local));
        require(enabled.can_ask(), bit(ChoiceKind::Request));
        require(enabled.up != 0 && enabled.has_crashes(), bit(ChoiceKind::Crash));
        require(enabled.up != 0, bit(ChoiceKind::Retry) | bit(ChoiceKind::Jump));
        require(enabled.clients_waiting != 0, bit(ChoiceKind::Retry) | bit(ChoiceKind::Abandon));
        require(enabled.up != enabled.all_nodes(), bit(ChoiceKind::Restart));
        require(enabled.cuts > 0, bit(ChoiceKind::Heal));
        require(enabled.clogs > 0, bit(ChoiceKind::Unclog));
        require(disk::has_outcomes(enabled), bit(ChoiceKind::Disk));
        offered
    }

    /// The weight of a kind of choice in this execution.
    fn weight(&self, kind: ChoiceKind) -> u32 {
        let usual = if kind.is_fault() { self.faults.of_choice(kind) } else { kind.row().weight.into() };
        let rate = RATES.iter().zip(self.rates).find(|((it, _), _)| *it == kind);
        usual * rate.map_or(1, |(_, factor)| factor)
    }

    /// Makes the table for a set of kinds. Kinds without weight are left out.
    fn tabulate(&mut self, offered: u32) {
        self.offered = offered;
        self.table.clear();
        let mut sum = 0;
        for kind in ChoiceKind::all() {
            let weight = self.weight(kind);
            if offered & bit(kind) != 0 && weight > 0 {
                sum += weight;
                self.table.push((sum, kind));
            }
        }
    }

    /// The kind whose share of the summed weights contains `at`.
    fn drawn(&self, at: u32) -> ChoiceKind {
        debug_assert!(self.table.last().is_some_and(|(total, _)| at < *total));
        self.table.iter().find(|(end, _)| at < *end).map_or(ChoiceKind::Deliver, |(_, kind)| *kind)
    }

    /// A choice of that kind. It is never inlined, so that the common path of a pick stays small.
    #[inline(never)]
    fn choice(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        self.candidate(kind, enabled, rng).filter(|choice| enabled.exclusion_of(*choice).is_none())
    }

    /// A choice of that kind, whatever the role of its node.
    #[inline]
    fn candidate(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        match kind {
            ChoiceKind::Deliver => self.deliver(enabled, rng),
            ChoiceKind::Drop => message(enabled, rng).map(Choice::Drop),
            ChoiceKind::Duplicate => message(enabled, rng).map(Choice::Duplicate),
            ChoiceKind::Timer => {
                let (node, timer) = nth_of(&enabled.timers, rng.below(enabled.timers_set))?;
                Some(Choice::Timer { node, timer })
            }
            ChoiceKind::Local => {
                let (node, step) = nth_of(&enabled.locals, rng.below(enabled.locals_enabled))?;
                Some(Choice::Local { node, step })
            }
            ChoiceKind::Request => clients::request(None, enabled, &self.operations, rng),
            ChoiceKind::Retry => clients::retry(rng.bit_of(enabled.up)?, enabled, rng),
            ChoiceKind::Crash => Some(self.crash(rng.bit_of(enabled.up)?, enabled, rng)),
            ChoiceKind::Restart => {
                let down = !enabled.up & enabled.all_nodes();
                let node = rng.bit_of(down)?;
                Some(disk::restart(node, enabled, rng, &mut self.pending))
            }
            ChoiceKind::Cut => links::cut(&self.faults, enabled, rng, &mut self.pending),
            ChoiceKind::Heal => links::heal(enabled, rng, &mut self.pending),
            ChoiceKind::Clog => links::clog(&self.faults, enabled, rng, &mut self.pending),
            ChoiceKind::Unclog => links::unclog(enabled, rng, &mut self.pending),
            ChoiceKind::Draw => {
                let draw = tactics_of(enabled).draw(&self.faults, enabled, rng);
                // A host's own faults count as those of a disk, so a profile without faults has none.
                let is_fault = |it: &Choice| match *it {
                    Choice::Draw { name, .. } => enabled.hosts().owners_of(name).is_some(),
                    _ => false,
                };
                draw.filter(|it| self.faults.draws(ChoiceKind::Disk) || !is_fault(it))
            }
            ChoiceKind::Disk => disk::outcome(enabled, rng),
            ChoiceKind::Jump => {
                let node = rng.bit_of(enabled.up)?;
                // The shift favors short jumps.
                let distance = rng.below(enabled.contract.clock.jumps);
                let shift = rng.below(4);
                let ticks = 1 + (distance >> shift).cast_signed();
                Some(Choice::Jump { node, ticks: if rng.chance(1, 2) { ticks } else { -ticks } })
            }
            ChoiceKind::Abandon => clients::abandon(enabled, rng),
            // The campaign decides which executions end in a recovery.
            _ => None,
        }
    }

    /// Delivers a waiting message. If the drawn message is on a slow link, the result is usually `None`.
    fn deliver(&self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let id = message(enabled, rng)?;
        let slow = !self.slow.is_empty() && self.slow[enabled.link(id.from, id.to)];
        if slow && !rng.chance(1, SLOW_LINK_FACTOR) { None } else { Some(Choice::Deliver(id)) }
    }
}

/// A choice that fixes one of the vocabulary's draws.
pub(crate) fn draw_value(enabled: &Enabled, rng: &mut Rng) -> Choice {
    let name = rng.below(enabled.draws.len() as u32) as u8;
    let owner = enabled.hosts().owners_of(name).and_then(|owners| rng.bit_of(owners));
    let node = owner.unwrap_or_else(|| rng.below(u32::from(enabled.nodes)) as NodeId);
    let value = rng.below(enabled.draws[usize::from(name)]);
    Choice::Draw { node, name, value }
}

/// A pick draws at most this many kinds before it falls back to a delivery.
const DRAWS_MAX: u32 = 64;

/// Whether a drawn choice is enabled, and the contract allows its kind. Only assertions call it.
fn is_enabled(enabled: &Enabled, choice: Choice) -> bool {
    let applies = match choice {
        Choice::Deliver(id) | Choice::Drop(id) | Choice::Duplicate(id) => {
            enabled.links.position(id).is_some_and(|at| at < enabled.contract.reach().into())
        }
        Choice::Timer { node, timer } => enabled.timers[usize::from(node)] & (1 << timer) != 0,
        Choice::Request { node, client, .. } => enabled.is_up(node) && !enabled.is_waiting(client),
        Choice::Retry { node, client } => enabled.is_up(node) && enabled.is_waiting(client),
        Choice::Abandon { client } => enabled.is_waiting(client),
        Choice::Disk { outcome, .. } => enabled.may_strike(outcome),
        // A crash point takes effect in a later call, and may be drawn for a node that is about to restart.
        Choice::CrashAt { .. } => return true,
        Choice::Recover { .. } => false,
        _ => links::still_applies(enabled, choice),
    };
    applies && enabled.contract.allows(choice.kind())
}

const _: () = assert!(ChoiceKind::COUNT <= u32::BITS as usize, "sets of kinds are the bits of a `u32`");

fn bit(kind: ChoiceKind) -> u32 {
    1 << kind as u8
}

/// One of the node's local steps, half of the time.
fn local_of(node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let locals = enabled.locals[usize::from(node)];
    if locals == 0 || rng.chance(1, 2) {
        return None;
    }
    let step = rng.bit_of(locals.into())?;
    Some(Choice::Local { node, step })
}

/// A waiting message. Links count by their number of messages, so that a long queue drains faster.
fn message(enabled: &Enabled, rng: &mut Rng) -> Option<MessageId> {
    if enabled.waiting == 0 {
        return None;
    }
    let mut at = rng.below(enabled.waiting);
    let mut links = enabled.deliverable.iter();
    for from in 0..enabled.nodes {
        for to in 0..enabled.nodes {
            let count = u32::from(*links.next()?);
            if at < count {
                // The contract lets only the first `reach` messages of a link go next.
                let reach = u32::from(enabled.contract.reach());
                let position = if at < reach { at } else { at % reach };
                return enabled.links.message(from, to, position as usize);
            }
            at -= count;
        }
    }
    None
}

/// The `number`-th set bit over all nodes, as node and bit. The sets are small, so it counts bits one by one.
fn nth_of(sets: &[u32], mut number: u32) -> Option<(NodeId, u8)> {
    for (node, set) in sets.iter().enumerate() {
        let mut left = *set;
        while left != 0 {
            if number == 0 {
                return Some((node as NodeId, left.trailing_zeros() as u8));
            }
            number -= 1;
            left &= left - 1;
        }
    }
    None
}
