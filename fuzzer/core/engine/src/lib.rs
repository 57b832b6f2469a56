//! The engine: everything that works on one execution, from drawing its choices to replaying, minimizing and
//! explaining it. It knows no protocol and no system, and reads no clock. `misrule_search` decides what runs
//! next.
//!
//! The modules, from the bottom up:
//! - `execution` is the record of an execution; `source` and `fingerprint` identify a violation.
//! - `draw` picks random choices, and a `sampler` arranges them into an execution; `fit` follows the choices
//!   of another build.
//! - `execute` is the loop. `recover` ends an execution with a check of progress, which `haste` may
//!   shorten.
//! - `replay`, `check`, `audit` and `crash_states` execute schedules, each for one purpose. `nearby` executes
//!   variations of one.
//! - `minimize` and `classify` turn a violation into a `failure`, and `explain` says why it happened.
//! - `bugs` decides whether a known bug excuses a failure.
//!
//! Beyond what its world reports in `Enabled`, a target changes any of this only through the trait
//! [`Tactics`]. No module asks what kind of target it has.
//!
//! Two terms recur. A *recovery* is the manual's liveness phase, and the *core* is the set of nodes that run
//! in that phase.

mod audit;
pub mod bugs;
mod capture;
mod check;
mod classify;
mod crash_states;
mod draw;
mod examination;
mod execute;
mod execution;
pub mod explain;
mod failure;
mod fingerprint;
mod fit;
pub mod haste;
mod minimize;
mod nearby;
mod numbers;
mod recover;
mod replay;
pub mod sampler;
mod snapshot_cache;
mod source;
mod target;
mod varied;
mod watch;

pub use audit::{Audit, AuditOptions, AuditRow, audit};
pub use capture::{Capture, TraceRecorder};
pub use check::{Difference, Schedules, check};
pub use classify::{Class, MAY_LAG, classify};
pub use crash_states::{BrokenStates, CrashCounts, CrashOptions, CrashReport, crash_states};
pub use draw::ChoiceGenerator;
pub use draw::clients::draw_argument;
pub use draw::disk::{draw_keep, draw_outcome, draw_power_loss};
pub use examination::Examination;
pub use execute::{Chooser, IfDisabled, Mode, TailChooser, apart, execute, execute_explicit, follow, resume};
pub use execution::{Execution, Participants, Recovered, RecoveryEnd, Unwatched, Watcher};
pub use failure::{Failure, Opened, Profile, Shrunk};
pub use fingerprint::Fingerprint;
pub use fit::{Fitter, Script};
pub use minimize::item::Item;
pub use minimize::{
    Attempt, Attempts, Budget, Minimized, Minimizer, ShouldContinue, minimize, minimize_with,
};
pub use nearby::{Candidate, Fitness, Nearby};
pub use numbers::Numbers;
pub use recover::{missing_recovery, recover};
pub use replay::{Replay, Step, Trace, replay, replay_recorded, replay_watched};
pub use snapshot_cache::{Copier, SnapshotCache};
pub use source::{PROPERTIES, Source};
pub use target::settings_with;
pub use varied::{Axis, Combination, Drawn, Subject, Varied};
pub use watch::{FULL, PLAIN, SPEC};

use misrule_world::scenario;
use misrule_world::{AnyTactics, Capabilities, Choice, Enabled, FaultWeights, NodeId, Rng, Run};
use sampler::{Sampler, Tuning};
use std::any::Any;
use std::panic::RefUnwindSafe;

