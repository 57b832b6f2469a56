//! Sequence Paxos with ballot leader election.
//!
//! The model follows the Sequence Paxos pseudocode in Ng, Haridi and Carbone, "Omni-Paxos: Breaking the
//! Barriers of Partial Connectivity" (2023), and the authors' `PlusCal` module. The election is abstracted to
//! its outcome ([`Action::Elect`]). [`Rules::paper`] gives that algorithm. [`Rules::crate_0_2`] adds the
//! behavior of the crate omnipaxos 0.2.4, so that the model can follow it step by step.
//!
//! # Variables
//!
//! A node's promise, accepted round, log and decided index are durable. Whether it is up, its role, its phase
//! and its buffered proposals are volatile.
//!
//! A leader also keeps each node's promise (round, length and decided index) and accepted length, and the
//! round and length of the best promise. During the prepare phase, it keeps the entries of that promise that
//! it lacks. These variables are cleared when it stops leading.
//!
//! The crate's rules add sequence numbers and the last `Prepare` that a node answered. A bounded network adds
//! the messages, and counts proposals and faults.
//!
//! # Networks
//!
//! [`Network::Fifo`] is the paper's assumption: links keep order within a session, and both ends learn when a
//! session ends. All invariants hold there.
//!
//! With [`Network::Tracked`], any message may be lost, delayed or duplicated. The protocol is *not* safe
//! there, because an old `AcceptSync` truncates entries that were accepted since. Tests confirm both results.
//!
//! [`Network::Open`] keeps no messages, and serves to follow an implementation. A delivery carries its
//! contents, and the mapping compares [`State::sent`] with the implementation's messages. The model refuses a
//! message that no correct sender could have sent over ordered links, unless you call
//! [`SequencePaxos::over_unordered_links`].
//!
//! # Rules beyond the paper
//!
//! | switch | the crate | without |
//! | --- | --- | --- |
//! | [`decided_in_accept`](Rules::decided_in_accept) | `AcceptSync` and `AcceptDecide` carry the decided index, a new leader adopts the highest of its promises, no index goes beyond the log | only `Decide` does; a late promise is answered with one |
//! | [`sequence_numbers`](Rules::sequence_numbers) | session and counter on what a leader sends; a gap makes the follower recover | links are trusted |
//! | [`resend`](Rules::resend) | [`Action::Resend`] repeats `Prepare`, `Promise` or `PrepareReq` | refused |
//! | [`not_accepted`](Rules::not_accepted) | a message of a lower ballot is answered with `NotAccepted`, one of a higher ballot without `Prepare` with `PrepareReq` | both are dropped |
//! | [`forwarding`](Rules::forwarding) | a follower forwards proposals or keeps them until there is a leader | only a leader takes proposals |
//! | [`same_round_sync`](Rules::same_round_sync) | a follower that accepted in the leader's own round is synchronized from the end of its log | from its decided index |
//! | [`batch`](Rules::batch) | so many entries are collected before they are stored, sent and acknowledged; [`Action::Tick`] flushes fewer | each is stored at once |
//! | [`counted_accepted`](Rules::counted_accepted) | the accepted index is counted beside the log, and after a synchronization beyond the log's end stands above its length; with ordered links there is none | it is the length of the log |
//! | [`guarded_prepare_req`](Rules::guarded_prepare_req) | `PrepareReq` carries the sender's promise; a leader answers if it is not above its own, and forgets the sender's promise | always answered, nothing forgotten |
//!
//! Under either set of rules, a node answers a `Prepare` for its promised ballot only while it recovers. A
//! follower whose promise is late and has the best round is synchronized from the end of its own log or of
//! the best promise's, whichever is shorter. The `PlusCal` module always uses the best promise's length,
//! which leaves a hole if the late log is shorter.
//!
//! # What this model leaves out
//!
//! - The election itself (heartbeats, connectivity, priorities): any own ballot above the promise may be
//!   elected. A ballot is (n, pid); a custom priority between the two is not modeled.
//! - Trimming, snapshots, reconfiguration and stop signs.
//! - Merged messages. The model assumes that outgoing messages are collected after each step, so messages of
//!   different steps are never merged.
//! - Flexible quorums: majorities only.
//! - The moments between two writes of one handler: a crash falls between actions. A restart always finds a
//!   promise on disk, if only the zero ballot that the first start writes. The kit for replicated logs
//!   checks that a crash between two writes keeps the decided entries (`restart-keeps-committed`).
//! - A node that steps down without a `Prepare` ([`Action::Elect`] with another's ballot) forgets the promise
//!   it would send again; the crate has the code but never calls it so.

