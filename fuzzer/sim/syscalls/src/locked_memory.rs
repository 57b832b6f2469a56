//! The memory that a process has locked.

use std::ops::Range;

/// What a process has locked. A range that it unmaps still counts.
#[derive(Clone, Default)]
pub(crate) struct Locked {
    pub(crate) is_all: bool,
    /// No two overlap.
    pub(crate) ranges: Vec<Range<u64>>,
}

impl Locked {
    pub(crate) fn bytes_in(&self, outer: &Range<u64>) -> u64 {
        self.ranges.iter().map(|it| it.end.min(outer.end).saturating_sub(it.start.max(outer.start))).sum()
    }

    pub(crate) fn unlock(&mut self, cut: &Range<u64>) {
        let rests = |it: &Range<u64>| [it.start..it.end.min(cut.start), it.start.max(cut.end)..it.end];
        self.ranges = self.ranges.iter().flat_map(rests).filter(|rest| !rest.is_empty()).collect();
    }
}
