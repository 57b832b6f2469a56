//! The state that all nodes of one execution share.

use crate::antithesis::Ledger;
use crate::blame::Blame;
use crate::capture::Capture;
use crate::config::{Action, Config};
use crate::doubt::Doubt;
use crate::events::EventBuffer;
use crate::functions::Reach;
use crate::history::{Entry, EntryType, History};
use crate::load::Load;
use crate::output::TracedLog;
use crate::patterns::Unmatched;
use crate::probes::Probe;
use misrule_kernel::Machine;
use misrule_models::stable_hash;
use misrule_protocols::Labels;
use misrule_tracer::{Core, Inexact};
use misrule_workloads::{Counts, Invocation, Subject, Workload};
use misrule_world::failpoint::Failpoint;
use misrule_world::programs::Startup;
use misrule_world::{
    Call, Direction, DiskImage, Exclusions, NodeId, ServerCounts, Violation, bits, log, observe,
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::hash::Hash;
use std::io;
use std::rc::Rc;
use std::sync::mpsc::{Receiver, Sender};
use std::sync::{Arc, Weak};
use std::time::Duration;

/// Timers fire and packets arrive at whole multiples of this, so that a node runs once for all of them.
pub(crate) const TICK: Duration = Duration::from_millis(1);

/// Carries core files from the threads of tracers.
type CoreChannel = (Sender<io::Result<Core>>, Rc<Receiver<io::Result<Core>>>);

/// How far the cluster has come in step 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Bit set of the nodes at which `prepare` has yet to end. Only the syncs follow.
    Preparing(u64),
    /// Bit set of the nodes that have yet to log that they are ready.
    Logging(u64),
    /// This node runs its setup, from this time on.
    Setup(NodeId, Duration),
    /// This node makes the next of the probes, from this time on.
    Probing(NodeId, Duration),
    /// All nodes are asked whether they serve, until enough do or until this time.
    Surveying(Duration),
    /// This node is to start this `first_` command of the template.
    StartingFirst(NodeId, u8),
    /// This node runs that command.
    RunningFirst(NodeId),
    /// Bit set of the nodes that have yet to sync their disks, as Linux would have long before a fault.
    Syncing(u64),
    Ready,
}

/// Why a request is made.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    Workload(Call, Invocation),
    Probe,
    Survey,
    Status,
}

/// A request without a reply.
#[derive(Clone)]
pub(crate) struct Open {
    pub(crate) purpose: Purpose,
    pub(crate) node: NodeId,
    pub(crate) operation: &'static str,
    /// The request's `type`.
    pub(crate) kind: String,
    pub(crate) is_write: bool,
    /// Whether the summary counts it. A write of the liveness phase meets no fault, so its success must not
    /// hide that all earlier writes have failed.
    pub(crate) is_counted: bool,
    /// Whether it was open at the same time as another request of the workload.
    pub(crate) has_overlapped: bool,
    pub(crate) until: Duration,
    /// The body, until a built-in client has sent it.
    pub(crate) unsent: Option<Value>,
}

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

/// The state of a node that survives its restarts, or that other nodes need.
#[derive(Clone, Default)]
pub(crate) struct NodeRecord {
    pub(crate) machine: Weak<Machine>,
    pub(crate) due: Option<Duration>,
    /// How many programs it has started in each role.
    pub(crate) starts: [u32; 3],
    /// The sum of its clock's jumps, in nanoseconds.
    pub(crate) jumped: i64,
    /// How often its server has ended while the node had power.
    pub(crate) ends: u32,
    pub(crate) stalled_until: Duration,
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
    /// A count of the packets that the node has sent, which decays over time.
    pub(crate) sent: u32,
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
    /// Whether the server is right to exit, or not to serve.
    pub(crate) fn may_refuse(&self) -> bool {
        self.has_disk_failed || self.has_bad_data
    }
}

