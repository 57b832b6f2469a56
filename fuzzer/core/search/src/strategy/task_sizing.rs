//! How long the tasks of a strategy are.

use misrule_engine::{Numbers, tactics_in};
use misrule_world::Capabilities;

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
/// The steps of the first long task. They double with each generation.
const FIRST_LONG: u64 = 100_000;
/// The steps of the first short task. The default 8 shards together have those of one long task.
const SHORTEST: u64 = 12_500;
/// The most steps of a task, which a fast target runs in seconds. A task that is stopped must run again.
const LONGEST: u64 = 3_200_000;
/// The executions of the first task, in a campaign that counts them, and how often they double. At about
/// 1,000 steps for each execution, that matches long tasks.
const FIRST_EXECUTIONS: u64 = 100;
const EXECUTIONS_DOUBLINGS_MAX: u32 = 5;
/// A task has at least this many executions, so that it has a turn of branches, however slow the target is.
const EXECUTIONS_MIN: u64 = 10;

impl TaskSizing {
    /// Steps of a task; generations count from 1.
    pub(crate) fn steps(self, generation: u32) -> u64 {
        let doubled = |first: u64, times: u32| (first << times.min(32)).min(LONGEST);
        match self {
            Self::Whole => u64::MAX,
            Self::Long => doubled(FIRST_LONG, generation - 1),
            Self::Short => doubled(SHORTEST, generation / DOUBLES_EVERY),
        }
    }

    /// The most executions and steps of a task. A slow target gets short tasks, because a task that is
    /// stopped must run again.
    pub(crate) fn longest(self, capabilities: &Capabilities) -> (u64, u64) {
        if self == Self::Whole || !capabilities.is_slow {
            return (u64::MAX, u64::MAX);
        }
        let numbers = tactics_in(capabilities).numbers();
        (numbers.task_executions_max, numbers.task_steps_max)
    }

    /// Whether a task has done enough [work](misrule_world::Enabled::work).
    pub(crate) fn is_spent(self, numbers: &Numbers, executions: u64, work: u64) -> bool {
        self != Self::Whole && executions >= EXECUTIONS_MIN && work >= numbers.task_work_max
    }

    /// Executions of a task, in a campaign that counts them.
    pub(crate) fn executions(self, generation: u32) -> u64 {
        if self == Self::Whole {
            u64::MAX
        } else {
            FIRST_EXECUTIONS << (generation - 1).min(EXECUTIONS_DOUBLINGS_MAX)
        }
    }
}
