//! Timers that run while no thread waits for them: `alarm`, `setitimer`, POSIX timers and timerfds. The
//! tracer keeps them all, and Linux never sees them. A timerfd is really an eventfd, to which the tracer
//! writes.

use super::clock::SCRATCH;
use super::sys::{Registers, SignalInfo, number, with_arguments};
use super::thread::{Awaited, Id, Next, State};
use super::timeouts::Unit;
use super::tracer::{Signals, TimerId, TimerSignal, Tracer};
use libc::{EINVAL, c_int};
use std::io;
use std::time::Duration;

/// The shortest timer. Without this bound, time would hardly pass for a program that keeps setting short
/// timers.
const SHORTEST: Duration = Duration::from_millis(1);

/// The arguments of a call that sets or reads a timer.
struct Access {
    source: TimerId,
    unit: Unit,
    is_absolute: bool,
    /// The addresses of the new and the old setting, or 0.
    new: u64,
    old: u64,
}

impl Access {
    fn of(call: &Registers) -> Option<Self> {
        let Registers { rdi, rsi, rdx, r10, .. } = *call;
        let (source, new, old) = match number(call) {
            libc::SYS_setitimer => (TimerId::Alarm, rsi, rdx),
            libc::SYS_getitimer => (TimerId::Alarm, 0, rsi),
            libc::SYS_timerfd_settime => (TimerId::File(rdi as c_int), rdx, r10),
            libc::SYS_timerfd_gettime => (TimerId::File(rdi as c_int), 0, rsi),
            libc::SYS_timer_settime => (TimerId::Posix(rdi as c_int), rdx, r10),
            libc::SYS_timer_gettime => (TimerId::Posix(rdi as c_int), 0, rsi),
            _ => return None,
        };
        let is_alarm = source == TimerId::Alarm;
        let unit = if is_alarm { Unit::Microseconds } else { Unit::Nanoseconds };
        Some(Self {
            source,
            unit,
            is_absolute: !is_alarm && rsi as c_int & libc::TIMER_ABSTIME != 0,
            new,
            old,
        })
    }
}

impl Tracer {
    /// Returns false if the call has nothing to do with these timers.
    pub(super) fn set_alarm(&mut self, id: Id) -> io::Result<bool> {
        let call = self.thread(id).call;
        let result = match number(&call) {
            libc::SYS_alarm => {
                let seconds = Duration::from_secs((call.rdi as u32).into());
                let deadline = (!seconds.is_zero()).then(|| self.clock.now() + seconds);
                let (left, _) = self.replace_timer(id, TimerId::Alarm, Some((deadline, Duration::ZERO)));
                left.as_nanos().div_ceil(1_000_000_000) as i64
            }
            // Timers of CPU time are for profilers, and never fire.
            libc::SYS_setitimer | libc::SYS_getitimer if call.rdi as c_int != libc::ITIMER_REAL => 0,
            libc::SYS_timerfd_create => {
                let event = Registers { orig_rax: libc::SYS_eventfd2 as u64, rdi: 0, ..call };
                self.make(id, &event, false)?
            }
            libc::SYS_timer_create => self.create_timer(id).map_or(-i64::from(libc::EFAULT), |()| 0),
            libc::SYS_timer_delete => {
                let process = self.process_of(id);
                process.timers.remove(&TimerId::Posix(call.rdi as c_int));
                process
                    .timer_signals
                    .get_mut(call.rdi as u32 as usize)
                    .and_then(Option::take)
                    .map_or(-i64::from(EINVAL), |_| 0)
            }
            libc::SYS_timer_getoverrun => 0,
            _ => match Access::of(&call) {
                Some(access) => self.access(id, &access)?,
                None => return Ok(false),
            },
        };
        self.answer(id, result);
        Ok(true)
    }

    fn create_timer(&mut self, id: Id) -> Option<()> {
        let thread = self.thread(id);
        let Registers { rsi, rdx, .. } = thread.call;
        let tid = thread.tid;
        let timer_signals = &mut self.process_of(id).timer_signals;
        let own = timer_signals.iter().position(Option::is_none).unwrap_or(timer_signals.len());
        let mut timer_signal = TimerSignal { signal: libc::SIGALRM, value: own as u64, thread: None };
        if rsi != 0 {
            // A `sigevent`.
            let int = |offset| tid.read(rsi + offset).ok().map(c_int::from_le_bytes);
            timer_signal = TimerSignal {
                value: u64::from_le_bytes(tid.read(rsi).ok()?),
                signal: if int(12)? == libc::SIGEV_NONE { 0 } else { int(8)? },
                thread: (int(12)? == libc::SIGEV_THREAD_ID).then_some(int(16)?.cast_unsigned()),
            };
        }
        tid.write(rdx, &(own as u32).to_le_bytes()).ok()?;
        timer_signals.resize(timer_signals.len().max(own + 1), None);
        timer_signals[own] = Some(timer_signal);
        Some(())
    }

