//! The kinds of faults in an execution of servers, and where each can happen.

use misrule_engine::ChoiceGenerator;
use misrule_engine::sampler::Chance;
use misrule_world::{ChoiceKind, Enabled, FaultWeights, NodeFault, Rng, ServerFault, bits};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Partition,
    Delay,
    Server(ServerFault),
    /// One node loses power. In an `Outage` all nodes do, and at a `CrashPoint` one does between two disk
    /// operations.
    PowerLoss,
    Outage,
    CrashPoint,
    /// A disk operation fails, or only pretends to work. The node may lose power before a later sync repairs
    /// the damage.
    DiskError,
}

/// What contracts and profiles call a fault.
enum Source {
    Server(ServerFault),
    Choice(ChoiceKind),
}

pub(super) const PAUSE: Fault = Fault::Server(ServerFault::Pause);
pub(super) const KILL: Fault = Fault::Server(ServerFault::Kill);
/// The node may lose power before its syncs finish.
pub(super) const STALL: Fault = Fault::Server(ServerFault::Stall);

pub(super) const FAILPOINT: Fault = Fault::Server(ServerFault::Failpoint);

/// The faults that an episode is built around.
pub(super) const FAULTS: &[Fault] = &[
    // The nodes can be divided in many ways, and each leader at many moments.
    Fault::Partition,
    Fault::Partition,
    Fault::Partition,
    Fault::Partition,
    Fault::Delay,
    PAUSE,
    PAUSE,
    KILL,
    Fault::PowerLoss,
    Fault::Outage,
    STALL,
    Fault::DiskError,
    Fault::Server(ServerFault::Stop),
    Fault::Server(ServerFault::Wipe),
    Fault::Server(ServerFault::Damage),
    // A server has hundreds of places for these.
    Fault::CrashPoint,
    Fault::CrashPoint,
    Fault::CrashPoint,
    FAILPOINT,
    FAILPOINT,
    FAILPOINT,
    FAILPOINT,
];

impl Fault {
    /// Bit set of the nodes whose roles allow the fault.
    pub(super) fn victims(self, enabled: &Enabled) -> u64 {
        let kind = match self {
            Self::Partition | Self::Delay => NodeFault::Partition,
            Self::Server(kind) => NodeFault::Server(kind),
            Self::PowerLoss | Self::Outage | Self::CrashPoint => NodeFault::Crash,
            Self::DiskError => NodeFault::Disk,
        };
        enabled.exposed_to(kind)
    }

    /// The fault's weight in a profile, in 64ths of its usual weight.
    pub(super) fn emphasis(self, weights: &FaultWeights) -> u32 {
        let of = |weights: &FaultWeights| match self.source() {
            Source::Server(kind) => weights.of_server_fault(kind),
            Source::Choice(kind) => weights.of_choice(kind),
        };
        Chance::WHOLE * of(weights) / of(&FaultWeights::default())
    }

    /// Draws whether the fault happens. `chance` is for the default profile.
    pub(super) fn happens(
        self,
        chance: Chance,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> bool {
        self.is_possible(enabled, rng)
            && match self.source() {
                Source::Server(kind) => {
                    let part = chance.0 * generator.faults().of_server_fault(kind);
                    rng.chance(part, Chance::WHOLE * u32::from(ServerFault::WEIGHT))
                }
                Source::Choice(kind) => chance.hits_fault(kind, generator, rng),
            }
    }

    /// Whether the contract and the roles allow the fault, and it has a place to strike.
    pub(super) fn is_possible(self, enabled: &Enabled, rng: &mut Rng) -> bool {
        let has_place = match self {
            _ if self.victims(enabled) == 0 => false,
            FAILPOINT => enabled
                .functions()
                .is_some_and(|all| bits(enabled.up).any(|node| all.draw(node, rng).is_some())),
            Self::Partition | Self::Delay => enabled.nodes > 1,
            _ => true,
        };
        has_place
            && match self.source() {
                Source::Server(kind) => enabled.contract.allows_server_fault(kind),
                Source::Choice(kind) => enabled.contract.allows(kind),
            }
    }

    fn source(self) -> Source {
        match self {
            Self::Server(kind) => Source::Server(kind),
            Self::Partition => Source::Choice(ChoiceKind::Cut),
            Self::Delay => Source::Choice(ChoiceKind::Clog),
            Self::PowerLoss | Self::Outage | Self::CrashPoint => Source::Choice(ChoiceKind::Crash),
            Self::DiskError => Source::Choice(ChoiceKind::Disk),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{FAULTS, Fault, ServerFault};
    use crate::tactics::episodes::COMPANIONS;

    #[test]
    fn the_sampler_draws_each_fault_of_servers() {
        for kind in ServerFault::faults() {
            let is_companion = COMPANIONS.iter().any(|(companion, _)| *companion == kind);
            assert!(is_companion || FAULTS.contains(&Fault::Server(kind)), "`FAULTS` lacks {kind:?}");
        }
    }
}
