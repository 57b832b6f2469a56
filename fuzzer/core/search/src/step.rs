//! The search's summary of a step, and the hashes by which it compares steps.

use misrule_world::{Choice, Cluster, Enabled, LastStep, NodeFault, NodeId, Rng, bits, mix};
use serde::{Deserialize, Serialize};

/// A step that reached a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Event {
    pub(crate) choice: Choice,
    pub(crate) node: Option<NodeId>,
    /// The node that gets a fault inside the step. Only among servers can it differ from `node`.
    pub(crate) writer: Option<NodeId>,
    /// The writer's disk operations.
    pub(crate) writes: u16,
    pub(crate) shape: u32,
}

impl Event {
    /// The event of the last step; `None` for the start.
    pub(crate) fn of(enabled: &Enabled) -> Option<Self> {
        let step = enabled.last();
        let node = match (enabled.cluster(), step.choice?) {
            // A wait runs all servers, whichever it names. Half of the time, the busiest stands for them.
            (Some(cluster), Choice::Timer { .. }) => {
                let any = (cluster.digest % (2 * u64::from(enabled.nodes))) as NodeId;
                Some(if any < enabled.nodes { any } else { cluster.busiest })
            }
            _ => step.node,
        };
        let (writer, writes) = match enabled.cluster() {
            Some(cluster) => {
                let writer = writer_among_servers(node, cluster, enabled);
                (writer, writer.map_or(0, |writer| enabled.writes_of(writer)))
            }
            None => (node, u16::try_from(step.writes).unwrap_or(u16::MAX)),
        };
        Some(Self { choice: step.choice?, node, writer, writes, shape: shape(step) })
    }
}

/// A node that wrote in the last step, and whose role allows a crash or a disk fault. If possible, that is
/// the preferred one.
fn writer_among_servers(preferred: Option<NodeId>, cluster: &Cluster, enabled: &Enabled) -> Option<NodeId> {
    let [no_crash, no_disk] = [NodeFault::Crash, NodeFault::Disk].map(|it| cluster.exclusions.of_fault(it));
    let exposed = bits(enabled.all_nodes() & !(no_crash & no_disk));
    let writers: u64 = exposed.filter(|node| enabled.writes_of(*node) > 0).map(|node| 1 << node).sum();
    preferred.filter(|node| writers >> node & 1 != 0).or_else(|| Rng::new(cluster.digest).bit_of(writers))
}

/// Equal for steps with the same kind of input, the same kinds of messages sent and the same kinds of disk
/// operations.
pub(crate) fn shape(step: &LastStep) -> u32 {
    let input = u64::from(step.choice.map_or(0, input_kind));
    let disk = u64::from(step.disk) << 16;
    let sent = step.sent.rotate_left(48);
    mix(sent ^ disk ^ input) as u32
}

/// Classifies an input by its message kind, timer, local step or operation, ignoring node and client.
pub(crate) fn input_kind(choice: Choice) -> u16 {
    let name = match choice {
        Choice::Deliver(id) => id.kind,
        Choice::Retry { .. } | Choice::Abandon { .. } => 0,
        _ => choice.about().1,
    };
    (choice.kind() as u16) << u8::BITS | u16::from(name)
}
