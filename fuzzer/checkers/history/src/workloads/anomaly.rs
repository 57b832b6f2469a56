//! Anomalies of reads, with an example and a count for each kind.

use std::fmt;

/// A kind of wrong read, with its first example.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Anomaly {
    /// For a bank `unexpected-key`, `nil-balance`, `wrong-total` or `negative-value`. For a counter
    /// `out-of-bounds`. For a set `lost`, `unexpected`, `stale`, `duplicated`, `failed-add` or `future-read`.
    pub name: &'static str,
    /// A one-line description of the example.
    pub summary: String,
    /// The example's operations, as positions in [`History::operations`](crate::History::operations). The
    /// wrong read is the last.
    pub operations: Vec<usize>,
    /// How many reads have this anomaly; for a set, how many elements.
    pub count: u64,
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.summary)?;
        if self.count > 1 { write!(f, " ({} in all)", self.count) } else { Ok(()) }
    }
}

#[derive(Default)]
pub(super) struct Anomalies {
    pub(super) failing: Vec<Anomaly>,
    pub(super) excused: Vec<Anomaly>,
}

impl Anomalies {
    pub(super) fn fail(
        &mut self,
        name: &'static str,
        operations: &[usize],
        summary: impl FnOnce() -> String,
    ) {
        add(&mut self.failing, name, operations, summary);
    }

    pub(super) fn excuse(
        &mut self,
        name: &'static str,
        operations: &[usize],
        summary: impl FnOnce() -> String,
    ) {
        add(&mut self.excused, name, operations, summary);
    }
}

fn add(list: &mut Vec<Anomaly>, name: &'static str, operations: &[usize], summary: impl FnOnce() -> String) {
    match list.iter_mut().find(|known| known.name == name) {
        Some(known) => known.count += 1,
        None => list.push(Anomaly { name, summary: summary(), operations: operations.to_vec(), count: 1 }),
    }
}
