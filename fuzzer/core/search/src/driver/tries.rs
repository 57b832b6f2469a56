//! A short try of the climber: one enabled choice, and then steps that follow from it.
//!
//! The sampler would add steps that have nothing to do with the point, and each of those may undo it, or
//! leave a message in the way of a later one.
//!
//! Each chance below favors the likely next step, and leaves some tries for the others. The values were set
//! together with those of `hill_climbing`.

use super::Driver;
use super::aim::{Aim, is_forbidden};
use crate::recipe::Position;
use misrule_engine::sampler::Chance;
use misrule_engine::sampler::workload::offered;
use misrule_engine::{draw_power_loss, tactics_of};
use misrule_world::scenario::Matcher;
use misrule_world::{Choice, ChoiceKind, Enabled, MessageId, NodeId, Run, bits, mix};

/// A node that counts ticks reacts only after several, but at most this many.
const TICKS_MAX: u32 = 24;
/// A timer that had no effect fires again, because its node may be counting ticks.
const REPEAT_TIMER: Chance = Chance::of(15, 16);
/// After its first choice, a try takes the choice that a scenario's next stage names at once.
const AIM_AT_ONCE: Chance = Chance::of(3, 4);
/// Otherwise it still takes that choice in one of this many steps.
const LATE_AIM_ONE_IN: u32 = 8;
/// A node that has lost power restarts at once.
const RESTART_AT_ONCE: Chance = Chance::of(3, 4);
/// A step is any enabled choice, and no consequence of the try's earlier steps.
const UNRELATED_STEP: Chance = Chance::of(1, 8);
/// A system with a clock of its own lets time pass, since that is how consequences happen there.
const WAIT: Chance = Chance::of(3, 4);
/// A local step of the node that ran, such as a sync, comes before the messages that the try has caused.
const LOCAL_STEP_FIRST: Chance = Chance::of(1, 2);
/// Of those messages, one to a focused node comes first.
const FOCUSED_MESSAGE_FIRST: Chance = Chance::of(3, 4);

#[derive(Clone, Debug)]
pub(super) struct ShortTry {
    /// The node of the step that the try begins after.
    node: Option<NodeId>,
    /// `None` once the first choice is taken.
    first: Option<Position>,
    /// The messages that the try has caused.
    caused: Vec<MessageId>,
    /// The number of the last step that it has seen.
    step: u32,
    /// The [`effects`] up to that step.
    effects: u64,
    /// Set if the last step was a timer without an effect: how many such steps came in a row.
    ticks: Option<u32>,
}

/// A choice that a try may take.
#[derive(Clone, Copy)]
enum Move {
    Choose(Choice),
    Request(NodeId, u8),
    /// The message arrives, after those that it may not overtake.
    Deliver(MessageId),
    /// The node loses power, and mostly restarts at once.
    Reboot(NodeId),
}

/// Changes when a node sends, answers, writes, or enables a local step.
fn effects(enabled: &Enabled) -> u64 {
    enabled.totals.outputs + enabled.totals.writes + u64::from(enabled.locals_enabled)
}

impl ShortTry {
    pub(super) fn new(node: Option<NodeId>, first: Position, enabled: &Enabled) -> Self {
        let step = enabled.last().number;
        Self { node, first: Some(first), caused: Vec::new(), step, effects: effects(enabled), ticks: None }
    }

    /// Bit set of the *focused* nodes, whose choices come first: those of a scenario's next stage, or else
    /// the node at which the try began.
    fn focus(&self, enabled: &Enabled) -> u64 {
        let of_stage = enabled.scenario().map_or(0, Matcher::due) & enabled.all_nodes();
        if of_stage == 0 { self.node.map_or(0, |node| 1 << node) } else { of_stage }
    }