#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Execution {
    pub(crate) now: Duration,
    pub(crate) stage: Stage,
    /// The probes that have yet to succeed.
    pub(crate) probes: Vec<Probe>,
    /// Until when the step lets time pass, and whether it ends early once no client waits.
    pub(crate) wait: Option<(Duration, bool)>,
    /// How many steps have let time pass.
    pub(crate) waits: u32,
    /// Whether the choice that runs is an inner one.
    pub(crate) is_inner: bool,
    pub(crate) records: Vec<NodeRecord>,
    /// Bit set of the nodes that had power when misrule last looked.
    pub(crate) up: u64,
    pub(crate) open: BTreeMap<u64, Open>,
    pub(crate) last_id: u64,
    /// The last request of each client.
    pub(crate) last_requests: BTreeMap<u8, u64>,
    /// Bit set of the nodes at which a request has failed in this round of a recovery.
    pub(crate) failing: u64,
    pub(crate) workload: Box<dyn Workload>,
    /// Kept only for a checker of the user's own.
    pub(crate) history: Option<History>,
    pub(crate) commands: Ledger,
    /// Whether step 0 still waits for an SDK's `setup_complete`.
    pub(crate) awaits_setup_complete: bool,
    /// Whether the user's checker, assertions or commands have checked something.
    is_checked: bool,
    pub(crate) violation: Option<Violation>,
    pub(crate) blame: Blame,
    pub(crate) traced_log: TracedLog,
    /// Why misrule has stopped watching a program, which makes the execution inconclusive.
    pub(crate) unwatched: Option<Doubt>,
    /// The first reason why the liveness phase cannot pass.
    pub(crate) doubt: Option<Doubt>,
    /// Whether a disk has outgrown the simulator. The world takes no choice after that.
    pub(crate) is_full: bool,
    /// Whether a read has returned a well-formed value. After that, a malformed one is the server's fault,
    /// not the client's.
    pub(crate) has_read: bool,
    /// Whether any read has returned something other than null.
    pub(crate) has_found_value: bool,
    /// The server's reply to the last read that succeeded.
    pub(crate) last_read: String,
    /// How many writes have succeeded, probes included.
    pub(crate) writes: u32,
    /// Bit set of the nodes that served in step 0.
    pub(crate) served_at_start: u64,
    /// Whether an operator that is not `harmless` has run.
    pub(crate) has_been_operated: bool,
    /// Whether a server has exited as `may-exit` allows.
    pub(crate) has_had_allowed_exit: bool,
    /// The patterns that have had no line to work on yet.
    pub(crate) unmatched: Unmatched,
    pub(crate) has_had_fault: bool,
    pub(crate) inexact: Option<Inexact>,
    pub(crate) digest: u64,
    /// For [`Timing::work`](misrule_world::Timing::work).
    pub(crate) work: u64,
    pub(crate) reach: Arc<Reach>,
    /// The codes of the functions that this step has reached first.
    pub(crate) new_functions: Vec<u64>,
    /// The node whose server stands at a failpoint, until the world cuts its power.
    pub(crate) loses_power: Option<NodeId>,
    pub(crate) labels: Labels,
    pub(crate) events: EventBuffer,
    pub(crate) capture: Option<Capture>,
    /// For each node, the core files of its server's crashes. Empty unless a command wants them.
    pub(crate) crashes: Vec<CoreChannel>,
    /// The kinds of packets and of lines in this step, each with its facet of the lens.
    pub(crate) shapes: BTreeSet<(u8, u64)>,
    /// Statistics over all executions.
    pub(crate) counts: Counts,
    pub(crate) server_counts: ServerCounts,
}

