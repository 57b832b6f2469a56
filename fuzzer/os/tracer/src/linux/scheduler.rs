//! One step: which thread runs next, and when none can.

use super::sys::number;
use super::thread::{Awaited, Id, Next, State, Thread};
use super::tracer::Tracer;
use crate::step::{BYTES_MAX, Cause, End, Inexact, POLL_INTERVAL, Step, Stepped};
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{Rng, SeedableRng};
use std::io;
use std::mem::take;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;

/// A thread that takes this many naps in one step is a poller, like Go's monitor thread.
const NAPS_MAX: u8 = 16;
/// The most naps of all threads in one step. A timer may start a new thread for each nap.
const NAPS_IN_ALL: u32 = 128;
/// A deadline further off than this is a program's way to say "never".
const SLEEP_MAX: Duration = Duration::from_hours(1);
/// The same for a server, whose schedule may wait for hours.
const SERVER_SLEEP_MAX: Duration = Duration::from_hours(24 * 365);
/// A timer that is further away is no reason to wait.
const LAST_DUE_MAX: Duration = Duration::from_hours(24 * 31);
/// After this many calls, a thread yields to the others.
const TURN: u32 = 64;
/// A thread that makes `CALLS_MAX.0` calls in one step is paused. If it polls, each consecutive pause halves
/// that limit, up to `CALLS_MAX.1` times.
const CALLS_MAX: (u32, u32) = (20_000, 6);

/// Picks threads at random.
struct RandomOrder {
    random: Xoshiro256PlusPlus,
    /// A thread is picked anew at one call in this many. Some races need a thread to get far ahead.
    switch_every: u64,
}

impl RandomOrder {
    fn new(seed: u64) -> Self {
        Self { random: Xoshiro256PlusPlus::seed_from_u64(seed), switch_every: 1 << (seed % 3) }
    }
}

fn can_run(thread: &Thread) -> bool {
    !thread.is_held
        && !thread.is_stopped
        && matches!(thread.awaited(), None | Some(Awaited::Kernel { is_stale: true, .. }))
}

/// Counts down to the point at which the step holds a thread. Returns whether this thread is held here.
fn holds(thread: &mut Thread, hold: &mut Option<u32>) -> bool {
    let is_due = *hold == Some(0);
    *hold = hold.and_then(|left| left.checked_sub(1));
    thread.is_held |= is_due;
    is_due
}

impl Tracer {
    pub(in crate::linux) fn step(&mut self, step: Step) -> io::Result<Stepped> {
        self.pacing.has_paused = false;
        let end = match self.run(step).and_then(|end| self.leave_first_calls().map(|()| end)) {
            Ok(end) => end,
            // Another process has killed the program.
            Err(error) if error.raw_os_error() == Some(libc::ESRCH) => {
                if let Some(server) = &mut self.server {
                    server.incidents.outside_signal = Some(libc::SIGKILL);
                }
                self.tasks.kill();
                None
            }
            Err(error) => return Err(error),
        };
        // Most steps of a server make no real call, and the two reads would be a tenth of the tracer's calls.
        let must_drain = self.server.is_none() || self.streams.may_have_output();
        let is_output_closed = must_drain && self.streams.drain();
        let is_closed = is_output_closed && self.server.is_none() || self.tasks.threads.is_empty();
        for thread in self.tasks.threads.values_mut() {
            thread.activity.naps = 0;
            thread.activity.calls = 0;
            if let State::Waiting(wait) = &mut thread.state {
                wait.is_new = false;
            }
        }
        self.tasks.assert_consistent();
        Ok(Stepped {
            incidents: self.end_server_step(),
            switches: take(&mut self.streams.switches),
            output: take(&mut self.streams.written),
            log: take(&mut self.streams.logged),
            calls: self.findings.journal.as_mut().map_or_default(take),
            sources: self.findings.sources.as_mut().map_or_default(|sources| take(&mut sources.new)),
            due: self.due(),
            last_due: self.timers().filter(|due| *due <= self.clock.now() + LAST_DUE_MAX).max(),
            probed: self.breakpoints.end_step(),
            has_input: self.streams.has_input(),
            threads: self.tasks.threads.len(),
            is_held: self.tasks.threads.values().any(|thread| thread.is_held),
            has_spun: take(&mut self.pacing.spins) > 0,
            has_side_effects: self.findings.has_side_effects,
            inexact: self.findings.inexact,
            end: end.or(is_closed.then(|| End::Closed(self.tasks.status.map(ExitStatus::from_raw)))),
        })
    }

    fn due(&self) -> Option<Duration> {
        self.timers().min()
    }

    /// The times at which a thread or an alarm is due.
    fn timers(&self) -> impl Iterator<Item = Duration> {
        let never = self.clock.now() + if self.server.is_some() { SERVER_SLEEP_MAX } else { SLEEP_MAX };
        self.tasks
            .threads
            .values()
            .filter_map(Thread::due)
            .chain(self.next_alarm())
            .chain(self.breakpoints.due(self.clock.now()))
            .filter(move |due| *due < never)
    }

