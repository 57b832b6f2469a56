//! How long the tasks of a strategy are.

/// How a campaign is divided into tasks. They are short at first, because most bugs fall soon, and grow to
/// seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Division {
    /// One task: the strategy keeps all that it learns to itself, or goes through its schedules in one order.
    Whole,
    /// For strategies that learn nothing.
    Long,
    /// For guided strategies. A shard sees the others' finds only two generations later, so these tasks start
    /// short and grow slowly.
    Short,
    /// The same after a first generation of [`WARM_UP`] steps.
    WarmingUp,
}

/// Steps before the default search turns to guidance.
const WARM_UP: u64 = 100_000;
/// The same if its lenses run the model. Guided steps then cost several plain ones, and pay off later.
const WARM_UP_WITH_MODEL: u64 = 500_000;
/// Generations after which short tasks double.
const DOUBLES_EVERY: u32 = 8;
/// Bounds of a task's steps.
const SHORTEST: u64 = 12_500;
const LONGEST: u64 = 3_200_000;

impl Division {
    /// Steps of a task; generations count from 1.
    pub(crate) fn steps(self, generation: u32, shards: u32, runs_model: bool) -> u64 {
        let doubled = |first: u64, times: u32| (first << times.min(32)).min(LONGEST);
        match self {
            Self::Whole => u64::MAX,
            Self::Long => doubled(100_000, generation - 1),
            Self::WarmingUp if generation == 1 => {
                let steps = if runs_model { WARM_UP_WITH_MODEL } else { WARM_UP };
                (steps / u64::from(shards)).max(SHORTEST)
            }
            Self::Short | Self::WarmingUp => doubled(SHORTEST, generation / DOUBLES_EVERY),
        }
    }

    /// The most executions and steps of a task. Processes get short tasks: they are far slower, and a task
    /// that is stopped must run again.
    pub(crate) fn longest(self, has_processes: bool) -> (u64, u64) {
        if has_processes && self != Self::Whole { (100, 20_000) } else { (u64::MAX, u64::MAX) }
    }

    /// Executions of a task, in a campaign that counts them. They double five times.
    pub(crate) fn executions(self, generation: u32) -> u64 {
        if self == Self::Whole { u64::MAX } else { 100 << (generation - 1).min(5) }
    }
}
