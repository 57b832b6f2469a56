//! How a branch steers the sampler in the middle of an execution.

use super::quiet::Intent;
use super::{Activity, Disks, FIRES_MAX, Pace, Parameters, Quiet, Rounds, Stage, few};
use crate::recipe::Hold;
use misrule_engine::draw_keep;
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, MessageId, NodeId, Rng};

/// A promoted node may fail to serve in so many quiet rounds before others are asked.
const PROMOTED_ROUNDS: u32 = 5;

/// Rounds in which the links stay as they are and no round ends with a crash.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Calm {
    pub(super) rounds: u32,
    /// Whether the actor stays too, and its exchanges are delivered whole.
    keeps_actor: bool,
}

impl Calm {
    pub(super) fn keeps_actor(self) -> bool {
        self.rounds > 0 && self.keeps_actor
    }
}

impl Rounds {
    /// The sampler of the guided search.
    pub(crate) fn guided(faults: FaultProfile) -> Self {
        Self { pace: Some(Pace::default()), ..Self::new(faults, u32::MAX) }
    }

    /// Notes what only branches need. Call it once after each step.
    pub(crate) fn observe_for_branches(&mut self, enabled: &Enabled) {
        self.messages.held.observe(enabled);
        self.quiet.iter_mut().for_each(|quiet| quiet.observe(enabled));
        let last = enabled.last();
        self.fragile.take_if(|node| Some(*node) == last.node && (last.died || last.writes > 0));
    }

    pub(crate) fn rounds_ended(&self) -> u32 {
        self.ended
    }

    /// Whether the actor acted on its last request. In quiet rounds: whether the last one has not failed.
    pub(crate) fn is_actor_serving(&self) -> bool {
        self.quiet.map_or(self.clients.is_serving(self.actor), Quiet::is_served)
    }

    /// The node that acted on a request most recently.
    pub(crate) fn server(&self) -> NodeId {
        self.clients.last_server
    }

    pub(crate) fn hold(&mut self, node: NodeId, wanted: Hold, enabled: &Enabled, rng: &mut Rng) {
        self.messages.held.hold(node, wanted, enabled, rng);
    }

    /// Whether a message is to be held, and none has come.
    pub(crate) fn is_catching(&self) -> bool {
        self.messages.held.is_catching()
    }

    /// The node whose message the last hold has caught.
    pub(crate) fn receiver(&self) -> Option<NodeId> {
        self.messages.held.receiver
    }

    pub(crate) fn held(&self) -> &[MessageId] {
        &self.messages.held.messages
    }

    /// The node's messages, and the bit set of its local steps, that were held until now.
    pub(crate) fn release(&mut self, node: NodeId) -> (Vec<MessageId>, u32) {
        self.messages.held.release(node)
    }

    /// Forgets what an earlier story has set up.
    pub(crate) fn disarm(&mut self) {
        self.messages.held.disarm();
        self.fragile = None;
        self.idle = 0;
        self.wake();
    }

    /// A branch is about to deliver this message itself.
    pub(crate) fn note_delivery(&mut self, id: MessageId, enabled: &Enabled) {
        self.messages.note_delivery(id, enabled);
    }

    /// Delivers what a branch has just caused, before the round ends.
    pub(crate) fn deliver_more(&mut self, rng: &mut Rng) {
        // A partition that is half made would stay so.
        if !matches!(self.stage, Stage::Connect) {
            self.enter(Stage::DeliverMore, 4 + few(rng));
        }
    }

    /// Fires a timer of the node until it reacts.
    pub(crate) fn fire(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        let timer =
            rng.bit_of(enabled.timers[usize::from(node)].into()).filter(|_| self.draws(ChoiceKind::Timer));
        self.firing = timer.map(|timer| (Choice::Timer { node, timer }, Activity::of(enabled), FIRES_MAX));
    }

    /// Whether it has begun something for a branch, which the next kick would cut short.
    pub(crate) fn is_busy(&self) -> bool {
        self.firing.is_some() || self.granted.is_some()
    }

    pub(super) fn fire_again(&mut self, enabled: &Enabled) -> Option<Choice> {
        let (choice, before, left) = self.firing.take()?;
        let goes_on = left > 0 && Activity::of(enabled) == before;
        self.firing = goes_on.then(|| (choice, before, left - 1));
        goes_on.then_some(choice)
    }

    pub(crate) fn crash_in_write(&mut self, node: NodeId) {
        self.fragile = self.draws(ChoiceKind::Crash).then_some(node);
    }

    /// A crash point for a call of the fragile node.
    pub(super) fn crash_if_fragile(
        &self,
        call: Choice,
        node: NodeId,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        self.fragile.filter(|fragile| *fragile == node && enabled.may_crash(node))?;
        let unsynced = u32::from(enabled.unsynced[usize::from(node)]);
        let operations = self.disks.operations(call, node).filter(|count| *count > 0)?;
        let at = 1 + rng.below(operations);
        Some(Choice::CrashAt { node, at: at as u16, keep: draw_keep(unsynced + at + rng.below(3), rng) })
    }

