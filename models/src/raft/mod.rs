//! Raft, after Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm* (extended version,
//! 2014), Figure 2, with the history variables of Ongaro's TLA+ specification (his thesis, Appendix B).
//!
//! The model keeps memory and disk apart. An action changes memory, [`Action::Persist`] writes it to disk,
//! and only then do votes and responses leave. A leader's messages leave at once (thesis, section 10.2.1),
//! but its own log counts toward a commit only as far as it is on disk. A crash keeps the disk. An entry is a
//! term and a number.
//!
//! # Networks
//!
//! [`Raft::new`] makes a model to explore. Its network is *bounded*: every message ever sent may arrive at
//! any time, any number of times, so loss, reordering and duplication need no action. Responses leave by
//! themselves after `Persist`.
//!
//! [`Raft::open`] makes a model that validates an implementation's trace. Its network is *open*: it keeps no
//! messages and trusts each delivery. Each message that the implementation sends is an [`Action::Send`],
//! which the model refuses if the protocol forbids it now. The implementation decides when a leader sends and
//! how much, so the model needs no flow control. A message that the implementation handles only in part is
//! [`Action::Hear`]; one that it drops needs no action. The `mapping` modules of the adapters `raft` and
//! `openraft` say how their steps become actions.
//!
//! # Rules beyond Figure 2
//!
//! [`Rules::paper`] has none of these switches. [`Rules::crate_0_7`] and [`Rules::openraft_0_9`] describe
//! those crates.
//!
//! | switch | on | off |
//! | --- | --- | --- |
//! | [`empty_entry`](Rules::empty_entry) | a new leader appends an entry of value 0 (thesis, section 6.4) | it appends nothing |
//! | [`batch`](Rules::batch) | an `Append` carries up to this many entries | one |
//! | [`heartbeats`](Rules::heartbeats) | an idle leader sends `Heartbeat` with the commit index, capped at what the follower has | it sends an empty `Append` |
//! | [`hints`](Rules::hints) | the rejection of an `Append` says where to retry (section 5.3) | the leader goes back by one |
//! | [`pre_vote`](Rules::pre_vote) | a node asks whether it would win before it starts a term (thesis, section 9.6) | it does not |
//! | [`late_pre_votes`](Rules::late_pre_votes) | a pre-vote for a term that has since begun counts for the next one; this is safe | it does not count |
//! | [`check_quorum`](Rules::check_quorum) | a leader may step down (thesis, section 6.2) | it leads until it sees a newer term |
//! | [`transfer`](Rules::transfer) | a leader may hand over to a node that has its whole log (thesis, section 3.10) | it may not |
//! | [`snapshots`](Rules::snapshots) | a leader may send a snapshot of committed entries (section 7) | it sends only entries |
//! | [`learns_commit`](Rules::learns_commit) | any message may tell a node which of its entries are committed | only its leader's |
//! | [`owned_terms`](Rules::owned_terms) | each term belongs to one node, which starts only its own terms | a node starts the next term |
//! | [`cuts_refused`](Rules::cuts_refused) | a node that rejects an `Append` truncates its log at the conflict | it waits for new entries |
//! | [`leads_again`](Rules::leads_again) | a leader still leads after a restart, in the same term | it restarts as a follower |
//! | [`commit_kept`](Rules::commit_kept) | the commit index is on disk, where it may lag | it restarts at 0 |
//! | [`commit_unsynced`](Rules::commit_unsynced) | a node may restart with any earlier commit index | at least that of the last sync |
//! | [`membership`](Rules::membership) | changes of one voter (thesis, section 4.1), or also joint ones (paper, section 6) | all nodes always vote |
//! | [`whole_configurations`](Rules::whole_configurations) | an entry holds the whole configuration, which shares a set of voters with the previous one | it holds the change |
//! | [`applied_configuration`](Rules::applied_configuration) | a node uses the last configuration that it applied ([`Action::Reconfigure`]) | the last one in its log |
//! | [`reads`](Rules::reads) | reads bypass the log, confirmed by a quorum (thesis, section 6.4) or a lease (6.4.1) | there are no reads |
//! | [`late_flush`](Rules::late_flush) | in an open network, a node continues while messages wait for its disk; the model checks each when it is created | the disk backs a message in the step that sends it |
//!
//! # Membership changes
//!
//! A change is a log entry that makes nodes voters or learners, or removes them. A change that the current
//! configuration forbids, such as removing the last voter, has no effect. Any node may grant a vote; the
//! candidate counts a majority of its own configuration. A leader ignores responses from non-members, and
//! forgets what it knew of a node when it adds it. Exploration only adds and removes voters.
//!
//! Three rules make changes safe, and `membership/tests.rs` shows what breaks without each:
//! [`Rules::one_change`], [`Rules::both_majorities`] and [`Rules::change_in_own_term`]. The crate `raft` does
//! without the last because it uses applied configurations, and `openraft` because each change needs a
//! majority of the previous configuration.
//!
//! # Properties
//!
//! Always:
//!
//! - election safety, leader append-only, log matching, leader completeness and state machine safety (Figure
//!   3);
//! - a committed entry is on the disks of a majority of the configuration that committed it;
//! - a node's term and vote never fall behind what others have heard from it;
//! - with `reads`, a confirmed read sees every entry that any node had committed when the leader accepted the
//!   read.
//!
//! Sometimes: a leader is elected, an entry is committed, a conflicting suffix is truncated, a node recovers
//! its vote from disk, the configuration changes, a read is confirmed.
//!
//! The only voter of a group in the crate `raft` leads before its vote is on disk. That is unsafe, and the
//! model refuses it.
//!
//! # How the model is tested
//!
//! `models/tests/it/raft_naive/` is a second version for Stateright, written from the paper and the thesis
//! alone. Both have the same numbers of states and transitions within small bounds, also with reads and
//! single-server changes. Those bounds are too small for a conflicting suffix, so a scripted test covers
//! Figure 8. The other switches have no independent count.
//!
//! # What this model leaves out
//!
//! - Clocks. A leader may step down, trust its lease or ignore a vote request at any time.
//! - The applied index, except for configuration changes. A read ends when it is confirmed, not when it is
//!   answered.
//! - Compaction. The model keeps whole logs, and a snapshot stands for the committed entries.
//! - Stopping removed nodes, and catching up new ones before they vote (thesis, section 4.2).
//! - Pipelining in a bounded network, where a leader sends from the position of the last response.
//! - Crashes in the middle of an action.
//! - State machines and client sessions.
//!
//! The kit for replicated logs checks applied state, the content of snapshots, sessions, and the log after a
//! crash inside a step, on the implementation: see `misrule::checks::EARLY_PROPERTIES`.

