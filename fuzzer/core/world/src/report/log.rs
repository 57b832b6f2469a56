//! The target's own log lines, collected while a trace is recorded.

use std::cell::RefCell;
use std::fmt;

/// How a line begins that tells of a preemption.
#[doc(hidden)]
pub const PREEMPTED: &str = "a thread is preempted";
/// The same for a host's own fault.
#[doc(hidden)]
pub const STRIKES: &str = "the host has the fault";

/// Whether a line tells how an earlier choice has taken effect, so that reports show it.
#[doc(hidden)]
pub fn is_of_choice(line: &str) -> bool {
    [PREEMPTED, STRIKES].iter().any(|start| line.starts_with(start))
}

thread_local! {
    static LINES: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Whether a trace is being recorded. Ask first if a line is expensive to prepare.
pub fn wanted() -> bool {
    LINES.with(|lines| lines.borrow().is_some())
}

/// Adds a line of the target's log to the trace. Formats nothing unless a trace is being recorded.
pub fn line(text: fmt::Arguments<'_>) {
    LINES.with(|lines| {
        if let Some(lines) = lines.borrow_mut().as_mut() {
            lines.push(text.to_string());
        }
    });
}

pub(crate) fn start() {
    LINES.set(Some(Vec::new()));
}

pub(crate) fn swap(other: &mut Option<Vec<String>>) {
    *other = LINES.replace(other.take());
}

pub(crate) fn take() -> Vec<String> {
    LINES.take().unwrap_or_default()
}
