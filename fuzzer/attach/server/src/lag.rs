//! Follows a node that serves without some acknowledged data, from round to round.

use crate::execution::Execution;
use crate::verdict::{Lag, Source};
use misrule_world::bits;
use std::time::Duration;

/// The data that a serving node is missing.
pub(crate) struct Lack {
    pub(crate) text: String,
    pub(crate) source: Source,
    /// Since when it is just this data.
    since: Duration,
    /// The time and the cluster's system calls when a node first lacked any.
    begun: Duration,
    work: u64,
}

/// `asked` and `serving` are bit sets of nodes.
pub(crate) fn source_of(execution: &Execution, asked: u64, serving: u64) -> Source {
    if bits(asked).any(|node| execution.workload.missing_at(node).is_none()) {
        Source::Known
    } else if serving == asked {
        Source::None
    } else {
        Source::Possible
    }
}

impl Lack {
    /// The lack of this round, which continues an earlier one.
    pub(crate) fn after(earlier: Option<Self>, text: String, source: Source, execution: &Execution) -> Self {
        let now = execution.now;
        match earlier {
            Some(earlier) if earlier.text == text => Self { source, ..earlier },
            Some(earlier) => Self { text, source, since: now, ..earlier },
            None => Self { text, source, since: now, begun: now, work: execution.work },
        }
    }

    /// This much time is not to count.
    pub(crate) fn leave_out(&mut self, time: Duration) {
        self.since += time;
        self.begun += time;
    }

    pub(crate) fn lag(&self, execution: &Execution) -> Lag {
        Lag {
            source: self.source,
            waited: execution.now.saturating_sub(self.begun),
            work: execution.work - self.work,
            unchanged: execution.now.saturating_sub(self.since),
        }
    }
}
