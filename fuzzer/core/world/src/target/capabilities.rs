//! The properties of a target that the search, the supervisor and the reports adapt to.

/// How a target runs its nodes. For misrule's other crates; it may change in any release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub struct Capabilities {
    /// The target starts child processes, and its text settings hold their commands.
    pub starts_programs: bool,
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
    /// A timer step lets time pass for all nodes. The timers and draws are those of
    /// [`Cluster`](crate::Cluster).
    pub has_cluster_timers: bool,
    /// Users write the requests as settings. An operation that never succeeds is then a mistake in the
    /// setup, and the campaign is inconclusive.
    pub has_configured_requests: bool,
    /// Nodes may use random numbers that no choice can change, so executions need different seeds.
    pub has_own_randomness: bool,
}

impl Capabilities {
    /// The capabilities of nodes that are Rust values in this process.
    pub const IN_PROCESS: Self = Self {
        starts_programs: false,
        inert_settings: &[],
        replays_exactly: true,
        has_snapshots: true,
        is_slow: false,
        announces_goals: false,
        has_cluster_timers: false,
        has_configured_requests: false,
        has_own_randomness: false,
    };

    /// The capabilities that [`Target::processes`](crate::Target::processes) implies.
    pub const PROCESSES: Self = Self {
        starts_programs: true,
        replays_exactly: false,
        has_snapshots: false,
        is_slow: true,
        announces_goals: true,
        has_own_randomness: true,
        ..Self::IN_PROCESS
    };
}
