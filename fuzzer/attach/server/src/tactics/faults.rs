//! The kinds of faults in an execution of servers, and where each can happen.

use misrule_engine::ChoiceGenerator;
use misrule_engine::sampler::Chance;
use misrule_world::{ChoiceKind, Enabled, NodeFault, Rng, ServerFault, bits};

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

const PAUSE: Fault = Fault::Server(ServerFault::Pause);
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
    Fault::Server(ServerFault::Kill),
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

    /// Draws whether the fault happens. `chance` is for the default profile.
    pub(super) fn happens(
        self,
        chance: Chance,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> bool {
        let kind = match self {
            _ if self.victims(enabled) == 0 => return false,
            FAILPOINT
                if enabled
                    .functions()
                    .is_none_or(|all| bits(enabled.up).all(|node| all.draw(node, rng).is_none())) =>
            {
                return false;
            }
            Self::Server(kind) => {
                let part = chance.0 * generator.faults().of_server_fault(kind);
                return enabled.contract.allows_server_fault(kind)
                    && rng.chance(part, Chance::WHOLE * u32::from(ServerFault::WEIGHT));
            }
            Self::Partition | Self::Delay if enabled.nodes == 1 => return false,
            Self::Partition => ChoiceKind::Cut,
            Self::Delay => ChoiceKind::Clog,
            Self::PowerLoss | Self::Outage | Self::CrashPoint => ChoiceKind::Crash,
            Self::DiskError => ChoiceKind::Disk,
        };
        enabled.contract.allows(kind) && chance.hits_fault(kind, generator, rng)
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
