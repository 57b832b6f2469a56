//! Offers calls to the [handler](super::handler).

use super::attempt::POLL;
use super::filter;
use super::handler::{Memory, OnSignal, Outcome, StoppedThread, Syscall, lock};
use super::signals::{RESTART, RESTART_ALWAYS, RESTART_UNLESS_HANDLED};
use super::sys::{Registers, number, with_arguments};
use super::thread::{Awaited, Id};
use super::tracer::Tracer;
use crate::step::End;
use libc::c_long;
use std::io;

struct Offer<'a> {
    tracer: &'a mut Tracer,
    syscall: Syscall,
}

impl StoppedThread for Offer<'_> {
    fn syscall(&self) -> Syscall {
        self.syscall
    }

    fn make(&mut self, number: c_long, arguments: &[u64]) -> io::Result<i64> {
        let id = self.syscall.thread;
        let thread = self.tracer.thread(id);
        if !thread.is_at_call {
            return self.tracer.inject(id, number, arguments);
        }
        let call = with_arguments(Registers { orig_rax: number as u64, ..thread.call }, arguments);
        self.tracer.make(id, &call, false)
    }

    fn notify_change(&mut self) {
        self.tracer.files.clear();
        self.tracer.notify_change();
    }

    fn is_known(&self) -> bool {
        filter::is_stopped(self.syscall.number)
    }
}

impl Tracer {
    /// Returns false if the call is left to the tracer.
    pub(super) fn offer(&mut self, id: Id) -> io::Result<bool> {
        // Taken out, because a process may end during the handler's call, and reporting that would lock the
        // handler again.
        let Some(handler) = self.handler.take() else { return Ok(false) };
        let thread = &self.threads[&id];
        let Registers { rdi, rsi, rdx, r10, r8, r9, rsp, .. } = thread.call;
        let syscall = Syscall {
            number: number(&thread.call),
            arguments: [rdi, rsi, rdx, r10, r8, r9],
            thread: id,
            process: thread.process,
            memory: Memory(thread.tid),
            now: self.clock.now(),
            since: thread.earlier.filter(|(_, place)| *place == rsp).map(|(wait, _)| wait.begun),
            changes: self.changes,
        };
        let outcome = lock(&handler).call(&mut Offer { tracer: self, syscall });
        self.handler = Some(handler);
        match outcome? {
            Outcome::Unhandled => return Ok(false),
            Outcome::Pass => self.pass(id),
            Outcome::Return(result) => {
                self.thread(id).activity.idleness = 0;
                self.answer(id, result);
            }
            Outcome::NoProgress(result) if self.may_idle(id, POLL / 4) => self.answer(id, result),
            Outcome::NoProgress(_) => {}
            Outcome::Wait(until, on_signal) => {
                let error = match on_signal {
                    OnSignal::Fails => RESTART_UNLESS_HANDLED,
                    OnSignal::MayRestart => RESTART,
                    OnSignal::Restarts => RESTART_ALWAYS,
                };
                let wait = self.block(id, Awaited::Kernel { error, is_stale: false }, None);
                wait.begun = syscall.since.unwrap_or(syscall.now);
                wait.poll = until;
                wait.is_in_handler = true;
            }
            Outcome::Halt => {
                self.block(id, Awaited::Nothing, None);
                self.watch.lock().end = Some(End::Canceled);
            }
        }
        Ok(true)
    }

    /// After a change in the handler, makes the threads that it has blocked retry their calls.
    pub(super) fn poll_handler(&mut self) {
        let Some(changes) = self.handler.as_ref().map(|handler| lock(handler).changes()) else { return };
        if std::mem::replace(&mut self.handler_changes, changes) != changes {
            self.mark_stale(|thread| thread.wait().is_some_and(|wait| wait.is_in_handler));
        }
    }
}
