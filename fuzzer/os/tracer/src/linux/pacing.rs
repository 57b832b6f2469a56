//! The order in which threads get their turns, and how long a busy thread rests.

use crate::step::POLL_INTERVAL;
use std::time::Duration;

/// A poller sleeps for this fraction of the time since its program's last input or output.
const BACKOFF_DIVISOR: u32 = 16;
const BACKOFF_MAX: Duration = Duration::from_millis(50);

#[derive(Clone, Debug, Default)]
pub(super) struct Pacing {
    /// Whether the program has taken its first step.
    pub(super) has_stepped: bool,
    /// Whether a thread was paused in this step, and how often one was paused for using up its CPU slice.
    pub(super) has_paused: bool,
    pub(super) spins: u32,
    /// When the program last had input or output.
    pub(super) active: Duration,
    pub(super) may_back_off: bool,
    tickets: u64,
}

impl Pacing {
    pub(super) fn new(now: Duration, may_back_off: bool) -> Self {
        Self { active: now, may_back_off, ..Self::default() }
    }

    /// A place in the queue, behind all earlier ones.
    pub(super) fn ticket(&mut self) -> u64 {
        self.tickets += 1;
        self.tickets
    }

    /// The shortest sleep of a poller.
    pub(super) fn backoff(&self, now: Duration) -> Duration {
        let silence = if self.may_back_off { now.saturating_sub(self.active) } else { Duration::ZERO };
        (silence / BACKOFF_DIVISOR).clamp(POLL_INTERVAL, BACKOFF_MAX)
    }
}
