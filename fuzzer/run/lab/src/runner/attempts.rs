//! A campaign keeps one failure of a fingerprint, so a failure with the right property and the wrong message
//! would hide the bug. The campaign then starts again with another seed, and all its attempts count.

use crate::experiment::row::Row;
use crate::experiment::{Budget, Bug};
use misrule_world::mix;
use serde_json::Value;
use std::time::Duration;

/// What the earlier attempts of a campaign have cost.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Spent {
    /// In the budget's kind of time.
    seconds: f64,
    cpu_seconds: f64,
    executions: u64,
    steps: u64,
    steps_returning: u64,
    others: u64,
}

/// Whether the attempt with this summary has stopped at a failure that only resembles the bug.
pub(super) fn has_met_another_bug(bug: &Bug, summary: &Value) -> bool {
    let failures = || summary["failures"].as_array().into_iter().flatten();
    failures().any(|failure| bug.stops_at(failure)) && !failures().any(|failure| bug.shows_in(failure))
}

/// The seed of the attempt after the one with this seed. It has 32 bits, like the first.
pub(super) fn next_seed(seed: u64) -> u64 {
    mix(seed) >> 32
}

impl Spent {
    /// With one more attempt, which has printed `summary` and taken `wall_time`.
    pub(super) fn after(self, budget: Budget, summary: &Value, wall_time: Duration) -> Self {
        let count = |field: &str| summary[field].as_u64().unwrap_or_default();
        let cpu_seconds = summary["cpu_seconds"].as_f64().unwrap_or_default();
        let counts_cpu = matches!(budget, Budget::CpuMilliseconds(_));
        Self {
            seconds: self.seconds + if counts_cpu { cpu_seconds } else { wall_time.as_secs_f64() },
            cpu_seconds: self.cpu_seconds + cpu_seconds,
            // Each attempt must use some of the budget, or the campaign would never end.
            executions: self.executions + count("executions").max(1),
            steps: self.steps + count("steps"),
            steps_returning: self.steps_returning + count("steps_returning"),
            others: self.others + summary["failures"].as_array().map_or(0, Vec::len) as u64,
        }
    }

    /// The rest of the budget, if there is any.
    pub(super) fn left_of(self, budget: Budget) -> Option<Budget> {
        let milliseconds = Duration::from_secs_f64(self.seconds).as_millis() as u64;
        let rest = |all: u64, used: u64| all.checked_sub(used).filter(|rest| *rest > 0);
        match budget {
            Budget::Milliseconds(time) => rest(time, milliseconds).map(Budget::Milliseconds),
            Budget::CpuMilliseconds(time) => rest(time, milliseconds).map(Budget::CpuMilliseconds),
            Budget::Executions(count) => rest(count, self.executions).map(Budget::Executions),
        }
    }

    /// The row of the whole campaign, from that of its last attempt.
    pub(super) fn added_to(self, last: Row) -> Row {
        Row {
            seconds: self.seconds + last.seconds,
            cpu_seconds: last.cpu_seconds.map(|seconds| self.cpu_seconds + seconds),
            executions: self.executions + last.executions,
            steps: self.steps + last.steps,
            steps_returning: last.steps_returning.map(|steps| self.steps_returning + steps),
            others: last.others.map(|others| self.others + others),
            ..last
        }
    }
}
