//! The enabled choices, as counts and bit sets. Each step updates them, because listing them would be slow.

mod counts;
mod requests;

use super::hosts::Hosts;
use crate::scenario::Matcher;
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::outcome::DiskOutcome;
use crate::schedule::choice::{Choice, NO_CLIENT};
use crate::schedule::contract::Contract;
use crate::schedule::vocabulary::{Argument, DrawName, Vocabulary};
use crate::state::capabilities::Capabilities;
use crate::state::last_step::{LastCall, LastStep};
use crate::state::links::Links;
use crate::state::servers::roles::NodeFault;
use crate::state::servers::{Cluster, ServerState};
use crate::state::timing::Timing;
use crate::support::bit_set::nth_bit;
use misrule_models::NodeId;

/// Counts over all nodes since the start of an execution. Strategies learn from them which steps write or
/// send, so an adapter has nothing to declare.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// Requests and retries.
    pub requests: u64,
    /// Messages that nodes sent, lost ones included, and answers other than refusals.
    pub outputs: u64,
    /// Disk operations other than reads.
    pub writes: u64,
}

/// The choices that a world can execute next.
#[derive(Debug, PartialEq, Eq)]
pub struct Enabled {
    /// The number of nodes.
    pub nodes: NodeId,
    /// The contract of the run.
    pub contract: Contract,
    /// Bit set of nodes that run.
    pub up: u64,
    /// The messages on each link, and whether it is cut or clogged.
    pub links: Links,
    /// For each link (`from * nodes + to`), how many messages could be delivered now.
    pub deliverable: Vec<u16>,
    /// Sum of `deliverable`.
    pub waiting: u32,
    /// How many links are cut.
    pub cuts: u32,
    /// How many links are clogged.
    pub clogs: u32,
    /// For each node, bit set of timers that may fire now. Without a clock in the contract, that is all that
    /// are set.
    pub timers: Vec<u32>,
    /// How many timers may fire now, all nodes together.
    pub timers_set: u32,
    /// For each node, bit set of enabled local steps.
    pub locals: Vec<u32>,
    /// Sum of enabled local steps of all nodes.
    pub locals_enabled: u32,
    /// For each node, the number of units that a crash now may lose. A unit is a record of the log, a block
    /// of a write, a change of length, or a change of a name.
    pub unsynced: Vec<u16>,
    /// For each node, the number of disk operations in its last call that had any, not counting reads. That
    /// call had as many crash points.
    pub changes: Vec<u16>,
    /// Bit set of nodes that keep files. Nodes that never have any get no crash points or disk outcomes.
    pub files: u64,
    /// The number of media faults that have been injected, on all nodes together.
    pub media_faults: u32,
    /// For each operation of the workload, its weight and argument.
    pub operations: Vec<(u16, Argument)>,
    /// Bit set of the operations that only an operator asks for.
    pub operators: u64,
    /// For each draw, the bound of its values.
    pub draws: Vec<u32>,
    /// The next value for an [`Argument::Fresh`]. It is above all values that requests have used.
    pub fresh: u32,
    /// How many clients there are.
    pub clients: u8,
    /// Whether clients give up instead of asking again.
    pub asks_once: bool,
    /// Bit set of clients that have a call open.
    pub clients_waiting: u64,
    /// For each client, the node that answered it last. `None` after a refusal or an abandoned call.
    pub served: Vec<Option<NodeId>>,
    /// For each key of [`Argument::Keyed`], the value in the last request to write it, or 0.
    pub recent: Vec<u16>,
    /// Counts since the start of the execution.
    pub totals: Totals,
    pub(crate) capabilities: Capabilities,
    pub(crate) has_long_calls: bool,
    /// The position of [`DrawName::PREEMPT`] among the draws.
    preempt: Option<u8>,
    pub(crate) hosts: Hosts,
    pub(crate) last: LastStep,
    pub(crate) last_call: LastCall,
    /// The kind and the value of the last request's argument.
    last_argument: Option<(Argument, u32)>,
    pub(crate) timing: Option<Timing>,
    /// Bit set of the nodes that are outside their cluster.
    pub(crate) absent: u64,
    pub(crate) servers: ServerState,
    pub(crate) scenario: Option<Box<Matcher>>,
}
crate::clone_in_place!(Enabled {
    nodes,
    contract,
    up,
    links,
    deliverable,
    waiting,
    cuts,
    clogs,
    timers,
    timers_set,
    locals,
    locals_enabled,
    unsynced,
    changes,
    files,
    media_faults,
    operations,
    operators,
    draws,
    fresh,
    clients,
    asks_once,
    clients_waiting,
    served,
    recent,
    totals,
    capabilities,
    has_long_calls,
    preempt,
    hosts,
    last,
    last_call,
    last_argument,
    timing,
    absent,
    servers,
    scenario,
});

