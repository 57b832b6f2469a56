#![doc = include_str!("first_page.md")]
//!
//! # This crate and `misrule`
//!
//! This is the crate `misrule` without its command line, so it builds faster. Rename it, and your code works
//! with either:
//!
//! ```toml
//! [dev-dependencies]
//! misrule = { package = "misrule-test", path = "../misrule/fuzzer/test" }
//! ```
//!
//! The feature `tla` adds TLA+ specifications: [`Campaign::spec`].
#![expect(clippy::test_attr_in_doctest, reason = "tests/it/election.rs runs the example")]

pub mod exit;
mod passes;
pub mod world;

// These three crates are written for users, so all of each is public.
pub use misrule_checks as checks;
pub use misrule_history as history;
pub use misrule_models as models;

pub use misrule_campaign::{Campaign, CampaignFailure, CampaignResult};
pub use misrule_goals::{always, goals_for, sometimes};
pub use misrule_models::{
    AsNodes, Event, Fields, Key, KeyWriter, Kind, Lens, LensSet, LogRelation, Model, ModelLens, NodeId,
    NodeSet, Predicates, Property, Refusal, Replica, Replicas, StableHasher, Step, fields, presets, relation,
    stable_hash,
};
pub use misrule_search::{Conformance, RecoveryWhen, SnapshotUse};
pub use misrule_world::{
    Actor, ActorView, Actors, Answer, Argument, Batches, Below, BootError, Call, Checker, Choice, ChoiceKind,
    ClientEvent, Context, Contract, Control, DiskError, DiskFile, DiskHandle, DiskOperation, DiskOutcome,
    DrawName, Duty, Follower, Hidden, Input, Keep, Keyed, KeyedValues, Kinds, LiveNodes, Mapping, MessageId,
    Messages, Operation, Peer, Recovering, Recovers, Recovery, Report, Run, Seen, Setting, Settings, Setup,
    SetupError, System, Tally, Target, TargetBuilder, Timers, Transition, Updates, Violation, Vocabulary,
    Watch, cluster, differ, names, system, target,
};
pub use passes::assert_passes;
#[doc(inline)]
pub use world::log;
