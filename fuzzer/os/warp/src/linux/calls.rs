//! What the system calls that the filter stops mean.

use super::clock::Clock;
use super::sys::{Registers, Tid, argument};
use libc::c_long;
use std::io;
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

    /// The time that an argument stands for; `None` if the kernel would refuse it.
    pub(super) fn read(self, tid: Tid, argument: u64) -> Option<Duration> {
        if self == Self::Milliseconds {
            return Some(Duration::from_millis((argument as u32).into()));
        }
        let seconds = u64::try_from(tid.read(argument).ok()?.cast_signed()).ok()?;
        let fraction = tid.read(argument + 8).ok()?.checked_mul(self.nanoseconds())?;
        // `select` takes any number of microseconds.
        (fraction < 1_000_000_000 || self == Self::Microseconds)
            .then(|| Duration::from_secs(seconds) + Duration::from_nanos(fraction))
    }

    pub(super) fn write(self, tid: Tid, address: u64, time: Duration) -> io::Result<()> {
        tid.write(address, time.as_secs())?;
        tid.write(address + 8, u64::from(time.subsec_nanos()) / self.nanoseconds())
    }
}

/// What a call with a timeout waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Awaited {
    /// Nothing but the time.
    Time,
    /// File descriptors in a list.
    Files,
    /// File descriptors in the sets of `select`.
    Sets,
    /// Something else; a timeout is this error.
    Event(i32),
}

/// A call that waits until a deadline at most.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    pub(super) awaited: Awaited,
    pub(super) deadline: Duration,
    /// Position and unit of the timeout among the arguments.
    timeout: (usize, Unit),
    /// Where the call tells how much time was left, or 0.
    left: u64,
}

impl Wait {
    /// The wait that a call begins at `now`. `None` if it is none, or the kernel will refuse it.
    pub(super) fn of(tid: Tid, registers: &Registers, clock: &Clock, now: Duration) -> Option<Self> {
        use Unit::{Microseconds, Milliseconds, Nanoseconds};
        let Registers { rdi, rsi, rdx, r10, r8, .. } = *registers;
        let mut is_absolute = false;
        let (awaited, timeout, left) = match number(registers) {
            libc::SYS_nanosleep => (Awaited::Time, (0, Nanoseconds), rsi),
            // Clocks of CPU time stay real.
            libc::SYS_clock_nanosleep if matches!(rdi as i32, 0 | 1 | 4..) => {
                is_absolute = rsi as i32 & libc::TIMER_ABSTIME != 0;
                (Awaited::Time, (2, Nanoseconds), if is_absolute { 0 } else { r10 })
            }
            libc::SYS_futex => {
                is_absolute = match rsi as i32 & 0x7f {
                    libc::FUTEX_WAIT => false,
                    libc::FUTEX_WAIT_BITSET => true,
                    _ => return None,
                };
                (Awaited::Event(libc::ETIMEDOUT), (3, Nanoseconds), 0)
            }
            libc::SYS_rt_sigtimedwait => (Awaited::Event(libc::EAGAIN), (2, Nanoseconds), 0),
            libc::SYS_poll => (Awaited::Files, (2, Milliseconds), 0),
            libc::SYS_ppoll => (Awaited::Files, (2, Nanoseconds), rdx),
            libc::SYS_epoll_wait | libc::SYS_epoll_pwait => (Awaited::Files, (3, Milliseconds), 0),
            libc::SYS_epoll_pwait2 => (Awaited::Files, (3, Nanoseconds), 0),
            libc::SYS_select => (Awaited::Sets, (4, Microseconds), r8),
            libc::SYS_pselect6 => (Awaited::Sets, (4, Nanoseconds), r8),
            _ => return None,
        };
        let time = timeout.1.read(tid, *argument(&mut { *registers }, timeout.0))?;
        let deadline = if is_absolute { clock.when(time) } else { now.saturating_add(time) };
        Some(Self { awaited, deadline, timeout, left })
    }

    /// The same call without its timeout.
    pub(super) fn endless(&self, mut registers: Registers) -> Registers {
        match (self.awaited, self.timeout) {
            (Awaited::Time, _) => registers.orig_rax = libc::SYS_pause.unsigned_abs(),
            (_, (at, Unit::Milliseconds)) => *argument(&mut registers, at) = u64::MAX,
            (_, (at, _)) => *argument(&mut registers, at) = 0,
        }
        registers
    }

    /// The result of the call for the program, where the endless one has given `result`. `is_over` says that the caller has
    /// interrupted it for its deadline.
    pub(super) fn result(
        &self,
        tid: Tid,
        call: &Registers,
        result: i64,
        is_over: bool,
        now: Duration,
    ) -> i64 {
        // The kernel's own codes for a call that it may restart.
        const RESTART: i64 = -512;
        const RESTART_UNLESS_HANDLED: i64 = -514;
        const CONTINUE: i64 = -516;
        let is_interrupted = result == -i64::from(libc::EINTR) || (CONTINUE..=RESTART).contains(&result);
        let has_timed_out = is_interrupted && is_over;
        if self.left != 0 && !(has_timed_out && self.awaited == Awaited::Time) {
            let _ = self.timeout.1.write(tid, self.left, self.deadline.saturating_sub(now));
        }
        match self.awaited {
            // The kernel would continue the endless call, unseen by the filter.
            _ if !has_timed_out && (CONTINUE..=RESTART).contains(&result) => RESTART_UNLESS_HANDLED,
            _ if !has_timed_out => result,
            Awaited::Event(error) => -i64::from(error),
            Awaited::Time | Awaited::Files => 0,
            Awaited::Sets => {
                let words = u64::from(call.rdi as u32).div_ceil(64);
                for set in [call.rsi, call.rdx, call.r10].into_iter().filter(|set| *set != 0) {
                    let _ = (0..words).try_for_each(|word| tid.write(set + 8 * word, 0));
                }
                0
            }
        }
    }
}

/// The number of the call that a thread is about to make.
pub(super) fn number(registers: &Registers) -> c_long {
    registers.orig_rax.cast_signed()
}

/// Answers a call that reads the clock. `None` if it is another call, or one for the kernel.
pub(super) fn read_clock(tid: Tid, registers: &Registers, clock: &Clock) -> Option<u64> {
    let Registers { rdi, rsi, .. } = *registers;
    match number(registers) {
        libc::SYS_clock_gettime => {
            Unit::Nanoseconds.write(tid, rsi, clock.read((rdi as u32).into())?).ok()?;
        }
        libc::SYS_gettimeofday if rdi != 0 => {
            Unit::Microseconds.write(tid, rdi, clock.read(0)?).ok()?;
            // The time zone, which is obsolete.
            (rsi == 0 || tid.write(rsi, 0).is_ok()).then_some(())?;
        }
        libc::SYS_time => {
            let seconds = clock.read(0)?.as_secs();
            return (rdi == 0 || tid.write(rdi, seconds).is_ok()).then_some(seconds);
        }
        _ => return None,
    }
    Some(0)
}
