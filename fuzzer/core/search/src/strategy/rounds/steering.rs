//! How a branch steers the sampler in the middle of an execution.

use super::{Disks, Parameters, Rounds, Stage};
use misrule_world::{ChoiceKind, Enabled, NodeId, Rng};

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
    }

    /// Draws other parameters. The links, the late messages and what clients know stay.
    pub(crate) fn redraw(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.drawer.reset(enabled, rng);
        self.parameters = Parameters::draw(enabled.contract.clock.within.is_some(), rng);
        if let Some(patience) = &mut self.patience {
            patience.redraw(rng);
        }
    }

    /// Forgets the choice that had to come next.
    pub(crate) fn forget_follow_up(&mut self) {
        self.follow_up = None;
    }

    /// Ends the round without a crash.
    pub(crate) fn end_round(&mut self) {
        self.enter(Stage::Crash, 0);
    }

    /// Ends the round, and makes `node` the actor of the next few, often with a bare majority.
    pub(crate) fn promote(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        self.actor = node;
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
        self.actor = actor;
        self.calm = Calm { rounds, keeps_actor: false };
        let holds = may_hold && (!may_cut || rng.chance(3, 4));
        self.connections.open(holds, enabled);
        self.connections.majority(actor, node, enabled, rng);
        self.enter_connect(enabled, rng);
    }
}
