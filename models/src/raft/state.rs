//! The variables of the protocol.

use super::configuration::Configuration;
use super::message::{Envelope, LogEntry};
use crate::presets::Delivered;
use crate::{Fields, Log, NodeId};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::hash::{Hash, Hasher};

/// A node's role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Role {
    /// Follows a leader, or waits for one.
    #[default]
    Follower,
    /// Asks for votes.
    Candidate,
    /// Leads.
    Leader,
    /// Asks whether it would get votes.
    PreCandidate,
}

/// The node's durable state.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// The current term.
    pub term: u32,
    /// The node that it voted for in that term.
    pub vote: Option<NodeId>,
    /// The commit index, with [`Rules::commit_kept`](super::Rules::commit_kept).
    pub commit: u32,
    /// The log.
    pub log: Log<LogEntry>,
    /// The last term in which the node led, with [`Rules::leads_again`](super::Rules::leads_again); else 0.
    pub led: u32,
    /// The index of the last applied configuration change, with
    /// [`Rules::applied_configuration`](super::Rules::applied_configuration); else 0.
    pub configured: u32,
}
crate::clone_in_place!(Disk { term, vote, commit, log, led, configured });

/// A read that a leader has taken and not confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Read {
    /// The read's ID, which must not be 0.
    pub number: u32,
    /// The leader's commit index when it accepted the read. The read may be answered once this index is
    /// applied.
    pub index: u32,
    /// Bit set of the nodes that have since confirmed the leader, including the leader itself.
    pub acknowledged: u64,
    /// History: the highest index that any node had committed when the read arrived.
    pub floor: u32,
}

/// One node.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeState {
    /// Whether the node is running.
    pub up: bool,
    /// The node's role.
    pub role: Role,
    /// The current term.
    pub term: u32,
    /// The node that it voted for in that term.
    pub vote: Option<NodeId>,
    /// The log.
    pub log: Log<LogEntry>,
    /// The commit index.
    pub commit: u32,
    /// Bit set of the nodes that have granted this candidate a vote or pre-vote.
    pub votes: u64,
    /// For a leader of a bounded network, the next index to send to each node.
    pub next: Vec<u32>,
    /// For a leader, the index up to which each node's disk is known to match its log.
    pub matched: Vec<u32>,
    /// The node's durable state.
    pub disk: Disk,
    /// In a bounded network, the messages that wait for the next sync.
    pub pending: BTreeSet<Envelope>,
    /// In an open network, the messages that the node has queued until a sync.
    pub held: Vec<Envelope>,
    /// How many messages at the front of `held` have had their sync and may be sent.
    pub freed: usize,
    /// In an open network, the index up to which the log is known to match the current leader's.
    pub verified: u32,
    /// History: the last term and vote that the node announced to others.
    pub told: (u32, Option<NodeId>),
    /// For a leader, the reads that wait, oldest first.
    pub reads: Vec<Read>,
    /// The node's current configuration.
    pub configuration: Configuration,
    /// The index of the last change that it has applied, with
    /// [`Rules::applied_configuration`](super::Rules::applied_configuration); else 0.
    pub configured: u32,
}
crate::clone_in_place!(NodeState {
    up,
    role,
    term,
    vote,
    log,
    commit,
    votes,
    next,
    matched,
    disk,
    pending,
    held,
    freed,
    verified,
    told,
    reads,
    configuration,
    configured
});

impl NodeState {
    fn new(nodes: NodeId, voters: NodeId) -> Self {
        let count = usize::from(nodes);
        let configuration = Configuration::of_voters(voters);
        Self { up: true, next: vec![1; count], matched: vec![0; count], configuration, ..Self::default() }
    }

    /// The length of the log.
    pub fn length(&self) -> u32 {
        self.log.len()
    }

