//! The simulated world: the nodes, links, disks and timers of one execution. Nothing happens in it unless a
//! choice says so. This crate has all that an adapter needs, and it does no fuzzing and no I/O.
//!
//! An adapter implements [`System`] for the code under test and [`Checker`] for its properties, and combines
//! them with [`target`]. [`cluster`] and [`system`] are shorter ways.
//! The engine steps the result through the trait [`Run`], which hides their types.

mod adapter;
mod builder;
mod checker;
mod liveness;
mod processes;
mod report;
pub mod scenario;
mod schedule;
mod simulation;
mod state;
mod support;
mod target;

pub use adapter::observe;
pub use checker::histories;
pub use processes::function_coverage;
pub use processes::inspect;
pub use processes::programs;
pub use report::log;
pub use report::machine;
pub use schedule::choice::failpoint;
pub use schedule::text;
pub use support::cancel;
pub use target::goals;

pub use adapter::context::Context;
pub use adapter::live_nodes::LiveNodes;
pub use adapter::locals::Locals;
pub use adapter::observe::unsupported;
pub use adapter::settings::{Setting, SettingError, SettingKind, Settings};
pub use adapter::setup::{Setup, SetupError};
pub use adapter::system::{BootError, Input, System};
pub use builder::assert_word;
pub use builder::{
    Actor, ActorView, Actors, Hidden, Kinds, TargetBuilder, Timers, Transition, Updates, cluster, system,
};
pub use builder::{BuiltIn, debug_kind, operations_for, request_of, tagged_datum, visit_debug};
pub use checker::follow::{CRASH_POINT, Followed, Follower, Mapping, differ};
pub use checker::quantity::quantity_level;
pub use checker::{Checker, Seen};
pub use liveness::eventually::EVENTUALLY;
pub use liveness::{Direction, Duty, Recovering, Recovers, Recovery, Standing};
pub use misrule_interpose::{outside, set_time, with_any_entropy};
pub use misrule_models::predicates::Tracker;
pub use misrule_models::{FacetId, Fields, Key, NodeId, clone_in_place};
pub use report::counts::{DatagramFaults, Repeats, Requests, ServerCounts, ServiceCounts, Tally, Traffic};
pub use report::{Change, Effect, Report, TraceStep, Violation, Watch};
pub use schedule::choice::core::{CORE_NODES_MAX, Core, whole_core};
pub use schedule::choice::keep::{Keep, KeepError, KeepShape};
pub use schedule::choice::outcome::{DiskEvents, DiskOutcome};
pub use schedule::choice::server_fault::ServerFault;
pub use schedule::choice::{Choice, ChoiceKind, MessageId, NO_CLIENT, On, Role, Row, When};
pub use schedule::contract::storage::{
    Collateral, Completion, DiskPreset, Grid, Media, Namespace, PAGE, SECTOR, StorageContract, Survive,
    SyncFail, Tear, TearMode, WriteOrder,
};
pub use schedule::contract::{ClockContract, Contract, ContractError, LinkOrder, ServerContract};
pub use schedule::file::{
    Comment, CommentPlace, Expectation, Header, STEPS_MAX, Schedule, ScheduleFile, Tail,
};
pub use schedule::profile::{FaultKind, FaultProfile, FaultWeights};
pub use schedule::vocabulary::numbering::Numbering;
pub use schedule::vocabulary::shape::Shape;
pub use schedule::vocabulary::shape::{Below, Peer};
pub use schedule::vocabulary::{
    Argument, DrawName, Keyed, KeyedValues, Operation, TIMERS_MAX, Vocabulary, did_you_mean, nearest,
};
pub use simulation::run::{About, FaultCount, Run, Snapshot};
pub use simulation::trace::TraceHash;
pub use simulation::world::World;
pub use state::capabilities::{AnyTactics, Capabilities};
pub use state::clients::{Answer, CLIENTS_MAX, Call, CallCounts, ClientEvent};
pub use state::disk::DiskImage;
pub use state::disk::{
    CrashState, CrashStates, DISK_BYTES_MAX, DiskError, DiskFile, DiskHandle, DiskOperation, OPERATIONS_MAX,
};
pub use state::disk::{FileAttributes, FileContent, StoredFile};
pub use state::enabled::{Enabled, Totals};
pub use state::hosts::Hosts;
pub use state::last_step::LastStep;
pub use state::links::{Blocked, Link, Links, Messages};
pub use state::servers::Cluster;
pub use state::servers::roles::{Exclusions, NodeFault};
pub use state::timing::{Standstill, Timing};
pub use support::bit_set::{bits, nth_bit};
pub use support::budget::SENDS_MAX;
pub use support::names::kept;
pub use support::panics::caught_panic;
pub use support::panics::{ABORTS_AFTER, first_caught_panic, has_caught_panic};
pub use support::rng::{Rng, mix};
pub use target::batches::Batches;
pub use target::{Control, MakeModel, Target, target};
