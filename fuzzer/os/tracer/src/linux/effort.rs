//! Notices a server that is in an endless loop of system calls. The tracer pauses such a loop so that time
//! passes, but a simulated second of it costs half a CPU minute.
//!
//! A heavy boot makes as many calls. But it keeps reaching new code, and a loop does not.

use super::sys::{Registers, Tid};
use super::watch::usage;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// About ten CPU seconds of the cheapest calls.
const STOPS_MAX: u32 = 600_000;
/// Bounds a loop that also computes between its calls.
const COMPUTED_MAX: Duration = Duration::from_secs(30);
/// Reading a thread's CPU time costs as much as a few stops.
const SAMPLE_EVERY: u32 = 512;
/// A loop that starts threads or processes seems to reach new code forever. It gets this many times as much.
const TOTAL_FACTOR: u32 = 10;

/// Stands for a place in the code. All calls go through the C library, so only the depth of the stack tells
/// their callers apart.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Site {
    call: u64,
    stack: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Work {
    stops: u32,
    computed: Duration,
}

impl Work {
    fn exceeds(self, factor: u32) -> bool {
        self.stops > factor * STOPS_MAX || self.computed > factor * COMPUTED_MAX
    }
}

/// The work of a program since it was last at rest.
#[derive(Clone, Debug, Default)]
pub(super) struct Effort {
    total: Work,
    since_new_site: Work,
    sites: BTreeSet<Site>,
    /// The CPU time of each thread at its last sample.
    sampled: BTreeMap<Tid, Duration>,
}

impl Effort {
    pub(super) fn count_stop(&mut self, tid: Tid, call: &Registers) {
        self.total.stops += 1;
        self.since_new_site.stops += 1;
        if self.total.stops.is_multiple_of(SAMPLE_EVERY)
            && let Some((used, _)) = usage(tid)
            && let Some(before) = self.sampled.insert(tid, used)
        {
            self.total.computed += used.saturating_sub(before);
            self.since_new_site.computed += used.saturating_sub(before);
        }
        // Most steps are shorter than this, and need not pay for the set.
        if self.total.stops > SAMPLE_EVERY && self.sites.insert(Site { call: call.orig_rax, stack: call.rsp })
        {
            self.since_new_site = Work::default();
        }
    }

    pub(super) fn is_endless(&self) -> bool {
        self.since_new_site.exceeds(1) || self.total.exceeds(TOTAL_FACTOR)
    }
}

#[cfg(test)]
mod tests {
    use super::{Effort, Registers, STOPS_MAX, TOTAL_FACTOR, Tid};
    use crate::linux::sys::no_registers;

    fn stops_allowed(stack_at: fn(u32) -> u32) -> u32 {
        let mut effort = Effort::default();
        let call = no_registers();
        while !effort.is_endless() {
            effort.count_stop(Tid(-1), &Registers { rsp: stack_at(effort.total.stops).into(), ..call });
        }
        effort.total.stops
    }

    #[test]
    #[ignore = "slow"]
    fn a_boot_that_reaches_new_code_gets_more_calls_than_a_loop() {
        assert_eq!(stops_allowed(|stop| stop % 50) / STOPS_MAX, 1);
        assert_eq!(stops_allowed(|stop| stop / 500_000) / STOPS_MAX, TOTAL_FACTOR);
    }
}