mod configuration;
mod deliver;
mod enumerate;
mod lenses;
mod membership;
mod message;
mod owned;
mod predicates;
mod project;
mod properties;
mod reads;
mod rules;
mod send;
mod state;
mod step;
mod whole;

pub use configuration::{Change, ChangeKind, Configuration};
pub use message::{Envelope, LogEntry, Message};
pub use owned::owned_term;
pub use project::{Projection, Volatile};
pub use rules::{Bounds, Membership, Reads, Rules};
pub use state::{Disk, NodeState, Read, Role, State};

use crate::presets::Detail;
use crate::{Lens, Model, NodeId, Predicates, Property, Refusal, Step};

/// A transition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// The node asks whether it would get votes in the next term.
    PreVote {
        /// The node.
        node: NodeId,
    },
    /// The node starts an election in the next term, after a timeout or a successful pre-vote.
    Timeout {
        /// The node.
        node: NodeId,
    },
    /// A candidate with a majority of votes becomes leader, or a restarted leader resumes its term.
    BecomeLeader {
        /// The node.
        node: NodeId,
    },
    /// A leader, or a node that asks for votes, becomes a follower in the same term.
    StepDown {
        /// The node.
        node: NodeId,
    },
    /// A leader appends an entry.
    Propose {
        /// The leader.
        node: NodeId,
        /// The entry's number.
        value: u32,
    },
    /// A leader sends the next entries, or a heartbeat where there are none. In a bounded network.
    Append {
        /// The leader.
        node: NodeId,
        /// The follower.
        peer: NodeId,
    },
    /// A leader sends a heartbeat. Only in a bounded network.
    Heartbeat {
        /// The leader.
        node: NodeId,
        /// The follower.
        peer: NodeId,
    },
    /// A leader asks a node to take over. In a bounded network.
    TimeoutNow {
        /// The leader.
        node: NodeId,
        /// The follower.
        peer: NodeId,
    },
    /// A leader sends a snapshot of all that it has committed. In a bounded network.
    Snapshot {
        /// The leader.
        node: NodeId,
        /// The follower.
        peer: NodeId,
    },
    /// A leader commits the entries that a majority has.
    AdvanceCommit {
        /// The leader.
        node: NodeId,
    },
    /// A node learns by some other means that entries in its log are committed. In an open network, a leader
    /// may also use this action to commit fewer entries than `AdvanceCommit` would.
    LearnCommit {
        /// The node.
        node: NodeId,
        /// The commit index.
        index: u32,
    },
    /// A node applies the configuration changes in its log up to an index. Requires
    /// [`Rules::applied_configuration`].
    Reconfigure {
        /// The node.
        node: NodeId,
        /// The index, which is committed.
        index: u32,
    },
    /// A leader accepts a read, and records its commit index as the read index.
    TakeRead {
        /// The leader.
        node: NodeId,
        /// The read's ID, which must not be 0.
        read: u32,
    },
    /// A leader confirms a read, which may be answered once its index is applied.
    ConfirmRead {
        /// The leader.
        node: NodeId,
        /// The read's ID.
        read: u32,
        /// Its index.
        index: u32,
    },
    /// The node syncs its state to disk, and releases the messages that waited for the sync.
    Persist {
        /// The node.
        node: NodeId,
    },
    /// A node receives and handles a message.
    Deliver(Envelope),
    /// A node receives a message, but learns only the term and the leader from it. Only in an open network.
    Hear(Envelope),
    /// A node sends a message. In an open network.
    Send(Envelope),
    /// A node queues a message until its next sync. Only in an open network.
    Hold(Envelope),
    /// The node stops.
    Crash {
        /// The node.
        node: NodeId,
    },
    /// The node starts from its disk.
    Restart {
        /// The node.
        node: NodeId,
        /// The commit index that it starts with.
        commit: u32,
    },
}

