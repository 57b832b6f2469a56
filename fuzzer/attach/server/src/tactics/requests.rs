//! Draws the requests of an execution of servers, at the nodes whose roles take them.

use misrule_engine::sampler::{Tuning, workload};
use misrule_world::{Choice, Cluster, Enabled, NodeId, Rng, bits};

/// An operation that a tuning leaves out has the factor 1, and the other factors are scaled by this. Servers
/// run too few executions to do without an operation altogether.
const SCALE: u32 = 4;

/// The operations among which a request is drawn.
#[derive(Clone, Copy, Debug)]
pub(super) enum Among {
    /// Those of clients, and the commands of a test template.
    Workload,
    Reads,
    Operators,
    Load,
    Only(u8),
}

impl Among {
    /// Bit set of the operations.
    pub(super) fn operations(self, cluster: &Cluster, enabled: &Enabled) -> u64 {
        let only = |operation: Option<u8>| operation.map_or(0, |operation| 1 << operation);
        let meant = match self {
            Self::Workload => !enabled.operators | cluster.commands,
            Self::Reads => only(cluster.read),
            Self::Operators => enabled.operators & !cluster.commands & !only(cluster.load),
            Self::Load => only(cluster.load),
            Self::Only(operation) => only(Some(operation)),
        };
        meant & workload::offered(enabled).map(|operation| 1 << operation).sum::<u64>()
    }

    /// A request by the tuning's mix of operations. It goes to the preferred node, if that takes one.
    pub(super) fn request(
        self,
        preferred: Option<NodeId>,
        tuning: &Tuning,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let cluster = enabled.cluster()?;
        let operations = self.operations(cluster, enabled);
        let takers = |operation| enabled.up & enabled.takers_of(operation);
        let nodes = bits(operations).fold(0, |nodes, operation| nodes | takers(operation));
        // A request to a paused server would mostly time out.
        let node = preferred
            .filter(|node| nodes >> node & 1 != 0)
            .or_else(|| rng.bit_of(nodes & !enabled.paused()))?;
        let factor = |operation: u8| {
            let is_taken = operations >> operation & 1 != 0 && takers(operation) >> node & 1 != 0;
            u32::from(is_taken) * (tuning.factor(operation) * SCALE).max(1)
        };
        workload::request(node, factor, enabled, rng)
    }
}
