//! Timers that run while no thread waits for them: `alarm`, `setitimer` and `timerfd`.

use super::calls::{Unit, number};
use super::clock::{Clock, ZEROS};
use super::sys::{Registers, Tid, argument};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, Signal, kill_process, pidfd_getfd, pidfd_open};
use rustix::time::{Itimerspec, TimerfdTimerFlags, Timespec, timerfd_settime};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::time::Duration;

/// No timer expires sooner, or time would hardly pass for a program that sets one again and again.
const SHORTEST: Duration = Duration::from_millis(1);

/// A timer of a process: the one that sends `SIGALRM`, or that of a file descriptor.
type Timer = (i32, Option<i32>);

/// The timers that are set, each with its deadline and its period.
#[derive(Debug, Default)]
pub(super) struct Alarms(BTreeMap<Timer, (Duration, Duration)>);

impl Alarms {
    /// Takes over the timer that a call sets, and returns the call that turns the kernel's timer off instead.
    pub(super) fn set(
        &mut self,
        tid: Tid,
        registers: &Registers,
        clock: &Clock,
    ) -> Option<io::Result<Registers>> {
        let Registers { rdi, rsi, rdx, .. } = *registers;
        // The period comes first.
        let both = |unit: Unit, address| Some((unit.read(tid, address + 16)?, unit.read(tid, address)?));
        let (file, (time, period), (at, off)) = match number(registers) {
            libc::SYS_alarm => (None, (Duration::from_secs((rdi as u32).into()), Duration::ZERO), (0, 0)),
            libc::SYS_setitimer if rdi as i32 == libc::ITIMER_REAL => {
                (None, both(Unit::Microseconds, rsi)?, (1, ZEROS))
            }
            libc::SYS_timerfd_settime => (Some(rdi as i32), both(Unit::Nanoseconds, rdx)?, (2, ZEROS)),
            _ => return None,
        };
        let timer = match process_of(tid) {
            Ok(process) => (process, file),
            Err(error) => return Some(Err(error)),
        };
        if time.is_zero() {
            self.0.remove(&timer);
        } else {
            let now = clock.now();
            let is_absolute = file.is_some() && rsi as i32 & libc::TFD_TIMER_ABSTIME != 0;
            let deadline = if is_absolute { clock.when(time) } else { now.saturating_add(time) };
            self.0.insert(timer, (deadline.max(now + SHORTEST), period));
        }
        let mut registers = *registers;
        *argument(&mut registers, at) = off;
        Some(Ok(registers))
    }

    pub(super) fn due(&self) -> Option<Duration> {
        self.0.values().map(|(deadline, _)| *deadline).min()
    }

    /// Takes a timer that has expired. A periodic one starts again.
    pub(super) fn take_expired(&mut self, now: Duration) -> Option<Timer> {
        let (timer, (deadline, period)) = self.0.iter_mut().find(|(_, (deadline, _))| *deadline <= now)?;
        let timer = *timer;
        if period.is_zero() {
            self.0.remove(&timer);
        } else {
            *deadline = now.saturating_add(SHORTEST.max(*period));
        }
        Some(timer)
    }

    /// Forgets the timers of a process that has ended.
    pub(super) fn forget(&mut self, process: Tid) {
        self.0.retain(|(owner, _), _| *owner != process.0);
    }

    /// Forgets a timer that its process has closed.
    pub(super) fn remove(&mut self, timer: Timer) {
        self.0.remove(&timer);
    }
}

/// Lets the process know that its timer has expired.
pub(super) fn ring((process, file): Timer) -> rustix::io::Result<()> {
    let process = Pid::from_raw(process).ok_or(rustix::io::Errno::SRCH)?;
    let Some(file) = file else { return kill_process(process, Signal::ALARM) };
    let file = pidfd_getfd(pidfd_open(process, PidfdFlags::empty())?, file, PidfdGetfdFlags::empty())?;
    let nanoseconds = |tv_nsec| Timespec { tv_sec: 0, tv_nsec };
    let long_ago = Itimerspec { it_interval: nanoseconds(0), it_value: nanoseconds(1) };
    timerfd_settime(&file, TimerfdTimerFlags::ABSTIME, &long_ago)?;
    // It expires in an interrupt that follows at once. The process may be first to read it, and then this times out.
    let _ = poll(&mut [PollFd::new(&file, PollFlags::IN)], Some(&nanoseconds(200_000)));
    Ok(())
}

fn process_of(tid: Tid) -> io::Result<i32> {
    let status = fs::read_to_string(format!("/proc/{}/status", tid.0))?;
    let process = status.lines().find_map(|line| line.strip_prefix("Tgid:")?.trim().parse().ok());
    process.ok_or_else(|| io::ErrorKind::InvalidData.into())
}
