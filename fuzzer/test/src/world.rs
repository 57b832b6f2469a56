//! The simulated world: the nodes, links, disks and timers of one execution. Nothing happens in it unless a
//! choice says so.
//!
//! An adapter implements [`System`] for the code under test and [`Checker`] for its properties, and combines
//! them with [`target`]. [`cluster`] and [`system`] are shorter ways.
//! The engine steps the result through the trait [`Run`], which hides their types.

// This file has what the manual shows, and the types in the signatures of those items.

pub use misrule_world::{
    About, Actor, ActorView, Actors, Answer, Argument, Batches, Below, Blocked, BootError, Call, CallCounts,
    Change, Checker, Choice, ChoiceKind, ClientEvent, ClockContract, Collateral, Completion, Context,
    Contract, ContractError, Control, CrashState, CrashStates, Direction, DiskError, DiskFile, DiskHandle,
    DiskOperation, DiskOutcome, DiskPreset, DrawName, Duty, Effect, Enabled, FacetId, FaultCount, Fields,
    Followed, Follower, Grid, Hidden, Input, Keep, KeepError, KeepShape, Key, Keyed, KeyedValues, Kinds,
    LastStep, Link, LinkOrder, Links, LiveNodes, MakeModel, Mapping, Media, MessageId, Messages, NO_CLIENT,
    Namespace, NodeId, Numbering, On, Operation, Peer, Recovering, Recovers, Recovery, Repeats, Report, Role,
    Row, Run, Seen, ServerContract, ServerFault, Setting, SettingError, SettingKind, Settings, Setup,
    SetupError, Snapshot, Standing, StorageContract, Survive, SyncFail, System, Tally, Target, TargetBuilder,
    Tear, TearMode, Timers, Totals, TraceStep, Tracker, Transition, Updates, Violation, Vocabulary, Watch,
    When, WriteOrder, bits, cluster, differ, names, outside, set_time, system, target,
};

/// Turns what clients saw into histories, and checks those while an execution runs.
///
/// Each call becomes an operation of the history. Its function is the operation's name in the vocabulary. Its
/// argument is an integer, or for [`Argument::Keyed`] a key with up to two values, where 0 means null. So a
/// target needs no further code if it names its operations as one of the
/// [specifications](crate::history::specifications) does.
///
/// A process of a history has one operation open at most, and an abandoned call stays open forever. So a
/// client that abandons a call continues as a new process.
pub mod histories {
    pub use misrule_world::histories::{Linearizable, Listener, Reads, Repeats, Writes};
}

/// The target's own log lines, collected while a trace is recorded.
pub mod log {
    pub use misrule_world::log::{line, wanted};
}

/// How a specification follows any target: steps as untyped values, and the [`Observer`](observe::Observer)
/// that reads them.
///
/// An adapter needs nothing from here. It may supply [`Datum`](observe::Datum)s itself, with
/// [`System::message_datum`] and [`System::view_datum`], and its nodes may emit [`event`](observe::event)s.
pub mod observe {
    pub use misrule_world::observe::{
        Datum, Event, Name, Observer, SpecCounts, Step, StepKind, Values, event, is_followed, lose_track,
        malformed,
    };
}
