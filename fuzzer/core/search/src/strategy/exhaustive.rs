//! `exhaustive`: every schedule within a bound, once; then the campaign ends.
//!
//! After Emmi, Qadeer, Rakamaric 2011, "Delay-Bounded Scheduling", section 3: a deterministic scheduler says
//! what runs. A schedule may delay that choice, so that the next one in the scheduler's order runs instead,
//! up to a bound on all delays. Here the scheduler goes round the nodes: messages and local steps first, then
//! requests, repairs and timers. So without a delay the system works undisturbed. Skipping `n` enabled
//! choices costs `n` delays, and a fault costs one.

use super::{Plan, Strategy};
use crate::archive::Archive;
use misrule_engine::{Execution, draw_argument};
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, Keep, MessageId, NodeId, Rng, Run, bits};
use std::ops::ControlFlow;

/// Delays in a schedule. The number of schedules grows exponentially with them.
const DELAYS: u32 = 2;
/// Steps of a schedule, unless fewer are allowed.
const STEPS: u32 = 60;
/// Requests in a schedule: without a bound there would be nothing but requests.
const REQUESTS: u32 = 2;

/// One level of the depth-first search: the option chosen at a step, and the number of options.
#[derive(Clone, Copy, Debug)]
struct Level {
    chosen: u16,
    /// How many options are in the scheduler's order. The faults follow them.
    ordered: u16,
    /// How many options there are, faults included.
    all: u16,
}

impl Level {
    /// The delays that an option costs.
    fn cost(self, option: u16) -> u32 {
        if option < self.ordered { u32::from(option) } else { 1 }
    }
}

/// The kinds of faults that the profile draws.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
struct EnabledFaults {
    crash: bool,
    drop: bool,
    duplicate: bool,
    cut: bool,
}

/// Depth-first enumeration. Each execution runs one schedule.
pub(super) struct Exhaustive {
    faults: EnabledFaults,
    steps: u32,
    levels: Vec<Level>,
    /// How many steps of the current execution are chosen.
    depth: usize,
    requests: u32,
    /// The node after the one that ran last.
    turn: NodeId,
    options: Vec<Choice>,
}

impl Exhaustive {
    pub(super) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        let asked = EnabledFaults {
            crash: faults.draws(ChoiceKind::Crash),
            drop: faults.draws(ChoiceKind::Drop),
            duplicate: faults.draws(ChoiceKind::Duplicate),
            cut: faults.draws(ChoiceKind::Cut),
        };
        let steps = steps_max.min(STEPS);
        Self {
            faults: asked,
            steps,
            levels: Vec::with_capacity(steps as usize),
            depth: 0,
            requests: 0,
            turn: 0,
            options: Vec::new(),
        }
    }

    /// Lists the enabled choices in the scheduler's order, and then the faults. Returns how many come before
    /// the faults.
    fn list(&mut self, enabled: &Enabled) -> u16 {
        let mut out = std::mem::take(&mut self.options);
        out.clear();
        let round = || (0..enabled.nodes).map(|n| (n + self.turn) % enabled.nodes);
        for node in round() {
            deliveries(node, enabled, &mut |id| out.push(Choice::Deliver(id)));
            out.extend(bits(enabled.locals[usize::from(node)]).map(|step| Choice::Local { node, step }));
        }
        if self.requests < REQUESTS && enabled.can_ask() {
            requests(round(), enabled, &mut out);
        }
        out.extend(round().filter(|node| !enabled.is_up(*node)).map(|node| Choice::Restart { node }));
        let links = (0..enabled.nodes).flat_map(|from| (0..enabled.nodes).map(move |to| (from, to)));
        let cut = links.clone().filter(|(from, to)| enabled.links.get(*from, *to).cut.on);
        out.extend(cut.map(|(from, to)| Choice::Heal { from, to }));
        for node in round() {
            out.extend(bits(enabled.timers[usize::from(node)]).map(|timer| Choice::Timer { node, timer }));
        }
        let ordered = out.len() as u16;
        faults(self.faults, enabled, &mut out);
        self.options = out;
        ordered
    }

    /// Goes to the next schedule; false when there is none.
    fn advance(&mut self) -> bool {
        let mut spent: u32 = self.levels.iter().map(|level| level.cost(level.chosen)).sum();
        assert!(spent <= DELAYS, "a schedule stays within its delays");
        while let Some(mut level) = self.levels.pop() {
            spent -= level.cost(level.chosen);
            let more = (level.chosen + 1..level.all).find(|next| spent + level.cost(*next) <= DELAYS);
            if let Some(next) = more {
                level.chosen = next;
                self.levels.push(level);
                return true;
            }
        }
        false
    }
}

