//! The calls that wait for a semaphore or a message queue. As on Linux, the call that changes an object
//! completes them, so no later change can take back what a waiter was due.

use super::Ipc;
use super::queues::{Receive, Send};
use super::semaphores::Operation;
use crate::call::{Address, Call, Error, Result, fail};
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_kernel::State;
use misrule_tracer::{Life, Memory, Namespace, OnSignal, Outcome};
use std::time::Duration;

/// What a call wants of an object.
#[derive(Clone)]
pub(super) enum Request {
    Operate(Vec<Operation>),
    Send(Send),
    Receive(Receive),
}

/// How a call has ended.
#[derive(Clone)]
pub(super) enum Reply {
    Done,
    Failed(c_int),
    /// The type and the text of a message, and where they go.
    Message(Address, i64, Vec<u8>),
}

impl Reply {
    /// Returns the result of the call.
    fn hand_over(self, memory: Memory) -> Result<i64> {
        match self {
            Self::Done => Ok(0),
            Self::Failed(code) => fail(code),
            Self::Message(out, kind, text) => {
                let written = memory.write(out, &[&kind.to_le_bytes(), &text[..]].concat());
                written.map(|()| text.len() as i64).ok_or(Error::Code(libc::EFAULT))
            }
        }
    }
}

#[derive(Clone)]
pub(super) struct Waiter {
    thread: u32,
    process: u32,
    object: c_int,
    request: Request,
    until: Option<Duration>,
    /// Set once the call is complete. Its thread may run much later.
    reply: Option<Reply>,
}

impl Waiter {
    fn only_awaits_zero(&self) -> bool {
        matches!(&self.request, Request::Operate(all) if !Operation::any_changes(all))
    }
}

impl Ipc {
    /// `None` if the call must wait.
    fn attempt(&mut self, waiter: &Waiter) -> Option<Reply> {
        let Waiter { process, object, .. } = *waiter;
        let date = self.date;
        let reply = match &waiter.request {
            Request::Operate(all) => self.sets.awaited(object).and_then(|it| it.operate(process, date, all)),
            Request::Send(send) => self.queues.awaited(object).and_then(|it| it.send(process, date, send)),
            Request::Receive(receive) => {
                self.queues.awaited(object).and_then(|it| it.receive(process, date, receive))
            }
        };
        reply.unwrap_or_else(|error| match error {
            Error::Code(code) => Some(Reply::Failed(code)),
            _ => unreachable!("an object fails only with a code"),
        })
    }

    /// Completes the oldest call that can proceed, and returns whether there was one. Those that wait for
    /// zero come first, since any other may end that state.
    fn complete_one(&mut self, namespace: &Namespace) -> bool {
        // Linux takes a stopped process out of the line.
        let runs = |process| namespace.member(process).is_some_and(|it| it.life == Life::Alive);
        let mut waiters = std::mem::take(&mut self.waiters);
        let has_completed = [true, false].into_iter().any(|awaits_zero| {
            let is_next = |it: &&mut Waiter| it.reply.is_none() && it.only_awaits_zero() == awaits_zero;
            waiters.iter_mut().filter(is_next).filter(|it| runs(it.process)).any(|waiter| {
                waiter.reply = self.attempt(waiter);
                waiter.reply.is_some()
            })
        });
        self.waiters = waiters;
        has_completed
    }

    fn take_waiter(&mut self, thread: u32) -> Option<Waiter> {
        self.waiters.extract_if(.., |it| it.thread == thread).next()
    }
}

impl SimulatedSyscalls {
    /// Call it after each change to an object.
    pub(super) fn complete_waits(&self) {
        let shared = &mut *self.node.shared();
        while shared.ipc.complete_one(&shared.boot.namespace) {
            self.machine.with(State::notify_all);
        }
    }

    /// Carries out a request, or puts the caller in line.
    pub(super) fn request(
        &self,
        call: &Call<'_>,
        object: c_int,
        request: Request,
        until: Option<Duration>,
    ) -> Result {
        let date = self.date_in_seconds(call);
        let mut waiter =
            Waiter { thread: call.thread, process: call.process, object, request, until, reply: None };
        let mut shared = self.node.shared();
        shared.ipc.date = date;
        waiter.reply = shared.ipc.attempt(&waiter);
        shared.ipc.waiters.push(waiter);
        drop(shared);
        self.resume_wait(call).expect("the caller is in line")
    }

    /// The outcome of a call that is in line. `None` for a new call.
    pub(super) fn resume_wait(&self, call: &Call<'_>) -> Option<Result> {
        let position = self.node.shared().ipc.waiters.iter().position(|it| it.thread == call.thread)?;
        // The caller may have changed an object just now, or have missed a change while it was stopped.
        self.complete_waits();
        let waiters = &mut self.node.shared().ipc.waiters;
        let Waiter { until, reply, .. } = &waiters[position];
        if reply.is_none() && until.is_none_or(|until| call.now < until) {
            return Some(Ok(Outcome::Wait(*until, OnSignal::Fails)));
        }
        let reply = waiters.remove(position).reply.unwrap_or(Reply::Failed(libc::EAGAIN));
        Some(reply.hand_over(call.memory).map(Outcome::Return))
    }

    /// A signal takes a thread out of the line. Returns the result of its call, if that was complete.
    pub(crate) fn interrupt_ipc(&self, thread: u32, memory: Memory) -> Option<i64> {
        let reply = self.node.shared().ipc.take_waiter(thread)?.reply?;
        Some(match reply.hand_over(memory) {
            Ok(result) => result,
            Err(Error::Code(code)) => (-code).into(),
            Err(_) => unreachable!("a reply fails only with a code"),
        })
    }

    /// The threads of a process have ended.
    pub(crate) fn leave_ipc(&self, process: u32) {
        self.node.shared().ipc.waiters.retain(|it| it.process != process);
    }
}