    /// The term of the entry at `index`; 0 for index 0, and `None` past the end of the log.
    pub fn term_at(&self, index: u32) -> Option<u32> {
        let Some(at) = index.checked_sub(1) else { return Some(0) };
        self.log.entries().get(at as usize).map(|entry| entry.term)
    }

    /// Index and term of the last entry.
    pub fn last(&self) -> (u32, u32) {
        (self.length(), self.log.entries().last().map_or(0, |entry| entry.term))
    }

    /// The last index up to `limit` whose entry is of `term` or older.
    pub(super) fn last_not_newer(&self, limit: u32, term: u32) -> u32 {
        let mut open = (0..=limit.min(self.length())).rev();
        open.find(|index| self.term_at(*index).is_some_and(|at| at <= term)).unwrap_or(0)
    }

    /// Whether the node has unsynced state, or messages that wait for a sync. The commit index is ignored,
    /// because it may always lag.
    pub fn waits_for_disk(&self) -> bool {
        let disk = &self.disk;
        !self.pending.is_empty() || disk.term != self.term || disk.vote != self.vote || disk.log != self.log
    }

    /// Whether the disk has this term and, if one is given, this vote.
    pub(super) fn has_on_disk(&self, term: u32, vote: Option<NodeId>) -> bool {
        self.disk.term == term && (vote.is_none() || self.disk.vote == vote)
    }

    /// Becomes a follower, and clears the state of candidates and leaders.
    pub(super) fn follow(&mut self) {
        self.role = Role::Follower;
        self.votes = 0;
        self.next.fill(1);
        self.matched.fill(0);
        self.reads.clear();
    }

    /// Enters a term.
    pub(super) fn enter(&mut self, term: u32, vote: Option<NodeId>) {
        self.follow();
        self.term = term;
        self.vote = vote;
        self.verified = 0;
    }

    /// Drops the messages that wait for a sync.
    pub(super) fn drop_waiting(&mut self) {
        self.pending.clear();
        self.held.clear();
        self.freed = 0;
    }
}

/// The state of the whole cluster. `Eq` and `Hash` ignore the fields that only describe the last action.
#[derive(Debug)]
pub struct State {
    pub(super) nodes: Vec<NodeState>,
    /// Every message ever sent in a bounded network.
    pub(super) messages: BTreeSet<Envelope>,
    pub(super) proposed: u32,
    /// How many reads were taken in a bounded network.
    pub(super) reads: u32,
    pub(super) faults: u8,
    /// History: who was elected in which term, in order.
    pub(super) elected: Vec<(u32, NodeId)>,
    /// History: the committed entries.
    pub(super) committed: Log<LogEntry>,
    /// History: for each committed entry the term of the node that committed it first.
    pub(super) committed_by: Vec<u32>,
    /// History: the configuration that committed the last entry; empty if unknown.
    pub(super) committed_in: Configuration,
    pub(super) marks: Marks,
    /// The last action's delivery, for lenses.
    pub(super) delivered: Option<Delivered>,
    /// In an open network, the pre-vote granted in this step: (voter, candidate, term).
    pub(super) promised: Option<(NodeId, NodeId, u32)>,
    /// In an open network, the heartbeat delivered in this step: (receiver, sender, term, read).
    pub(super) asked_for: Option<(NodeId, NodeId, u32, u32)>,
}
crate::clone_in_place!(State {
    nodes,
    messages,
    proposed,
    reads,
    faults,
    elected,
    committed,
    committed_by,
    committed_in,
    marks,
    delivered,
    promised,
    asked_for
});

