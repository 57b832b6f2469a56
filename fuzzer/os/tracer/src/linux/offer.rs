//! Offers calls to the [handler](super::handler).

use super::attempt::POLL;
use super::filter;
use super::handler::{Memory, OnSignal, Outcome, Reason, StoppedThread, Syscall, lock};
use super::signals::{RESTART, RESTART_ALWAYS, RESTART_UNLESS_HANDLED};
use super::sys::{Registers, argument, is_interruption, number, with_arguments};
use super::thread::{Awaited, CORES, Id};
use super::tracer::Tracer;
use crate::step::End;
use libc::c_long;
use std::io;
use std::time::Duration;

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
        let result = if thread.is_at_call {
            let call = with_arguments(Registers { orig_rax: number as u64, ..thread.call }, arguments);
            self.tracer.make(id, &call, false)?
        } else {
            self.tracer.inject(id, number, arguments)?
        };
        self.tracer.note_shortage(id, result);
        Ok(result)
    }

    fn attempt(&mut self, number: c_long, arguments: &[u64]) -> io::Result<Option<i64>> {
        let id = self.syscall.thread;
        let thread = self.tracer.thread(id);
        assert!(thread.is_at_call, "a call that may block is the handler's first");
        let call = with_arguments(Registers { orig_rax: number as u64, ..thread.call }, arguments);
        let result = self.tracer.make(id, &call, true)?;
        Ok((!is_interruption(result)).then_some(result))
    }

    fn notify_change(&mut self) {
        self.tracer.descriptors.forget_kinds();
        self.tracer.notify_change();
    }

    fn spend(&mut self, time: Duration) {
        self.tracer.clock.advance_to(self.tracer.clock.now() + time);
    }

    fn raise(&mut self, signal: libc::c_int) {
        self.syscall.memory.0.signal(signal);
    }

    fn send(&mut self, process: u32, signal: libc::c_int, reason: Reason) -> io::Result<()> {
        self.tracer.send_for_handler(self.syscall.process, process, signal, reason)
    }

    fn replace_argument(&mut self, position: usize, value: u64) -> io::Result<()> {
        let thread = self.tracer.thread(self.syscall.thread);
        let mut call = thread.call;
        *argument(&mut call, position) = value;
        thread.tid.set_registers(&call)
    }

    fn is_runnable(&self, thread: u32) -> bool {
        let thread = self.tracer.tasks.threads.get(&thread);
        thread.is_some_and(|it| matches!(it.awaited(), None | Some(Awaited::Paused { .. })))
    }

    fn cores(&self, thread: u32) -> u8 {
        self.tracer.tasks.threads.get(&thread).map_or(CORES, |it| it.inherited.cores)
    }

    fn is_known(&self) -> bool {
        filter::is_known(self.syscall.number)
    }
}

impl Tracer {
    /// Returns false if the call is left to the tracer.
    pub(super) fn offer(&mut self, id: Id) -> io::Result<bool> {
        if self.thread(id).is_amid_transfer() {
            return Ok(false);
        }
        // Taken out, because a process may end during the handler's call, and reporting that would lock the
        // handler again.
        let Some(handler) = self.server.as_mut().and_then(|server| server.handler.take()) else {
            return Ok(false);
        };
        let thread = &self.tasks.threads[&id];
        let Registers { rdi, rsi, rdx, r10, r8, r9, rsp, .. } = thread.call;
        let syscall = Syscall {
            number: number(&thread.call),
            arguments: [rdi, rsi, rdx, r10, r8, r9],
            thread: id,
            process: thread.process,
            memory: Memory(thread.tid),
            now: self.clock.now(),
            since: thread.earlier.filter(|(_, place)| *place == rsp).map(|(wait, _)| wait.begun),
            changes: self.wakeups.changes,
        };
        let outcome = lock(&handler).call(&mut Offer { tracer: self, syscall });
        self.server().handler = Some(handler);
        match outcome? {
            Outcome::Unhandled => return self.call_of_server(id),
            Outcome::Pass => self.pass(id),
            Outcome::Return(result) => {
                self.thread(id).activity.idleness = 0;
                self.answer(id, result);
            }
            Outcome::Attempted(done) => self.continue_transfer(id, done),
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
        let Some(server) = &mut self.server else { return };
        let changes = lock(server.handler.as_ref().expect("no call is on offer")).changes();
        if std::mem::replace(&mut server.handler_changes, changes) != changes {
            self.mark_stale(|thread| thread.wait().is_some_and(|wait| wait.is_in_handler));
        }
    }
}
