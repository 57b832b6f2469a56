//! Rounds in which the links stay as they are and no node crashes.
//!
//! A round fires the timers of one node. Where followers vote only after a timeout of their own, a majority
//! of four needs at least four rounds to replace its leader, and random faults seldom leave it that long. So
//! a *failover* keeps a partition until its majority has answered a client.

use super::{Rounds, armed};
use crate::sampler::Chance;
use misrule_world::{Enabled, Rng};

/// Smaller clusters fail over often enough by chance, and their bugs were found no sooner with failovers.
const FAILOVER_NODES_MIN: u8 = 5;
/// With a clock, timers fire in order, so many rounds pass before anything times out.
const FAILOVER_ROUNDS_WITH_CLOCK: u32 = 64;
/// Without one, a failover has this many rounds for each node, and for one more: a round fires the timers of
/// only one node, and an election may fail.
const FAILOVER_ROUNDS_PER_NODE: u32 = 2;
/// After the majority's first answer, the partition lasts for at most this many rounds.
const ROUNDS_AFTER_FAILOVER_MAX: u32 = 2;
/// In a failover, a node that acts on requests is the next actor, because it is probably the new leader.
const SERVER_ACTS: Chance = Chance::of(3, 4);

/// A stable period. It is over when no round is left.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Stable {
    pub(super) rounds: u32,
    pub(super) actor: Actor,
}

/// Which node acts in the next round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Actor {
    #[default]
    Any,
    Same,
    /// A node on the actor's side of the partition, until that side answers.
    OfMajority,
}

impl Stable {
    pub(super) fn next_actor(self) -> Actor {
        if self.rounds > 0 { self.actor } else { Actor::Any }
    }

    /// Whether the round delivers each exchange in full.
    pub(super) fn delivers_all(self) -> bool {
        self.next_actor() != Actor::Any
    }
}

impl Rounds {
    /// May begin a failover. The actor has just been given a majority.
    pub(super) fn draw_failover(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if enabled.nodes >= FAILOVER_NODES_MIN && enabled.clients > 0 && self.parameters.failover.hits(rng) {
            let has_clock = enabled.contract.clock.within.is_some();
            let rounds = if has_clock {
                FAILOVER_ROUNDS_WITH_CLOCK
            } else {
                FAILOVER_ROUNDS_PER_NODE * (u32::from(enabled.nodes) + 1)
            };
            self.stable = Stable { rounds, actor: Actor::OfMajority };
        }
    }

    /// Ends a failover at the majority's first answer. The partition lasts a little longer, so that clients
    /// ask both sides.
    pub(super) fn observe_failover(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if self.stable.next_actor() == Actor::OfMajority
            && enabled.last().answered
            && let Some(node) = enabled.last().node
            && self.connections.reached_by(self.actor, enabled) >> node & 1 != 0
        {
            self.actor = node;
            self.stable = Stable { rounds: 1 + rng.below(ROUNDS_AFTER_FAILOVER_MAX), actor: Actor::Same };
        }
    }

    /// Mostly picks a node of the majority that acts on requests, and else one whose timer can fire.
    pub(super) fn pick_actor_of_majority(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let side = self.connections.reached_by(self.actor, enabled) & enabled.up;
        let server = rng.bit_of(side & self.clients.serving).filter(|_| SERVER_ACTS.hits(rng));
        let others = side & armed(enabled) & !(1 << self.actor);
        self.actor = server.or_else(|| rng.bit_of(others)).unwrap_or(self.actor);
    }
}

#[cfg(test)]
mod tests {
    use super::{Actor, Rounds};
    use crate::draw::ChoiceGenerator;
    use crate::sampler::tuning::Chance;
    use crate::sampler::{DiskStats, Sampler, Tuning};
    use misrule_world::{FaultProfile, Report, Rng, Watch};

    #[test]
    fn most_failovers_end_with_an_answer() {
        let target = misrule_kv::kv();
        let mut run = target.open(&target.setup(&[("nodes", "5")], "", &[]).unwrap()).unwrap();
        let mut report = Report::default();
        let mut generator = ChoiceGenerator::new(FaultProfile::Default);
        let mut ends = Vec::new();
        for seed in 0..20 {
            let mut rng = Rng::new(seed);
            run.reset(seed, Watch::default(), &mut report);
            generator.reset(run.enabled(), &mut rng);
            let tuning = Tuning::draw(&mut rng);
            let mut rounds = Rounds::new(&tuning, &DiskStats::default(), run.enabled(), &mut rng);
            rounds.parameters.failover = Chance(Chance::WHOLE);
            let mut was_waiting = false;
            while let Some(choice) = rounds.next(&mut generator, run.enabled(), &mut rng) {
                let waits = rounds.stable.next_actor() == Actor::OfMajority;
                ends.extend((was_waiting && !waits).then_some(run.enabled().last().answered));
                was_waiting = waits;
                run.step(choice, &mut report);
            }
        }
        let answered = ends.iter().filter(|answered| **answered).count();
        assert!(answered > 20 && answered * 4 > ends.len() * 3, "{answered} of {}", ends.len());
    }
}