/// History variables that record events for the properties.
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Marks {
    /// A term had two leaders.
    pub(super) elected_twice: bool,
    /// A node truncated entries that its leader does not have.
    pub(super) truncated: bool,
    /// A leader lost or replaced an entry of its own.
    pub(super) leader_rewritten: bool,
    /// A node has started from a disk with a vote on it.
    pub(super) recovered: bool,
    /// Two nodes have committed different entries.
    pub(super) disagreed: bool,
    /// The node that was asked last to take over, and its term then.
    pub(super) asked: Option<(NodeId, u32)>,
    /// The node in `asked` was elected.
    pub(super) transferred: bool,
    /// A node has switched to another configuration.
    pub(super) reconfigured: bool,
    /// A read was confirmed.
    pub(super) read: bool,
    /// A confirmed read missed an entry that was committed before the read arrived.
    pub(super) read_stale: bool,
    /// Bit set of nodes that were set from an implementation and have not acted since.
    pub(super) resynced: u8,
}

impl State {
    pub(super) fn new(nodes: NodeId, voters: NodeId) -> Self {
        Self {
            nodes: vec![NodeState::new(nodes, voters); usize::from(nodes)],
            messages: BTreeSet::new(),
            proposed: 0,
            reads: 0,
            faults: 0,
            elected: Vec::new(),
            committed: Log::default(),
            committed_by: Vec::new(),
            committed_in: Configuration::default(),
            marks: Marks::default(),
            delivered: None,
            promised: None,
            asked_for: None,
        }
    }

    /// How many nodes there are.
    pub fn count(&self) -> NodeId {
        self.nodes.len() as NodeId
    }

    /// One node.
    ///
    /// # Panics
    /// When there is no such node.
    pub fn node(&self, node: NodeId) -> &NodeState {
        &self.nodes[usize::from(node)]
    }

    pub(super) fn node_mut(&mut self, node: NodeId) -> &mut NodeState {
        &mut self.nodes[usize::from(node)]
    }

    /// Clears the history variables, which only properties read. State counts are then comparable with those
    /// of a model without such variables.
    pub fn forget_history(&mut self) {
        self.elected.clear();
        self.committed.truncate(0);
        self.committed_by.clear();
        self.committed_in = Configuration::default();
        self.marks = Marks::default();
        for node in &mut self.nodes {
            node.told = (0, None);
            node.reads.iter_mut().for_each(|read| read.floor = 0);
        }
    }

    /// The entries that any node has committed.
    pub fn committed(&self) -> &Log<LogEntry> {
        &self.committed
    }

    /// Every message ever sent in a bounded network.
    pub fn messages(&self) -> impl Iterator<Item = &Envelope> {
        self.messages.iter()
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.nodes == other.nodes
            && self.messages == other.messages
            && (self.proposed, self.reads, self.faults) == (other.proposed, other.reads, other.faults)
            && self.marks == other.marks
            && self.elected == other.elected
            && (&self.committed, &self.committed_by) == (&other.committed, &other.committed_by)
            && self.committed_in == other.committed_in
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.nodes.hash(state);
        self.messages.hash(state);
        (self.proposed, self.reads, self.faults, self.marks).hash(state);
        self.elected.hash(state);
        (&self.committed, &self.committed_by, self.committed_in).hash(state);
    }
}

impl Fields for State {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for (at, node) in self.nodes.iter().enumerate() {
            let name = |field: &str| format!("n{}.{field}", at + 1);
            visit(&name("up"), &node.up);
            visit(&name("role"), &format_args!("{:?}", node.role));
            visit(&name("term"), &node.term);
            visit(&name("vote"), &node.vote.map_or(0, |vote| vote + 1));
            visit(&name("length"), &node.length());
            visit(&name("last_term"), &node.last().1);
            visit(&name("commit"), &node.commit);
            visit(&name("durable_term"), &node.disk.term);
            visit(&name("durable_length"), &node.disk.log.len());
            if node.configuration != Configuration::of_voters(self.count()) {
                visit(&name("configuration"), &node.configuration);
            }
            if node.role == Role::Leader {
                visit(&name("matched"), &format_args!("{:?}", node.matched));
            }
            if !node.reads.is_empty() {
                visit(&name("reads"), &node.reads.len());
            }
        }
        visit("messages", &self.messages.len());
        visit("committed", &self.committed.len());
    }
}