/// What a way to attach does differently when misrule searches, minimizes and explains: its sampler, its
/// passes of the minimizer, its snapshots and its numbers. The defaults suit all other targets.
///
/// A target puts its implementation into its [`Capabilities`], with [`tactics`].
// It stands in the crate's root, because it names types of the modules that call it.
pub trait Tactics: Send + Sync + RefUnwindSafe {
    /// The lengths and budgets that suit the cost of the target's steps.
    fn numbers(&self) -> &'static Numbers {
        &Numbers::USUAL
    }

    /// How its failures are minimized, classified and explained.
    fn examination(&self) -> Examination {
        Examination::BY_REPLAY
    }

    /// The sampler of a new execution. `None` stands for `rounds`.
    fn sampler(&self, _tuning: &Tuning, _enabled: &Enabled, _rng: &mut Rng) -> Option<Box<dyn Sampler>> {
        None
    }

    /// Whether [`draw`](Self::draw) gives faults that only this kind of target has.
    fn draws_faults(&self) -> bool {
        false
    }

    /// A random choice for the share that the [`ChoiceGenerator`] gives to draws. The tails of stored
    /// schedules depend on how it uses `rng`.
    fn draw(&self, _weights: &FaultWeights, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        Some(draw::draw_value(enabled, rng))
    }

    /// The nodes at which a branch from the last step acts.
    fn participants(&self, enabled: &Enabled) -> Participants {
        Participants::of(enabled.last())
    }

    /// The lens whose keys are places in the target's code, if [a fault can be put](Self::fault_at) there.
    fn lens_of_places(&self) -> Option<&'static str> {
        None
    }

    /// A random fault at the place that the code of such a key names, if one is possible now.
    fn fault_at(&self, _code: u64, _enabled: &Enabled, _rng: &mut Rng) -> Option<Choice> {
        None
    }

    /// A random fault that is an event of a scenario, if it is of a kind that only this target has.
    fn fault_for(
        &self,
        _subject: &scenario::Subject,
        _node: NodeId,
        _: &Enabled,
        _: &mut Rng,
    ) -> Option<Choice> {
        None
    }

    /// A random choice that lets time pass, if the nodes deliver their own messages meanwhile.
    fn wait(&self, _enabled: &Enabled, _rng: &mut Rng) -> Option<Choice> {
        None
    }

    /// Set if a snapshot is a copy of running processes.
    fn copier(&self) -> Option<&'static dyn Copier> {
        None
    }

    /// Whether a crash later in a step of this workload shows each failure of an earlier one that leaves the
    /// same disk.
    fn later_crash_suffices(&self, _workload: &[Choice], _enabled: &Enabled) -> bool {
        false
    }

    /// The first pass of the minimizer, if the nodes are processes. It should gain much in few executions.
    fn delete_large_parts(&self, minimizer: &mut Minimizer<'_>) {
        minimizer.delete_large_parts();
    }

    /// A later pass for processes, once no choice can be deleted. It replaces choices by simpler ones.
    fn simplify(&self, _minimizer: &mut Minimizer<'_>) {}

    /// The minimal schedule, with each choice that stands for many requests replaced by those. `None` if it
    /// has no such choice.
    fn unrolled(&self, _minimizer: &Minimizer<'_>) -> Option<Vec<Choice>> {
        None
    }

    /// The schedule with the next weaker kind of each fault, if one has such a kind. A loss of power also
    /// shows the bugs that need a kill, and a kill those that need any restart.
    fn weakened(&self, _choices: &[Choice]) -> Option<Vec<Choice>> {
        None
    }

    /// The phrase and the node of the fault that a draw or a request stands for, if it does.
    fn hidden_fault(&self, _choice: Choice, _enabled: &Enabled) -> Option<(&'static str, NodeId)> {
        None
    }
}

/// The value for [`Capabilities::tactics`].
pub fn tactics(tactics: &'static &'static dyn Tactics) -> AnyTactics {
    AnyTactics(Some(tactics))
}

/// The tactics of a target with these capabilities.
///
/// # Panics
/// If [`tactics`] did not make the value in them.
#[inline]
pub fn tactics_in(capabilities: &Capabilities) -> &'static dyn Tactics {
    struct Usual;
    impl Tactics for Usual {}

    /// For a target that only calls `Target::processes`, which cannot name any tactics.
    struct Capturing;
    impl Tactics for Capturing {
        fn examination(&self) -> Examination {
            Examination::BY_CAPTURE
        }
    }

    let Some(own) = capabilities.tactics.0 else {
        return if capabilities.starts_programs { &Capturing } else { &Usual };
    };
    *(own as &dyn Any).downcast_ref::<&dyn Tactics>().expect("only `tactics` makes this value")
}

/// The tactics of the target that runs.
#[inline]
pub fn tactics_of(enabled: &Enabled) -> &'static dyn Tactics {
    tactics_in(enabled.capabilities())
}

/// How the failures of the target that runs are examined.
fn examination_of(run: &dyn Run) -> Examination {
    tactics_of(run.enabled()).examination()
}
