//! Calls that may block on a condition that only Linux knows.
//!
//! With an interrupt pending, Linux completes a call that need not wait, and returns from any other as if a
//! signal had come. So no thread ever sleeps in the kernel, and the tracer needs no copy of its files.
//!
//! The tracer does not know which descriptor a blocked call waits for. So after a read, a write or a close,
//! it retries each such call once the running threads yield or wait. That is costly for a program with many
//! idle threads and one that often yields.

use super::sys::{Registers, is_interruption, number};
use super::thread::{Awaited, Id, Next, State, Thread, Wait};
use super::timeouts::Timeout;
use super::tracer::Tracer;
use crate::step::POLL_INTERVAL;
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{Rng, SeedableRng};
use std::io;

/// The idleness that a yield or a poll adds to a thread. Reading the time of day adds 1.
pub(super) const POLL: u32 = 20;
/// A thread that is this idle is busy-waiting, so the tracer pauses it.
const IDLENESS_MAX: u32 = 20 * POLL;
/// A thread that is paused `BUSY.0` times in a row never blocks by itself. Without new input, it then gets
/// only `BUSY.1` polls before the next pause.
const BUSY: (u32, u32) = (20, 3);

fn reads_clock(call: &Registers) -> bool {
    matches!(number(call), libc::SYS_clock_gettime | libc::SYS_gettimeofday | libc::SYS_time)
}

impl Tracer {
    /// Makes this call in place of the thread's own, and returns its result. The thread stays stopped.
    pub(super) fn make(&mut self, id: Id, call: &Registers, may_wait: bool) -> io::Result<i64> {
        let tid = self.thread(id).tid;
        tid.set_registers(call)?;
        if may_wait {
            tid.interrupt()?;
        }
        self.finish_call(id)?;
        Ok(tid.registers()?.rax.cast_signed())
    }

    /// Makes the call. If the call would block, this marks the thread as waiting and returns `None`.
    pub(super) fn attempt(&mut self, id: Id, call: &Registers) -> io::Result<Option<i64>> {
        let thread = self.thread(id);
        let tid = thread.tid;
        let earlier = thread.earlier.take().filter(|(_, place)| *place == call.rsp).map(|(wait, _)| wait);
        let timeout = earlier.map_or_else(|| Timeout::of(tid, call, &self.clock), |wait| wait.timeout);
        let result = self.make(id, &timeout.map_or(*call, |timeout| timeout.removed_from(*call)), true)?;
        if !is_interruption(result) {
            if let Some(timeout) = timeout {
                timeout.write_remaining(tid, self.clock.now());
            }
            self.answer(id, result);
            return Ok(Some(result));
        }
        if let Some(timeout) =
            timeout.filter(|timeout| earlier.is_some() && timeout.deadline <= self.clock.now())
        {
            self.answer(id, timeout.expire(tid, call));
            return Ok(None);
        }
        let wait = self.block(id, Awaited::Kernel { error: result, is_stale: false }, timeout);
        if let Some(earlier) = earlier {
            *wait = Wait { awaited: wait.awaited, poll: None, ..earlier };
        }
        // Another node may hold the lock, or a process outside, such as the build of another worker. That
        // needs real time.
        if matches!(number(call), libc::SYS_flock | libc::SYS_fcntl) {
            if earlier.and_then(|wait| wait.poll).is_some_and(|poll| poll <= self.clock.now()) {
                // A signal only shortens this sleep.
                _ = rustix::event::poll(&mut [], POLL_INTERVAL.try_into().ok().as_ref());
            }
            self.retry_later(id);
        }
        Ok(None)
    }

    /// Makes a waiting thread retry its call after [`POLL_INTERVAL`].
    pub(super) fn retry_later(&mut self, id: Id) {
        let now = self.clock.now();
        if let State::Waiting(wait) = &mut self.thread(id).state {
            wait.poll = Some(now + POLL_INTERVAL);
        }
    }

    /// Wakes a paused thread whose pause is over.
    pub(super) fn end_pause(&mut self, id: Id) {
        let thread = self.thread(id);
        if thread.activity.pauses >= BUSY.0 {
            thread.activity.idleness = IDLENESS_MAX - BUSY.1 * POLL;
        }
        // Time leaps at a pause. A loop that waits for two readings in a row to differ, as MariaDB's does,
        // would never see that if each pause came at the same place in the loop.
        if reads_clock(&thread.call) && self.server.is_some() {
            let shift = Xoshiro256PlusPlus::seed_from_u64(self.pacing.ticket()).next_u32() % POLL;
            self.clock.skip_readings(shift);
            self.thread(id).activity.idleness += shift;
        }
        self.wake(id);
    }

    /// Counts a call that may get nothing done. Returns false if the thread is paused instead of making it.
    pub(super) fn may_idle(&mut self, id: Id, idleness: u32) -> bool {
        let Thread { activity, call, .. } = self.thread(id);
        activity.has_polled |= !reads_clock(call);
        activity.idleness += idleness;
        let may = activity.idleness <= IDLENESS_MAX;
        if !may {
            self.pause(id, true);
        }
        may
    }

    /// Treats a thread that spins in its own code as if it had called `sched_yield`.
    pub(super) fn yield_outside_call(&mut self, id: Id) {
        let Thread { activity, state, .. } = self.thread(id);
        *state = State::Ready(Next::Go(0));
        activity.has_polled = true;
        activity.idleness += POLL;
        if activity.idleness > IDLENESS_MAX {
            self.pause(id, false);
        } else {
            self.yield_turn(id);
        }
    }

    /// `poll`, `select`, `epoll_wait` and the like.
    pub(super) fn poll(&mut self, id: Id) -> io::Result<()> {
        let thread = self.thread(id);
        let call = thread.call;
        let tid = thread.tid;
        // Event loops often poll without waiting, and this saves a stop.
        if thread.earlier.is_none()
            && Timeout::of(tid, &call, &self.clock).is_some_and(|timeout| timeout.is_zero)
        {
            if self.may_idle(id, POLL) {
                self.pass(id);
            }
            return Ok(());
        }
        self.attempt(id, &call).map(drop)
    }

    /// A call that may wait, and may end the wait of another thread.
    pub(super) fn transfer(&mut self, id: Id) -> io::Result<()> {
        let call = self.thread(id).call;
        match self.attempt(id, &call)? {
            // If the thread is now too idle, its next such call pauses it.
            Some(result) if result == -i64::from(libc::EAGAIN) => self.thread(id).activity.idleness += POLL,
            Some(result) => {
                self.record(id, &call, result);
                self.thread(id).activity.idleness = 0;
                self.notify_change();
            }
            None => {}
        }
        Ok(())
    }

    /// Pauses the thread if it has made too many calls without progress, and returns whether it did.
    pub(super) fn is_paused(&mut self, id: Id) -> bool {
        self.thread(id).activity.idleness >= IDLENESS_MAX && !self.may_idle(id, POLL)
    }
}