impl Enabled {
    pub(crate) fn new(vocabulary: &Vocabulary, contract: Contract) -> Self {
        let nodes = usize::from(vocabulary.nodes);
        Self {
            nodes: vocabulary.nodes,
            contract,
            up: 0,
            links: Links::new(vocabulary.nodes, vocabulary.kinds_max()),
            deliverable: vec![0; nodes * nodes],
            waiting: 0,
            cuts: 0,
            clogs: 0,
            timers: vec![0; nodes],
            timers_set: 0,
            locals: vec![0; nodes],
            locals_enabled: 0,
            unsynced: vec![0; nodes],
            changes: vec![0; nodes],
            files: 0,
            media_faults: 0,
            operations: vocabulary.operations.iter().map(|o| (o.weight, o.argument)).collect(),
            operators: vocabulary.operators,
            draws: vocabulary.draws.iter().map(|d| d.below).collect(),
            fresh: 1,
            totals: Totals::default(),
            clients: vocabulary.clients,
            asks_once: vocabulary.asks_once,
            clients_waiting: 0,
            served: vec![None; usize::from(vocabulary.clients)],
            recent: vec![0; vocabulary.operations.iter().map(|o| o.argument.keys()).max().unwrap_or(0)],
            capabilities: Capabilities::IN_PROCESS,
            has_long_calls: false,
            preempt: vocabulary.draws.iter().position(|draw| *draw == DrawName::PREEMPT).map(|at| at as u8),
            hosts: Hosts::default(),
            last: LastStep::default(),
            last_call: LastCall::default(),
            last_argument: None,
            timing: None,
            absent: 0,
            servers: ServerState::default(),
            scenario: None,
        }
    }

    pub(crate) fn clear(&mut self) {
        self.up = 0;
        self.links.clear();
        self.deliverable.fill(0);
        self.waiting = 0;
        self.cuts = 0;
        self.clogs = 0;
        self.timers.fill(0);
        self.timers_set = 0;
        self.locals.fill(0);
        self.locals_enabled = 0;
        self.unsynced.fill(0);
        self.changes.fill(0);
        self.files = 0;
        self.media_faults = 0;
        self.fresh = 1;
        self.clients_waiting = 0;
        self.served.fill(None);
        self.recent.fill(0);
        self.totals = Totals::default();
        self.last = LastStep::default();
        self.last_argument = None;
        self.timing = None;
        self.absent = 0;
        self.servers.clear();
        self.scenario = None;
    }

    /// Bit set of the nodes that a target's properties do not concern.
    pub(crate) fn outsiders(&self) -> u64 {
        self.absent | self.hosts.nodes
    }

    /// What the last step did.
    #[inline]
    pub fn last(&self) -> &LastStep {
        &self.last
    }

    /// Whether the system says that [its calls are long](crate::System::has_long_calls).
    #[doc(hidden)]
    pub fn has_long_calls(&self) -> bool {
        self.has_long_calls
    }

    /// The number of the draw that preempts threads, if the target has that.
    #[doc(hidden)]
    pub fn preempting_draw(&self) -> Option<u8> {
        self.preempt
    }

    /// How the target runs its nodes.
    #[doc(hidden)]
    #[inline]
    pub fn capabilities(&self) -> &Capabilities {
        &self.capabilities
    }

    /// The last [reported](crate::Context::tell_timing) state of the system's own clock, if it has one.
    #[doc(hidden)]
    pub fn timing(&self) -> Option<&Timing> {
        self.timing.as_ref()
    }

    /// Whether the system has a clock of its own, and a replay repeats the execution so far.
    #[doc(hidden)]
    pub fn is_exact(&self) -> bool {
        self.timing().is_some_and(Timing::is_exact)
    }

