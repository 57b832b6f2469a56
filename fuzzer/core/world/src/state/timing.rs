//! Timing information for the search, from a system that has its own clock. The world does not simulate time
//! for such a system: its nodes share one clock, and any timer advances it.

use super::servers::Cluster;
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
