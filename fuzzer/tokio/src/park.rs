//! The state of a node's current step, which decides when the step is over. `clock` keeps it up to date.

use std::pin::Pin;
use std::task::Waker;
use std::time::Duration;
use tokio::time::{Instant, Sleep};

/// Polls after which a step is cut short: a task spins, or has much to do.
const POLLS_MAX: u32 = 2_000;
/// The poll limit after a step that only spun. A busy node also gets this many polls beyond its limit, while
/// its clock advances.
pub(crate) const BUSY_POLLS: u32 = 100;

/// How far the clock runs in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Run {
    /// It stands still.
    Still,
    /// To the next timer, but at most this far.
    ToTimer(Duration),
    /// This far, whatever fires on the way.
    For(Duration),
}

impl Run {
    /// How far the clock runs at most; `None` if it stands still.
    pub(crate) fn length(self) -> Option<Duration> {
        match self {
            Self::Still => None,
            Self::ToTimer(most) | Self::For(most) => Some(most),
        }
    }
}

/// The progress of the current step.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each may hold with any other")]
pub(crate) struct Park {
    /// The node's time when it started. `origin` is the same moment on tokio's clock.
    pub(crate) started: Duration,
    pub(crate) origin: Option<Instant>,
    /// The time at which the step began, and the latest time at which it ends; `None` if the clock stands
    /// still.
    pub(crate) run: Option<(Instant, Instant)>,
    /// Whether the first timer ends the step.
    pub(crate) stops_at_timer: bool,
    /// Whether a task or thread has run in this step.
    pub(crate) has_run: bool,
    /// Whether tokio asks for events because it has no task to run.
    pub(crate) is_idle: bool,
    /// The polls in this step. Beyond `poll_limit`, the node counts as busy.
    pub(crate) polls: u32,
    pub(crate) poll_limit: u32,
    /// Whether the step was cut short while files or sockets were in use.
    pub(crate) is_unfinished: bool,
    /// A timer that stops tokio's clock at the next timeout of a thread or a connection.
    pub(crate) alarm: Option<Pin<Box<Sleep>>>,
    pub(crate) sleeps_in_place: u32,
    pub(crate) is_over: bool,
    pub(crate) waker: Option<Waker>,
}

impl Park {
    pub(crate) fn new(started: Duration) -> Self {
        Self { started, ..Self::default() }
    }

    /// Begins a step at this time of tokio's clock.
    pub(crate) fn begin(&mut self, now: Instant, run: Run) {
        let has_only_spun = self.polls > self.poll_limit && !self.is_unfinished;
        *self = Self {
            started: self.started,
            origin: self.origin.or(Some(now)),
            run: run.length().map(|length| (now, now + length)),
            stops_at_timer: matches!(run, Run::ToTimer(_)),
            poll_limit: if has_only_spun { BUSY_POLLS } else { POLLS_MAX },
            ..Self::default()
        };
    }

    /// Whether the step should end, given that all tasks are blocked.
    pub(crate) fn should_end(&self) -> bool {
        let Some((from, until)) = self.run else { return true };
        let now = Instant::now();
        // Tokio stops the clock at each multiple of 64 ms to sort its timers. A stop at any other time means
        // that a timer has fired, perhaps for a task that this crate does not know.
        let sorts = self.origin.is_none_or(|origin| (now - origin).as_millis().is_multiple_of(64));
        now >= until || self.stops_at_timer && now > from && (self.has_run || !sorts)
    }
}
