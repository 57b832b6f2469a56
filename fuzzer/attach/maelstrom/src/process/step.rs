//! Types that traced nodes and real-time nodes share.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// The bounds of a [`TimeSlice`] that has just been used up.
const SLICE: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(50));

/// A node's output that has not been taken yet.
#[derive(Default)]
pub(super) struct Written {
    pub(super) output: Vec<u8>,
    pub(super) log: Vec<u8>,
    pub(super) calls: Vec<String>,
}

/// How the threads of a node race in one step.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub(crate) struct Race {
    pub(crate) hold: Option<u32>,
    pub(crate) order: Option<u32>,
}

/// The CPU time after which misrule assumes that a busy node is polling, and ends its step. A node that was
/// doing real work continues in a later step. The nodes of a run share the slice: it shrinks when a node uses
/// it up, and grows back slowly.
#[derive(Clone, Debug)]
pub(crate) struct TimeSlice(Rc<Cell<Duration>>);

impl Default for TimeSlice {
    fn default() -> Self {
        Self(Rc::new(Cell::new(Duration::MAX)))
    }
}

impl TimeSlice {
    pub(super) fn get(&self, longest: Duration) -> Duration {
        self.0.set(self.0.get().min(longest));
        self.0.get()
    }

    /// Shrinks or grows the slice after a step.
    pub(super) fn adapt(&self, has_spun: bool) {
        let slice = self.0.get();
        let slice =
            if has_spun { (slice / 4).clamp(SLICE.0, SLICE.1) } else { slice.saturating_add(slice / 256) };
        self.0.set(slice);
    }
}
