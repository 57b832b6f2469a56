//! The state that all nodes of one execution share.

mod coverage;
mod diagnostics;
mod exceptions;
mod excuses;
mod record;
mod requests;
mod startup;

pub(crate) use record::{ClientHealth, NodeRecord, Pending, STAYS_UP};
pub(crate) use requests::{Open, Purpose};
pub(crate) use startup::Stage;

use crate::antithesis::Ledger;
use crate::config::{Action, Config};
use crate::doubt::Doubt;
use crate::history::{Entry, EntryType, History};
use crate::waits::Wait;
use coverage::Coverage;
use diagnostics::Diagnostics;
use excuses::Excuses;
use misrule_launch::WithoutSecrets;
use misrule_models::stable_hash;
use misrule_workloads::{Counts, Workload};
use misrule_world::{Direction, Exclusions, NodeId, ServerCounts, Violation, bits, log, observe, programs};
use requests::Requests;
use serde_json::{Value, json};
use startup::Startup;
use std::fmt::Display;
use std::hash::Hash;
use std::time::Duration;

/// Timers fire and packets arrive at whole multiples of this, so that a node runs once for all of them.
pub(crate) const TICK: Duration = Duration::from_millis(1);

/// A server that exits this often after the faults have stopped is in a crash loop.
const LOOP_EXITS: u32 = 3;

/// What the runs of the user's test suite have shown.
#[derive(Clone, Default)]
pub(crate) struct Suite {
    /// Whether it has passed in step 0.
    pub(crate) has_passed: bool,
    /// Whether its node has sent data to another one.
    pub(crate) has_sent: bool,
    /// Whether an application has accepted a connection since its last run began.
    pub(crate) has_reached_app: bool,
    /// How the last run has failed. `None` if it has passed, or still runs.
    pub(crate) failure: Option<Violation>,
}

#[derive(Clone)]
pub(crate) struct Execution {
    pub(crate) startup: Startup,
    pub(crate) requests: Requests,
    pub(crate) excuses: Excuses,
    pub(crate) diagnostics: Diagnostics,
    pub(crate) coverage: Coverage,

    pub(crate) now: Duration,
    pub(crate) wait: Option<Wait>,
    /// By how much the clocks skip ahead when the next wait begins, and the sum of such skips so far.
    pub(crate) skip: Option<Duration>,
    pub(crate) skipped: Duration,
    /// How many steps have let time pass.
    pub(crate) waits: u32,
    /// Whether the choice that runs is an inner one.
    pub(crate) is_inner: bool,

    pub(crate) records: Vec<NodeRecord>,
    /// Bit set of the nodes that had power when misrule last looked.
    pub(crate) up: u64,
    /// The node whose server stands at a failpoint, until the world cuts its power.
    pub(crate) loses_power: Option<NodeId>,
    pub(crate) has_had_fault: bool,

    pub(crate) workload: Box<dyn Workload>,
    /// Kept only for a checker of the user's own.
    pub(crate) history: Option<History>,
    pub(crate) commands: Ledger,
    pub(crate) suite: Suite,
    /// Whether the user's checker, assertions or commands have checked something.
    is_checked: bool,
    pub(crate) violation: Option<Violation>,

    pub(crate) digest: u64,
    /// For [`Cluster::work`](misrule_world::Cluster::work).
    pub(crate) work: u64,
    /// Statistics over all executions.
    pub(crate) counts: Counts,
    pub(crate) server_counts: ServerCounts,
}

impl Execution {
    pub(crate) fn new(config: &Config, mut counts: Counts, server_counts: ServerCounts) -> Self {
        counts.reset();
        Self {
            startup: Startup::new(config),
            requests: Requests::new(config),
            excuses: Excuses::new(config),
            diagnostics: Diagnostics::default(),
            coverage: Coverage::new(config),
            now: Duration::ZERO,
            wait: None,
            skip: None,
            skipped: Duration::ZERO,
            waits: 0,
            is_inner: false,
            records: vec![NodeRecord::default(); config.vocabulary.nodes.into()],
            up: 0,
            loses_power: None,
            has_had_fault: false,
            workload: (config.entry.make)(&config.settings),
            history: config.checker.as_ref().map(|_| History::default()),
            commands: Ledger::default(),
            suite: Suite::default(),
            is_checked: false,
            violation: None,
            digest: 0,
            work: 0,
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
        let requests = self.requests.open.values().filter_map(|open| match open.purpose {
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
        self.excuses.doubt.get_or_insert(doubt);
        Direction::Inconclusive
    }

    /// Gives up the open requests of these nodes, whose clients have ended.
    pub(crate) fn lose_requests(&mut self, is_meant: impl Fn(NodeId) -> bool) {
        for (_, open) in self.requests.open.extract_if(.., |_, open| is_meant(open.node)).collect::<Vec<_>>()
        {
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

    /// Whether nothing has happened that could make a request fail.
    pub(crate) fn is_calm(&self) -> bool {
        !self.has_had_fault && !self.excuses.has_been_operated && self.skipped.is_zero()
    }

    pub(crate) fn has_crash_loop(&self) -> bool {
        self.records.iter().any(|record| record.exits_after_faults >= LOOP_EXITS)
    }

    /// Counts something that has gone wrong, if no fault explains it. `what` begins a warning.
    pub(crate) fn count_if_calm(&mut self, what: impl Display) {
        if self.is_calm() && self.is_ready() {
            *self.server_counts.errors_without_fault.entry(what.to_string()).or_default() += 1;
        }
    }

    /// Whether step 0 has brought the cluster to serve.
    pub(crate) fn is_ready(&self) -> bool {
        self.startup.stage == Stage::Ready
    }

    pub(crate) fn is_over(&self) -> bool {
        self.excuses.unwatched.is_some() || self.excuses.is_full || self.violation.is_some()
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
        let text = WithoutSecrets(text);
        let line =
            format_args!("n{} {}.{:03} {text}", node + 1, self.now.as_secs(), self.now.subsec_millis());
        log::line(line);
        if !self.is_ready() {
            programs::Startup::Logged(line).report();
        }
    }

    /// Tells a user who waits how far step 0 has come.
    pub(crate) fn report_startup(&self, config: &Config) {
        let state = match self.startup.awaited(config).filter(|_| self.violation.is_none()) {
            // `prepare` runs in a cluster of its own, and the real start follows.
            None if config.only_prepares => return,
            None => programs::Startup::Ended,
            Some(_) if self.is_over() => programs::Startup::Stopped,
            Some(awaited) => programs::Startup::Waits { now: self.now, awaited },
        };
        state.report();
    }
}
