//! How long the tasks of a strategy are.

/// How a campaign is divided into tasks. Tasks are short at first, because most bugs are found early, and
/// grow to seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskSizing {
    /// One task, for a strategy that cannot share its learned state, or that enumerates schedules in a fixed
    /// order.
    Whole,
    /// For strategies that learn nothing.
    Long,
    /// For guided strategies. A shard sees the others' finds only two generations later, so these tasks start
    /// short and grow slowly.
    Short,
}

/// Generations after which short tasks double.
const DOUBLES_EVERY: u32 = 4;
/// Bounds of a task's steps.
const SHORTEST: u64 = 12_500;
const LONGEST: u64 = 3_200_000;

impl TaskSizing {
    /// Steps of a task; generations count from 1.
    pub(crate) fn steps(self, generation: u32) -> u64 {
        let doubled = |first: u64, times: u32| (first << times.min(32)).min(LONGEST);
        match self {
            Self::Whole => u64::MAX,
            Self::Long => doubled(100_000, generation - 1),
            Self::Short => doubled(SHORTEST, generation / DOUBLES_EVERY),
        }
    }

    /// The most executions and steps of a task. A slow target gets short tasks, because a task that is
    /// stopped must run again.
    pub(crate) fn longest(self, is_slow: bool) -> (u64, u64) {
        if is_slow && self != Self::Whole { (100, 20_000) } else { (u64::MAX, u64::MAX) }
    }

    /// Executions of a task, in a campaign that counts them. They double five times.
    pub(crate) fn executions(self, generation: u32) -> u64 {
        if self == Self::Whole { u64::MAX } else { 100 << (generation - 1).min(5) }
    }
}
