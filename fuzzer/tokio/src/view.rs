//! What reports, lenses and checkers see of a node.

use crate::running::Running;
use misrule_interpose::IS_ACTIVE;
use misrule_kernel::State;
use misrule_models::Fields;
use std::fmt::Display;

/// The start of tokio's panic message for `block_in_place` on a single-threaded runtime: before 1.55, and
/// since.
const NEEDS_WORKERS: [&str; 2] = [
    "can call blocking only when running on the multi-threaded runtime",
    "cannot call `block_in_place` from a `current_thread` runtime",
];

/// Words of a panic that passes on a disk's error, or an error that the service has made of it.
const QUOTES_ERROR: [&str; 5] =
    ["on an `Err` value", "Input/output error", "No space left", "StorageFull", "os error"];

/// Words of a panic that follows from the end of another thread. An `assert_eq!` may have them by chance.
const OF_AN_ENDED_THREAD: [&str; 6] =
    ["Poison", "poison", "SendError", "RecvError", "Disconnected", "JoinError"];

/// Words of the panics of `assert!`, `assert_eq!` and Rust's checks at run time.
const OF_A_CHECK: [&str; 7] = [
    "assertion failed",
    "assertion `left",
    "on a `None` value",
    "out of bounds",
    "out of range",
    "with overflow",
    "entered unreachable code",
];

const NOT_EXCUSED: &str = "a disk fault came earlier, and excuses a panic that quotes its error";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct View {
    /// What the service has reported.
    pub(crate) reported: Vec<(&'static str, String)>,
    pub(crate) failure: Option<Failure>,
    /// Whether the service has ended.
    pub(crate) has_ended: bool,
    /// The number of answered probes of the liveness phase.
    pub(crate) recovered: u32,
}

/// Why a node fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// A task panicked: where, and with which message.
    Panicked(String, String),
    /// The service ended with an error.
    Ended(String),
    /// A property of an [`Engine`](crate::Engine) is broken.
    Broken(crate::broken::Broken),
    /// The service made a call that misrule does not simulate. This is not a bug of the service.
    Unsupported(String),
}

impl View {
    /// Updates the view after a step.
    pub(crate) fn update(&mut self, running: &Running, panic: Option<(String, String)>) {
        let process = running.process();
        if self.reported != process.reported {
            self.reported.clone_from(&process.reported);
        }
        self.recovered = process.recovered;
        self.has_ended |= panic.is_some() || process.ended.is_some();
        let broken = process.broken.clone().map(Failure::Broken);
        let failure = running.machine.with(|state| match (state.refused(), panic, &process.ended) {
            (Some(text), ..) => Some(Failure::Unsupported(text.to_owned())),
            (_, Some((place, message)), _)
                if NEEDS_WORKERS.iter().any(|words| message.starts_with(words)) =>
            {
                let advice = "misrule cannot allow it with this tokio; use `spawn_blocking`";
                Some(Failure::Unsupported(format!("`block_in_place` in {place}: {advice}")))
            }
            (_, Some((place, message)), _) if !IS_ACTIVE && message.contains("IO is disabled") => {
                let advice = "misrule simulates them only on Linux with glibc; use `misrule_tokio::net`";
                Some(Failure::Unsupported(format!("tokio's sockets in {place}: {advice}")))
            }
            (_, Some((place, message)), _) if !state.has_disk_failed() => {
                Some(Failure::Panicked(place, with_hint(&message, state)))
            }
            (_, Some((place, message)), _) if !is_caused_by_disk(&message, state) => {
                Some(Failure::Panicked(place, format!("{message} ({NOT_EXCUSED})")))
            }
            // A node may give up after a disk fault.
            _ if state.has_disk_failed() => None,
            (_, None, Some(Err(error))) => Some(Failure::Ended(with_hint(error, state))),
            _ => None,
        });
        self.failure = self.failure.take().or(failure).or(broken);
    }
}

/// Whether a panic with this message is the node's way to stop after a disk fault.
///
/// A panic has only its text. One that quotes an error counts, and one of Rust's own checks does not. Any
/// other counts if the failed operation was the node's last.
fn is_caused_by_disk(message: &str, state: &State) -> bool {
    let has = |all: &[&str]| all.iter().any(|words| message.contains(words));
    // `assert!(result.is_ok())` may be about the failed operation itself.
    let is_check = has(&OF_A_CHECK) && !message.contains("is_ok()");
    has(&QUOTES_ERROR) || (!is_check && (has(&OF_AN_ENDED_THREAD) || state.has_disk_just_failed()))
}

/// Explains an error that may come from the adapter.
pub(crate) fn with_hint(error: &str, state: &State) -> String {
    if ["global default", "runtime from within a runtime"].iter().any(|words| error.contains(words)) {
        return format!(
            "{error} (misrule provides the runtime and the subscriber; start a node below the real `main`)"
        );
    }
    match state.missing_path().filter(|_| error.contains("No such file")) {
        Some(path) => {
            format!("{error} (the node's disk has no `{path}`; `Service::reads` lets it read a real file)")
        }
        None => error.to_owned(),
    }
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for (name, value) in &self.reported {
            visit(name, value);
        }
        if self.has_ended {
            visit("service", &"ended");
        }
    }
}