mod follower;
mod leader;
mod lenses;
mod message;
mod predicates;
mod properties;
mod state;
mod step;
mod traffic;
mod whole;

pub use message::{Ballot, Envelope, LogSync, Message, Sequence};
pub use state::{Leading, NodeState, Phase, Projection, PromiseMeta, Promised, Role, State, role_code};

use crate::presets::Detail;
use crate::{Lens, Model, NodeId, Predicates, Property, Step};
use traffic::Traffic;

/// How messages travel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Network {
    /// Queues between nodes, part of the state; a cut loses what is in flight and both ends notice.
    Fifo,
    /// The set of messages ever sent, part of the state: any may arrive at any time, again and again.
    Tracked,
    /// The state holds no messages, and the model trusts each delivery.
    Open,
}

/// Which rules of the crate are in force. See the module's documentation.
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each a row of the table above")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// `AcceptSync` and `AcceptDecide` carry the decided index.
    pub decided_in_accept: bool,
    /// A leader numbers its messages to each follower.
    pub sequence_numbers: bool,
    /// There is a resend timer.
    pub resend: bool,
    /// Messages of another ballot are answered.
    pub not_accepted: bool,
    /// Followers forward or keep proposals.
    pub forwarding: bool,
    /// A log accepted in the leader's own round is kept whole.
    pub same_round_sync: bool,
    /// `PrepareReq` carries a ballot and resets the promise.
    pub guarded_prepare_req: bool,
    /// The accepted index is a separate counter, which can exceed the length of the log.
    pub counted_accepted: bool,
    /// How many entries are collected before they are stored.
    pub batch: u32,
}

impl Rules {
    /// The paper's rules only.
    pub const fn paper() -> Self {
        Self {
            decided_in_accept: false,
            sequence_numbers: false,
            resend: false,
            not_accepted: false,
            forwarding: false,
            same_round_sync: false,
            guarded_prepare_req: false,
            counted_accepted: false,
            batch: 1,
        }
    }

    /// Everything that omnipaxos 0.2.4 does, with its default of no batching.
    pub const fn crate_0_2() -> Self {
        Self {
            decided_in_accept: true,
            sequence_numbers: true,
            resend: true,
            not_accepted: true,
            forwarding: true,
            same_round_sync: true,
            guarded_prepare_req: true,
            counted_accepted: true,
            batch: 1,
        }
    }
}

/// Limits of an exploration. They do not apply when the model follows an implementation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// The highest ballot number.
    pub ballot_max: u32,
    /// How many entries are proposed.
    pub entries_max: u32,
    /// How many crashes, cuts, reconnections and resends there are in all.
    pub faults_max: u8,
}

/// The model.
#[derive(Clone, Copy, Debug)]
pub struct SequencePaxos {
    nodes: NodeId,
    rules: Rules,
    network: Network,
    bounds: Bounds,
    /// Whether to refuse messages that no correct sender could have sent over ordered links. A bounded
    /// network handles them as the paper says, so that the properties show the consequences.
    strict: bool,
}

impl SequencePaxos {
    /// A model to explore.
    ///
    /// # Panics
    /// When there is no node, or more than 64, or the network is open: such a model is not finite.
    pub fn bounded(nodes: NodeId, rules: Rules, network: Network, bounds: Bounds) -> Self {
        assert!((1..=64).contains(&nodes), "a cluster has 1 to 64 nodes");
        assert!(network != Network::Open, "an open network has no bounds");
        Self { nodes, rules, network, bounds, strict: false }
    }

    /// A model that follows an implementation.
    ///
    /// # Panics
    /// When there is no node, or more than 64.
    pub fn open(nodes: NodeId, rules: Rules) -> Self {
        assert!((1..=64).contains(&nodes), "a cluster has 1 to 64 nodes");
        let bounds = Bounds { ballot_max: 0, entries_max: 0, faults_max: 0 };
        Self { nodes, rules, network: Network::Open, bounds, strict: true }
    }

    /// The same model, to follow an implementation over links that lose order or repeat messages. The paper
    /// excludes them. Whatever arrives is handled as the rules say, and the properties show the damage.
    #[must_use]
    pub fn over_unordered_links(self) -> Self {
        Self { strict: false, ..self }
    }

    /// The rules in force.
    pub fn rules(&self) -> Rules {
        self.rules
    }
}

