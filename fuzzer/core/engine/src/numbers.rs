//! The numbers that depend on what a target's steps cost.

/// The lengths and budgets of one kind of target. A field that is an `Option` replaces a rule of the search.
#[derive(Clone, Copy, Debug)]
pub struct Numbers {
    /// How many steps a branch runs past the step that it aims at. Each entry has the same chance.
    pub branch_lengths: Option<&'static [u32]>,
    /// A branch that starts before that step goes back by a number of at most this many bits.
    pub rewind_bits: u32,
    /// The steps between two actions of a branch are a number of at most this many bits.
    pub action_gap_bits: u32,
    /// How many steps each branch takes from its turn, whatever it has cost.
    pub branch_charge: Option<u32>,
    /// Whether the default strategy spends half of its time on branches from the start. Otherwise their share
    /// grows with the campaign.
    pub is_guided_at_once: bool,
    /// After how many steps without progress a short branch of a climb ends. Each entry has the same chance.
    pub try_steps: [u32; 4],
    /// Whether the search climbs from new coverage points and levels. It always climbs a scenario.
    pub climbs_from_points: bool,
    /// The most executions of a task, if the target is slow.
    pub task_executions_max: u64,
    /// The most steps of a task, likewise.
    pub task_steps_max: u64,
    /// The [work](misrule_world::Enabled::work) after which a task ends.
    pub task_work_max: u64,
    /// Whether each generation has only one task more than the one before. A task sees the finds of others
    /// two generations later, so long tasks should not all start without any.
    pub adds_shards_slowly: bool,
    /// After this many steps, a campaign reports the goals that it has not reached.
    pub steps_to_reach_goals: u64,
    /// The default number of executions of `misrule check`.
    pub check_executions: u64,
    /// The default number of steps in each of them.
    pub check_steps: u32,
    /// From a schedule of processes with at most this many steps, the minimizer deletes no large chunks.
    pub short_schedule: usize,
}

impl Numbers {
    /// For targets whose steps take at most a millisecond or so.
    pub const USUAL: Self = Self {
        branch_lengths: None,
        rewind_bits: 7,
        action_gap_bits: 6,
        branch_charge: None,
        is_guided_at_once: false,
        try_steps: [2, 3, 4, 6],
        climbs_from_points: true,
        task_executions_max: 100,
        task_steps_max: 20_000,
        task_work_max: u64::MAX,
        adds_shards_slowly: false,
        steps_to_reach_goals: 1_000_000,
        check_executions: 100,
        check_steps: 1_000,
        short_schedule: 0,
    };
}
