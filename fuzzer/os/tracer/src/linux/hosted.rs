//! Offers calls to the [handler](super::host).

use super::attempt::POLL;
use super::filter;
use super::host::{Asked, Memory, OnSignal, Outcome, Stopped, lock};
use super::signals::{RESTART, RESTART_ALWAYS, RESTART_UNLESS_HANDLED};
use super::sys::{Registers, number, with_arguments};
use super::thread::{Awaited, Id};
use super::tracer::Tracer;
use crate::step::End;
use libc::c_long;
use std::io;

struct Offer<'a> {
    tracer: &'a mut Tracer,
    asked: Asked,
}

impl Stopped for Offer<'_> {
    fn asked(&self) -> Asked {
        self.asked
    }

    fn make(&mut self, number: c_long, arguments: &[u64]) -> io::Result<i64> {
        let id = self.asked.thread;
        let thread = self.tracer.thread(id);
        if !thread.is_at_call {
            return self.tracer.inject(id, number, arguments);
        }
        let call = with_arguments(Registers { orig_rax: number as u64, ..thread.call }, arguments);
        self.tracer.make(id, &call, false)
    }

    fn stir(&mut self) {
        self.tracer.files.clear();
        self.tracer.stir();
    }

    fn is_known(&self) -> bool {
        filter::is_stopped(self.asked.number)
    }
}

impl Tracer {
    /// Returns false if the call is left to the tracer.
    pub(super) fn offer(&mut self, id: Id) -> io::Result<bool> {
        // Taken out, because a process may end during the handler's call, and reporting that would lock the handler again.
        let Some(host) = self.host.take() else { return Ok(false) };
        let thread = &self.threads[&id];
        let Registers { rdi, rsi, rdx, r10, r8, r9, rsp, .. } = thread.call;
        let asked = Asked {
            number: number(&thread.call),
            arguments: [rdi, rsi, rdx, r10, r8, r9],
            thread: id,
            process: thread.process,
            memory: Memory(thread.tid),
            now: self.clock.now(),
            since: thread.earlier.filter(|(_, place)| *place == rsp).map(|(wait, _)| wait.begun),
            changes: self.changes,
        };
        let outcome = lock(&host).call(&mut Offer { tracer: self, asked });
        self.host = Some(host);
        match outcome? {
            Outcome::Usual => return Ok(false),
            Outcome::Pass => self.pass(id),
            Outcome::Return(result) => {
                self.thread(id).habits.idleness = 0;
                self.answer(id, result);
            }
            Outcome::InVain(result) if self.may_idle(id, POLL / 4) => self.answer(id, result),
            Outcome::InVain(_) => {}
            Outcome::Wait(until, on_signal) => {
                let error = match on_signal {
                    OnSignal::Fails => RESTART_UNLESS_HANDLED,
                    OnSignal::MayRestart => RESTART,
                    OnSignal::Restarts => RESTART_ALWAYS,
                };
                let wait = self.block(id, Awaited::Kernel { error, is_stale: false }, None);
                wait.begun = asked.since.unwrap_or(asked.now);
                wait.poll = until;
                wait.is_hosted = true;
            }
            Outcome::Halt => {
                self.block(id, Awaited::Nothing, None);
                self.watch.lock().end = Some(End::CalledOff);
            }
        }
        Ok(true)
    }

    /// After a change in the handler, makes the threads that it has blocked retry their calls.
    pub(super) fn hear_host(&mut self) {
        let Some(changes) = self.host.as_ref().map(|host| lock(host).changes()) else { return };
        if std::mem::replace(&mut self.host_changes, changes) != changes {
            self.mark_stale(|thread| thread.wait().is_some_and(|wait| wait.is_hosted));
        }
    }
}
