//! The system calls of a tracer. All `unsafe` of this crate is here.

#![expect(unsafe_code, reason = "ptrace has no safe interface that passes on real-time signals")]

use libc::{c_int, c_long, pid_t, user_regs_struct};
use std::io;

pub(super) type Registers = user_regs_struct;

/// A traced thread. Only the thread that has seized it may call anything but [`signal`](Self::signal).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Tid(pub(super) pid_t);

fn checked(result: c_long) -> io::Result<()> {
    if result == -1 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

impl Tid {
    /// A request that touches no memory of this process.
    fn request(self, request: impl Into<c_long>, address: u64, data: u64) -> io::Result<()> {
        // SAFETY: the callers' requests take both arguments as numbers, or as addresses in the tracee.
        checked(unsafe {
            libc::syscall(libc::SYS_ptrace, request.into(), c_long::from(self.0), address, data)
        })
    }

    /// Traces it, with all threads and processes that it starts. They are killed if the calling thread ends.
    pub(super) fn seize(self) -> io::Result<()> {
        let options = libc::PTRACE_O_TRACESYSGOOD
            | libc::PTRACE_O_TRACESECCOMP
            | libc::PTRACE_O_TRACECLONE
            | libc::PTRACE_O_TRACEFORK
            | libc::PTRACE_O_TRACEVFORK
            | libc::PTRACE_O_TRACEEXEC
            | libc::PTRACE_O_EXITKILL;
        self.request(libc::PTRACE_SEIZE, 0, options.unsigned_abs().into())
    }

    /// Lets it go on, with a signal unless that is 0.
    pub(super) fn resume(self, signal: c_int) -> io::Result<()> {
        self.request(libc::PTRACE_CONT, 0, signal.unsigned_abs().into())
    }

    /// Lets it go on until it enters or leaves a system call.
    pub(super) fn resume_to_call(self) -> io::Result<()> {
        self.request(libc::PTRACE_SYSCALL, 0, 0)
    }

    pub(super) fn registers(self) -> io::Result<Registers> {
        // SAFETY: the struct consists of integers, and PTRACE_GETREGS writes exactly one of it.
        unsafe {
            let mut registers: Registers = std::mem::zeroed();
            checked(libc::ptrace(libc::PTRACE_GETREGS, self.0, 0_u64, &raw mut registers))?;
            Ok(registers)
        }
    }

    pub(super) fn set_registers(self, registers: &Registers) -> io::Result<()> {
        // SAFETY: PTRACE_SETREGS reads exactly one such struct.
        checked(unsafe { libc::ptrace(libc::PTRACE_SETREGS, self.0, 0_u64, std::ptr::from_ref(registers)) })
    }

    /// Eight bytes of its memory.
    pub(super) fn read(self, address: u64) -> io::Result<u64> {
        let mut word = 0_u64;
        let request = c_long::from(libc::PTRACE_PEEKDATA);
        let tid = c_long::from(self.0);
        // SAFETY: unlike the function in libc, the system call writes the word to its last argument.
        checked(unsafe { libc::syscall(libc::SYS_ptrace, request, tid, address, &raw mut word) })?;
        Ok(word)
    }

    /// Writes eight bytes of its memory, even where it may not write itself.
    pub(super) fn write(self, address: u64, word: u64) -> io::Result<()> {
        self.request(libc::PTRACE_POKEDATA, address, word)
    }

    /// Sends a signal to this very thread.
    pub(super) fn signal(self, signal: c_int) {
        // SAFETY: both arguments are numbers. It fails only if the thread is gone.
        unsafe { libc::syscall(libc::SYS_tkill, self.0, signal) };
    }
}

/// Why a traced thread has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    /// It has ended, with this status of `wait`.
    Ended(c_int),
    /// It is about to make a call that the filter names.
    Filtered,
    /// It enters or leaves a call, after [`Tid::resume_to_call`].
    Call,
    /// It has loaded another program.
    Exec,
    /// It is about to get this signal.
    Signal(c_int),
    /// It is new, has started another one, or was stopped from a terminal.
    Other,
}

/// Waits for the next stop of this thread, or of any that the calling thread traces. It fails if there is none.
pub(super) fn next_stop(of: Option<Tid>) -> io::Result<(Tid, Stop)> {
    let mut status = 0;
    let tid = loop {
        // SAFETY: it writes one integer.
        let tid = unsafe {
            libc::waitpid(of.map_or(-1, |tid| tid.0), &raw mut status, libc::__WALL | libc::__WNOTHREAD)
        };
        match checked(tid.into()) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => break result.map(|()| Tid(tid))?,
        }
    };
    let stop = match (status >> 16, libc::WSTOPSIG(status)) {
        _ if !libc::WIFSTOPPED(status) => Stop::Ended(status),
        (libc::PTRACE_EVENT_SECCOMP, _) => Stop::Filtered,
        (libc::PTRACE_EVENT_EXEC, _) => Stop::Exec,
        (0, signal) if signal == libc::SIGTRAP | 0x80 => Stop::Call,
        (0, signal) => Stop::Signal(signal),
        _ => Stop::Other,
    };
    Ok((tid, stop))
}

/// The argument of a system call at that position, counted from 0.
pub(super) fn argument(registers: &mut Registers, at: usize) -> &mut u64 {
    match at {
        0 => &mut registers.rdi,
        1 => &mut registers.rsi,
        2 => &mut registers.rdx,
        3 => &mut registers.r10,
        4 => &mut registers.r8,
        _ => &mut registers.r9,
    }
}
