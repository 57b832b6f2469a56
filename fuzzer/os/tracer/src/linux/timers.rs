//! The timers of one process.

use super::clock::Jump;
use super::thread::Id;
use libc::c_int;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The shortest timer. Without this bound, time would hardly pass for a program that keeps setting short
/// timers.
const SHORTEST: Duration = Duration::from_millis(1);

/// A timer of a process that runs while no thread waits for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TimerId {
    /// The timer of `alarm` and `setitimer`.
    Alarm,
    File(c_int),
    Posix(c_int),
    /// A POSIX timer that counts CPU time.
    PosixCpu(c_int),
    /// A timer of `setitimer` that counts CPU time, and sends this signal.
    Cpu(c_int),
}

impl TimerId {
    pub(super) fn counts_cpu(self) -> bool {
        matches!(self, Self::Cpu(_) | Self::PosixCpu(_))
    }
}

/// The signal that a POSIX timer sends when it expires.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimerSignal {
    pub(super) id: TimerId,
    pub(super) signal: c_int,
    pub(super) value: u64,
    pub(super) thread: Option<Id>,
    /// The expirations that had passed when the timer was set, which count as overruns of its first signal.
    pub(super) missed: u32,
    /// Those of its last signal.
    pub(super) overruns: u32,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Timer {
    pub(super) deadline: Duration,
    pub(super) period: Duration,
    /// Whether the program has given the deadline as a time of day.
    pub(super) is_dated: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Timers {
    armed: BTreeMap<TimerId, Timer>,
    /// The timerfds that the process has inherited, and whose timers its parent runs.
    inherited: BTreeSet<c_int>,
    /// By the number of the POSIX timer.
    pub(super) signals: Vec<Option<TimerSignal>>,
    /// The clock of the timers of CPU time. Computing takes no simulated time, except while a busy thread is
    /// paused.
    pub(super) computed: Duration,
}

impl Timers {
    /// The time on a timer's own clock.
    pub(super) fn time_of(&self, id: TimerId, now: Duration) -> Duration {
        if id.counts_cpu() { self.computed } else { now }
    }

    /// The POSIX timer with this number, if the process has it.
    pub(super) fn posix(&self, number: c_int) -> Option<TimerSignal> {
        *self.signals.get(number.cast_unsigned() as usize)?
    }

    pub(super) fn signal_of(&mut self, id: TimerId) -> Option<&mut TimerSignal> {
        self.signals.iter_mut().flatten().find(|signal| signal.id == id)
    }

    /// The time until a timer expires, and its period. Both are zero if it is off.
    pub(super) fn setting(&self, id: TimerId, now: Duration) -> (Duration, Duration) {
        let now = self.time_of(id, now);
        self.armed.get(&id).map_or_default(|timer| (timer.deadline.saturating_sub(now), timer.period))
    }

    pub(super) fn set(&mut self, id: TimerId, timer: Option<Timer>, now: Duration) {
        let earliest = self.time_of(id, now) + SHORTEST;
        match timer {
            Some(timer) => self.armed.insert(id, Timer { deadline: timer.deadline.max(earliest), ..timer }),
            None => self.armed.remove(&id),
        };
    }

    /// The timers of a child of `fork`.
    pub(super) fn for_child(&self) -> Self {
        let files =
            self.armed.keys().filter_map(|id| if let TimerId::File(file) = id { Some(*file) } else { None });
        Self { inherited: files.collect(), ..Self::default() }
    }

    /// What `execve` leaves: all but the POSIX timers.
    pub(super) fn for_new_program(&self) -> Self {
        let mut kept = Self { signals: Vec::new(), ..self.clone() };
        kept.armed.retain(|id, _| !matches!(id, TimerId::Posix(_) | TimerId::PosixCpu(_)));
        kept
    }

    /// Removes and returns the timers of these timerfds.
    pub(super) fn close(&mut self, is_closed: impl Fn(c_int) -> bool) -> Vec<(c_int, Timer)> {
        self.inherited.retain(|file| !is_closed(*file));
        let mut closed = Vec::new();
        self.armed.retain(|id, timer| match *id {
            TimerId::File(file) if is_closed(file) => {
                closed.push((file, *timer));
                false
            }
            _ => true,
        });
        closed
    }

    /// Runs the parent's timer from now on, if the process has its descriptor. Returns whether it does.
    pub(super) fn take_over(&mut self, file: c_int, timer: Timer) -> bool {
        let has_file = self.inherited.remove(&file);
        if has_file {
            self.armed.entry(TimerId::File(file)).or_insert(timer);
        }
        has_file
    }

    /// The next deadline. A timer of CPU time needs none, since the end of a pause is one.
    pub(super) fn due(&self) -> Option<Duration> {
        let timed = self.armed.iter().filter(|(id, _)| !id.counts_cpu());
        timed.map(|(_, timer)| timer.deadline).min()
    }

    /// Calls `each` with each timer that has expired, and with how often it has.
    pub(super) fn expire(&mut self, now: Duration, mut each: impl FnMut(TimerId, u32)) {
        self.armed.retain(|id, Timer { deadline, period, .. }| {
            let now = if id.counts_cpu() { self.computed } else { now };
            if *deadline > now {
                return true;
            }
            let missed = now.saturating_sub(*deadline).as_nanos().checked_div(period.as_nanos());
            let count = u32::try_from(missed.unwrap_or(0) + 1).unwrap_or(u32::MAX);
            each(*id, count);
            *deadline = deadline.saturating_add(period.saturating_mul(count)).max(now + SHORTEST);
            missed.is_some()
        });
    }

    pub(super) fn follow(&mut self, jump: Jump) {
        for timer in self.armed.values_mut().filter(|timer| timer.is_dated) {
            timer.deadline = jump.moved(timer.deadline);
        }
    }
}