impl Action {
    /// The node that acts.
    fn node(&self) -> NodeId {
        match self {
            Self::Deliver(envelope) | Self::Hear(envelope) => envelope.to,
            Self::Send(envelope) | Self::Hold(envelope) => envelope.from,
            Self::PreVote { node }
            | Self::Timeout { node }
            | Self::BecomeLeader { node }
            | Self::StepDown { node }
            | Self::Propose { node, .. }
            | Self::Append { node, .. }
            | Self::Heartbeat { node, .. }
            | Self::TimeoutNow { node, .. }
            | Self::Snapshot { node, .. }
            | Self::AdvanceCommit { node }
            | Self::LearnCommit { node, .. }
            | Self::Reconfigure { node, .. }
            | Self::TakeRead { node, .. }
            | Self::ConfirmRead { node, .. }
            | Self::Persist { node }
            | Self::Crash { node }
            | Self::Restart { node, .. } => *node,
        }
    }
}

/// The Raft model for a fixed set of nodes. All of them start as voters, unless you call
/// [`with_voters`](Self::with_voters).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Raft {
    nodes: NodeId,
    voters: NodeId,
    rules: Rules,
    /// `None` where the network is open.
    bounds: Option<Bounds>,
}

impl Raft {
    /// The maximum number of nodes.
    pub const NODES_MAX: NodeId = 7;

    /// A cluster of 1 to [`NODES_MAX`](Self::NODES_MAX) nodes, to explore; `None` for other numbers.
    pub fn new(nodes: NodeId, rules: Rules, bounds: Bounds) -> Option<Self> {
        (1..=Self::NODES_MAX).contains(&nodes).then_some(Self {
            nodes,
            voters: nodes,
            rules,
            bounds: Some(bounds),
        })
    }

    /// Like [`new`](Self::new), but for checking an implementation's trace. It always sets
    /// [`Rules::disk_lags`].
    pub fn open(nodes: NodeId, rules: Rules) -> Option<Self> {
        let rules = Rules { disk_lags: true, ..rules };
        (1..=Self::NODES_MAX).contains(&nodes).then_some(Self { nodes, voters: nodes, rules, bounds: None })
    }

    /// Makes only the first `voters` nodes start as voters. The number is capped at the cluster size.
    #[must_use]
    pub fn with_voters(self, voters: NodeId) -> Self {
        Self { voters: voters.min(self.nodes), ..self }
    }

    fn is_open(&self) -> bool {
        self.bounds.is_none()
    }

    /// The index of the first read transition.
    fn reads_offset(&self) -> usize {
        COMMON.len() + usize::from(self.has_changes())
    }

    /// The index of the first pre-vote transition.
    fn pre_votes_offset(&self) -> usize {
        self.reads_offset() + if self.has_reads() { READS.len() } else { 0 }
    }
}

impl Model for Raft {
    type State = State;
    type Action = Action;

    fn initial(&self, out: &mut Vec<State>) {
        out.push(State::new(self.nodes, self.voters));
    }

    fn step(&self, state: &mut State, action: &Action) -> Step<State> {
        match self.take(state, action) {
            Ok(()) => Step::Taken,
            Err(why) => Step::Refused(Refusal(why)),
        }
    }

