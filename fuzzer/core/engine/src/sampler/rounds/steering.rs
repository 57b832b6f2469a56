//! How a branch steers `rounds` in the middle of an execution.

use super::stable::{Actor, Stable};
use super::{Rounds, Stage, few};
use crate::draw::ChoiceGenerator;
use crate::sampler::CompoundAction;
use misrule_world::{ChoiceKind, Enabled, NodeId, Rng};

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
            CompoundAction::Deliver => self.enter(Stage::DeliverMore, 4 + few(rng)),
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
                let least = 8 << rng.below(5);
                self.messages.held = Some((id, enabled.last().number + least + rng.below(least)));
            }
            CompoundAction::Slow => self.messages.slow = Some(node),
            CompoundAction::CrashInWrite => self.crash_in_write = Some(node),
        }
    }

    /// Ends the round, and makes `node` the actor of the next few, often with a bare majority.
    fn promote(&mut self, node: NodeId, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        self.actor = node;
        self.stable = Stable { rounds: 1 + rng.below(3), actor: Actor::Same };
        self.connections.open(true, enabled);
        if generator.faults().draws(ChoiceKind::Clog) && rng.chance(1, 2) {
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
        // With a clock, timers fire in order: a partition must last many rounds before anything times out.
        let has_clock = enabled.contract.clock.within.is_some();
        let rounds = if has_clock { 8 + rng.below(64) } else { rng.below(6) };
        self.actor = actor;
        let stays = !has_clock && rng.chance(1, 2);
        self.stable = Stable { rounds, actor: if stays { Actor::Same } else { Actor::Any } };
        let holds = may_hold && (!may_cut || rng.chance(3, 4));
        self.connections.open(holds, enabled);
        self.connections.majority(actor, node, enabled, rng);
        if rng.chance(1, 2) {
            // The messages in flight among the others do not become late.
            self.enter(Stage::Connect, u32::MAX);
        } else {
            self.enter_connect(enabled, rng);
        }
    }
}