impl Execution {
    pub(crate) fn new(config: &Config, mut counts: Counts, server_counts: ServerCounts) -> Self {
        counts.reset();
        let nodes = config.vocabulary.nodes;
        Self {
            now: Duration::ZERO,
            stage: if config.only_prepares {
                Stage::Preparing(config.nodes_with(|node| node.prepare.is_some()))
            } else {
                Stage::Logging(config.nodes_with(|node| node.ready.is_some()))
            },
            probes: Probe::all(config),
            wait: None,
            waits: 0,
            is_inner: false,
            records: vec![NodeRecord::default(); nodes.into()],
            up: 0,
            open: BTreeMap::new(),
            last_id: 0,
            last_requests: BTreeMap::new(),
            failing: 0,
            workload: (config.entry.make)(&config.settings),
            history: config.checker.as_ref().map(|_| History::default()),
            commands: Ledger::default(),
            awaits_setup_complete: config.awaits_setup_complete(),
            is_checked: false,
            violation: None,
            blame: Blame::new(config.may_lack.clone()),
            traced_log: TracedLog::default(),
            unwatched: None,
            doubt: None,
            is_full: false,
            // The probes of these have read a value.
            has_read: matches!(config.entry.subject, Subject::Registers | Subject::Accounts | Subject::Queue),
            has_found_value: false,
            last_read: String::new(),
            writes: 0,
            served_at_start: 0,
            has_been_operated: false,
            has_had_allowed_exit: false,
            unmatched: Unmatched::default(),
            has_had_fault: false,
            inexact: None,
            digest: 0,
            work: 0,
            reach: Reach::new(config).into(),
            new_functions: Vec::new(),
            loses_power: None,
            labels: Labels::with_resp(),
            events: EventBuffer::default(),
            capture: None,
            crashes: Vec::new(),
            shapes: BTreeSet::new(),
            counts,
            server_counts,
        }
    }

    pub(crate) fn record(&mut self, node: NodeId) -> &mut NodeRecord {
        &mut self.records[usize::from(node)]
    }

    /// Adds an entry to the history, if one is kept.
    pub(crate) fn add_entry(&mut self, entry: impl FnOnce() -> Entry) {
        let Some(history) = &mut self.history else { return };
        let entry = entry();
        match entry.inexactness() {
            Some(why) => self.abort(why),
            None => history.push(self.now, entry),
        }
    }

    pub(crate) fn add_fault(&mut self, name: &str, node: Option<NodeId>) {
        self.add_entry(|| Entry::new(EntryType::Fault, name, node, &Value::Null));
    }

    /// Ends the requests and the commands of the nodes that are not in this bit set.
    pub(crate) fn note_power_losses(&mut self, up: u64) {
        for node in bits(std::mem::replace(&mut self.up, up) & !up) {
            self.add_fault("crash", Some(node));
        }
        self.lose_requests(|node| up >> node & 1 == 0);
        self.kill_commands(|node| up >> node & 1 == 0);
    }

    pub(crate) fn kill_commands(&mut self, is_meant: impl Fn(NodeId) -> bool) {
        for command in self.commands.kill(is_meant) {
            self.log(command.node, format_args!("{} is killed", command.name));
        }
    }

    /// The statistics without the requests and commands that still run. Otherwise one that several branches
    /// finish would succeed more often than it was asked.
    pub(crate) fn finished_counts(&self) -> Counts {
        let requests = self.open.values().filter_map(|open| match open.purpose {
            Purpose::Workload(_, invocation) => Some(invocation.operation),
            _ => None,
        });
        let mut counts = self.counts.clone();
        for operation in requests.chain(self.commands.running().iter().map(|command| command.operation)) {
            counts.leave_out(operation);
        }
        counts
    }

    /// Faults have stopped, and so does the load.
    pub(crate) fn begin_recovery(&mut self) {
        self.add_fault("recover", None);
        self.commands.have_faults_stopped = true;
        for record in &mut self.records {
            record.load = None;
        }
    }

    /// Notes the doubt unless there is an earlier one, and returns the end that it leads to.
    pub(crate) fn give_up(&mut self, doubt: Doubt) -> Direction {
        self.doubt.get_or_insert(doubt);
        Direction::Inconclusive
    }