    pub(crate) fn disks(&self) -> &Disks {
        &self.disks
    }

    /// Whether the fault profile draws such choices in this execution.
    pub(crate) fn draws(&self, kind: ChoiceKind) -> bool {
        self.drawer.faults().draws(kind)
    }

    /// The next pick is the first of an execution.
    pub(crate) fn restart(&mut self, disks: &Disks) {
        self.fresh = true;
        self.disks.clone_from(disks);
    }

    /// Gives the sampler so many more rounds that the branch's length ends the execution.
    pub(crate) fn prolong(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if std::mem::take(&mut self.fresh) {
            self.begin(enabled, rng);
        }
        self.more = 1_000;
        self.timed.iter_mut().for_each(|timed| timed.prolong());
        self.episodes.iter_mut().for_each(|episodes| episodes.prolong());
    }

    /// Draws other parameters. The links, the late messages and what clients know stay.
    pub(crate) fn redraw(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.quiet = None;
        self.drawer.reset(enabled, rng);
        self.parameters = Parameters::draw(enabled.contract.clock.within.is_some(), rng);
        if let Some(patience) = &mut self.patience {
            patience.redraw(rng);
        }
    }

    /// Forgets the choice that had to come next.
    pub(crate) fn forget_follow_up(&mut self) {
        self.follow_up = None;
        self.granted = None;
    }

    fn turn_to(&mut self, actor: NodeId, intent: Intent) {
        self.actor = actor;
        self.timed = None;
        self.episodes.iter_mut().for_each(|episodes| episodes.turn_to(intent.spared.unwrap_or(actor)));
        self.quiet.iter_mut().for_each(|quiet| quiet.turn_to(intent));
    }

    /// Ends the round without a crash.
    pub(crate) fn end_round(&mut self) {
        self.enter(Stage::Crash, 0);
    }

    /// Ends the round, and makes `node` the actor of the next few, often with a bare majority.
    pub(crate) fn promote(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        self.turn_to(node, Intent { fires: true, insists: PROMOTED_ROUNDS, spared: None });
        self.calm = Calm { rounds: 1 + rng.below(3), keeps_actor: true };
        self.connections.open(true, enabled);
        if self.draws(ChoiceKind::Clog) && rng.chance(1, 2) {
            let server = self.clients.last_server;
            let rival = if server == node { (node + 1) % enabled.nodes } else { server };
            self.connections.majority(node, rival, enabled, rng);
        }
        self.enter_connect(enabled, rng);
    }

    /// Ends the round, and puts `node` on the small side of a partition until the large side has had time to
    /// act.
    pub(crate) fn isolate(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        let may_hold = self.draws(ChoiceKind::Clog);
        let may_cut = self.draws(ChoiceKind::Cut);
        let other = rng.bit_of(enabled.all_nodes() & !(1 << node));
        let Some(actor) = other.filter(|_| may_hold || may_cut) else {
            self.end_round();
            return;
        };
        // With a clock, timers fire in order: a partition must last many rounds before anything times out.
        let has_clock = enabled.contract.clock.within.is_some();
        let rounds = if has_clock { 8 + rng.below(64) } else { rng.below(6) };
        // The others may go on under their leader.
        let server = self.clients.last_server;
        let goes_on = self.quiet.is_some() && server != node && rng.chance(1, 2);
        let actor = if goes_on { server } else { actor };
        // What is on its way among them may still arrive, and start something.
        let keeps_messages = rng.chance(1, 2);
        self.turn_to(actor, Intent { fires: !goes_on && !keeps_messages, insists: 0, spared: Some(node) });
        self.calm = Calm { rounds, keeps_actor: false };
        let holds = may_hold && (!may_cut || rng.chance(3, 4));
        self.connections.open(holds, enabled);
        self.connections.majority(actor, node, enabled, rng);
        if keeps_messages {
            self.enter(Stage::Connect, u32::MAX);
        } else {
            self.enter_connect(enabled, rng);
        }
    }

    /// Ends a quiet round, and breaks the link between `node` and the server, or another node. Both still reach the rest.
    pub(crate) fn sever(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        let server = self.clients.last_server;
        let other =
            if server == node { rng.bit_of(enabled.all_nodes() & !(1 << node)) } else { Some(server) };
        let Some(other) = other.filter(|_| self.draws(ChoiceKind::Clog)) else { return self.end_round() };
        let actor = if rng.chance(1, 2) { node } else { other };
        self.turn_to(actor, Intent { fires: actor != server, ..Intent::default() });
        self.connections.open(true, enabled);
        self.connections.sever(node, other, enabled, rng);
        self.enter_connect(enabled, rng);
    }

    /// Ends a quiet round, and opens all links. The actor stays.
    pub(crate) fn heal(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.turn_to(self.actor, Intent { fires: true, ..Intent::default() });
        self.connections.open(true, enabled);
        self.enter_connect(enabled, rng);
    }
}
