//! The calls that wait for a queue or a set. The call that changes the object completes them.

use super::queues::{Receive, Send};
use super::semaphores::Operation;
use super::{Ipc, Reply};
use crate::call::Error;
use libc::c_int;
use misrule_tracer::{Life, Namespace};
use std::time::Duration;

/// What a call wants of an object.
#[derive(Clone)]
pub(crate) enum Request {
    Operate(Vec<Operation>),
    Send(Send),
    Receive(Receive),
}

#[derive(Clone)]
pub(crate) struct Waiter {
    pub(crate) thread: u32,
    pub(crate) process: u32,
    pub(crate) object: c_int,
    pub(crate) request: Request,
    pub(crate) until: Option<Duration>,
    /// Set once the call is complete. Its thread may run much later.
    pub(crate) reply: Option<Reply>,
}

impl Waiter {
    fn only_awaits_zero(&self) -> bool {
        matches!(&self.request, Request::Operate(all) if !Operation::any_changes(all))
    }
}

impl Ipc {
    /// `None` if the call must wait.
    pub(crate) fn attempt(&mut self, waiter: &Waiter) -> Option<Reply> {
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
    pub(crate) fn complete_one(&mut self, namespace: &Namespace) -> bool {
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

    pub(crate) fn take_waiter(&mut self, thread: u32) -> Option<Waiter> {
        self.waiters.extract_if(.., |it| it.thread == thread).next()
    }
}