    /// Gives up the open requests of these nodes, whose clients have ended.
    pub(crate) fn lose_requests(&mut self, is_meant: impl Fn(NodeId) -> bool) {
        for (_, open) in self.open.extract_if(.., |_, open| is_meant(open.node)).collect::<Vec<_>>() {
            if let Purpose::Workload(call, _) = open.purpose {
                let body = json!({ "text": "the client has ended" });
                self.add_entry(|| {
                    Entry::new(EntryType::Info, open.operation, Some(open.node), &body).of_call(call)
                });
            }
        }
    }

    pub(crate) fn count_as_checked(&mut self) {
        self.server_counts.checked += u64::from(!self.is_checked);
        self.is_checked = true;
    }

    /// Few servers can skip a version, or work with a peer that is two versions behind.
    fn may_upgrade(&self, node: NodeId, config: &Config) -> bool {
        let own = config.node(node);
        let version = self.records[usize::from(node)].version;
        let mut role = bits(config.nodes_with(|other| other.first_of_role == own.first_of_role));
        version + 1 < own.versions.len()
            && role.all(|other| self.records[usize::from(other)].started_version >= version)
    }

    /// What the nodes do not take now.
    pub(crate) fn exclusions(&self, config: &Config) -> Exclusions {
        let mut exclusions = config.exclusions;
        for (operation, action) in (0..).zip(&config.actions) {
            for node in 0..config.vocabulary.nodes {
                let is_excluded = match action {
                    Action::Upgrade => !self.may_upgrade(node, config),
                    Action::Command(prefix) => self.commands.slot_for(*prefix, node).is_none(),
                    _ => break,
                };
                if is_excluded {
                    exclusions.exclude_operation(operation, node);
                }
            }
        }
        exclusions
    }

    /// Whether the bit set has every node.
    pub(crate) fn are_all(&self, nodes: u64) -> bool {
        nodes.count_ones() as usize == self.records.len()
    }

    pub(crate) fn has_failed_disk(&self) -> bool {
        self.records.iter().any(NodeRecord::may_refuse)
    }

    pub(crate) fn is_over(&self) -> bool {
        self.unwatched.is_some() || self.is_full || self.violation.is_some()
    }

    /// Ends misrule's command with an error that is not a failure of the server, such as a wrong setting.
    pub(crate) fn abort(&mut self, text: String) {
        self.violation.get_or_insert_with(|| observe::unsupported(text));
    }

    /// Adds a value to the trace hash.
    pub(crate) fn note(&mut self, value: impl Hash) {
        self.digest = stable_hash(&(self.digest, self.now, value));
    }

    pub(crate) fn log(&self, node: NodeId, text: impl Display) {
        let line =
            format_args!("n{} {}.{:03} {text}", node + 1, self.now.as_secs(), self.now.subsec_millis());
        log::line(line);
        if self.stage != Stage::Ready {
            Startup::Logged(line).report();
        }
    }

    /// How far step 0 has come, for a user who waits.
    pub(crate) fn startup(&self) -> Startup<'static> {
        let awaited = match self.stage {
            Stage::Syncing(_) | Stage::Ready => return Startup::Ended,
            _ if self.violation.is_some() => return Startup::Ended,
            _ if self.is_over() => return Startup::Stopped,
            Stage::Preparing(_) => "`prepare` to end",
            Stage::Logging(0) if self.awaits_setup_complete => "`setup_complete`",
            Stage::Logging(0) => "its programs",
            Stage::Logging(_) => "a line that matches `ready`",
            Stage::StartingFirst(..) | Stage::RunningFirst(_) => "the `first_` command to end",
            Stage::Setup(..) => "`setup` to succeed",
            Stage::Probing(..) => "a request to succeed",
            Stage::Surveying(_) => "the other nodes to serve",
        };
        Startup::Waits { now: self.now, awaited }
    }
}
