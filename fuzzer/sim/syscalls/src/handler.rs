//! Takes the calls and the events of a program from the tracer.

use crate::call::{Call, Error};
use crate::locked_memory::Locked;
use crate::state::{Kind, SimulatedSyscalls};
use libc::c_int;
use misrule_tracer::{Memory, Outcome, StoppedThread, Syscall, SyscallHandler};
use misrule_world::DiskHandle;
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::{fs, io};
use syscalls::Sysno as S;

/// The signals of a program's own faults.
const FAULTS: [c_int; 5] = [libc::SIGSEGV, libc::SIGBUS, libc::SIGABRT, libc::SIGILL, libc::SIGFPE];

/// The message of a panic. `None` if something else has unwound.
fn message_of(payload: &(dyn Any + Send)) -> Option<&str> {
    payload.downcast_ref::<String>().map(String::as_str).or(payload.downcast_ref().copied())
}

/// Says who has made which call, for an error.
fn described(name: S, syscall: &Syscall) -> String {
    // The error is still of use without the name.
    let program = fs::read_to_string(syscall.memory.entry("comm")).unwrap_or_default();
    format!("`{}` called {name}({})", program.trim(), crate::arguments::shown(name, syscall))
}

impl SyscallHandler for SimulatedSyscalls {
    fn swap_locals(&mut self) {
        self.machine.swap_locals();
    }

    fn call(&mut self, tracee: &mut dyn StoppedThread) -> io::Result<Outcome> {
        self.calls += 1;
        let syscall = tracee.syscall();
        let Some(name) = S::new(syscall.number as usize) else {
            return Ok(Outcome::Return((-libc::ENOSYS).into()));
        };
        let answer = catch_unwind(AssertUnwindSafe(|| self.answer(&mut Call { name, syscall, tracee })));
        let is_dead = !self.outlives_disk && DiskHandle::default().has_crashed();
        let answer = answer.unwrap_or_else(|payload| match message_of(&*payload) {
            // Nothing that happens after a crash point has an effect.
            Some(message) if !is_dead => {
                resume_unwind(Box::new(format!("{}: {message}", described(name, &syscall))))
            }
            // A disk unwinds at the end of a step's budget.
            _ => Err(Error::Unsupported("over 100,000 file calls without a pause")),
        });
        Ok(match answer {
            Err(Error::Lost(error)) => return Err(error),
            _ if is_dead => Outcome::Halt,
            Ok(outcome) => outcome,
            Err(Error::Code(libc::EAGAIN)) => Outcome::NoProgress((-libc::EAGAIN).into()),
            Err(Error::Code(code)) => Outcome::Return((-code).into()),
            Err(Error::Unsupported(what)) => {
                let call = described(name, &syscall);
                self.machine.refuse(format!("{call}, and misrule does not simulate {what}"));
                Outcome::Halt
            }
        })
    }

    fn changes(&self) -> u64 {
        self.machine.with(|state| state.changes())
    }

    fn is_stand_in(&self, process: u32, number: c_int) -> bool {
        let fd = self.processes.get(&process).and_then(|process| process.descriptors.get(&number));
        fd.is_some_and(|fd| self.open[fd].kind != Kind::Epoll)
    }

    fn interrupted(&mut self, thread: u32, memory: Memory) -> Option<i64> {
        self.interrupt_ipc(thread, memory)
    }

    fn forked(&mut self, parent: u32, child: u32) {
        self.inherit(parent, child);
    }

    fn loaded(&mut self, process: u32, memory: Memory) {
        self.first.get_or_insert(process);
        self.leave_ipc(process);
        self.detach_segments(process);
        self.process(process).locked = Locked::default();
        self.let_descriptors_go(process);
        self.forget(process, |number| fs::read_link(memory.entry(format_args!("fd/{number}"))).is_err());
    }

    fn ended(&mut self, process: u32, status: c_int) {
        self.end(process);
        if self.first.is_none_or(|first| first == process) {
            self.status = Some(status);
        }
        if libc::WIFSIGNALED(status) && FAULTS.contains(&libc::WTERMSIG(status)) {
            self.crashed.get_or_insert(status);
        }
    }
}
