//! The variables of the protocol.

use super::Sequence;
use super::message::{Ballot, Envelope, LogSync, Outbox};
use super::traffic::Traffic;
use crate::Log;
use crate::presets::Delivered;
use crate::{Fields, NodeId};
use std::fmt::Display;
use std::hash::{Hash, Hasher};

/// A node's role in its promised ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Role {
    /// It follows the owner of its promise.
    #[default]
    Follower,
    /// It owns its promise and has been elected in it.
    Leader,
}

/// A node's phase in its promised ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    /// No ballot yet, or down.
    #[default]
    None,
    /// Promises are exchanged.
    Prepare,
    /// Entries are accepted.
    Accept,
    /// Restarted or cut off from the leader: waits for a `Prepare`.
    Recover,
}

/// Role and phase as a number below 8, the same for the model and for a projection of an implementation.
pub fn role_code(role: Role, phase: Phase) -> u8 {
    // Stored coverage corpora name points by this code, so the variants of both enums keep their order.
    4 * role as u8 + phase as u8
}

/// The summary of its sender's log that a promise carries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct PromiseMeta {
    /// The round in which the log was accepted.
    pub accepted_round: Ballot,
    /// The length of the log.
    pub accepted: u32,
    /// The decided index.
    pub decided: u32,
}

/// The status of a node's promise, as the leader knows it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Promised {
    /// The leader has no promise from the node.
    #[default]
    No,
    /// It has promised the leader's ballot.
    Yes(PromiseMeta),
    /// It has promised a higher ballot.
    Higher,
}

impl Display for Promised {
    /// Accepted round, accepted index and decided index of a promise.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::No => f.write_str("-"),
            Self::Yes(meta) => {
                write!(f, "{} accepted {} decided {}", meta.accepted_round, meta.accepted, meta.decided)
            }
            Self::Higher => f.write_str("higher"),
        }
    }
}

/// A leader's variables. They are cleared when it stops leading, so that dead values do not make states
/// differ.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub struct Leading {
    /// Each node's promise.
    pub promises: Vec<Promised>,
    /// Accepted length by node.
    pub accepted: Vec<u32>,
    /// The last number of the accept sequence to each node.
    pub sequences: Vec<Sequence>,
    /// The highest round of the promises seen in the prepare phase.
    pub max_round: Ballot,
    /// The longest log of that round.
    pub max_accepted: u32,
    /// The entries of that log that the leader lacks. Kept until the prepare phase ends.
    pub max_sync: Option<LogSync>,
}
crate::clone_in_place!(Leading { promises, accepted, sequences, max_round, max_accepted, max_sync });

impl Leading {
    pub(super) fn clear(&mut self) {
        self.promises.fill(Promised::No);
        self.accepted.fill(0);
        self.sequences.fill(Sequence::default());
        self.max_round = Ballot::ZERO;
        self.max_accepted = 0;
        self.max_sync = None;
    }
}

/// The variables of one node.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeState {
    /// Whether the node is running.
    pub up: bool,
    /// Durable: the highest ballot it has promised.
    pub promise: Ballot,
    /// Durable: the round in which its log was accepted.
    pub accepted_round: Ballot,
    /// Durable: the length of the decided prefix.
    pub decided: u32,
    /// Durable: the log.
    pub log: Log,
    /// Volatile: the role.
    pub role: Role,
    /// Volatile: the phase.
    pub phase: Phase,
    /// Volatile: the last number seen of the leader's accept sequence; zero outside the accept phase.
    pub sequence: Sequence,
    /// Volatile: the summary of the leader's log from the last `Prepare`, needed to resend the promise. Kept
    /// only in the prepare phase, and only with [`Rules::resend`](super::Rules::resend).
    pub cached: Option<PromiseMeta>,
    /// Volatile: proposals that wait for a leader.
    pub buffered: Vec<u32>,
    /// Volatile: accepted entries that do not make a batch yet.
    pub batch: Vec<u32>,
    /// Volatile: how far the accepted index exceeds the log's length, after a synchronization that starts
    /// past the end of the log. Only with [`Rules::counted_accepted`](super::Rules::counted_accepted).
    pub hole: u32,
    /// Volatile: the leader's variables.
    pub leading: Leading,
}
crate::clone_in_place!(NodeState {
    up,
    promise,
    accepted_round,
    decided,
    log,
    role,
    phase,
    sequence,
    cached,
    buffered,
    batch,
    hole,
    leading
});

impl NodeState {
    /// Whether it is in this role and phase.
    pub fn is(&self, role: Role, phase: Phase) -> bool {
        self.role == role && self.phase == phase
    }

    /// The accepted index: the length of the log, as far as the node knows.
    pub fn accepted(&self) -> u32 {
        self.log.len() + self.hole
    }

    /// Becomes a follower in `phase`, and clears the leader's variables and the old session.
    pub(super) fn follow(&mut self, phase: Phase) {
        if self.role == Role::Leader {
            self.leading.clear();
        }
        self.role = Role::Follower;
        self.phase = phase;
        self.sequence = Sequence::default();
        self.cached = None;
    }
}

/// The observable state of one node of an implementation.
#[derive(Clone, Copy, Debug)]
pub struct Projection<'a> {
    /// Whether the node is running.
    pub up: bool,
    /// The highest ballot it has promised.
    pub promise: Ballot,
    /// The round in which its log was accepted.
    pub accepted_round: Ballot,
    /// The length of the decided prefix.
    pub decided: u32,
    /// The log.
    pub log: &'a [u32],
    /// Its role.
    pub role: Role,
    /// Its phase.
    pub phase: Phase,
}