/// The messages that may be delivered to the node next.
fn deliveries(to: NodeId, enabled: &Enabled, with: &mut dyn FnMut(MessageId)) {
    for from in 0..enabled.nodes {
        let next = enabled.links.waiting(from, to).take(enabled.reach(from, to).into());
        for (id, _) in next {
            with(id);
        }
    }
}

/// A request of each operation at each running node. Arguments come from a fixed seed, so that a prefix of a
/// schedule repeats exactly.
fn requests(nodes: impl Iterator<Item = NodeId>, enabled: &Enabled, out: &mut Vec<Choice>) {
    for node in nodes.filter(|node| enabled.is_up(*node)) {
        for (operation, (_, argument)) in enabled.operations.iter().enumerate() {
            let operation = operation as u8;
            let Some(client) = enabled.asks(operation, |_| 0) else { continue };
            let argument = draw_argument(*argument, node, enabled, &mut Rng::new(0));
            out.push(Choice::Request { node, operation, argument, client });
        }
    }
}

/// The faults that the contract allows: crashes that keep nothing or all, a lost or doubled message, a cut.
fn faults(asked: EnabledFaults, enabled: &Enabled, out: &mut Vec<Choice>) {
    for node in (0..enabled.nodes).filter(|node| asked.crash && enabled.may_crash(*node)) {
        out.push(Choice::Crash { node, keep: Keep::NONE });
        if enabled.unsynced[usize::from(node)] > 0 {
            out.push(Choice::Crash { node, keep: Keep::ALL });
        }
    }
    for to in 0..enabled.nodes {
        if asked.drop && enabled.contract.loss {
            deliveries(to, enabled, &mut |id| out.push(Choice::Drop(id)));
        }
        if asked.duplicate && enabled.contract.duplication {
            deliveries(to, enabled, &mut |id| out.push(Choice::Duplicate(id)));
        }
        let cut = |from: &NodeId| asked.cut && *from != to && !enabled.links.get(*from, to).cut.on;
        out.extend((0..enabled.nodes).filter(cut).map(|from| Choice::Cut { from, to }));
    }
}

impl Strategy for Exhaustive {
    fn plan(&mut self, _archive: &Archive, _rng: &mut Rng) -> Plan {
        self.depth = 0;
        self.requests = 0;
        self.turn = 0;
        Plan::fresh(self.steps, 0)
    }

    fn pick(&mut self, run: &dyn Run, _rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        let ordered = self.list(enabled);
        if ordered == 0 {
            // Only faults are left.
            return None;
        }
        if self.depth == self.levels.len() {
            self.levels.push(Level { chosen: 0, ordered, all: self.options.len() as u16 });
        }
        let choice = *self.options.get(usize::from(self.levels[self.depth].chosen))?;
        self.depth += 1;
        self.requests += u32::from(matches!(choice, Choice::Request { .. }));
        if let Choice::Deliver(MessageId { to: node, .. })
        | Choice::Local { node, .. }
        | Choice::Timer { node, .. } = choice
        {
            self.turn = (node + 1) % enabled.nodes;
        }
        Some(choice)
    }

    fn learn(&mut self, _plan: &Plan, _run: &Execution) -> ControlFlow<()> {
        if self.advance() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    }
}
