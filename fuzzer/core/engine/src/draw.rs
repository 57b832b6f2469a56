//! Draws choices from a world's enabled choices by weight: the generator behind tails and every random strategy.

use crate::draw_clients::{self, Operations};
use crate::draw_disk;
use crate::draw_links::{self, Pending};
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, FaultWeights, MessageId, NodeId, Rng};

/// How much likelier than usual these kinds of choices are: each execution draws one of the factors. Systems differ, and
/// so do bugs: no fixed rate suits them all.
const RATES: [(ChoiceKind, [u32; 4]); 3] = [
    (ChoiceKind::Request, [1, 1, 3, 9]),
    (ChoiceKind::Timer, [1, 1, 1, 2]),
    (ChoiceKind::Crash, [1, 1, 2, 5]),
];

/// A message on a slow link is drawn so many times less often.
const SLOWER: u32 = 16;

/// Draws enabled choices. An isolation is drawn as a whole and expands to plain cuts, one a step, so that the
/// minimizer can take it apart; a swizzle expands to plain clogs, with other choices between them.
#[derive(Clone, Debug)]
pub struct Drawer {
    profile: FaultProfile,
    /// The weights of this execution.
    faults: FaultWeights,
    /// The factors that this execution has drawn from [`RATES`].
    rates: [u32; RATES.len()],
    operations: Operations,
    pending: Pending,
    /// For each link whether it is slow in this execution; empty where none is.
    slow: Vec<bool>,
    /// The kinds that the contract and the target's names leave possible: bit set.
    possible: u32,
    /// Which kinds had something to offer when the table was made: bit set.
    offered: u32,
    /// These kinds with their weights, each added to those before it: seldom another one than the step before.
    table: Vec<(u32, ChoiceKind)>,
}

impl Drawer {
    /// A drawer for a fault profile.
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

    /// Forgets what is left of a macro choice, and draws what is to hold for an execution. Call it before each one.
    pub fn reset(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.pending.clear();
        let faults = self.profile.weights(rng);
        let rates = RATES.map(|(_, factors)| factors[rng.below(factors.len() as u32) as usize]);
        if (faults, rates) != (self.faults, self.rates) {
            (self.faults, self.rates, self.offered) = (faults, rates, 0);
            self.table.clear();
        }
        draw_links::slow_links(&self.faults, enabled, rng, &mut self.slow);
        self.operations.reset(enabled, rng);
        let possible = |kind: &ChoiceKind| match kind {
            ChoiceKind::Request => self.operations.any(),
            ChoiceKind::Draw => !enabled.draws.is_empty(),
            ChoiceKind::Cut | ChoiceKind::Clog => enabled.nodes > 1,
            // It ends an execution.
            ChoiceKind::Recover => false,
            ChoiceKind::Retry => !enabled.asks_once,
            kind => enabled.contract.allows(*kind),
        };
        self.possible = ChoiceKind::all().filter(possible).map(bit).sum();
    }

