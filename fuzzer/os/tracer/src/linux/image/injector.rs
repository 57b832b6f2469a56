//! Injects system calls into a thread that runs none of its program's code.

use crate::linux::clock::{SCRATCH, SYSCALL};
use crate::linux::sys::{NO_CALL, Registers, Stop, Tid, next_stop, succeeded, with_arguments};
use libc::{c_int, c_long};
use std::io;

/// Flags for `clone` that make the new process a child of the tracer, so that the program never sees it.
pub(super) const SIBLING: c_int = libc::CLONE_PARENT | libc::SIGCHLD;

/// A stopped thread that blocks all signals.
#[derive(Clone, Copy, Debug)]
pub(super) struct Injector {
    pub(super) tid: Tid,
    registers: Registers,
}

impl Injector {
    pub(super) fn new(tid: Tid) -> io::Result<Self> {
        Ok(Self { tid, registers: tid.registers()? })
    }

    /// Makes a system call in the thread. The call must not block.
    pub(super) fn call(&self, call: c_long, arguments: &[u64]) -> io::Result<u64> {
        let registers = Registers { rip: SYSCALL, rax: call as u64, orig_rax: NO_CALL, ..self.registers };
        self.tid.set_registers(&with_arguments(registers, arguments))?;
        // The thread stops when it enters the call, and again when it leaves it.
        let mut stops = 0;
        while stops < 2 {
            self.tid.resume_to_call(0)?;
            match self.tid.next_stop()? {
                Stop::Call => stops += 1,
                Stop::Signal(libc::SIGSEGV) => return Err(io::ErrorKind::Unsupported.into()),
                _ => {}
            }
        }
        succeeded(self.tid.registers()?.rax.cast_signed())
    }

    pub(super) fn control(&self, descriptor: u64, command: c_int, argument: u64) -> io::Result<u64> {
        self.call(libc::SYS_fcntl, &[descriptor, command as u64, argument])
    }

    /// Puts an argument into its memory, and returns the address.
    pub(super) fn put(&self, bytes: &[u8]) -> io::Result<u64> {
        self.tid.write(SCRATCH, &[bytes, &[0]].concat()).map(|()| SCRATCH)
    }

    /// Starts a thread or a process.
    pub(super) fn spawn(&self, flags: c_int) -> io::Result<Self> {
        let tid = Tid(self.call(libc::SYS_clone, &[flags as u64])? as c_int);
        tid.next_stop()?;
        Ok(Self { tid, ..*self })
    }

    /// Kills the process whose first thread it is, and waits until that is gone.
    pub(super) fn kill(&self) {
        // If the process is already dead, its ID may have been reused.
        if !self.tid.is_killed() {
            self.tid.kill(libc::SIGKILL);
            while next_stop().is_ok_and(|(tid, stop)| tid != self.tid || !matches!(stop, Stop::Ended(_))) {}
        }
    }
}

/// Fails unless the process is in a state that a copy can have too.
pub(super) fn require(is_copyable: bool) -> io::Result<()> {
    if is_copyable { Ok(()) } else { Err(io::ErrorKind::Unsupported.into()) }
}
