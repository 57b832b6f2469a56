//! Interrupts a thread that does not come to its next stop. Limits count its CPU time, never the time that a
//! busy machine makes it wait.

use super::sys::Tid;
use crate::step::{End, Step};
use std::fs;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The shortest and the longest interval between two checks.
const INTERVAL: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(20));
/// A thread that has slept this long is blocked in a call that the filter does not stop.
const ASLEEP_MAX: Duration = Duration::from_millis(40);

/// What the tracer and the watchdog share.
#[derive(Debug, Default)]
pub(super) struct Watch(Mutex<Watched>);

#[derive(Debug, Default)]
pub(super) struct Watched {
    /// The thread that runs, and how often one was resumed.
    pub(super) running: Option<Tid>,
    pub(super) turns: u64,
    /// The turn that is to be interrupted. Its `SIGSTOP` may come too late, and then means nothing.
    pub(super) overlong: Option<u64>,
    /// The CPU time that breakpoints may have cost since the last check.
    pub(super) excused: Duration,
    /// Whether a thread is held at a failpoint, so that a long turn may be a spinlock.
    pub(super) expects_spins: bool,
    pub(super) end: Option<End>,
}

impl Watch {
    pub(super) fn lock(&self) -> MutexGuard<'_, Watched> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Watches one step.
pub(super) struct Watchdog<'a> {
    watch: &'a Watch,
    slice: Duration,
    /// The CPU time that long turns may still use.
    left: Duration,
    /// The turn at the last check, and the CPU time of its thread then.
    seen: Option<(u64, Duration)>,
    computed: Duration,
    asleep: Duration,
}

impl<'a> Watchdog<'a> {
    pub(super) fn new(watch: &'a Watch, step: &Step) -> Self {
        let zero = Duration::ZERO;
        Self { watch, slice: step.slice, left: step.busy_max, seen: None, computed: zero, asleep: zero }
    }

    pub(super) fn interval(&self) -> Duration {
        (self.slice / 2).clamp(INTERVAL.0, INTERVAL.1)
    }

    pub(super) fn check(&mut self, is_canceled: bool) {
        let mut watched = self.watch.lock();
        watched.end = watched.end.or(is_canceled.then_some(End::Canceled));
        let Some(tid) = watched.running else { return };
        // The thread may have just ended.
        let (used, is_asleep) = usage(tid).unwrap_or_default();
        let excused = std::mem::take(&mut watched.excused);
        match self.seen.replace((watched.turns, used)) {
            Some((turn, before)) if turn == watched.turns => {
                let more = used.saturating_sub(before + excused);
                self.computed += more;
                self.left = self.left.saturating_sub(more);
                self.asleep = if is_asleep { self.asleep + self.interval() } else { Duration::ZERO };
            }
            _ => (self.computed, self.asleep) = (Duration::ZERO, Duration::ZERO),
        }
        watched.end = watched.end.or(self.left.is_zero().then_some(End::Busy));
        if watched.end.is_some() || self.computed >= self.slice || self.asleep >= ASLEEP_MAX {
            watched.overlong = Some(watched.turns);
            tid.signal(libc::SIGSTOP);
        } else if watched.expects_spins && !is_asleep && self.computed >= INTERVAL.0 {
            tid.signal(libc::SIGSTOP);
        }
    }
}

/// The CPU time of a thread, and whether it sleeps.
pub(super) fn usage(tid: Tid) -> Option<(Duration, bool)> {
    let read = |name| fs::read_to_string(format!("/proc/{0}/task/{0}/{name}", tid.0)).ok();
    let nanoseconds = read("schedstat")?.split(' ').next()?.parse().ok()?;
    Some((Duration::from_nanos(nanoseconds), tid.state() == Some(b'S')))
}
