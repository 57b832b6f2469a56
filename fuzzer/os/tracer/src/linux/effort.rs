//! Notices a server that is in an endless loop of system calls. The tracer pauses such a loop so that time
//! passes, but a simulated second of it costs half a CPU minute.

use super::sys::Tid;
use super::watch::usage;
use std::collections::BTreeMap;
use std::time::Duration;

/// About ten CPU seconds of the cheapest calls.
const STOPS_MAX: u32 = 600_000;
/// Bounds a loop that also computes between its calls.
const COMPUTED_MAX: Duration = Duration::from_secs(30);
/// Reading a thread's CPU time costs as much as a few stops.
const SAMPLE_EVERY: u32 = 512;

/// The work of a program since it was last at rest.
#[derive(Clone, Debug, Default)]
pub(super) struct Effort {
    stops: u32,
    computed: Duration,
    /// The CPU time of each thread at its last sample.
    sampled: BTreeMap<Tid, Duration>,
}

impl Effort {
    pub(super) fn count_stop(&mut self, tid: Tid) {
        self.stops += 1;
        if self.stops.is_multiple_of(SAMPLE_EVERY)
            && let Some((used, _)) = usage(tid)
            && let Some(before) = self.sampled.insert(tid, used)
        {
            self.computed += used.saturating_sub(before);
        }
    }

    pub(super) fn is_endless(&self) -> bool {
        self.stops > STOPS_MAX || self.computed > COMPUTED_MAX
    }
}
