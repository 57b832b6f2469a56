//! The properties of a target that the world, the search, the supervisor and the reports adapt to.

use crate::schedule::choice::Choice;
use std::any::Any;
use std::fmt;
use std::panic::RefUnwindSafe;

/// How a target runs its nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub struct Capabilities {
    /// The target starts child processes, and its text settings hold their commands.
    pub starts_programs: bool,
    /// The nodes run on misrule's kernel or under its tracer, so a fix there can change their traces.
    pub has_machine: bool,
    /// The text settings that hold no command, so that a schedule from a stranger may set them.
    pub inert_settings: &'static [&'static str],
    /// Every replay of a schedule gives the same trace. Otherwise the search traces each execution, because
    /// a failure may not happen again.
    pub replays_exactly: bool,
    /// The search can return to an earlier state without a replay from the start.
    pub has_snapshots: bool,
    /// An execution may take seconds. Tasks are then short, and minimization has a time limit.
    pub is_slow: bool,
    /// Nodes announce their goals and assertions when they run, so this binary's catalog does not apply.
    pub announces_goals: bool,
    /// Each timer is a *wait*: it lets time pass for all nodes, which run as
    /// [inner choices](crate::System::inner_choice). So one step may have many calls into each node.
    pub has_waits: bool,
    /// The nodes are unmodified servers, which a project describes. Only commands and reports read this. The
    /// engine and the search get what they need from `tactics`.
    pub is_of_servers: bool,
    /// Users write the requests as settings.
    pub has_configured_requests: bool,
    /// Nodes may use random numbers that no choice can change, so executions need different seeds.
    pub has_own_randomness: bool,
    /// The target's own sampler, passes of the minimizer, snapshots and numbers.
    pub tactics: AnyTactics,
}

impl Capabilities {
    /// The capabilities of nodes that are Rust values in this process.
    pub const IN_PROCESS: Self = Self {
        starts_programs: false,
        has_machine: false,
        inert_settings: &[],
        replays_exactly: true,
        has_snapshots: true,
        is_slow: false,
        announces_goals: false,
        has_waits: false,
        is_of_servers: false,
        has_configured_requests: false,
        has_own_randomness: false,
        tactics: AnyTactics(None),
    };

    /// The capabilities that [`Target::processes`](crate::Target::processes) implies.
    pub const PROCESSES: Self = Self {
        starts_programs: true,
        has_machine: true,
        replays_exactly: false,
        has_snapshots: false,
        is_slow: true,
        announces_goals: true,
        has_own_randomness: true,
        ..Self::IN_PROCESS
    };

    /// Whether the choice is a [wait](Self::has_waits).
    #[inline]
    pub fn is_wait(&self, choice: Choice) -> bool {
        self.has_waits && matches!(choice, Choice::Timer { .. })
    }
}

/// An implementation of the engine's trait `Tactics`, or `None` for the usual one. The world cannot name that
/// trait, so it only carries the value from the target to the engine.
#[derive(Clone, Copy)]
pub struct AnyTactics(pub Option<&'static (dyn Any + Send + Sync + RefUnwindSafe)>);

impl fmt::Debug for AnyTactics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}

impl PartialEq for AnyTactics {
    fn eq(&self, other: &Self) -> bool {
        let address = |tactics: &Self| tactics.0.map(|it| std::ptr::from_ref(it).cast::<()>());
        address(self) == address(other)
    }
}

impl Eq for AnyTactics {}