    fn enabled(&self, state: &State, out: &mut Vec<Action>) {
        self.enumerate(state, out);
    }

    fn properties(&self) -> &'static [Property<Self>] {
        properties::of(self)
    }

    fn predicates(table: Predicates<Self>) -> Predicates<Self> {
        predicates::add(table)
    }

    fn unlisted_lens(name: &str) -> Option<Box<dyn Lens<State>>> {
        Some(Box::new(Detail::named(name)?))
    }

    fn transitions(&self) -> &'static [&'static str] {
        let all: &[_] = match (self.has_changes(), self.has_reads()) {
            (false, false) => &TRANSITIONS,
            (true, false) => &WITH_CHANGES,
            (false, true) => &WITH_READS,
            (true, true) => &WITH_BOTH,
        };
        &all[..all.len() - if self.rules.pre_vote { 0 } else { PRE_VOTES.len() }]
    }

    fn transition(&self, action: &Action) -> usize {
        match action {
            Action::Deliver(envelope) => match envelope.message {
                Message::Vote { .. } => 0,
                Message::VoteReply { .. } => 1,
                Message::Append { .. } => 2,
                Message::AppendReply { .. } => 3,
                Message::Heartbeat { .. } => 4,
                Message::HeartbeatReply { .. } => 5,
                Message::TimeoutNow { .. } => 6,
                Message::Snapshot { .. } => 7,
                Message::Note { .. } => 8,
                Message::PreVote { .. } => self.pre_votes_offset(),
                Message::PreVoteReply { .. } => self.pre_votes_offset() + 1,
            },
            Action::Hear(_) => 9,
            Action::Send(_) | Action::Hold(_) => 10,
            Action::Timeout { .. } => 11,
            Action::BecomeLeader { .. } => 12,
            Action::StepDown { .. } => 13,
            Action::Propose { .. } => 14,
            Action::AdvanceCommit { .. } => 15,
            Action::LearnCommit { .. } => 16,
            Action::Persist { .. } => 17,
            Action::Crash { .. } => 18,
            Action::Restart { .. } => 19,
            Action::Reconfigure { .. } => COMMON.len(),
            Action::TakeRead { .. } => self.reads_offset(),
            Action::ConfirmRead { .. } => self.reads_offset() + 1,
            Action::PreVote { .. } => self.pre_votes_offset() + 2,
            Action::Append { .. }
            | Action::Heartbeat { .. }
            | Action::TimeoutNow { .. }
            | Action::Snapshot { .. } => WITH_BOTH.len(),
        }
    }
}

/// The transitions that are listed under any rules.
const COMMON: [&str; 20] = [
    "Deliver Vote",
    "Deliver VoteReply",
    "Deliver Append",
    "Deliver AppendReply",
    "Deliver Heartbeat",
    "Deliver HeartbeatReply",
    "Deliver TimeoutNow",
    "Deliver Snapshot",
    "Deliver Note",
    "Hear",
    "Send",
    "Timeout",
    "BecomeLeader",
    "StepDown",
    "Propose",
    "AdvanceCommit",
    "LearnCommit",
    "Persist",
    "Crash",
    "Restart",
];

/// The transitions of pre-votes. They come last, so that a model without pre-votes can slice them off.
const PRE_VOTES: [&str; 3] = ["Deliver PreVote", "Deliver PreVoteReply", "PreVote"];

/// The transitions of membership changes.
const CHANGES: [&str; 1] = ["Reconfigure"];
const READS: [&str; 2] = ["TakeRead", "ConfirmRead"];

const TRANSITIONS: [&str; 23] = joined([&COMMON, &[], &[], &PRE_VOTES]);
const WITH_CHANGES: [&str; 24] = joined([&COMMON, &CHANGES, &[], &PRE_VOTES]);
const WITH_READS: [&str; 25] = joined([&COMMON, &[], &READS, &PRE_VOTES]);
const WITH_BOTH: [&str; 26] = joined([&COMMON, &CHANGES, &READS, &PRE_VOTES]);

/// Concatenates four lists that have `N` names in total.
const fn joined<const N: usize>(lists: [&[&'static str]; 4]) -> [&'static str; N] {
    let (mut out, mut at, mut list) = ([""; N], 0, 0);
    while list < lists.len() {
        let mut from = 0;
        while from < lists[list].len() {
            out[at] = lists[list][from];
            at = at + 1;
            from = from + 1;
        }
        list += 1;
    }
    out
}

#[cfg(test)]
mod tests;
