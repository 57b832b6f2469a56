//! Injects system calls into a thread that runs none of its program's code.

use super::clock::{self, Clock, SCRATCH, SYSCALL};
use super::sys::{NO_CALL, Registers, Stop, Tid, next_stop, succeeded, with_arguments};
use libc::{c_int, c_long};
use std::fmt::Display;
use std::io;

/// Flags for `clone` that make the new process a child of the tracer, so that the program never sees it.
pub(super) const SIBLING: c_int = libc::CLONE_PARENT | libc::SIGCHLD;

const THREAD: c_int = libc::CLONE_VM
    | libc::CLONE_FS
    | libc::CLONE_FILES
    | libc::CLONE_SIGHAND
    | libc::CLONE_THREAD
    | libc::CLONE_SYSVSEM;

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
        self.enter(call, arguments)?;
        self.run_to(Stop::Call)?;
        succeeded(self.tid.registers()?.rax.cast_signed())
    }

    /// Runs the thread to the start of a call.
    pub(super) fn enter(&self, call: c_long, arguments: &[u64]) -> io::Result<()> {
        // Without a stack, the thread is not on its stack for signals, which it could not change then.
        let registers =
            Registers { rip: SYSCALL, rsp: 0, rax: call as u64, orig_rax: NO_CALL, ..self.registers };
        self.tid.set_registers(&with_arguments(registers, arguments))?;
        self.run_to(Stop::Call)
    }

    pub(super) fn run_to(&self, wanted: Stop) -> io::Result<()> {
        loop {
            self.tid.resume_to_call(0)?;
            match self.tid.next_stop()? {
                stop if stop == wanted => return Ok(()),
                Stop::Signal(libc::SIGSEGV) => return Err(io::ErrorKind::Unsupported.into()),
                _ => {}
            }
        }
    }

    /// What `poll` says of a descriptor.
    pub(super) fn readiness(&self, number: u64) -> io::Result<i16> {
        let wanted = (libc::POLLIN | libc::POLLOUT) as u64;
        self.call(libc::SYS_poll, &[self.put(&(number | wanted << 32).to_le_bytes())?, 1, 0])?;
        self.tid.read(SCRATCH + 6).map(i16::from_le_bytes)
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

    /// The thread of this fork that takes the place of an original's thread. All but the main one are new.
    pub(super) fn thread_for(&self, is_main: bool) -> io::Result<Self> {
        if is_main { Ok(*self) } else { self.spawn(THREAD) }
    }

    /// Gives this fork another clock than its original's.
    pub(super) fn replace_clock(&self, clock: &Clock) -> io::Result<()> {
        let path = self.put(clock.path().as_bytes())?;
        clock::map(path, libc::MAP_FIXED, |call, arguments| self.call(call, arguments))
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

/// Fails unless the program is in a state that a copy can have too. The error names the obstacle.
pub(super) fn copyable_if(is_copyable: bool, obstacle: impl Display) -> io::Result<()> {
    if is_copyable {
        Ok(())
    } else {
        Err(io::Error::new(io::ErrorKind::Unsupported, format!("it has {obstacle}")))
    }
}