    /// An enabled choice, or `None` when nothing at all can happen.
    pub fn pick(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if let Some(choice) = self.pending.next(enabled) {
            return Some(choice);
        }
        let offered = self.offered(enabled);
        if offered != self.offered {
            self.tabulate(offered);
        }
        let total = self.table.last()?.0;
        // A kind may turn out to have nothing to offer, such as a cut where every link is cut already.
        for _ in 0..DRAWS {
            let found = match self.drawn(rng.below(total)) {
                ChoiceKind::Deliver if self.slow.is_empty() => message(enabled, rng).map(Choice::Deliver),
                kind => self.choice(kind, enabled, rng),
            };
            if found.is_some() {
                return found;
            }
        }
        // Perhaps all that waits is on slow links.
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

    /// A choice of that kind whatever its weight, or `None` when it has nothing to offer now.
    pub fn of_kind(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if self.offered(enabled) & bit(kind) == 0 { None } else { self.choice(kind, enabled, rng) }
    }

    /// A client asks this node, which runs: a request or a retry.
    pub fn ask(&self, kind: ChoiceKind, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        match kind {
            _ if self.offered(enabled) & bit(kind) == 0 => None,
            ChoiceKind::Retry => draw_clients::retry(node, enabled, rng),
            _ => draw_clients::request(Some(node), enabled, &self.operations, rng),
        }
    }

    /// A crash of this node, which [may crash](Enabled::may_crash).
    pub fn crash(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Choice {
        let crash = draw_disk::crash(node, enabled, rng, &mut self.pending);
        if matches!(crash, Choice::CrashAt { .. })
            && let Some(local) = local_of(node, enabled, rng)
        {
            self.pending.push(local);
        }
        crash
    }

    /// Which kinds have something to offer now: bit set.
    fn offered(&self, enabled: &Enabled) -> u32 {
        let mut offered = self.possible;
        let mut unless = |enabled: bool, kinds: u32| offered &= if enabled { u32::MAX } else { !kinds };
        unless(
            enabled.waiting > 0,
            bit(ChoiceKind::Deliver) | bit(ChoiceKind::Drop) | bit(ChoiceKind::Duplicate),
        );
        unless(enabled.timers_set > 0, bit(ChoiceKind::Timer));
        unless(enabled.locals_enabled > 0, bit(ChoiceKind::Local));
        unless(enabled.can_ask(), bit(ChoiceKind::Request));
        unless(enabled.up != 0 && enabled.has_crashes(), bit(ChoiceKind::Crash));
        unless(enabled.up != 0, bit(ChoiceKind::Retry) | bit(ChoiceKind::Jump));
        unless(enabled.clients_waiting != 0, bit(ChoiceKind::Retry) | bit(ChoiceKind::Abandon));
        unless(enabled.up != enabled.all_nodes(), bit(ChoiceKind::Restart));
        unless(enabled.cuts > 0, bit(ChoiceKind::Heal));
        unless(enabled.clogs > 0, bit(ChoiceKind::Unclog));
        unless(draw_disk::has_outcomes(enabled), bit(ChoiceKind::Disk));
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

    /// The kind at a place of the summed weights.
    fn drawn(&self, at: u32) -> ChoiceKind {
        self.table.iter().find(|(end, _)| at < *end).map_or(ChoiceKind::Deliver, |(_, kind)| *kind)
    }

    /// A choice of that kind. Never inlined: it would drag its sums of bits into every pick.
    #[inline(never)]
    fn choice(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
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
            ChoiceKind::Request => draw_clients::request(None, enabled, &self.operations, rng),
            ChoiceKind::Retry => draw_clients::retry(rng.bit_of(enabled.up)?, enabled, rng),
            ChoiceKind::Crash => Some(self.crash(rng.bit_of(enabled.up)?, enabled, rng)),
            ChoiceKind::Restart => {
                let down = !enabled.up & enabled.all_nodes();
                let node = rng.bit_of(down)?;
                Some(draw_disk::restart(node, enabled, rng, &mut self.pending))
            }
            ChoiceKind::Cut => draw_links::cut(&self.faults, enabled, rng, &mut self.pending),
            ChoiceKind::Heal => draw_links::heal(enabled, rng, &mut self.pending),
            ChoiceKind::Clog => draw_links::clog(&self.faults, enabled, rng, &mut self.pending),
            ChoiceKind::Unclog => draw_links::unclog(enabled, rng, &mut self.pending),
            ChoiceKind::Draw => {
                let name = rng.below(enabled.draws.len() as u32) as u8;
                let node = rng.below(u32::from(enabled.nodes)) as NodeId;
                Some(Choice::Draw { node, name, value: rng.below(enabled.draws[usize::from(name)]) })
            }
            ChoiceKind::Disk => draw_disk::outcome(enabled, rng),
            ChoiceKind::Jump => {
                let node = rng.bit_of(enabled.up)?;
                // As often far as near, and as often back as forward.
                let ticks = 1 + (rng.below(enabled.contract.clock.jumps) >> rng.below(4)).cast_signed();
                Some(Choice::Jump { node, ticks: if rng.chance(1, 2) { ticks } else { -ticks } })
            }
            ChoiceKind::Abandon => draw_clients::abandon(enabled, rng),
            // The campaign decides about the end of an execution.
            ChoiceKind::Recover => None,
        }
    }

    /// A waiting message; seldom one on a slow link.
    fn deliver(&self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let id = message(enabled, rng)?;
        let slow = !self.slow.is_empty() && self.slow[enabled.link(id.from, id.to)];
        if slow && !rng.chance(1, SLOWER) { None } else { Some(Choice::Deliver(id)) }
    }
}

/// Draws until some kind has something to offer, at most so often.
const DRAWS: u32 = 64;

fn bit(kind: ChoiceKind) -> u32 {
    1 << kind as u8
}

/// Every other time, a local step of a node that has a crash point now: in local steps nodes write the most.
fn local_of(node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let locals = enabled.locals[usize::from(node)];
    if locals == 0 || rng.chance(1, 2) {
        return None;
    }
    let step = rng.bit_of(locals.into())?;
    Some(Choice::Local { node, step })
}

/// A waiting message: a link by how many wait there, then one that the contract lets be the next, uniformly.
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
                let reach = u32::from(enabled.contract.reach());
                let position = if at < reach { at } else { at % reach };
                return enabled.links.message(from, to, position as usize);
            }
            at -= count;
        }
    }
    None
}

/// The `number`-th set bit over all nodes, as node and bit. Sets are small: bits are counted one by one.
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
