//! The names of the schedules in a run directory, and of the directory of its failures.

/// The directory of all failures, in a run directory.
pub const FAILURES: &str = "failures";
/// The first execution of servers whose liveness phase had no verdict, in a run directory.
pub const INCONCLUSIVE: &str = "inconclusive.schedule";
/// The schedule of a failure as it was found.
pub const AS_FOUND: &str = "found.schedule";
/// The smallest schedule that shows a failure.
pub const MINIMIZED: &str = "minimized.schedule";
