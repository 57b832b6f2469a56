//! Checks any Raft with fixed members against the [Raft model](misrule_models::raft).
//!
//! The kit knows each node's term, vote, log and commit index already. Translate your messages with [`Raft`],
//! and call [`Replication::follows_raft`]. The model then refuses the first step that Raft forbids, which
//! comes long before a client could see any harm.
//!
//! The model's disks are always synced here, since the kit's properties check durability. For membership
//! changes, write a [`Mapping`](misrule_world::Mapping).
//!
//! # What the model assumes of your code
//!
//! - A node handles a message in the step that delivers it. It may ignore entries or a later term, refuse any
//!   vote, and by default reject any append.
//! - `Replica::vote` is the vote that the node cast. If your code overwrites that with the leader, keep the
//!   cast vote in your adapter.
//! - A follower takes all entries of an append or none, and truncates only where they conflict with its log,
//!   unless you implement [`Raft::truncates_on_rejection`].
//! - A snapshot that matches the follower's log removes no entries.
//! - If a node begins an execution with a snapshot, some node's log ends at that snapshot. Otherwise the
//!   model cannot know its term.
//! - A message matches its sender's state in the step that sends it. Messages of earlier terms are exempt,
//!   and so are vote requests after the step that began the term.
//!
//! With batches, the model also exempts the messages of a leader that has stepped down, and ignores
//! [`Raft::rejects_only_mismatches`] and [`Raft::commits_only_matches`].

mod read_bounds;
mod steps;
#[cfg(test)]
mod tests;

pub use misrule_models::raft::{LogEntry, Message};
pub use read_bounds::ReadFloors;

use crate::{Replicated, Replication};
use misrule_models::raft::{self as model, Rules};
use misrule_world::{Batches, Call, NodeId, Setup, SetupError};

/// An implementation of Raft.
pub trait Raft: Replicated {
    /// Translates a message into the model's form. Return `None` for pre-votes, forwarded requests and all
    /// other messages that change no vote, log or commit index.
    ///
    /// If your replies carry only the follower's last position, use that index as `matched` when its term
    /// equals the message's term. The model ignores `hint`. A heartbeat without a previous index is a
    /// `Heartbeat` with `read: 0`.
    fn message(&self, message: &Self::Message) -> Option<Message>;

    /// A number for the content of the entry at an index, the same as in [`message`](Self::message). By
    /// default, the model sees only the terms of entries. Return 0 for an entry that a snapshot has replaced.
    fn value(&self, _view: &Self::View, _index: u64) -> u32 {
        0
    }

    /// The value of the entry that must be committed before this call gets a result. Use it if all requests
    /// go through the log.
    fn value_of_call(&self, _call: Call) -> Option<u32> {
        None
    }

    /// How many entries the node has applied, if it answers this operation from its own state. It must then
    /// have applied all that was committed when the client first asked. Use it for reads that bypass the log.
    fn applied(&self, _view: &Self::View, _operation: u8) -> Option<u64> {
        None
    }

    /// Whether a follower that rejects an append may remove the entry that conflicts with its `previous`, and
    /// all after it. By default it truncates only when it takes entries.
    fn truncates_on_rejection(&self) -> bool {
        false
    }

    /// Whether a follower never rejects an append of its leader if it has the `previous` entry, in its log or
    /// in its snapshot. By default it may: that is safe, but can keep it from catching up.
    fn rejects_only_mismatches(&self) -> bool {
        false
    }

    /// Whether an append raises a follower's commit index at most to the append's last entry, as in figure 2
    /// of the paper. By default a follower may commit any entry that is committed, even if it cannot know
    /// that.
    fn commits_only_matches(&self) -> bool {
        false
    }

    /// A leader's match index for another node. It must not exceed the index that this node has acknowledged
    /// in this term. So implement this only if the match index rises only to the `matched` of an
    /// [`AppendReply`](Message::AppendReply), and not if the leader infers it from a follower's last
    /// position.
    fn match_index(&self, _view: &Self::View, _peer: NodeId) -> Option<u64> {
        None
    }
}

impl<S: Raft> Replication<S> {
    /// Checks the system against the Raft model. Give the target [`LENSES_AT_MODEL`](crate::LENSES_AT_MODEL).
    ///
    /// # Errors
    /// The system has more than seven nodes, or the setup names a lens that does not exist.
    pub fn follows_raft(self, setup: &Setup, system: &S) -> Result<Self, SetupError> {
        // Each of these only allows more, and is safe.
        let rules = Rules {
            check_quorum: true,
            transfer: true,
            snapshots: true,
            learns_commit: true,
            commit_kept: true,
            commit_unsynced: true,
            cuts_refused: system.truncates_on_rejection(),
            ..Rules::paper()
        };
        let too_many = || SetupError(format!("the Raft model has at most {} nodes", model::Raft::NODES_MAX));
        let model = model::Raft::open(system.vocabulary().nodes, rules).ok_or_else(too_many)?;
        // Raft assumes that a disk keeps what was synced.
        let disk = setup.contract.disk;
        let judges = !disk.lies && disk.media.outcomes().next().is_none();
        self.follows(setup, model, steps::Steps::new(judges, Batches::are_on(&setup.settings)))
    }
}
