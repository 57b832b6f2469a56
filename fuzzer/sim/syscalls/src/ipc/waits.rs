//! The calls that wait for a semaphore or a message queue. As on Linux, the call that changes an object
//! completes them, so no later change can take back what a waiter was due.

use crate::call::{Call, Error, Result};
use crate::node::ipc::Reply;
use crate::node::ipc::waits::{Request, Waiter};
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_kernel::State;
use misrule_tracer::{Memory, OnSignal, Outcome};
use std::time::Duration;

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
