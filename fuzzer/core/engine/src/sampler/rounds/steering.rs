//! How a branch steers `rounds` in the middle of an execution.

use super::stable::{Actor, Stable};
use super::{Rounds, Stage, few};
use crate::draw::ChoiceGenerator;
use crate::sampler::{Chance, CompoundAction};
use misrule_world::{ChoiceKind, Enabled, NodeId, Rng};
use std::ops::Range;

/// After a branch's own choices, at least this many deliveries follow, so that those choices have an effect.
const DELIVERIES_MIN: u32 = 4;
/// A delayed message waits for at least this many steps, doubled fewer than [`DELAY_DOUBLINGS`] times, and
/// for less than twice that. Nothing tells which delay a bug needs, so each order of magnitude has the same
/// chance.
const DELAY_MIN: u32 = 8;
const DELAY_DOUBLINGS: u32 = 5;
/// A promoted node acts for at most this many rounds.
const PROMOTED_ROUNDS_MAX: u32 = 3;
/// It gets only a bare majority, so that it can take over while its rival still serves clients.
const PROMOTE_WITH_MAJORITY: Chance = Chance::of(1, 2);
/// The further rounds of an isolation, in which the large side has time to act.
const ISOLATED_ROUNDS: Range<u32> = 0..6;
/// With a clock, timers fire in order: a partition must last many rounds before anything times out.
const ISOLATED_ROUNDS_WITH_CLOCK: Range<u32> = 8..72;
/// One node of the large side acts in all rounds of an isolation, so that it gets far ahead. With a clock, it
/// would have to wait for the timers of the others.
const KEEP_ACTOR: Chance = Chance::of(1, 2);
/// An isolation holds messages back instead of losing them, so that they meet nodes that have moved on.
const HOLD_MESSAGES: Chance = Chance::of(3, 4);
/// The messages in flight among the other nodes do not become late when an isolation begins.
const KEEP_MESSAGES_PROMPT: Chance = Chance::of(1, 2);

impl Rounds {
    pub(super) fn follow(
        &mut self,
        node: NodeId,
        steer: CompoundAction,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) {
        // Drop the pending follow-up: the branch's action separates it from the step that it belongs to.
        self.follow_up = None;
        match steer {
            // Leaving this stage now would leave the partition half made.
            CompoundAction::Deliver | CompoundAction::Fire if matches!(self.stage, Stage::Connect) => {}
            CompoundAction::Deliver => self.enter(Stage::DeliverMore, DELIVERIES_MIN + few(rng)),
            CompoundAction::Fire => {
                self.actor = node;
                self.enter(Stage::Draw, 0);
            }
            CompoundAction::Promote => self.promote(node, generator, enabled, rng),
            CompoundAction::Isolate => self.isolate(node, generator, enabled, rng),
            CompoundAction::EndRound => self.enter(Stage::Crash, 0),
            // If the contract bounds delays, a waiting message stops all timers.
            CompoundAction::Delay(_) if enabled.contract.clock.delay.is_some() => {}
            CompoundAction::Delay(id) => {
                let least = DELAY_MIN << rng.below(DELAY_DOUBLINGS);
                self.messages.held = Some((id, enabled.last().number + least + rng.below(least)));
            }
            CompoundAction::Slow => self.messages.slow = Some(node),
            CompoundAction::CrashInWrite => self.crash_in_write = Some(node),
        }
    }

    /// Ends the round, and makes `node` the actor of the next few, often with a bare majority.
    fn promote(&mut self, node: NodeId, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        self.actor = node;
        self.stable = Stable { rounds: 1 + rng.below(PROMOTED_ROUNDS_MAX), actor: Actor::Same };
        self.connections.open(true, enabled);
        if generator.faults().draws(ChoiceKind::Clog) && PROMOTE_WITH_MAJORITY.hits(rng) {
            let server = self.clients.last_server;
            let rival = if server == node { (node + 1) % enabled.nodes } else { server };
            self.connections.majority(node, rival, enabled, rng);
        }
        self.enter_connect(enabled, rng);
    }

    /// Ends the round, and puts `node` on the small side of a partition until the large side has had time to
    /// act.
    fn isolate(&mut self, node: NodeId, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        let may_hold = generator.faults().draws(ChoiceKind::Clog);
        let may_cut = generator.faults().draws(ChoiceKind::Cut);
        let other = rng.bit_of(enabled.all_nodes() & !(1 << node));
        let Some(actor) = other.filter(|_| may_hold || may_cut) else { return self.enter(Stage::Crash, 0) };
        let has_clock = enabled.contract.clock.within.is_some();
        let Range { start, end } = if has_clock { ISOLATED_ROUNDS_WITH_CLOCK } else { ISOLATED_ROUNDS };
        let rounds = start + rng.below(end - start);
        self.actor = actor;
        let stays = !has_clock && KEEP_ACTOR.hits(rng);
        self.stable = Stable { rounds, actor: if stays { Actor::Same } else { Actor::Any } };
        let holds = may_hold && (!may_cut || HOLD_MESSAGES.hits(rng));
        self.connections.open(holds, enabled);
        self.connections.majority(actor, node, enabled, rng);
        if KEEP_MESSAGES_PROMPT.hits(rng) {
            self.enter(Stage::Connect, u32::MAX);
        } else {
            self.enter_connect(enabled, rng);
        }
    }
}