    fn access(
        &mut self,
        id: Id,
        &Access { source, unit, is_absolute, new, old }: &Access,
    ) -> io::Result<i64> {
        let thread = self.thread(id);
        let call = thread.call;
        let tid = thread.tid;
        let mut setting = None;
        if new != 0 {
            // The period comes first.
            let (Some(period), Some(time)) = (unit.read(tid, new), unit.read(tid, new + 16)) else {
                return Ok(-i64::from(EINVAL));
            };
            let deadline =
                if is_absolute { self.clock.when(time) } else { self.clock.now().saturating_add(time) };
            setting = Some(((!time.is_zero()).then_some(deadline), period));
        }
        if let (TimerId::File(_), Some(_)) = (source, setting) {
            // Setting a timerfd discards its unread expirations.
            let read = with_arguments(
                Registers { orig_rax: libc::SYS_read as u64, ..call },
                &[call.rdi, SCRATCH, 8],
            );
            if self.make(id, &read, true)? == -i64::from(libc::EBADF) {
                return Ok(-i64::from(libc::EBADF));
            }
        }
        let (left, period) = self.replace_timer(id, source, setting);
        let is_written = old == 0 || tid.write(old, &[unit.bytes(period), unit.bytes(left)].concat()).is_ok();
        Ok(if is_written { 0 } else { -i64::from(libc::EFAULT) })
    }

    /// A setting is a deadline, unless the timer is off, and a period. Returns the time that was left, and
    /// the old period.
    fn replace_timer(
        &mut self,
        id: Id,
        source: TimerId,
        setting: Option<(Option<Duration>, Duration)>,
    ) -> (Duration, Duration) {
        let now = self.clock.now();
        let timers = &mut self.process_of(id).timers;
        let old = match setting {
            Some((Some(deadline), period)) => timers.insert(source, (deadline.max(now + SHORTEST), period)),
            Some((None, _)) => timers.remove(&source),
            None => timers.get(&source).copied(),
        };
        old.map(|(deadline, period)| (deadline.saturating_sub(now), period)).unwrap_or_default()
    }

    /// Cancels the timerfds that the thread's call closes.
    pub(super) fn forget_timer_files(&mut self, id: Id) {
        let call = self.thread(id).call;
        let closed = match number(&call) {
            libc::SYS_close => call.rdi as u32..=call.rdi as u32,
            libc::SYS_close_range if call.rdx as u32 & libc::CLOSE_RANGE_CLOEXEC == 0 => {
                call.rdi as u32..=call.rsi as u32
            }
            libc::SYS_dup2 | libc::SYS_dup3 if call.rdi != call.rsi => call.rsi as u32..=call.rsi as u32,
            _ => return,
        };
        let timers = &mut self.process_of(id).timers;
        timers.retain(
            |source, _| !matches!(source, TimerId::File(file) if closed.contains(&file.cast_unsigned())),
        );
    }

    pub(super) fn next_alarm(&self) -> Option<Duration> {
        self.processes
            .values()
            .flat_map(|process| process.timers.values())
            .map(|(deadline, _)| *deadline)
            .min()
    }

    pub(super) fn fire_alarms(&mut self, now: Duration) -> io::Result<()> {
        let mut expired = Vec::new();
        for (id, process) in &mut self.processes {
            process.timers.retain(|source, (deadline, period)| {
                if *deadline > now {
                    return true;
                }
                let missed = now.saturating_sub(*deadline).as_nanos().checked_div(period.as_nanos());
                let count = u32::try_from(missed.unwrap_or(0) + 1).unwrap_or(u32::MAX);
                expired.push((*id, *source, count));
                *deadline = deadline.saturating_add(period.saturating_mul(count)).max(now + SHORTEST);
                missed.is_some()
            });
        }
        expired.into_iter().try_for_each(|(process, source, count)| self.fire(process, source, count))
    }

    fn fire(&mut self, id: Id, source: TimerId, count: u32) -> io::Result<()> {
        self.notify_change();
        let process = &self.processes[&id];
        match source {
            TimerId::Alarm => process.tid.kill(libc::SIGALRM),
            TimerId::Posix(timer) => {
                let Some(Some(timer_signal)) = process.timer_signals.get(timer.cast_unsigned() as usize)
                else {
                    return Ok(());
                };
                let thread =
                    timer_signal.thread.and_then(|thread| self.threads.get(&thread)).map(|thread| thread.tid);
                process
                    .tid
                    .queue(thread, &SignalInfo::of_timer(timer_signal.signal, timer, timer_signal.value));
            }
            TimerId::File(file) => {
                let is_free = |state: State| match state {
                    State::Waiting(wait) => !matches!(wait.awaited, Awaited::Child(_)),
                    State::Ready(next) => matches!(next, Next::Call),
                };
                let mut own = self.threads.iter().filter(|(_, thread)| thread.process == id);
                let Some((writer, thread)) = own.find(|(_, thread)| is_free(thread.state)) else {
                    return Ok(());
                };
                thread.tid.write(SCRATCH, &u64::from(count).to_le_bytes())?;
                return self.inject(*writer, libc::SYS_write, &[file as u64, SCRATCH, 8]).map(drop);
            }
        }
        self.signals = Signals::Unknown;
        Ok(())
    }
}
