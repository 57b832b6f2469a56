//! The simulated world: the nodes, links, disks and timers of one execution. Nothing happens in it unless a
//! choice says so. This crate has all that an adapter needs, and it does no fuzzing and no I/O.
//!
//! An adapter implements [`System`] for the code under test and [`Checker`] for its properties, and combines
//! them with [`target`]. [`cluster`] and [`system`] are shorter ways.
//! The engine steps the result through the trait [`Run`], which hides their types.

mod adapter;
mod builder;
mod checker;
mod former;
mod liveness;
mod processes;
mod report;
#[doc(hidden)]
pub mod scenario;
mod schedule;
mod simulation;
mod state;
mod support;
mod target;

pub use adapter::observe;
pub use checker::histories;
#[doc(hidden)]
pub use processes::function_coverage;
#[doc(hidden)]
pub use processes::inspect;
#[doc(hidden)]
pub use processes::programs;
pub use report::log;
#[doc(hidden)]
pub use report::machine;
#[doc(hidden)]
pub use schedule::choice::failpoint;
#[doc(hidden)]
pub use schedule::contract::renamed;
pub use schedule::text;
#[doc(hidden)]
pub use support::cancel;
#[doc(hidden)]
pub use target::goals;

pub use adapter::context::Context;
pub use adapter::live_nodes::LiveNodes;
#[doc(hidden)]
pub use adapter::locals::Locals;
#[doc(hidden)]
pub use adapter::observe::unsupported;
#[doc(hidden)]
pub use adapter::settings::TOKIO_RULES;
pub use adapter::settings::{Setting, SettingError, SettingKind, Settings};
pub use adapter::setup::{Setup, SetupError};
pub use adapter::system::{BootError, Input, System};
#[doc(hidden)]
pub use builder::assert_word;
pub use builder::{
    Actor, ActorView, Actors, Hidden, Kinds, TargetBuilder, Timers, Transition, Updates, cluster, system,
};
#[doc(hidden)]
pub use builder::{BuiltIn, debug_kind, operations_for, request_of, tagged_datum, visit_debug};
pub use checker::follow::{CRASH_POINT, Followed, Follower, Mapping, differ};
#[doc(hidden)]
pub use checker::quantity::quantity_level;
pub use checker::{Checker, Seen};
#[doc(hidden)]
pub use former::*;
#[doc(hidden)]
pub use liveness::eventually::EVENTUALLY;
pub use liveness::{Direction, Duty, Recovering, Recovers, Recovery, Standing};
pub use misrule_interpose::{outside, set_time, with_any_entropy};
pub use misrule_models::predicates::Tracker;
pub use misrule_models::{FacetId, Fields, Key, NodeId};
#[doc(hidden)]
pub use processes::counts::{DatagramFaults, ExtraCounts, Requests, ServerCounts, Traffic};
pub use report::tally::{Repeats, Tally};
pub use report::{Change, Effect, Report, TraceStep, Violation, Watch};
pub use schedule::choice::core::{CORE_NODES_MAX, Core, whole_core};
#[doc(hidden)]
pub use schedule::choice::decoded::Decoded;
#[doc(hidden)]
pub use schedule::choice::draw_value::with_names;
pub use schedule::choice::keep::{Keep, KeepError, KeepShape};
pub use schedule::choice::outcome::{DiskEvents, DiskOutcome};
#[doc(hidden)]
pub use schedule::choice::server_fault::{InjectedFault, ServerFault};
pub use schedule::choice::{Choice, ChoiceKind, MessageId, NO_CLIENT, On, Role, Row, When};
pub use schedule::contract::storage::{
    Collateral, Completion, DiskPreset, Grid, Media, Namespace, PAGE, SECTOR, StorageContract, Survive,
    SyncFail, Tear, TearMode, WriteOrder,
};
pub use schedule::contract::{ClockContract, Contract, ContractError, LinkOrder};
pub use schedule::file::{
    Comment, CommentPlace, Expectation, Header, STEPS_MAX, Schedule, ScheduleFile, Tail,
};
pub use schedule::profile::{FaultKind, FaultProfile, FaultWeights};
#[doc(hidden)]
pub use schedule::vocabulary::numbering::Numbering;
#[doc(hidden)]
pub use schedule::vocabulary::shape::Shape;
pub use schedule::vocabulary::shape::{Below, Peer};
pub use schedule::vocabulary::{
    Argument, DrawName, Keyed, KeyedValues, Operation, TIMERS_MAX, Vocabulary, did_you_mean, nearest,
};
pub use simulation::run::{About, FaultCount, Run, Snapshot};
pub use simulation::trace::TraceHash;
pub use simulation::world::World;
#[doc(hidden)]
pub use state::capabilities::{AnyTactics, Capabilities};
pub use state::clients::{Answer, CLIENTS_MAX, Call, CallCounts, ClientEvent};
#[doc(hidden)]
pub use state::disk::DiskImage;
pub use state::disk::{
    CrashState, CrashStates, DISK_BYTES_MAX, DiskError, DiskFile, DiskHandle, DiskOperation, OPERATIONS_MAX,
};
#[doc(hidden)]
pub use state::disk::{FileAttributes, FileContent, StoredFile};
pub use state::enabled::{Enabled, Totals};
pub use state::hosts::Hosts;
pub use state::last_step::LastStep;
pub use state::links::{Blocked, Link, Links, Messages};
#[doc(hidden)]
pub use state::servers::Cluster;
pub use state::servers::roles::{Exclusions, NodeFault};
#[doc(hidden)]
pub use state::timing::{Standstill, Timing};
pub use support::bit_set::{bits, nth_bit};
pub use support::budget::SENDS_MAX;
#[doc(hidden)]
pub use support::names::kept;
pub use support::panics::caught_panic;
#[doc(hidden)]
pub use support::panics::{ABORTS_AFTER, first_caught_panic, has_caught_panic};
pub use support::rng::{Rng, mix};
pub use target::batches::Batches;
pub use target::{Control, MakeModel, Target, target};