    fn run(&mut self, step: Step) -> io::Result<Option<End>> {
        let mut order = step.order.map(RandomOrder::new);
        let mut hold = step.hold;
        let deadline = self.clock.now() + step.busy_max;
        if step.is_urgent || matches!(step.cause, Cause::Input(_)) {
            self.pacing.active = self.clock.now();
        }
        self.apply_probes(step.probes)?;
        self.follow_date();
        self.begin_server_step()?;
        match step.cause {
            Cause::Input(bytes) => _ = self.feed(&bytes)?,
            Cause::Time => self.expire()?,
            Cause::Release => {
                self.tasks.threads.values_mut().for_each(|thread| thread.is_held = false);
                self.wake_where(|thread| matches!(thread.awaited(), Some(Awaited::Paused { .. })));
            }
        }
        let mut naps = 0..NAPS_IN_ALL;
        let mut last = None;
        loop {
            let end = self.watch.lock().end;
            if let Some(end) = end.or_else(|| self.exceeded_limit()) {
                return Ok(Some(end));
            }
            self.await_arranged_kills()?;
            if self.expire_holds()? {
                return Ok(None);
            }
            self.deliver_own_signals()?;
            self.poll_handler();
            last = self.interrupted()?.or_else(|| self.pick(last, &mut order));
            match last {
                Some(id) => self.turn(id, &mut hold)?,
                None if self.feed(&[])? || (naps.next().is_some() && self.end_naps()) => {}
                None if !self.pacing.has_paused || !self.is_input_due() => return Ok(None),
                // The watchdog limits a thread that spins, by its CPU time.
                None if self.clock.now() > deadline + POLL_INTERVAL * self.pacing.spins => {
                    return Ok(Some(End::Busy));
                }
                // The thread that reads may need a timer to get its turn, or the program hangs.
                None => {
                    let Some(due) = self.due() else { return Ok(None) };
                    self.clock.advance_to(due);
                    self.expire()?;
                }
            }
        }
    }

    fn exceeded_limit(&self) -> Option<End> {
        // Only a server's standard error is checked for patterns, so only there must no line get lost.
        let logged = if self.server.is_some() { self.streams.logged.len() } else { 0 };
        if self.streams.written.len() + logged > BYTES_MAX {
            return Some(End::Flood);
        }
        self.server.as_ref().is_some_and(|server| server.effort.is_endless()).then_some(End::Busy)
    }

    fn is_input_due(&self) -> bool {
        self.streams.has_input()
            && self.breakpoints.holds.is_empty()
            && self.tasks.threads.values().all(|thread| !thread.is_held)
    }

    /// Picks the next thread. Without a random order, it prefers the same thread, then woken threads, and
    /// then threads whose calls are worth retrying.
    fn pick(&self, last: Option<Id>, order: &mut Option<RandomOrder>) -> Option<Id> {
        let mut all = self.tasks.threads.iter().filter(|(_, thread)| can_run(thread));
        let Some(RandomOrder { random, switch_every }) = order else {
            return all.min_by_key(|(_, thread)| (thread.wait().is_some(), thread.ticket)).map(|(id, _)| *id);
        };
        let same = last.filter(|id| self.tasks.threads.get(id).is_some_and(can_run));
        same.filter(|_| random.next_u64() % *switch_every != 0).or_else(|| {
            let place = random.next_u64().checked_rem(all.clone().count() as u64)?;
            all.nth(place as usize).map(|(id, _)| *id)
        })
    }

    /// The thread runs to its next stop, unless it has to wait.
    fn turn(&mut self, id: Id, hold: &mut Option<u32>) -> io::Result<()> {
        if self.thread(id).wait().is_some() {
            self.wake(id);
        }
        let thread = self.thread(id);
        if matches!(thread.state, State::Ready(Next::Call)) && thread.is_at_call {
            if holds(thread, hold) || !self.count_stop(id, true) {
                return Ok(());
            }
            self.note_sources(id);
            if !self.offer(id)? {
                self.call(id)?;
            }
            self.deliver_own_signals()?;
            if let Some(thread) = self.tasks.threads.get_mut(&id) {
                thread.earlier = None;
                // A thread that this call has woken may run first.
                if number(&thread.call) == libc::SYS_futex
                    && matches!(thread.state, State::Ready(Next::Return(1..)))
                {
                    holds(thread, hold);
                    return Ok(());
                }
            }
        }
        match self.tasks.threads.get(&id).filter(|thread| !thread.is_stopped).map(|thread| thread.state) {
            Some(State::Ready(next)) => self.resume(id, next),
            _ => Ok(()),
        }
    }

