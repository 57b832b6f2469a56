//! The simulated world: the nodes, links, disks and timers of one execution. Nothing happens in it unless a
//! choice says so.
//!
//! An adapter implements [`System`] for the code under test and [`Checker`] for its properties, and combines
//! them with [`target`]. [`cluster`] and [`system`] are shorter ways.
//! The engine steps the result through the trait [`Run`], which hides their types.

// A name in this file must work in every later release. So there is no glob, and `misrule-world` can share
// other items with our own crates.

pub use misrule_world::{
    About, Actor, ActorView, Actors, Answer, Argument, Batches, Below, Blocked, BootError, CLIENTS_MAX,
    CORE_NODES_MAX, CRASH_POINT, Call, CallCounts, Change, Checker, Choice, ChoiceKind, ClientEvent,
    ClockContract, Collateral, Comment, CommentPlace, Completion, Context, Contract, ContractError, Control,
    Core, CrashState, CrashStates, DISK_BYTES_MAX, Direction, DiskError, DiskFile, DiskHandle, DiskOperation,
    DiskOutcome, DiskPreset, DrawName, Duty, Effect, Enabled, Expectation, FacetId, FaultCount, FaultKind,
    FaultProfile, FaultWeights, Fields, Followed, Follower, Grid, Header, Hidden, Input, Keep, KeepError,
    KeepShape, Key, Keyed, KeyedValues, Kinds, LastStep, Link, LinkOrder, Links, LiveNodes, MakeModel,
    Mapping, Media, MessageId, Messages, NO_CLIENT, Namespace, NodeId, OPERATIONS_MAX, On, Operation, PAGE,
    Peer, Recovering, Recovers, Recovery, Repeats, Report, Rng, Role, Row, Run, SECTOR, SENDS_MAX, STEPS_MAX,
    Schedule, ScheduleFile, Seen, Setting, SettingError, SettingKind, Settings, Setup, SetupError, Snapshot,
    Standing, StorageContract, Survive, SyncFail, System, TIMERS_MAX, Tail, Tally, Target, TargetBuilder,
    Tear, TearMode, Timers, Totals, TraceHash, TraceStep, Tracker, Transition, Updates, Violation,
    Vocabulary, Watch, When, World, WriteOrder, bits, caught_panic, clone_in_place, cluster, differ, mix,
    names, nearest, nth_bit, outside, set_time, system, target, whole_core, with_any_entropy,
};

// Names of earlier releases.
#[doc(hidden)]
#[expect(deprecated, reason = "its users get the note")]
pub use misrule_world::Slot;
#[doc(hidden)]
pub use misrule_world::{Failure, Judge, Menu, NO_SESSION, SESSIONS_MAX};

// No adapter needs these, but they were released without a warning that they may change.
#[doc(hidden)]
pub use misrule_world::{
    Cluster, EVENTUALLY, FileAttributes, FileContent, Locals, Numbering, Requests, Standstill, StoredFile,
    TOKIO_RULES, Timing, Traffic, kept, unsupported,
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
    pub use misrule_world::histories::{
        CONFIGURATIONS_MAX, Linearizable, Listener, Reads, Repeats, Writes, history,
    };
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
    #[doc(hidden)]
    pub use misrule_world::observe::unsupported;
    pub use misrule_world::observe::{
        Datum, ERROR, EVALUATES, Event, INVARIANT, Name, Observer, REFUSAL, SPECIFICATION, SpecCounts, Step,
        StepKind, Values, at_spec, error, error_of, event, has_spec_lens, is_followed, kept, lose_track,
        malformed, spec_lens_name,
    };
}

/// The text form of schedules. Nothing here touches files.
///
/// The words of choices depend on the target and its settings, so text is read in two stages:
/// [`parse_header`](text::parse_header) needs nothing, its caller opens the target that the header names, and
/// [`parse_body`](text::parse_body) reads the choices with that target's vocabulary.
/// [`parse_written`](text::parse_written) does the same, and also reads the early files of format 1.
pub mod text {
    pub use misrule_world::text::{
        Body, CHOICES_MAX, Dialect, FORMAT, Found, HeaderLines, ParseError, ParseErrorKind, Position,
        SETTINGS_MAX, SpecLines, TEXT_BYTES_MAX, Written, choice_line, parse, parse_body, parse_faults,
        parse_foreign, parse_header, parse_profiles, parse_written, print, print_with_spec, utf8,
    };
}

#[doc(hidden)]
pub mod machine {
    pub use misrule_world::machine::{NoThread, fails, trouble_of};
}

#[doc(hidden)]
pub mod renamed {
    pub use misrule_world::renamed::property;
}