/// A transition, named as in omnipaxos or the paper. Nodes are counted from 0.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// The leader election tells `node` that the owner of `ballot` leads.
    Elect {
        /// The node that is notified.
        node: NodeId,
        /// The elected ballot, which must be above the node's promise.
        ballot: Ballot,
    },
    /// A node handles a message. An irrelevant message changes nothing.
    Deliver {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The message, with its contents.
        message: Message,
    },
    /// A client proposes an entry at `node`.
    Append {
        /// The node that receives the proposal.
        node: NodeId,
        /// The entry's id.
        entry: u32,
    },
    /// The resend timer of `node` fires.
    Resend {
        /// The node.
        node: NodeId,
    },
    /// One tick of omnipaxos, whose parts run in the order of the fields. Only mappings use it; the explorer
    /// uses `Elect` and `Resend`.
    Tick {
        /// The node.
        node: NodeId,
        /// The outcome of an election, as in [`Elect`](Self::Elect).
        elected: Option<Ballot>,
        /// Whether the resend timer fires, as in [`Resend`](Self::Resend).
        resend: bool,
        /// Whether the flush timer fires, which stores an incomplete batch.
        flush: bool,
    },
    /// `node` is told that its connection to `peer` was lost and is back.
    Reconnected {
        /// The node that is notified.
        node: NodeId,
        /// The other end of the connection.
        peer: NodeId,
    },
    /// `node` stops and loses its volatile state.
    Crash {
        /// The node.
        node: NodeId,
    },
    /// `node` restarts from its durable state.
    Restart {
        /// The node.
        node: NodeId,
    },
    /// Everything in flight between two nodes is lost, and both reconnect. In a FIFO network only.
    Cut {
        /// One end.
        a: NodeId,
        /// The other.
        b: NodeId,
    },
}

impl Model for SequencePaxos {
    type State = State;
    type Action = Action;

    fn initial(&self, out: &mut Vec<State>) {
        out.push(State::new(self.nodes, Traffic::new(self.network, self.nodes)));
    }

    fn step(&self, state: &mut State, action: &Action) -> Step<State> {
        match self.take(state, action) {
            Ok(()) => Step::Taken,
            Err(refusal) => Step::Refused(refusal),
        }
    }

    fn enabled(&self, state: &State, out: &mut Vec<Action>) {
        self.enumerate(state, out);
    }

    fn properties(&self) -> &'static [Property<Self>] {
        properties::PROPERTIES
    }

    fn predicates(table: Predicates<Self>) -> Predicates<Self> {
        predicates::add(table)
    }

    fn unlisted_lens(name: &str) -> Option<Box<dyn Lens<State>>> {
        Some(Box::new(Detail::named(name)?))
    }

    fn transitions(&self) -> &'static [&'static str] {
        &TRANSITIONS
    }

    fn transition(&self, action: &Action) -> usize {
        const KINDS: usize = Message::KINDS.len();
        match action {
            Action::Deliver { message, .. } => usize::from(message.kind()),
            Action::Append { .. } => KINDS,
            Action::Tick { elected: Some(_), .. } => KINDS + 1,
            Action::Tick { elected: None, .. } => KINDS + 2,
            Action::Reconnected { .. } => KINDS + 3,
            Action::Crash { .. } => KINDS + 4,
            Action::Restart { .. } => KINDS + 5,
            Action::Elect { .. } | Action::Resend { .. } | Action::Cut { .. } => TRANSITIONS.len(),
        }
    }
}

/// Deliveries in the order of [`Message::KINDS`], then an implementation's other actions. `Elect`, `Resend`
/// and `Cut` are omitted, because only the explorer takes them.
const TRANSITIONS: [&str; Message::KINDS.len() + 6] = [
    "Deliver Prepare",
    "Deliver Promise",
    "Deliver AcceptSync",
    "Deliver AcceptDecide",
    "Deliver Accepted",
    "Deliver NotAccepted",
    "Deliver Decide",
    "Deliver PrepareReq",
    "Deliver ProposalForward",
    "Append",
    "Tick with an election",
    "Tick",
    "Reconnected",
    "Crash",
    "Restart",
];

#[cfg(test)]
mod tests {
    use super::{Message, TRANSITIONS};

    #[test]
    fn deliveries_are_named_by_kind() {
        for (kind, name) in Message::KINDS.iter().zip(TRANSITIONS) {
            assert_eq!(name, format!("Deliver {kind}"));
        }
    }
}
