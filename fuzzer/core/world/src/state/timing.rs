//! Timing information for the search, from a system that has its own clock. The world does not simulate time
//! for such a system: its nodes share one clock, and any timer advances it.

use crate::schedule::choice::Choice;
use crate::schedule::choice::server_fault::ServerFault;
use crate::state::roles::{Exclusions, NodeFault};
use misrule_models::NodeId;

/// The state of a system's own clock after a step. Times are in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timing {
    /// The time since the start of the execution.
    pub now: u64,
    /// The longest timeout that nodes have shown in this execution; 0 before the first.
    pub timeout: u64,
    /// Bit set of the nodes that have acted while time passed. Each sends that output at its next timer step.
    pub acted: u64,
    /// Bit set of the nodes where the draw [`OVERTAKE`](Self::OVERTAKE) has an effect.
    pub crowded: u64,
    /// The node whose timer expires next.
    pub next: Option<NodeId>,
    /// Whether the draws [`HOLD`](Self::HOLD) and [`ORDER`](Self::ORDER) can make threads race.
    pub has_threads: bool,
    /// Why a replay of the execution may differ.
    pub inexact: Option<&'static str>,
    /// Set if the nodes are servers.
    pub cluster: Option<Cluster>,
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
    /// The operation that kills a node's processes.
    pub kill: u8,
    /// The operation that only reads.
    pub read: Option<u8>,
    /// Whether the setting `rules` is 3, under which the tail of a stored schedule must draw as it did.
    pub has_v3_rules: bool,
    /// Whether servers in Go [have two processors](Self::has_two_processors) in this execution.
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
    /// The draw that stalls a node's syncs. Its value is the duration in milliseconds.
    pub const STALL: u8 = 0;
    /// The draw that reorders a node's threads, splits its reads and loses its datagrams, until a timer's
    /// step ends.
    pub const DISORDER: u8 = 1;

    /// Whether links are slow under this seed. A client needs several milliseconds to connect and read, and
    /// sees a replica lag only if the nodes are further apart than that.
    pub fn has_slow_links(seed: u64) -> bool {
        crate::support::rng::mix(!seed).is_multiple_of(3)
    }

    /// Whether servers in Go get two processors under this seed. With one, a failpoint holds all goroutines,
    /// but an execution costs less.
    pub fn has_two_processors(seed: u64) -> bool {
        crate::support::rng::mix(seed ^ 2).is_multiple_of(2)
    }

    /// Why the choice is ruled out at its node, if it is.
    pub(crate) fn exclusion_of(&self, choice: Choice) -> Option<&'static str> {
        // A schedule may name any node.
        let bit = |node: NodeId| 1_u64.unbounded_shl(node.into());
        let of_server = |kind, node| (NodeFault::Server(kind), bit(node));
        let (fault, nodes) = match choice {
            _ if let Some(fault) = choice.server_fault() => of_server(fault.kind, fault.node),
            Choice::Request { node, operation, .. } => {
                let is_excluded = self.exclusions.of_operation(operation) & bit(node) != 0;
                return is_excluded.then_some("the node does not take this operation now");
            }
            // These three are the spellings of formats before 6.
            Choice::Draw { node, name: Self::STALL, .. } => of_server(ServerFault::Stall, node),
            Choice::Draw { node, name: Self::DISORDER, .. } => of_server(ServerFault::Disorder, node),
            Choice::Clog { from, to } if from == to => of_server(ServerFault::Pause, from),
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

impl Timing {
    /// The draw that holds a thread of a node at a system call, in its next input or timer.
    pub const HOLD: u8 = 1;
    /// The draw that decides the order in which a node's threads run in its next input or timer.
    pub const ORDER: u8 = 2;
    /// The draw that says how many older messages the next one to or from a service overtakes.
    pub const OVERTAKE: u8 = 3;
    /// With the setting `calls=log`, the lines of a log that list system calls start with this.
    pub const CALL: &str = "system call: ";
    /// The local step that lets a held thread go on.
    pub const RESUME: u8 = 8;

    /// Whether a replay repeats the execution so far.
    pub fn is_exact(&self) -> bool {
        self.inexact.is_none()
    }
}

/// Detects that timers no longer advance time, as when a waiting message holds the clock back.
#[derive(Clone, Copy, Debug, Default)]
pub struct Standstill {
    since: u64,
    tries: u32,
}

impl Standstill {
    const TRIES_MAX: u32 = 4;

    /// Counts an attempt to advance time from `now`. Returns false after too many attempts at the same time.
    pub fn may_try(&mut self, now: u64) -> bool {
        if self.since != now {
            *self = Self { since: now, tries: 0 };
        }
        self.tries += 1;
        self.tries <= Self::TRIES_MAX
    }
}
