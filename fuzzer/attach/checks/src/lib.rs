//! The replica kit: lenses, checkers and progress for every replicated log, from one small trait.
//!
//! A [`System`] that replicates a log implements [`Replicated`], which describes a node's state, the entries
//! of its log, and its messages. [`Replication`] is then its ready-made checker:
//! - It computes all preset lenses ([`LENSES`], [`GRANULARITIES`]).
//! - It checks the invariants from the published proofs of such protocols ([`PROPERTIES`]). They fail long
//!   before clients notice anything. The setting `without` switches properties off.
//! - It compares state machines and snapshots ([`EARLY_PROPERTIES`]), if you implement
//!   [`Replicated::applied_state`].
//! - It requires progress after faults stop ([`Replication::recovers`]).
//! - It can also run a model ([`Replication::follows`]), a linearizability checker ([`Replication::hears`]),
//!   and your own checkers ([`Replication::with`]).
//!
//! `adapters/examples/raft-register` is a complete target.
//!
//! In the source, `cluster` holds the state of all nodes, in one form for every target, and `log` is the log
//! of one node, for adapters. `safety`, `election_timeout`, `progress` and `lenses` read the cluster, while
//! `states` and `answers` read state machines. `kit` joins them to the world, `parts` adds an adapter's model
//! and checkers, and `target` makes the target.
//!
//! Code that is generic in the system compiles once per target. So it only reads the system, and leaves the
//! rest to functions without a type parameter.

mod answers;
mod applied;
mod cluster;
mod election_timeout;
mod intent;
mod kit;
mod lenses;
mod log;
mod parts;
mod progress;
pub mod raft;
mod safety;
mod states;
mod target;
#[cfg(test)]
mod tests;
mod whole_state;
mod words;

pub use applied::Applied;
pub use cluster::Cluster;
pub use intent::Intent;
pub use kit::Replication;
pub use lenses::LENSES;
pub use log::Log;
pub use misrule_models::presets::{Durable, Members, Replica};
pub use parts::LENSES_AT_MODEL;
pub use safety::PROPERTIES;
pub use states::EARLY_PROPERTIES;
pub use target::replicated;
pub use whole_state::GRANULARITIES;

use misrule_world::{Call, Duty, System};

/// A system that replicates a log. Entries count from 1. The kit uses Raft's words: a Paxos ballot is a
/// *term*, and a decided entry is *committed*.
pub trait Replicated: System {
    /// The node's protocol state, in memory and on disk. The kit fills in [`Replica::up`] itself.
    fn replica(&self, view: &Self::View) -> Replica;

    /// The entry at `index` of the log in memory, or `None` if a snapshot has replaced it. The log ends at
    /// [`Replica::length`].
    fn entry(&self, view: &Self::View, index: u64) -> Option<Entry>;

    /// Describes a message for the kit's lenses and checkers.
    fn facts(&self, message: &Self::Message) -> Facts;

    /// The node's state machine. Nodes that have applied the same entries must show the same one, whether
    /// they got there by the log, a snapshot or a restart. Return `None` while it is between two states.
    ///
    /// The kit calls this after each step of the node, so keep the result in the view if hashing is slow.
    fn applied_state(&self, _view: &Self::View) -> Option<Applied> {
        None
    }

    /// The state in the node's latest snapshot, in the same form as [`applied_state`](Self::applied_state).
    /// With it, a wrong snapshot fails when it is stored, and not only once a node loads it.
    fn stored_snapshot(&self, _view: &Self::View) -> Option<Applied> {
        None
    }

    /// Whether the node's client sessions record a call that it has just answered. Return `None` for an
    /// operation that the node may acknowledge without applying it, such as a read, or that it may apply and
    /// still report as failed.
    fn has_applied(&self, _view: &Self::View, _call: Call, _operation: u8) -> Option<bool> {
        None
    }

    /// A code for the node's timers and buffers, for the lens `detailed`: ticks until a timeout, queue
    /// lengths. Cap every number that can keep growing.
    fn timers_and_buffers(&self, _view: &Self::View) -> u64 {
        0
    }

    /// Whether each voter must answer this operation once faults have stopped. [`Duty::Answer`] applies to
    /// learners too.
    fn duty(&self, _operation: u8) -> Duty {
        Duty::Usual
    }

    /// The intended result of an operator's request. Once faults have stopped, the request must achieve it.
    fn intent(&self, _operation: u8, _argument: u32) -> Option<Intent> {
        None
    }
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Entry {
    /// The term of the leader that created the entry. Use 0 if only the whole log has a term
    /// ([`Replica::log_term`]).
    pub term: u64,
    /// A hash of all entries up to this one or, if that is not available, of this entry alone. It must not be
    /// 0.
    pub hash: u64,
}

/// The parts of a message that lenses and checkers read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// The sender's term, or `None` if the message has none.
    pub term: Option<u64>,
    /// The log length that the message carries or reports.
    pub index: Option<u64>,
    /// Whether nodes send this message periodically. Lenses ignore such a message while it waits on a link.
    pub heartbeat: bool,
    /// The state that must be on the sender's disk before it sends this message.
    pub promise: Promise,
}

/// A guarantee that a message gives, and that must hold even if its sender crashes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Promise {
    /// The message guarantees nothing.
    #[default]
    Nothing,
    /// The sender never returns to a term below the message's term.
    Term,
    /// Like `Term`, and the sender votes for no node but the receiver in that term.
    Vote,
    /// The sender has stored its log up to this length.
    Stored(u64),
}