/// History variables for properties of paths. They are not part of a state's identity, so the explorer sees
/// only their values on the first path to a state.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Marks {
    /// Nodes that have restarted or lost their leader and not yet accepted again.
    pub(super) recovering: u64,
    pub(super) recovered: bool,
    pub(super) truncated: bool,
    /// A node has changed an entry that it had decided.
    pub(super) rewritten: bool,
}

/// The state of the whole cluster. `Eq` and `Hash` cover the nodes, the messages of a bounded network and the
/// budgets. They ignore the outbox, the history variables of goals, and the last delivery.
#[derive(Debug)]
pub struct State {
    pub(super) nodes: Vec<NodeState>,
    pub(super) traffic: Traffic,
    /// Entries proposed so far; counted by bounded networks only.
    pub(super) proposed: u32,
    /// Faults so far; counted by bounded networks only.
    pub(super) faults: u8,
    pub(super) out: Outbox,
    pub(super) marks: Marks,
    pub(super) delivered: Option<Delivered>,
}

impl State {
    pub(super) fn new(nodes: NodeId, traffic: Traffic) -> Self {
        let count = usize::from(nodes);
        let node = NodeState {
            up: true,
            leading: Leading {
                promises: vec![Promised::No; count],
                accepted: vec![0; count],
                sequences: vec![Sequence::default(); count],
                ..Leading::default()
            },
            ..NodeState::default()
        };
        Self {
            nodes: vec![node; count],
            traffic,
            proposed: 0,
            faults: 0,
            out: Outbox::default(),
            marks: Marks::default(),
            delivered: None,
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

    /// Mutable access to a node, for mappings that observe more than a [`Projection`] holds.
    ///
    /// # Panics
    /// When there is no such node.
    pub fn node_mut(&mut self, node: NodeId) -> &mut NodeState {
        &mut self.nodes[usize::from(node)]
    }

    /// The messages that the last action sent, in order. Empty in a clone.
    pub fn sent(&self) -> &[Envelope] {
        self.out.sent()
    }

    /// Overwrites `node` with the implementation's state. Unobservable state (sequence numbers, promises,
    /// buffered proposals) is reset, except that a leader counts its own log as accepted. If you know more,
    /// set it through [`node_mut`](Self::node_mut).
    ///
    /// The result is exact for a node that is down, even one that crashed inside a handler, because a crash
    /// loses all the unobservable state.
    pub fn resync_node(&mut self, node: NodeId, seen: &Projection<'_>) {
        let ours = &mut self.nodes[usize::from(node)];
        ours.up = seen.up;
        ours.promise = seen.promise;
        ours.accepted_round = seen.accepted_round;
        ours.decided = seen.decided;
        ours.log.assign(seen.log);
        ours.role = seen.role;
        ours.phase = seen.phase;
        ours.sequence = Sequence::default();
        ours.cached = None;
        ours.buffered.clear();
        ours.batch.clear();
        ours.hole = 0;
        ours.leading.clear();
        if seen.role == Role::Leader {
            let accepted = ours.log.len();
            ours.leading.accepted[usize::from(node)] = accepted;
            ours.leading.promises[usize::from(node)] = Promised::Yes(PromiseMeta {
                accepted_round: seen.accepted_round,
                accepted,
                decided: seen.decided,
            });
        }
    }
}

impl Clone for State {
    fn clone(&self) -> Self {
        Self {
            nodes: self.nodes.clone(),
            traffic: self.traffic.clone(),
            proposed: self.proposed,
            faults: self.faults,
            out: Outbox::default(),
            marks: self.marks,
            delivered: self.delivered,
        }
    }
    fn clone_from(&mut self, source: &Self) {
        self.nodes.clone_from(&source.nodes);
        self.traffic.clone_from(&source.traffic);
        self.proposed = source.proposed;
        self.faults = source.faults;
        self.out.clear();
        self.marks = source.marks;
        self.delivered = source.delivered;
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.nodes == other.nodes
            && self.traffic == other.traffic
            && (self.proposed, self.faults) == (other.proposed, other.faults)
            // An invariant reads this mark, so an explorer must not merge states that differ in it.
            && self.marks.rewritten == other.marks.rewritten
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.nodes.hash(state);
        self.traffic.hash(state);
        state.write_u32(self.proposed);
        state.write_u8(self.faults);
    }
}

/// A list of entries, cut to its end if it is long. A trace shows the fields after every step, so their size
/// must not grow with the log.
struct Tail<'a>(&'a [u32]);

impl Display for Tail<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        const SHOWN: usize = 12;
        match self.0.len().saturating_sub(SHOWN) {
            0 => write!(f, "{:?}", self.0),
            hidden => write!(f, "{hidden} entries, then {:?}", &self.0[hidden..]),
        }
    }
}

impl Fields for State {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for (index, node) in self.nodes.iter().enumerate() {
            let mut field = |name: &str, value: &dyn Display| visit(&format!("{}.{name}", index + 1), value);
            field("up", &node.up);
            field("role", &format_args!("{:?}", node.role));
            field("phase", &format_args!("{:?}", node.phase));
            field("promise", &node.promise);
            field("accepted_round", &node.accepted_round);
            field("decided", &node.decided);
            field("log", &Tail(node.log.entries()));
            field("buffered", &Tail(&node.buffered));
            if !node.batch.is_empty() {
                field("batch", &format_args!("{:?}", node.batch));
            }
            field("sequence", &format_args!("{}/{}", node.sequence.session, node.sequence.counter));
            if node.role == Role::Leader {
                for (from, promised) in node.leading.promises.iter().enumerate() {
                    field(&format!("promise_of.{}", from + 1), promised);
                }
                field("accepted", &format_args!("{:?}", node.leading.accepted));
            }
        }
        let mut index = 0;
        self.traffic.each(&mut |envelope| {
            visit(&format!("message.{index}"), &format_args!("{envelope:?}"));
            index += 1;
        });
    }
}