    /// Why a replay may not repeat the execution so far, if the system has reported a reason.
    #[doc(hidden)]
    pub fn inexact(&self) -> Option<&'static str> {
        self.timing()?.inexact
    }

    /// Set if the nodes are servers.
    #[doc(hidden)]
    pub fn cluster(&self) -> Option<&Cluster> {
        self.timing()?.cluster.as_ref()
    }

    /// Why the role of a server or a host rules out the choice, if it does.
    #[doc(hidden)]
    #[inline]
    pub fn exclusion_of(&self, choice: Choice) -> Option<&'static str> {
        if self.hosts().nodes == 0 {
            self.cluster()?.exclusion_of(choice)
        } else {
            self.hosts().exclusion_of(choice)
        }
    }

    /// The nodes that the system only depends on.
    #[doc(hidden)]
    #[inline]
    pub fn hosts(&self) -> &Hosts {
        &self.hosts
    }

    /// The system calls of all programs so far, or 0 if the target counts none.
    #[doc(hidden)]
    pub fn work(&self) -> u64 {
        self.cluster().map_or(0, |cluster| cluster.work)
    }

    /// Bit set of the nodes whose roles allow the fault.
    #[doc(hidden)]
    pub fn exposed_to(&self, fault: NodeFault) -> u64 {
        let excluded = self.cluster().map_or(0, |cluster| cluster.exclusions.of_fault(fault));
        self.all_nodes() & !excluded & !self.hosts().spared_from(fault)
    }

    /// Bit set of the nodes whose roles take the operation now.
    #[doc(hidden)]
    pub fn takers_of(&self, operation: u8) -> u64 {
        let excluded = self.cluster().map_or(0, |cluster| cluster.exclusions.of_operation(operation));
        self.all_nodes() & !excluded & !self.hosts().nodes
    }

    /// The argument of the last request, if it had this type.
    #[doc(hidden)]
    pub fn last_argument(&self, kind: Argument) -> Option<u32> {
        self.last_argument.filter(|(own, _)| *own == kind).map(|(_, argument)| argument)
    }

    /// How far the execution has matched the target's scenario, if one watches it.
    #[doc(hidden)]
    #[inline]
    pub fn scenario(&self) -> Option<&Matcher> {
        self.scenario.as_deref()
    }

    /// Whether `node` runs.
    pub fn is_up(&self, node: NodeId) -> bool {
        node < self.nodes && self.up & (1 << node) != 0
    }

    /// The disk operations other than reads that a node made in the last step. They are counted only if the
    /// target [has waits](Capabilities::has_waits).
    #[doc(hidden)]
    pub fn writes_of(&self, node: NodeId) -> u16 {
        let has_written = self.last().writers >> node & 1 != 0;
        if has_written { self.servers.writes[usize::from(node)] } else { 0 }
    }

    /// Whether the timer is enabled, or is a wait that is not listed as such.
    #[doc(hidden)]
    pub fn may_fire(&self, node: NodeId, timer: u8) -> bool {
        let set = self.timers[usize::from(node)];
        set.unbounded_shr(timer.into()) & 1 != 0 || set != 0 && self.capabilities().has_waits
    }

    /// Whether a node may crash now: it runs, and the contract lets one more be down.
    pub fn may_crash(&self, node: NodeId) -> bool {
        self.is_up(node)
            && self.has_crashes()
            && self.exclusion_of(Choice::Crash { node, keep: Keep::NONE }).is_none()
    }

    /// Whether the contract lets one more node be down.
    pub fn has_crashes(&self) -> bool {
        let down = || u32::from(self.nodes) - self.up.count_ones();
        self.contract.down == Contract::ANY_NUMBER || down() < u32::from(self.contract.down)
    }

    /// Whether the contract allows this disk fault now.
    pub fn may_strike(&self, outcome: DiskOutcome) -> bool {
        let disk = &self.contract.disk;
        disk.allows(outcome) && (!outcome.is_media() || self.media_faults < u32::from(disk.media.budget))
    }

    /// Repairs a choice of a schedule that was changed. A message that cannot go next becomes the first of
    /// its kind on that link. A crash forgets units that do not exist. A request moves to a client that is
    /// free.
    ///
    /// Mutation and minimization use this. A replay never does.
    #[must_use]
    pub fn fitted(&self, choice: Choice) -> Choice {
        match choice {
            Choice::Crash { node, keep } if node < self.nodes => {
                Choice::Crash { node, keep: keep.within(self.unsynced[usize::from(node)]) }
            }
            // A wait has the same effect at any node.
            Choice::Timer { node, timer } if self.capabilities().has_waits => {
                Choice::Timer { node: nth_bit(self.up, 0).unwrap_or(node), timer }
            }
            Choice::Request { node, operation, argument, .. } if self.is_of_operator(operation) => {
                Choice::Request { node, operation, argument, client: NO_CLIENT }
            }
            Choice::Request { node, operation, argument, client } if self.is_waiting(client) => {
                let client = nth_bit(self.clients_free(), 0).unwrap_or(client);
                Choice::Request { node, operation, argument, client }
            }
            other => match other.message() {
                Some(id) if id.from < self.nodes && id.to < self.nodes => {
                    let reach = usize::from(self.contract.reach());
                    if self.links.position(id).is_some_and(|at| at < reach) {
                        return other;
                    }
                    let first = self.links.waiting(id.from, id.to).find(|(found, _)| found.kind == id.kind);
                    first.map_or(other, |(found, _)| other.with_message(found))
                }
                _ => other,
            },
        }
    }

    /// The position of a link in `deliverable`.
    pub fn link(&self, from: NodeId, to: NodeId) -> usize {
        usize::from(from) * usize::from(self.nodes) + usize::from(to)
    }

    /// How many messages at the front of a link may be delivered next.
    pub fn reach(&self, from: NodeId, to: NodeId) -> u16 {
        self.deliverable[self.link(from, to)].min(self.contract.reach())
    }

    /// Bit set of all nodes.
    pub fn all_nodes(&self) -> u64 {
        u64::MAX >> (64 - u32::from(self.nodes))
    }

    /// The sender and receiver of a link. This is the inverse of [`Enabled::link`].
    pub fn ends(&self, link: usize) -> (NodeId, NodeId) {
        let nodes = usize::from(self.nodes);
        ((link / nodes) as NodeId, (link % nodes) as NodeId)
    }
}
