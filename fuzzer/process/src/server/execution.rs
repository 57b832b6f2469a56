//! The state that all nodes of one execution share.

use super::config::Config;
use super::probes::Probe;
use crate::counts::Counts;
use crate::workloads::{Invocation, Workload};
use misrule_kernel::Machine;
use misrule_kernel::labels::Labels;
use misrule_models::stable_hash;
use misrule_tracer::Inexact;
use misrule_world::{Call, NodeId, Violation, log, observe};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::hash::Hash;
use std::sync::Weak;
use std::time::Duration;

/// Timers fire and packets arrive at whole multiples of this, so that a node runs once for all of them.
pub(super) const TICK: Duration = Duration::from_millis(1);

/// How far the cluster has come in step 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Bit set of the nodes that have yet to log that they are ready.
    Logging(u64),
    /// n1 runs the setup, from this time on.
    Setup(Duration),
    /// This node makes the next of the probes, from this time on.
    Probing(NodeId, Duration),
    /// Bit set of the nodes that have yet to sync their disks, as Linux would have long before a fault.
    Syncing(u64),
    Ready,
}

/// Why a request is made.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    Workload(Call, Invocation),
    Probe,
    Status,
}

/// A request without a reply.
pub(super) struct Open {
    pub(super) purpose: Purpose,
    pub(super) node: NodeId,
    /// The request's `type`.
    pub(super) kind: String,
    pub(super) until: Duration,
}

/// The state of a node that survives its restarts, or that other nodes need.
#[derive(Clone, Default)]
pub(super) struct NodeRecord {
    pub(super) machine: Weak<Machine>,
    pub(super) due: Option<Duration>,
    /// How many programs it has started in each role.
    pub(super) starts: [u32; 3],
    /// The sum of its clock's jumps, in nanoseconds.
    pub(super) jumped: i64,
    pub(super) has_disk_failed: bool,
    /// A count of the packets that the node has sent, which decays over time.
    pub(super) sent: u32,
    /// The error of the node's last request.
    pub(super) error: Option<String>,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Execution {
    pub(super) now: Duration,
    pub(super) stage: Stage,
    /// The probes that have yet to succeed.
    pub(super) probes: Vec<Probe>,
    /// Until when the step lets time pass, and whether it ends early once no client waits.
    pub(super) wait: Option<(Duration, bool)>,
    /// How many steps have let time pass.
    pub(super) waits: u32,
    /// Whether the choice that runs is an inner one.
    pub(super) is_inner: bool,
    pub(super) series: Option<misrule_tracer::Series>,
    pub(super) records: Vec<NodeRecord>,
    pub(super) open: BTreeMap<u64, Open>,
    pub(super) last_id: u64,
    /// The last request of each client.
    pub(super) last_requests: BTreeMap<u8, u64>,
    /// Bit set of the nodes at which a request has failed in this round of a recovery.
    pub(super) failing: u64,
    pub(super) workload: Box<dyn Workload>,
    pub(super) violation: Option<Violation>,
    /// Whether misrule has stopped watching a program, which makes the execution inconclusive.
    pub(super) is_unwatched: bool,
    /// Whether a disk has outgrown the simulator. The world takes no choice after that.
    pub(super) is_full: bool,
    /// Whether a read has returned a well-formed value. After that, a malformed one is the server's fault, not the client's.
    pub(super) has_read: bool,
    pub(super) has_had_fault: bool,
    pub(super) inexact: Option<Inexact>,
    pub(super) digest: u64,
    pub(super) labels: Labels,
    /// The kinds of packets and of lines in this step, each with its facet of the lens.
    pub(super) shapes: BTreeSet<(u8, u64)>,
    /// Statistics over all executions.
    pub(super) counts: Counts,
}

impl Execution {
    pub(super) fn new(config: &Config, mut counts: Counts) -> Self {
        counts.reset();
        let nodes = config.vocabulary.nodes;
        Self {
            now: Duration::ZERO,
            stage: Stage::Logging(if config.ready.is_some() { (1 << nodes) - 1 } else { 0 }),
            probes: Probe::all(config),
            wait: None,
            waits: 0,
            is_inner: false,
            series: None,
            records: vec![NodeRecord::default(); nodes.into()],
            open: BTreeMap::new(),
            last_id: 0,
            last_requests: BTreeMap::new(),
            failing: 0,
            workload: (config.entry.make)(&config.settings),
            violation: None,
            is_unwatched: false,
            is_full: false,
            // The probes read a register.
            has_read: config.entry.linearizable,
            has_had_fault: false,
            inexact: None,
            digest: 0,
            labels: Labels::with_resp(),
            shapes: BTreeSet::new(),
            counts,
        }
    }

    pub(super) fn record(&mut self, node: NodeId) -> &mut NodeRecord {
        &mut self.records[usize::from(node)]
    }

    pub(super) fn is_over(&self) -> bool {
        self.is_unwatched || self.is_full || self.violation.is_some()
    }

    /// Ends misrule's command with an error that is not a failure of the server, such as a wrong setting.
    pub(super) fn abort(&mut self, text: String) {
        self.violation.get_or_insert_with(|| observe::unsupported(text));
    }

    /// Adds a value to the trace hash.
    pub(super) fn note(&mut self, value: impl Hash) {
        self.digest = stable_hash(&(self.digest, self.now, value));
    }

    pub(super) fn log(&self, node: NodeId, text: impl Display) {
        log::line(format_args!(
            "n{} {}.{:03} {text}",
            node + 1,
            self.now.as_secs(),
            self.now.subsec_millis()
        ));
    }
}
