//! The names of failures' directories and files, in this release and in the first.

use crate::folder::FAILURES;
use std::path::Path;

/// The names that a run directory uses for failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The directory with a directory for each failure.
    pub failures: &'static str,
    /// The description of a failure, in its directory.
    pub json: &'static str,
    /// The page of a failure, in its directory.
    pub page: &'static str,
}

impl Layout {
    pub(super) const EARLY: Self = Self { failures: "findings", json: "finding.json", page: "finding.html" };
    const CURRENT: Self = Self { failures: FAILURES, json: "failure.json", page: "failure.html" };

    /// All layouts, the current one first.
    pub const ALL: [Self; 2] = [Self::CURRENT, Self::EARLY];

    /// The layout of a run folder; the current one if it has none.
    pub fn of(run: &Path) -> Self {
        Self::ALL.into_iter().find(|layout| run.join(layout.failures).is_dir()).unwrap_or(Self::CURRENT)
    }
}
