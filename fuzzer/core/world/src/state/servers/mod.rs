//! What the world knows of servers: their state, the faults that they suffer from, and their roles.

pub(crate) mod roles;

use crate::schedule::choice::Choice;
use crate::schedule::choice::failpoint::KnownFunctions;
use crate::support::rng::mix;
use misrule_models::NodeId;
use roles::{Exclusions, NodeFault};

/// The part of the servers' state that the world keeps itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ServerState {
    pub(crate) functions: KnownFunctions,
    /// The disk operations of each node in the last step. Only the entries of that step's writers are
    /// current.
    pub(crate) writes: [u16; Exclusions::NODES_MAX],
    /// Bit set of the servers that are paused.
    pub(crate) paused: u64,
    /// Bit set of the servers that have lost data which they had synced.
    pub(crate) lost_data: u64,
}

impl ServerState {
    /// Begins an execution.
    pub(super) fn clear(&mut self) {
        self.writes.fill(0);
        self.paused = 0;
        self.lost_data = 0;
    }
}

/// The state of a cluster of servers. Any timer advances time for all of them, and their packets are
/// delivered meanwhile.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// A hash of all packets and replies so far, with their times.
    pub digest: u64,
    /// The system calls of all programs so far. It grows about as their CPU time does, but a replay repeats
    /// it.
    pub work: u64,
    /// The node with the most outgoing traffic of late. That is usually the leader.
    pub busiest: NodeId,
    /// The most seconds by which a clock may jump.
    pub jump_max: u32,
    /// The operation that only reads.
    pub read: Option<u8>,
    /// Whether servers in Go have two processors in this execution.
    pub is_parallel: bool,
    /// The operation that starts a steady load.
    pub load: Option<u8>,
    /// Bit set of the operations that run a command of a test template. They need no client.
    pub commands: u64,
    /// What the nodes do not take now.
    pub exclusions: Exclusions,
}

impl Cluster {
    /// The timers, with the milliseconds that they let pass. The first ends early, once no client waits.
    pub const WAITS: [(&str, u64); 6] =
        [("replies", 1_000), ("1ms", 1), ("10ms", 10), ("100ms", 100), ("1s", 1_000), ("3s", 3_000)];
    /// The timer `replies`.
    pub const REPLIES: u8 = 0;
    /// The timer `1s`.
    pub const SECOND: u8 = 4;

    /// Whether links are slow under this seed. A client needs several milliseconds to connect and read, and
    /// sees a replica lag only if the nodes are further apart than that.
    pub fn has_slow_links(seed: u64) -> bool {
        mix(!seed).is_multiple_of(3)
    }

    /// Whether servers in Go get two processors under this seed. With one, a failpoint holds all goroutines,
    /// but an execution costs less.
    pub fn has_two_processors(seed: u64) -> bool {
        mix(seed ^ 2).is_multiple_of(2)
    }

    /// Why the choice is ruled out at its node, if it is.
    pub(crate) fn exclusion_of(&self, choice: Choice) -> Option<&'static str> {
        // A schedule may name any node.
        let bit = |node: NodeId| 1_u64.unbounded_shl(node.into());
        let (fault, nodes) = match choice {
            _ if let Some(kind) = choice.server_fault() => (NodeFault::Server(kind), bit(choice.about().0)),
            Choice::Request { node, operation, .. } => {
                let is_excluded = self.exclusions.of_operation(operation) & bit(node) != 0;
                return is_excluded.then_some("the node does not take this operation now");
            }
            Choice::Clog { from, to } if from == to => return Some("only `pause` pauses a server"),
            Choice::Cut { from, to } | Choice::Clog { from, to } => {
                (NodeFault::Partition, bit(from) | bit(to))
            }
            Choice::Crash { node, .. } | Choice::CrashAt { node, .. } => (NodeFault::Crash, bit(node)),
            Choice::Disk { node, .. } => (NodeFault::Disk, bit(node)),
            _ => return None,
        };
        (self.exclusions.of_fault(fault) & nodes != 0).then_some("the node's role excludes the fault")
    }
}
