//! What the tracer does with each call that the [filter](super::filter) stops.

use super::attempt::POLL;
use super::descriptors::File;
use super::files::wants_all;
use super::filter::PREVENTS_SNAPSHOT;
use super::streams::Stream;
use super::sys::{is_interruption, number};
use super::thread::{Awaited, Id, Thread};
use super::timeouts::Timeout;
use super::tracer::Tracer;
use crate::step::Inexact;
use libc::c_int;
use std::time::Duration;
use std::{fs, io};

/// A sleep of at most this length only yields the processor.
const YIELD_MAX: Duration = Duration::from_micros(5);

impl Tracer {
    /// Handles the call that the thread is stopped at. Afterward the thread waits, has ended, or is ready.
    pub(super) fn call(&mut self, id: Id) -> io::Result<()> {
        let thread = self.thread(id);
        let call = thread.call;
        let tid = thread.tid;
        debug_assert!(thread.is_at_call, "a handler that has made a call answers the thread's own");
        match number(&call) {
            _ if self.server.is_none() && self.reaches_outside(id) => {
                self.answer(id, -i64::from(libc::ENETUNREACH));
            }
            libc::SYS_futex => self.futex(id),
            libc::SYS_read | libc::SYS_readv => self.read(id)?,
            libc::SYS_write | libc::SYS_writev => self.write(id)?,
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep | libc::SYS_sched_yield => self.sleep(id),
            libc::SYS_poll
            | libc::SYS_ppoll
            | libc::SYS_select
            | libc::SYS_pselect6
            | libc::SYS_epoll_wait
            | libc::SYS_epoll_pwait
            | libc::SYS_epoll_pwait2 => self.poll(id)?,
            libc::SYS_epoll_ctl => {
                let file = self.file(id, call.rdx);
                self.streams.is_input_polled |= file == File::Own(Stream::Input);
                self.notify_change();
                self.pass(id);
            }
            libc::SYS_close
            | libc::SYS_close_range
            | libc::SYS_dup2
            | libc::SYS_dup3
            | libc::SYS_shutdown => {
                self.descriptors.forget_kinds();
                self.forget_timer_files(id);
                self.notify_change();
                self.pass(id);
            }
            libc::SYS_socketpair => self.pair_sockets(id)?,
            other
                if matches!(other, libc::SYS_eventfd2 | libc::SYS_prctl)
                    || PREVENTS_SNAPSHOT.contains(&other) =>
            {
                self.findings.has_side_effects = true;
                self.pass(id);
            }
            libc::SYS_connect => self.connect(id)?,
            libc::SYS_clock_gettime if !self.may_idle(id, POLL) => {}
            libc::SYS_gettimeofday | libc::SYS_time if !self.may_idle(id, 1) => {}
            libc::SYS_exit => {
                self.descriptors.forget_thread(id);
                self.exit(id)?;
            }
            libc::SYS_rt_sigaction => self.note_fault_handler(id),
            _ if self.answer_nondeterministic(id)
                || self.set_alarm(id)?
                || self.call_with_ids(id)?
                || self.is_paused(id) => {}
            _ if wants_all(tid, &call) => self.transfer_all(id)?,
            _ => self.transfer(id)?,
        }
        Ok(())
    }

    fn connect(&mut self, id: Id) -> io::Result<()> {
        let call = self.thread(id).call;
        let result = self.make(id, &call, false)?;
        if result == 0 || result == -i64::from(libc::EINPROGRESS) || is_interruption(result) {
            self.findings.note(Inexact::Connect);
            self.findings.has_side_effects = true;
        }
        if is_interruption(result) {
            self.pause(id, true);
        } else {
            self.answer(id, result);
        }
        self.notify_change();
        Ok(())
    }

    fn sleep(&mut self, id: Id) {
        let thread = self.thread(id);
        let call = thread.call;
        let timeout = Timeout::of(thread.tid, &call, &self.clock);
        match timeout {
            None if number(&call) != libc::SYS_sched_yield => {
                let time = if number(&call) == libc::SYS_nanosleep { call.rdi } else { call.rdx };
                let is_unreadable = self.thread(id).tid.read::<16>(time).is_err();
                self.answer(id, -i64::from(if is_unreadable { libc::EFAULT } else { libc::EINVAL }));
            }
            Some(Timeout { deadline, .. }) if deadline > self.clock.now() + YIELD_MAX => {
                self.block(id, Awaited::Nothing, timeout);
            }
            _ if self.may_idle(id, POLL) => {
                self.clock.advance_to(timeout.map_or(Duration::ZERO, |timeout| timeout.deadline));
                self.answer(id, 0);
                self.yield_turn(id);
            }
            _ => {}
        }
    }
}

impl Tracer {
    /// Looks at the call that the thread is about to make. It goes by descriptors, for which Linux has
    /// followed all links and mounts.
    pub(super) fn note_sources(&mut self, id: Id) {
        if self.findings.sources.is_none() {
            return;
        }
        let Thread { call, tid, process, .. } = *self.thread(id);
        let serves = match number(&call) {
            libc::SYS_listen => true,
            libc::SYS_socket => matches!(call.rdi as c_int, libc::AF_INET | libc::AF_INET6),
            libc::SYS_read | libc::SYS_readv | libc::SYS_write | libc::SYS_writev
                if self.server.is_none() =>
            {
                matches!(self.file(id, call.rdi), File::Own(Stream::Input | Stream::Output))
            }
            _ => false,
        };
        let uses_file = matches!(number(&call), libc::SYS_read | libc::SYS_close);
        let file = uses_file.then(|| fs::read_link(tid.path_of(call.rdi)).ok()).flatten();
        if let Some(sources) = &mut self.findings.sources {
            sources.note(process, file, serves);
        }
    }
}
