//! Timers that run while no thread waits for them: `alarm`, `setitimer`, POSIX timers and timerfds. The
//! tracer keeps them all, and Linux never sees them. A timerfd is really an eventfd, to which the tracer
//! writes.

use super::attempt::POLL;
use super::clock::{Clock, Jump, SCRATCH};
use super::sys::{Registers, SignalInfo, number, with_arguments};
use super::thread::{Awaited, Id, Next, State, Thread};
use super::timeouts::Unit;
use super::timers::{Timer, TimerId, TimerSignal};
use super::tracer::{Signals, Tracer};
use libc::{EFAULT, EINVAL, c_int, sigevent};
use std::io;
use std::mem::offset_of;
use std::time::Duration;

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
        let interval = match rdi as c_int {
            libc::ITIMER_VIRTUAL => TimerId::Cpu(libc::SIGVTALRM),
            libc::ITIMER_PROF => TimerId::Cpu(libc::SIGPROF),
            _ => TimerId::Alarm,
        };
        let (source, new, old) = match number(call) {
            libc::SYS_setitimer => (interval, rsi, rdx),
            libc::SYS_getitimer => (interval, 0, rsi),
            libc::SYS_timerfd_settime => (TimerId::File(rdi as c_int), rdx, r10),
            libc::SYS_timerfd_gettime => (TimerId::File(rdi as c_int), 0, rsi),
            libc::SYS_timer_settime => (TimerId::Posix(rdi as c_int), rdx, r10),
            libc::SYS_timer_gettime => (TimerId::Posix(rdi as c_int), 0, rsi),
            _ => return None,
        };
        let is_alarm = matches!(source, TimerId::Alarm | TimerId::Cpu(_));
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
        let now = self.clock.now();
        let counts_cpu = call.rdi as c_int != libc::ITIMER_REAL;
        let result = match number(&call) {
            libc::SYS_alarm => {
                let seconds = Duration::from_secs((call.rdi as u32).into());
                let timer = Timer { deadline: now + seconds, period: Duration::ZERO, is_dated: false };
                let timers = &mut self.process_of(id).timers;
                let (left, _) = timers.setting(TimerId::Alarm, now);
                timers.set(TimerId::Alarm, (!seconds.is_zero()).then_some(timer), now);
                left.as_nanos().div_ceil(1_000_000_000) as i64
            }
            libc::SYS_setitimer | libc::SYS_getitimer if call.rdi as u32 > libc::ITIMER_PROF as u32 => {
                -i64::from(EINVAL)
            }
            libc::SYS_getitimer if counts_cpu && !self.may_idle(id, POLL) => return Ok(true),
            libc::SYS_timerfd_create => {
                let event = Registers { orig_rax: libc::SYS_eventfd2 as u64, rdi: 0, ..call };
                self.make(id, &event, false)?
            }
            libc::SYS_timer_create => self.create_timer(id).map_or_else(|error| -i64::from(error), |()| 0),
            libc::SYS_timer_delete
            | libc::SYS_timer_getoverrun
            | libc::SYS_timer_settime
            | libc::SYS_timer_gettime => self.use_posix_timer(id)?,
            _ => match Access::of(&call) {
                Some(access) => self.access(id, &access)?,
                None => return Ok(false),
            },
        };
        self.answer(id, result);
        Ok(true)
    }

    fn use_posix_timer(&mut self, id: Id) -> io::Result<i64> {
        let call = self.thread(id).call;
        let now = self.clock.now();
        let timers = &mut self.process_of(id).timers;
        let Some(timer) = timers.posix(call.rdi as c_int) else { return Ok(-i64::from(EINVAL)) };
        if number(&call) == libc::SYS_timer_getoverrun {
            return Ok(i64::from(timer.overruns).min(c_int::MAX.into()));
        }
        if number(&call) == libc::SYS_timer_delete {
            timers.set(timer.id, None, now);
            timers.signals[call.rdi as u32 as usize] = None;
        }
        Access::of(&call).map_or(Ok(0), |access| self.access(id, &Access { source: timer.id, ..access }))
    }

    fn create_timer(&mut self, id: Id) -> Result<(), c_int> {
        let thread = self.thread(id);
        let Registers { rdi, rsi, rdx, .. } = thread.call;
        let tid = thread.tid;
        if rdi as c_int > libc::CLOCK_TAI {
            return Err(EINVAL);
        }
        let counts_cpu = Clock::shows_cpu_time(rdi as c_int);
        let timer_signals = &mut self.process_of(id).timers.signals;
        let own = timer_signals.iter().position(Option::is_none).unwrap_or(timer_signals.len());
        let number = c_int::try_from(own).or(Err(libc::EAGAIN))?;
        let id = if counts_cpu { TimerId::PosixCpu(number) } else { TimerId::Posix(number) };
        let mut timer_signal = TimerSignal {
            id,
            signal: libc::SIGALRM,
            value: own as u64,
            thread: None,
            missed: 0,
            overruns: 0,
        };
        if rsi != 0 {
            let at = |offset: usize| rsi.wrapping_add(offset as u64);
            let int = |offset| tid.read(at(offset)).map(c_int::from_le_bytes).or(Err(EFAULT));
            let how = int(offset_of!(sigevent, sigev_notify))?;
            if !matches!(
                how,
                libc::SIGEV_SIGNAL | libc::SIGEV_NONE | libc::SIGEV_THREAD | libc::SIGEV_THREAD_ID
            ) {
                return Err(EINVAL);
            }
            let thread = int(offset_of!(sigevent, sigev_notify_thread_id))?.cast_unsigned();
            timer_signal = TimerSignal {
                value: u64::from_le_bytes(tid.read(at(offset_of!(sigevent, sigev_value))).or(Err(EFAULT))?),
                signal: if how == libc::SIGEV_NONE { 0 } else { int(offset_of!(sigevent, sigev_signo))? },
                thread: (how == libc::SIGEV_THREAD_ID).then_some(thread),
                ..timer_signal
            };
            if how != libc::SIGEV_NONE && !(1..=libc::SIGRTMAX()).contains(&timer_signal.signal) {
                return Err(EINVAL);
            }
        }
        tid.write(rdx, &number.to_le_bytes()).or(Err(EFAULT))?;
        timer_signals.resize(timer_signals.len().max(own + 1), None);
        timer_signals[own] = Some(timer_signal);
        Ok(())
    }

    fn access(
        &mut self,
        id: Id,
        &Access { source, unit, is_absolute, new, old }: &Access,
    ) -> io::Result<i64> {
        let Thread { call, tid, .. } = *self.thread(id);
        let now = self.clock.now();
        let mut setting = None;
        if new != 0 {
            let value = new.wrapping_add(offset_of!(libc::itimerspec, it_value) as u64);
            let (Some(period), Some(time)) = (unit.read(tid, new), unit.read(tid, value)) else {
                return Ok(-i64::from(EINVAL));
            };
            let start = self.process_of(id).timers.time_of(source, now);
            let is_dated = is_absolute && self.clock.is_dated(time);
            let deadline = match (is_absolute, source.counts_cpu()) {
                (false, _) => start.saturating_add(time),
                (true, false) => self.clock.when(time, is_dated),
                // A program's clock of CPU time shows the time since the start.
                (true, true) => start.saturating_add(time.saturating_sub(now)),
            };
            let shown = if is_dated { self.clock.date() + now } else { self.clock.uptime() };
            let late =
                if is_absolute && !source.counts_cpu() { shown.saturating_sub(time) } else { Duration::ZERO };
            if let Some(signal) = self.process_of(id).timers.signal_of(source) {
                let missed = late.as_nanos().checked_div(period.as_nanos()).unwrap_or(0);
                signal.missed = missed.try_into().unwrap_or(u32::MAX);
            }
            setting = Some((!time.is_zero()).then_some(Timer { deadline, period, is_dated }));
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
        let timers = &mut self.process_of(id).timers;
        let (left, period) = timers.setting(source, now);
        if let Some(timer) = setting {
            timers.set(source, timer, now);
        }
        let is_written = old == 0 || tid.write(old, &[unit.bytes(period), unit.bytes(left)].concat()).is_ok();
        Ok(if is_written { 0 } else { -i64::from(EFAULT) })
    }

    /// Moves the deadlines that are times of day, if the clock has jumped since the last step.
    pub(super) fn follow_date(&mut self) {
        let jump = Jump { from: self.wakeups.date, to: self.clock.date() };
        if jump.from == jump.to {
            return;
        }
        self.wakeups.date = jump.to;
        self.tasks.processes.values_mut().for_each(|process| process.timers.follow(jump));
        for thread in self.tasks.threads.values_mut() {
            if let State::Waiting(wait) = &mut thread.state
                && let Some(timeout) = wait.timeout.as_mut().filter(|timeout| timeout.is_dated)
            {
                timeout.deadline = jump.moved(timeout.deadline);
            }
        }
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
        let process = self.thread(id).process;
        self.close_timer_files(process, |file| closed.contains(&file.cast_unsigned()));
    }

    /// A process has lost these descriptors. Their timers go on in a child that has inherited them, as after
    /// `daemon`.
    pub(super) fn close_timer_files(&mut self, process: Id, is_closed: impl Fn(c_int) -> bool) {
        let Some(own) = self.tasks.processes.get_mut(&process) else { return };
        for (file, timer) in own.timers.close(is_closed) {
            let mut children = self.tasks.processes.values_mut().filter(|child| child.parent == process);
            children.any(|child| child.timers.take_over(file, timer));
        }
    }

    pub(super) fn next_alarm(&self) -> Option<Duration> {
        self.tasks.processes.values().filter_map(|process| process.timers.due()).min()
    }

    pub(super) fn fire_alarms(&mut self, now: Duration) -> io::Result<()> {
        let mut expired = Vec::new();
        for (id, process) in &mut self.tasks.processes {
            process.timers.expire(now, |source, count| expired.push((*id, source, count)));
        }
        expired.into_iter().try_for_each(|(process, source, count)| self.fire(process, source, count))
    }

    fn fire(&mut self, id: Id, source: TimerId, count: u32) -> io::Result<()> {
        self.notify_change();
        if let Some(signal) = self.tasks.processes.get_mut(&id).and_then(|it| it.timers.signal_of(source)) {
            signal.overruns = std::mem::take(&mut signal.missed).saturating_add(count - 1);
        }
        let process = &self.tasks.processes[&id];
        match source {
            TimerId::Alarm => process.tid.kill(libc::SIGALRM),
            TimerId::Cpu(signal) => process.tid.kill(signal),
            TimerId::Posix(timer) | TimerId::PosixCpu(timer) => {
                let Some(timer_signal) = process.timers.posix(timer) else { return Ok(()) };
                if let (Some(server), libc::SIGKILL) = (&mut self.server, timer_signal.signal) {
                    server.kills.arranged.insert(id);
                }
                let thread = timer_signal
                    .thread
                    .and_then(|thread| self.tasks.threads.get(&thread))
                    .map(|thread| thread.tid);
                process
                    .tid
                    .queue(thread, &SignalInfo::of_timer(timer_signal.signal, timer, timer_signal.value));
            }
            TimerId::File(file) => {
                let is_free = |state: State| match state {
                    State::Waiting(wait) => !matches!(wait.awaited, Awaited::Child(_)),
                    State::Ready(next) => matches!(next, Next::Call),
                };
                let mut own = self.tasks.threads.iter().filter(|(_, thread)| thread.process == id);
                let Some((writer, thread)) = own.find(|(_, thread)| is_free(thread.state)) else {
                    return Ok(());
                };
                thread.tid.write(SCRATCH, &u64::from(count).to_le_bytes())?;
                return self.inject(*writer, libc::SYS_write, &[file as u64, SCRATCH, 8]).map(drop);
            }
        }
        self.wakeups.signals = Signals::Unknown;
        Ok(())
    }
}
