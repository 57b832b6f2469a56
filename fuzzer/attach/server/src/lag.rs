//! How long the liveness phase waits for a node that serves without some acknowledged data.

use crate::config::Config;
use crate::execution::Execution;
use misrule_world::bits;
use std::time::Duration;

/// A replica that may only lag gets this many times `patience`, which is a quarter of an hour by default.
/// Some servers shun a peer for ten minutes after an error.
const LAG_PATIENCE: u32 = 45;
/// That wait ends early after this many system calls, or about ten CPU seconds.
const LAG_WORK_MAX: u64 = 200_000;

/// The data that a serving node is missing.
pub(crate) struct Lack {
    pub(crate) text: String,
    /// Since when it is just this data.
    since: Duration,
    /// The time and the cluster's system calls when a node first lacked any.
    begun: Duration,
    work: u64,
}

/// Where the missing data could still come from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// Another node had all data at its last read, so this one may only lag until some timeout of its own.
    Known,
    /// A node does not answer, and may have it.
    Possible,
    None,
}

impl Source {
    /// `asked` and `serving` are bit sets of nodes.
    pub(crate) fn of(config: &Config, execution: &Execution, asked: u64, serving: u64) -> Self {
        if !config.rules.waits_for_lagging_nodes {
            Self::None
        } else if bits(asked).any(|node| execution.workload.missing_at(node).is_none()) {
            Self::Known
        } else if serving == asked {
            Self::None
        } else {
            Self::Possible
        }
    }
}

impl Lack {
    /// The lack of this round, which continues an earlier one.
    pub(crate) fn after(earlier: Option<Self>, text: String, execution: &Execution) -> Self {
        let now = execution.now;
        match earlier {
            Some(earlier) if earlier.text == text => earlier,
            Some(earlier) => Self { text, since: now, ..earlier },
            None => Self { text, since: now, begun: now, work: execution.work },
        }
    }

    /// For how long the node has got none of the data.
    pub(crate) fn unchanged_for(&self, now: Duration) -> Duration {
        now.saturating_sub(self.since)
    }

    /// The pause before the next round, or `None` if the source has had its time.
    pub(crate) fn pause(&self, source: Source, config: &Config, execution: &Execution) -> Option<Duration> {
        let limit = match source {
            Source::None => return None,
            Source::Known if execution.work - self.work <= LAG_WORK_MAX => config.patience * LAG_PATIENCE,
            Source::Known | Source::Possible => config.outage_max(),
        };
        let waited = execution.now.saturating_sub(self.begun);
        let left = limit.checked_sub(waited).filter(|left| !left.is_zero())?;
        // Reads cost more than idle time, so they get rarer.
        Some(left.min(waited.saturating_sub(config.patience) / 4))
    }
}
