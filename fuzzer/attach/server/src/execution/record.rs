//! The state of a node that survives its restarts, or that other nodes need.

use super::exceptions::Exceptions;
use crate::load::Load;
use misrule_kernel::Machine;
use misrule_world::DiskImage;
use misrule_world::failpoint::Failpoint;
use std::sync::Weak;
use std::time::Duration;

/// A server that has run for this long has started successfully.
pub(crate) const STAYS_UP: Duration = Duration::from_secs(5);

/// Tells a client program that hangs from a server that does not reply.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) enum ClientHealth {
    #[default]
    Replies,
    /// Its last request has timed out.
    Silent,
    /// The next request goes to a new process.
    ToReplace,
    /// If the new process is served, the old one hung. This is the end of the old one's log.
    Replaced(String),
}

/// How far a failpoint has come.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pending {
    /// The server's tracer does not know it yet.
    New,
    Armed,
    Holding,
}

#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each has its own cause")]
pub(crate) struct NodeRecord {
    pub(crate) machine: Weak<Machine>,
    pub(crate) due: Option<Duration>,
    /// When the last timer of its server expires.
    pub(crate) last_due: Option<Duration>,
    /// How many programs it has started in each role.
    pub(crate) starts: [u32; 3],
    /// The sum of its clock's jumps, in nanoseconds.
    pub(crate) jumped: i64,
    /// How often its server has ended while the node had power.
    pub(crate) ends: u32,
    pub(crate) stalled_until: Duration,
    /// Whether the command of an operator runs.
    pub(crate) is_operated: bool,
    /// During a graceful stop, when the server gets `SIGKILL`.
    pub(crate) stops_by: Option<Duration>,
    /// Whether the disk has failed since the server last started.
    pub(crate) has_disk_failed: bool,
    /// Whether the schedule has given it a disk fault that can leave wrong data behind.
    pub(crate) has_corrupting_fault: bool,
    /// Whether its files may be wrong through no fault of the server.
    pub(crate) has_bad_data: bool,
    /// How often its server has exited since then.
    pub(crate) refusals: u32,
    /// When its server last started.
    pub(crate) started: Duration,
    /// Whether it has made an allowed exit since.
    pub(crate) has_exited: bool,
    /// How often in a row its server has made an allowed exit soon after its start.
    pub(crate) exits: u32,
    /// How the last one went, in one line.
    pub(crate) last_exit: String,
    /// What tells that exit from others.
    pub(crate) exit_signature: String,
    pub(crate) exceptions: Exceptions,
    /// How long it had run by then.
    pub(crate) last_life: Duration,
    /// Its allowed exits since the faults have stopped.
    pub(crate) exits_after_faults: u32,
    /// A count of the packets that the node has sent, which decays over time.
    pub(crate) sent: u32,
    /// Whether its application has sent data, or accepted a connection.
    pub(crate) has_been_active: bool,
    /// The error of the node's last request.
    pub(crate) error: Option<String>,
    pub(crate) client_health: ClientHealth,
    /// How often its server has been upgraded.
    pub(crate) version: usize,
    /// The version as which its server has last started.
    pub(crate) started_version: usize,
    pub(crate) load: Option<Load>,
    pub(crate) failpoints: Vec<(Failpoint, Pending)>,
    /// The disk that `prepare` has left.
    pub(crate) prepared: Option<DiskImage>,
}

impl NodeRecord {
    /// Whether its server has yet to show that it stays up. One that gave up after a while must last longer
    /// than that.
    pub(crate) fn is_unsteady(&self, now: Duration, patience: Duration) -> bool {
        let needed = STAYS_UP + Some(self.last_life).filter(|it| *it < patience).unwrap_or_default();
        self.has_exited || now < self.started + needed
    }

    /// Whether the server is right to exit, or not to serve.
    pub(crate) fn may_refuse(&self) -> bool {
        self.has_disk_failed || self.has_bad_data
    }
}