    /// Returns false if the thread has stopped so often that it is paused.
    pub(super) fn count_stop(&mut self, id: Id, is_in_call: bool) -> bool {
        if let Some(server) = &mut self.server {
            let thread = &self.tasks.threads[&id];
            server.effort.count_stop(thread.tid, &thread.call);
        }
        let activity = &mut self.thread(id).activity;
        activity.calls += 1;
        let calls = activity.calls;
        let most = CALLS_MAX.0 >> activity.pauses.min(CALLS_MAX.1);
        activity.is_exhausted = calls >= CALLS_MAX.0;
        if calls >= most {
            self.pause(id, is_in_call);
        } else if calls.is_multiple_of(TURN) {
            self.yield_turn(id);
        }
        calls < most
    }

    /// Lets all other runnable threads run before this thread's next call.
    pub(super) fn yield_turn(&mut self, id: Id) {
        self.wake_where(|thread| matches!(thread.awaited(), Some(Awaited::Kernel { is_stale: true, .. })));
        self.thread(id).ticket = self.pacing.ticket();
    }

    /// Ends a wait for another reason than its timeout.
    pub(super) fn wake(&mut self, id: Id) {
        let thread = self.thread(id);
        let Some(wait) = thread.wait().copied() else { return };
        let next = match wait.awaited {
            Awaited::Futex { .. } | Awaited::Futexes | Awaited::Nothing => Next::Return(0),
            Awaited::Paused { is_in_call: false } | Awaited::Failpoint => Next::Go(0),
            Awaited::Paused { .. } | Awaited::Input => Next::Call,
            Awaited::Kernel { .. } => {
                thread.earlier = Some((wait, thread.call.rsp));
                Next::Call
            }
            Awaited::Child(child) => Next::Cloned(child),
        };
        self.ready(id, next);
    }

    pub(super) fn wake_where(&mut self, is_woken: impl Fn(&Thread) -> bool) {
        let woken: Vec<Id> =
            self.tasks.threads.iter().filter(|(_, thread)| is_woken(thread)).map(|(id, _)| *id).collect();
        for id in woken {
            self.wake(id);
        }
    }

    /// Ends a wait whose time has come.
    fn time_out(&mut self, id: Id, now: Duration) {
        let thread = self.thread(id);
        // A polling thread retries its call instead of timing out.
        let wait = thread.wait().filter(|wait| wait.poll.is_none());
        match wait.and_then(|wait| wait.timeout).filter(|timeout| timeout.deadline <= now) {
            Some(timeout) => {
                let result = timeout.expire(thread.tid, &thread.call);
                self.ready(id, Next::Return(result));
            }
            None if thread.awaited() == Some(Awaited::Paused { is_in_call: true }) => self.end_pause(id),
            None => self.wake(id),
        }
    }

    /// Returns whether the pipe has taken any input.
    fn feed(&mut self, bytes: &[u8]) -> io::Result<bool> {
        if !self.streams.give(bytes)? {
            return Ok(false);
        }
        let is_polled = self.streams.is_input_polled;
        self.notify_change_if(|thread| {
            is_polled
                || !matches!(
                    number(&thread.call),
                    libc::SYS_epoll_wait | libc::SYS_epoll_pwait | libc::SYS_epoll_pwait2
                )
        });
        self.wake_where(|thread| matches!(thread.awaited(), Some(Awaited::Input | Awaited::Paused { .. })));
        Ok(true)
    }

    /// Fires the timers that have expired.
    fn expire(&mut self) -> io::Result<()> {
        let now = self.clock.now();
        if self.findings.inexact == Some(Inexact::Connect) {
            self.notify_change();
        }
        self.fire_alarms(now)?;
        let all = self.tasks.threads.iter().filter_map(|(id, thread)| Some((thread.due()?, *id)));
        let mut expired: Vec<_> = all.filter(|(due, _)| *due <= now).collect();
        expired.sort_unstable();
        for (_, id) in expired {
            self.time_out(id, now);
        }
        Ok(())
    }

    /// Ends the earliest of the naps that threads have begun in this step, and advances the clock to its end.
    /// While input is unread, the naps of pollers count too. Returns whether there was such a nap.
    fn end_naps(&mut self) -> bool {
        let mut first = None;
        for (id, thread) in &mut self.tasks.threads {
            let Some(deadline) = thread.nap() else { continue };
            thread.activity.is_poller |= thread.activity.naps == NAPS_MAX;
            let is_new = thread.wait().is_some_and(|wait| wait.is_new) && !thread.activity.is_poller;
            if thread.activity.naps < NAPS_MAX && (is_new || self.streams.has_input()) {
                first = first.into_iter().chain([(deadline, *id)]).min();
            }
        }
        let Some((deadline, id)) = first else { return false };
        self.thread(id).activity.naps += 1;
        self.clock.advance_to(deadline);
        self.time_out(id, deadline);
        true
    }
}
