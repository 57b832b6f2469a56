//! Errors of the host machine, such as a full disk. They end the command, and are not failures of the target.

use crate::report::Violation;
#[doc(hidden)]
pub use crate::support::panics::own_code;
#[doc(hidden)]
pub use misrule_interpose::NoThread;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

const CHECKER: &str = "machine";
const PROPERTY: &str = "machine-works";

/// The line on standard error of a process that the remains of a crashed node end. That is no failure.
pub const EXITS_AFTER_CRASH: &str = "a node ends the process because its calls fail after a crash, which \
    misrule cannot simulate; with `Service::hides_crashes`, those calls appear to succeed";

/// The same, for a task that would otherwise hang or time out.
pub const WAITS_IN_PLACE: &str = "a task waits inside `block_in_place` for another task, a timer or a \
    socket, but the node has no second thread to run those; call `Service::worker_threads`";

/// The limit of misrule that has ended a process with this standard error, if one has.
pub fn limit_in(errors: &str) -> Option<&'static str> {
    [EXITS_AFTER_CRASH, WAITS_IN_PLACE].into_iter().find(|line| errors.contains(line))
}

static LEFT_BEHIND: AtomicUsize = AtomicUsize::new(0);

/// Notes a thread or a stack of a node that could not be freed, as after a deadlock.
pub fn count_left_behind() {
    LEFT_BEHIND.fetch_add(1, Relaxed);
}

/// How many of those this process has.
pub fn left_behind() -> usize {
    LEFT_BEHIND.load(Relaxed)
}

/// The payload with which a node's call unwinds after an error of the host.
pub(crate) struct HostError(String);

impl HostError {
    pub(crate) fn violation(&self) -> Violation {
        Violation::new(CHECKER, PROPERTY, self.0.clone())
    }
}

/// Unwinds a node's call because the host machine cannot run it. `cause` names the missing resource.
pub fn fails(cause: impl std::fmt::Display) -> ! {
    std::panic::resume_unwind(Box::new(HostError(cause.to_string())))
}

/// The cause, if the violation only says that the machine [failed](fails).
pub fn trouble_of(violation: &Violation) -> Option<&str> {
    (violation.checker == CHECKER && violation.property == PROPERTY).then_some(&violation.message)
}
