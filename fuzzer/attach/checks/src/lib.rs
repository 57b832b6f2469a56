//! The replica kit: lenses, checkers and progress for every replicated log, from one small trait.
//!
//! A [`System`] that replicates a log implements [`Replicated`]: what a node knows and keeps, the entries of
//! its log, and what its messages say. [`Replication`] is then its ready-made checker:
//! - it computes all preset lenses ([`LENSES`], [`GRANULARITIES`]);
//! - it checks what the published proofs of such protocols promise ([`PROPERTIES`]), which fails long before
//!   clients notice anything; the setting `without` switches properties off;
//! - it compares state machines and snapshots ([`EARLY_PROPERTIES`]), if [`Replicated::applied_state`] shows them;
//! - after faults stop, it expects progress ([`Replication::recovers`]);
//! - it takes in a model that follows ([`Replication::follows`]), clients' histories
//!   ([`Replication::hears`]), and checkers of the adapter's own ([`Replication::with`]).
//!
//! `adapters/examples/raft-register` is a complete target.
//!
//! What lives where: `cluster` holds the state of all nodes, in one form for every target; `log` is the log
//! of one node, for adapters; `safety`, `silence`, `progress` and `lenses` read the cluster; `states` and `answers` read
//! state machines; `kit` joins them to the world;
//! `parts` adds an adapter's model and checkers; `target` makes the target.
//!
//! Code that is generic in the system compiles once per target. So it only reads the system, and leaves the
//! rest to functions without a type parameter.

mod answers;
mod applied;
mod cluster;
mod intent;
mod kit;
mod lenses;
mod log;
mod parts;
mod progress;
pub mod raft;
mod safety;
mod silence;
mod states;
mod target;
#[cfg(test)]
mod tests;
mod whole;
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
pub use whole::GRANULARITIES;

use misrule_world::{Call, Duty, System};

/// A system that replicates a log. Entries count from 1. Ballots are terms here, and what is decided is
/// committed.
pub trait Replicated: System {
    /// What a node knows and keeps. Whether it runs is filled in by the kit.
    fn replica(&self, view: &Self::View) -> Replica;

    /// The entry at an index of the log in memory, which is no longer than [`Replica::length`]; `None` where
    /// a snapshot stands for it.
    fn entry(&self, view: &Self::View, index: u64) -> Option<Entry>;

    /// What a message says.
    fn facts(&self, message: &Self::Message) -> Facts;

    /// The node's state machine. Nodes that have applied the same entries must show the same one, whether they
    /// got there by the log, a snapshot or a restart. Return `None` while it is between two states.
    ///
    /// The kit calls this after each step of the node, so keep the result in the view if hashing is slow.
    fn applied_state(&self, _view: &Self::View) -> Option<Applied> {
        None
    }

    /// The state in the node's latest snapshot, in the same form as [`applied_state`](Self::applied_state). With it, a wrong
    /// snapshot fails when it is stored, and not only once a node loads it.
    fn stored_snapshot(&self, _view: &Self::View) -> Option<Applied> {
        None
    }

    /// Whether the node's client sessions record a call that it has just answered. Return `None` for an
    /// operation that it may acknowledge without applying it, such as a read, or may apply and report as failed.
    fn has_applied(&self, _view: &Self::View, _call: Call, _operation: u8) -> Option<bool> {
        None
    }

    /// A code for the node's timers and buffers, for the lens `detailed`: ticks until a timeout, queue
    /// lengths. Cap every number that can keep growing.
    fn timers_and_buffers(&self, _view: &Self::View) -> u64 {
        0
    }

    /// What each voter owes a client that asks for this operation, once faults have stopped.
    /// [`Duty::Answer`] binds learners too.
    fn duty(&self, _operation: u8) -> Duty {
        Duty::Usual
    }

    /// What an operator's request is to achieve. Once faults have stopped, it must.
    fn intent(&self, _operation: u8, _argument: u32) -> Option<Intent> {
        None
    }
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Entry {
    /// The term of the leader that made it; 0 where entries have none, and only the log has one
    /// ([`Replica::log_term`]).
    pub term: u64,
    /// A hash of all entries up to this one, or of this entry alone where that is what there is; never 0.
    pub hash: u64,
}

/// What a message says, as far as lenses and checkers look at it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// The sender's term; `None` where the message has none.
    pub term: Option<u64>,
    /// The length of the log that it brings or reports.
    pub index: Option<u64>,
    /// Whether nodes send it all the time; lenses do not look at it while it waits.
    pub heartbeat: bool,
    /// What must be on the sender's disk before it sends this.
    pub promise: Promise,
}

/// What a message promises, also over a crash of its sender.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Promise {
    /// Nothing.
    #[default]
    Nothing,
    /// The sender does not go back behind the message's term.
    Term,
    /// Nor does it vote for another node than the receiver in that term.
    Vote,
    /// It has stored the log up to this length.
    Stored(u64),
}