    /// Notes what the last step has sent.
    fn observe(&mut self, enabled: &Enabled) {
        let last = enabled.last();
        let before = std::mem::replace(&mut self.effects, effects(enabled));
        if std::mem::replace(&mut self.step, last.number) == last.number {
            return;
        }
        let is_tick = matches!(last.choice, Some(Choice::Timer { .. })) && before == self.effects;
        self.ticks = is_tick.then(|| self.ticks.unwrap_or(0) + 1);
        self.caused.retain(|id| enabled.links.position(*id).is_some());
        if let Some(from) = last.node.filter(|_| last.sent != 0) {
            let newest = (0..enabled.nodes).filter_map(|to| enabled.links.waiting(from, to).last());
            self.caused.extend(newest.map(|(id, _)| id).filter(|id| last.sent >> (id.kind & 63) & 1 != 0));
        }
    }
}

impl Driver {
    /// Adds the last timer to the script again, if a try has just fired it without an effect.
    pub(super) fn repeats_timer(&mut self, enabled: &Enabled) -> bool {
        let Some(short_try) = &mut self.short_try else { return false };
        short_try.observe(enabled);
        let Some(choice @ Choice::Timer { node, timer }) = enabled.last().choice else { return false };
        short_try.ticks.take_if(|ticks| *ticks >= TICKS_MAX);
        let repeats = short_try.ticks.is_some()
            && self.misses == 0
            && enabled.timers[usize::from(node)] >> timer & 1 != 0
            && tactics_of(enabled).wait(enabled, &mut self.rng).is_none()
            && REPEAT_TIMER.hits(&mut self.rng);
        self.script.extend(repeats.then_some(choice));
        repeats
    }

    /// Adds the next choices of a try to the script.
    pub(super) fn continue_try(&mut self, run: &dyn Run) {
        let enabled = run.enabled();
        // After the last stage, the sampler looks for a failure.
        self.short_try.take_if(|_| enabled.scenario().is_some_and(Matcher::is_complete));
        let Some(short_try) = &mut self.short_try else { return };
        short_try.observe(enabled);
        let focus = short_try.focus(enabled);
        let first = short_try.first.take();
        // Only the first try from a state begins with the choice that the stage names.
        if first.is_none_or(|first| first.index == 0) && enabled.scenario().is_some() {
            let is_at_once = first.is_some() || AIM_AT_ONCE.hits(&mut self.rng);
            let one_in = if is_at_once { 1 } else { LATE_AIM_ONE_IN };
            self.aim.get_or_insert(Aim::new(one_in)).one_in = one_in;
            self.aim_at_stage(run);
        }
        if !self.script.is_empty() {
            return;
        }
        let next = match first {
            Some(position) => self.move_at(position, focus, run),
            None => self.consequence(focus, run).or_else(|| {
                let position = Position { order: self.rng.next(), index: self.rng.next() as u32 };
                self.move_at(position, focus, run)
            }),
        };
        if let Some(next) = next {
            self.make_move(next, enabled);
        }
    }

    /// Adds the choices of a move to the script.
    fn make_move(&mut self, next: Move, enabled: &Enabled) {
        match next {
            Move::Choose(choice) => self.script.push_back(choice),
            Move::Request(node, operation) => self.request(node, operation, enabled),
            Move::Deliver(id) => self.take_message(Choice::Deliver(id), enabled),
            Move::Reboot(node) => {
                self.script.push_back(draw_power_loss(node, enabled, &mut self.rng));
                let restarts =
                    self.allows(ChoiceKind::Restart, enabled) && RESTART_AT_ONCE.hits(&mut self.rng);
                self.script.extend(restarts.then_some(Choice::Restart { node }));
            }
        }
    }

