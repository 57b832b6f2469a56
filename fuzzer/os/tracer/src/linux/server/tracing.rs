//! A part of `ptrace(2)`: a child asks its parent to trace it, and then stops at each signal. Linux allows
//! only one tracer, so this one stands between the two.

use super::SIGNAL_MAX;
use crate::linux::namespace::{Life, Sent};
use crate::linux::sys::Registers;
use crate::linux::tasks::{CALLER, Change, Tracing};
use crate::linux::thread::{Id, Next, State, Thread};
use crate::linux::tracer::Tracer;
use libc::{EIO, EPERM, ESRCH, SIGKILL, c_int};
use std::io;

impl Tracer {
    /// Stops the thread's process in place of a signal, and returns true, if its parent traces it.
    pub(in crate::linux) fn stop_for_parent(&mut self, id: Id, signal: c_int, is_real: bool) -> bool {
        let process = self.thread(id).process;
        let own = self.process_of(id);
        if own.tracing == Tracing::Off || id != process {
            return false;
        }
        own.tracing = Tracing::Stopped { is_at_signal: is_real };
        own.unreported = Some(Change::Trapped(signal));
        self.set_life(process, Life::Stopped);
        self.notify_change();
        true
    }

    /// The caller's call is `ptrace`.
    pub(super) fn trace(&mut self, id: Id) -> io::Result<Result<i64, c_int>> {
        let Thread { tid, process, call: Registers { rdi, rsi, rdx, r10, .. }, .. } = *self.thread(id);
        let child = rsi as Id;
        let is_stopped = |parent, tracing| parent == process && matches!(tracing, Tracing::Stopped { .. });
        let tracee = self.tasks.processes.get(&child).filter(|it| is_stopped(it.parent, it.tracing));
        Ok(match (rdi as u32, tracee.map(|tracee| tracee.tid)) {
            (libc::PTRACE_TRACEME, _) => self.start_tracing(id),
            // As under Yama, no process may attach to another.
            (libc::PTRACE_ATTACH | libc::PTRACE_SEIZE, _)
                if self.server().namespace.member(child).is_some() =>
            {
                self.lack_request(rdi, EPERM)
            }
            (_, None) => Err(ESRCH),
            (libc::PTRACE_KILL, _) => self.continue_tracee(process, child, SIGKILL, Tracing::On).map(Ok)?,
            (libc::PTRACE_CONT | libc::PTRACE_DETACH, _) if r10 > SIGNAL_MAX as u64 => Err(EIO),
            (libc::PTRACE_CONT, _) => {
                self.continue_tracee(process, child, r10 as c_int, Tracing::On).map(Ok)?
            }
            (libc::PTRACE_DETACH, _) => {
                self.continue_tracee(process, child, r10 as c_int, Tracing::Off).map(Ok)?
            }
            (libc::PTRACE_PEEKTEXT | libc::PTRACE_PEEKDATA, Some(tracee)) => {
                let word = tracee.read::<8>(rdx).or(Err(EIO));
                word.and_then(|word| tid.write(r10, &word).or(Err(libc::EFAULT))).and(Ok(0))
            }
            (libc::PTRACE_POKETEXT | libc::PTRACE_POKEDATA, Some(tracee)) => {
                tracee.patch(rdx, r10.to_le_bytes()).map(|()| 0).or(Err(EIO))
            }
            _ => self.lack_request(rdi, EIO),
        })
    }

    fn lack_request(&mut self, request: u64, error: c_int) -> Result<i64, c_int> {
        self.server().incidents.unavailable.insert(format!("ptrace({request})"));
        Err(error)
    }

    fn start_tracing(&mut self, id: Id) -> Result<i64, c_int> {
        let is_main = self.thread(id).process == id;
        let own = self.process_of(id);
        if own.tracing != Tracing::Off {
            return Err(EPERM);
        }
        if !is_main || own.parent == CALLER {
            return self.lack_request(libc::PTRACE_TRACEME.into(), EPERM);
        }
        own.tracing = Tracing::On;
        Ok(0)
    }

    /// Lets a child go on that has stopped for its parent. It gets the signal, unless that is 0.
    fn continue_tracee(&mut self, parent: Id, child: Id, signal: c_int, tracing: Tracing) -> io::Result<i64> {
        let was = self.release_tracee(child, tracing);
        if was == (Tracing::Stopped { is_at_signal: true }) && !matches!(signal, 0 | SIGKILL | libc::SIGSTOP)
        {
            self.thread(child).state = State::Ready(Next::Go(signal));
        } else if signal != 0 {
            self.deliver(Sent { from: parent, to: child, signal, value: None })?;
        }
        Ok(0)
    }

    /// Returns how the process was traced.
    pub(super) fn release_tracee(&mut self, id: Id, tracing: Tracing) -> Tracing {
        let process = self.tasks.processes.get_mut(&id).expect("a tracee lives");
        let was = std::mem::replace(&mut process.tracing, tracing);
        if let Tracing::Stopped { .. } = was {
            process.unreported = None;
            self.set_life(id, Life::Alive);
            self.notify_signal();
        }
        was
    }
}
