//! The timeouts of system calls.

use super::clock::Clock;
use super::sys::{Registers, Tid, argument, number};
use std::time::Duration;

/// How a call takes a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    /// An `int`.
    Milliseconds,
    /// The address of a `timeval`.
    Microseconds,
    /// The address of a `timespec`.
    Nanoseconds,
}

impl Unit {
    fn nanoseconds(self) -> u64 {
        if self == Self::Microseconds { 1_000 } else { 1 }
    }

    /// The time that an argument stands for; `None` if it stands for none, or the kernel would refuse it.
    pub(super) fn read(self, tid: Tid, argument: u64) -> Option<Duration> {
        if self == Self::Milliseconds {
            return u64::try_from(argument as i32).ok().map(Duration::from_millis);
        }
        let both = u128::from_le_bytes((argument != 0).then(|| tid.read(argument))?.ok()?);
        let seconds = u64::try_from(both as i64).ok()?;
        let fraction = ((both >> 64) as u64).checked_mul(self.nanoseconds())?;
        // `select` takes any number of microseconds.
        (fraction < 1_000_000_000 || self == Self::Microseconds)
            .then(|| Duration::from_secs(seconds) + Duration::from_nanos(fraction))
    }

    pub(super) fn bytes(self, time: Duration) -> [u8; 16] {
        let fraction = u64::from(time.subsec_nanos()) / self.nanoseconds();
        (u128::from(time.as_secs()) | u128::from(fraction) << 64).to_le_bytes()
    }
}

/// What a call returns when its time is up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expiry {
    Zero,
    /// 0, and the sets of `select` are empty.
    NoSets,
    Error(i32),
}

/// The timeout of one call.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timeout {
    pub(super) deadline: Duration,
    pub(super) is_zero: bool,
    /// Whether the program has given the deadline as a time of day.
    pub(super) is_dated: bool,
    expiry: Expiry,
    /// Its position among the arguments.
    place: usize,
    unit: Unit,
    /// The address to which the call writes the remaining time, or 0.
    left: u64,
}

impl Timeout {
    /// `None` if the call has no timeout, or an invalid one.
    pub(super) fn of(tid: Tid, call: &Registers, clock: &Clock) -> Option<Self> {
        use Unit::{Microseconds, Milliseconds, Nanoseconds};
        let Registers { rsi, rdx, r10, r8, .. } = *call;
        let mut is_absolute = false;
        let mut is_dated = false;
        let (expiry, place, unit, left) = match number(call) {
            libc::SYS_nanosleep => (Expiry::Zero, 0, Nanoseconds, rsi),
            libc::SYS_clock_nanosleep => {
                is_absolute = rsi as i32 & libc::TIMER_ABSTIME != 0;
                is_dated = is_absolute && Clock::shows_date(call.rdi as i32);
                (Expiry::Zero, 2, Nanoseconds, if is_absolute { 0 } else { r10 })
            }
            libc::SYS_futex => {
                is_absolute = rsi as i32 & 0x7f == libc::FUTEX_WAIT_BITSET;
                is_dated = is_absolute && rsi as i32 & libc::FUTEX_CLOCK_REALTIME != 0;
                (Expiry::Error(libc::ETIMEDOUT), 3, Nanoseconds, 0)
            }
            libc::SYS_futex_waitv => {
                is_absolute = true;
                is_dated = Clock::shows_date(r8 as i32);
                (Expiry::Error(libc::ETIMEDOUT), 3, Nanoseconds, 0)
            }
            libc::SYS_rt_sigtimedwait => (Expiry::Error(libc::EAGAIN), 2, Nanoseconds, 0),
            libc::SYS_poll => (Expiry::Zero, 2, Milliseconds, 0),
            libc::SYS_ppoll => (Expiry::Zero, 2, Nanoseconds, rdx),
            libc::SYS_epoll_wait | libc::SYS_epoll_pwait => (Expiry::Zero, 3, Milliseconds, 0),
            libc::SYS_epoll_pwait2 => (Expiry::Zero, 3, Nanoseconds, 0),
            libc::SYS_select => (Expiry::NoSets, 4, Microseconds, r8),
            libc::SYS_pselect6 => (Expiry::NoSets, 4, Nanoseconds, r8),
            _ => return None,
        };
        let time = unit.read(tid, *argument(&mut { *call }, place))?;
        let deadline =
            if is_absolute { clock.when(time, is_dated) } else { clock.now().saturating_add(time) };
        Some(Self { deadline, is_zero: time.is_zero(), is_dated, expiry, place, unit, left })
    }

    /// The same call without a timeout.
    pub(super) fn removed_from(&self, mut call: Registers) -> Registers {
        *argument(&mut call, self.place) = if self.unit == Unit::Milliseconds { u64::MAX } else { 0 };
        call
    }

    /// Writes the remaining time to the program's memory, if the call reports it.
    pub(super) fn write_remaining(&self, tid: Tid, now: Duration) {
        if self.left != 0 {
            // A bad address does not change the result of a wait that is over.
            _ = tid.write(self.left, &self.unit.bytes(self.deadline.saturating_sub(now)));
        }
    }

    /// Whether the call reports the remaining time at a bad address.
    pub(super) fn cannot_report(&self, tid: Tid) -> bool {
        self.left != 0 && tid.read::<16>(self.left).is_err()
    }

    /// The call has waited until the deadline. Returns its result.
    pub(super) fn expire(&self, tid: Tid, call: &Registers) -> i64 {
        if !matches!(number(call), libc::SYS_nanosleep | libc::SYS_clock_nanosleep) {
            self.write_remaining(tid, self.deadline);
        }
        match self.expiry {
            Expiry::Zero => 0,
            Expiry::Error(error) => -i64::from(error),
            Expiry::NoSets => {
                let empty = vec![0; 8 * (call.rdi as u32).min(1 << 20).div_ceil(64) as usize];
                for set in [call.rsi, call.rdx, call.r10].into_iter().filter(|set| *set != 0) {
                    // The sets were valid when the wait began.
                    _ = tid.write(set, &empty);
                }
                0
            }
        }
    }
}