    /// Mostly a step that the earlier ones of the try have enabled. `None` leaves the step to chance.
    fn consequence(&mut self, focus: u64, run: &dyn Run) -> Option<Move> {
        let enabled = run.enabled();
        let Self { short_try, rng, .. } = self;
        if UNRELATED_STEP.hits(rng) {
            return None;
        }
        if let Some(wait) = tactics_of(enabled).wait(enabled, rng) {
            return WAIT.hits(rng).then_some(Move::Choose(wait));
        }
        let is_open =
            |id: &&MessageId| enabled.reach(id.from, id.to) > 0 && !is_forbidden(Choice::Deliver(**id), run);
        let mut open: Vec<MessageId> = short_try.as_ref()?.caused.iter().filter(is_open).copied().collect();
        let local = enabled.last().node.and_then(|node| {
            let step = rng.bit_of(enabled.locals[usize::from(node)].into())?;
            Some(Choice::Local { node, step }).filter(|choice| !is_forbidden(*choice, run))
        });
        if local.is_some() && (open.is_empty() || LOCAL_STEP_FIRST.hits(rng)) {
            return local.map(Move::Choose);
        }
        let is_focused = |id: &MessageId| focus >> id.to & 1 != 0;
        if open.iter().any(is_focused) && FOCUSED_MESSAGE_FIRST.hits(rng) {
            open.retain(is_focused);
        }
        open.get(rng.below(open.len() as u32) as usize).copied().map(Move::Deliver)
    }

    /// The move at a position. The moves of focused nodes come first, and the reboots of other nodes last.
    /// Within these groups, `order` shuffles them.
    fn move_at(&mut self, Position { order, index }: Position, focus: u64, run: &dyn Run) -> Option<Move> {
        let enabled = run.enabled();
        let mut moves = Vec::new();
        for node in 0..enabled.nodes {
            let is_elsewhere = focus >> node & 1 == 0;
            for (at, it) in (0_u64..).zip(self.moves_of(node, run)) {
                let is_last = is_elsewhere && matches!(it, Move::Reboot(_));
                let shuffled = mix(order ^ at << NodeId::BITS ^ u64::from(node));
                moves.push(((is_last, is_elsewhere, shuffled), it));
            }
        }
        moves.sort_unstable_by_key(|(key, _)| *key);
        moves.get((index as usize).checked_rem(moves.len())?).map(|(_, it)| *it)
    }

    /// One move of each kind that is enabled at the node, unless the next stage forbids it.
    fn moves_of(&mut self, node: NodeId, run: &dyn Run) -> Vec<Move> {
        let enabled = run.enabled();
        let at = usize::from(node);
        let mut moves = Vec::new();
        if !enabled.is_up(node) {
            moves.extend(
                self.allows(ChoiceKind::Restart, enabled).then_some(Move::Choose(Choice::Restart { node })),
            );
        } else if let Some(wait) = tactics_of(enabled).wait(enabled, &mut self.rng) {
            moves.push(Move::Choose(wait));
        } else {
            moves.extend(bits(enabled.timers[at]).map(|timer| Move::Choose(Choice::Timer { node, timer })));
            moves.extend(bits(enabled.locals[at]).map(|step| Move::Choose(Choice::Local { node, step })));
            for from in (0..enabled.nodes).filter(|from| enabled.reach(*from, node) > 0) {
                moves.extend(
                    self.one_of_each_kind(enabled.links.waiting(from, node)).into_iter().map(Move::Deliver),
                );
            }
        }
        if enabled.is_up(node) {
            let is_taken = |operation: &u8| enabled.takers_of(*operation) >> node & 1 != 0;
            moves.extend(offered(enabled).filter(is_taken).map(|operation| Move::Request(node, operation)));
            let may_crash = enabled.may_crash(node) && self.allows(ChoiceKind::Crash, enabled);
            moves.extend(may_crash.then_some(Move::Reboot(node)));
        }
        moves.retain(|it| !is_forbidden(it.choice(), run));
        moves
    }
}

impl Move {
    /// A choice of the same kind at the same node.
    fn choice(self) -> Choice {
        match self {
            Self::Choose(choice) => choice,
            Self::Request(node, operation) => Choice::Request { node, operation, argument: 0, client: 0 },
            Self::Deliver(id) => Choice::Deliver(id),
            Self::Reboot(node) => Choice::Crash { node, keep: misrule_world::Keep::NONE },
        }
    }
}
