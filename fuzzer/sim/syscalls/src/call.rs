//! One system call, and how it can end.

use libc::{EFAULT, c_int};
use misrule_abi as abi;
use misrule_tracer::{OnSignal, Outcome, StoppedThread, Syscall};
use std::io;
use std::ops::Deref;
use syscalls::Sysno;

/// An address in the caller's memory.
pub(crate) type Address = u64;

#[derive(Debug)]
pub(crate) enum Error {
    /// It fails with this `errno`.
    Code(c_int),
    /// The text completes "misrule does not simulate".
    Unsupported(&'static str),
    /// The tracer has lost the thread.
    Lost(io::Error),
}

impl From<abi::Error> for Error {
    fn from(error: abi::Error) -> Self {
        match error {
            abi::Error::Code(code) => Self::Code(code),
            abi::Error::Unsupported(what) => Self::Unsupported(what),
            abi::Error::Real(_) => Self::Code(libc::ENOENT),
        }
    }
}

pub(crate) type Result<T = Outcome> = std::result::Result<T, Error>;

pub(crate) const DONE: Result = Ok(Outcome::Return(0));
/// How a call waits that has no timeout.
pub(crate) const WAIT: Outcome = Outcome::Wait(None, OnSignal::MayRestart);

pub(crate) fn fail<T>(code: c_int) -> Result<T> {
    Err(Error::Code(code))
}

pub(crate) fn count(count: usize) -> Outcome {
    Outcome::Return(count as i64)
}

pub(crate) struct Call<'a> {
    pub(crate) name: Sysno,
    pub(crate) syscall: Syscall,
    pub(crate) tracee: &'a mut dyn StoppedThread,
}

impl Deref for Call<'_> {
    type Target = Syscall;

    fn deref(&self) -> &Syscall {
        &self.syscall
    }
}

impl Call<'_> {
    /// Leaves the call to the tracer if that has rules for it, and else to Linux.
    pub(crate) fn leave(&self) -> Result {
        Ok(if self.tracee.is_known() { Outcome::Unhandled } else { Outcome::Pass })
    }

    /// Makes a real call in the thread.
    pub(crate) fn real(&mut self, name: Sysno, arguments: &[u64]) -> Result<usize> {
        let result = self.tracee.make(name.id().into(), arguments).map_err(Error::Lost)?;
        usize::try_from(result).map_err(|_| Error::Code(-result as c_int))
    }

    /// Like [`real`](Self::real), for a call that may fail without harm. Returns whether it has succeeded,
    /// and an error only if the thread is lost.
    pub(crate) fn try_real(&mut self, name: Sysno, arguments: &[u64]) -> Result<bool> {
        Ok(self.tracee.make(name.id().into(), arguments).map_err(Error::Lost)? >= 0)
    }

    /// Fails unless the caller has this descriptor.
    pub(crate) fn check_open(&mut self, number: c_int) -> Result<()> {
        self.real(Sysno::fcntl, &[number as u64, libc::F_GETFD as u64]).map(drop)
    }

    /// The status flags of a real descriptor.
    pub(crate) fn status_flags(&mut self, number: c_int) -> Result<c_int> {
        self.real(Sysno::fcntl, &[number as u64, libc::F_GETFL as u64]).map(|flags| flags as c_int)
    }

    pub(crate) fn set_status_flags(&mut self, number: c_int, flags: c_int) -> Result<()> {
        self.real(Sysno::fcntl, &[number as u64, libc::F_SETFL as u64, flags as u64]).map(drop)
    }

    /// The link in the real `/proc` for one of the caller's descriptors.
    pub(crate) fn real_path(&self, number: c_int) -> String {
        self.memory.entry(format_args!("fd/{number}"))
    }

    /// Makes the thread's own call, with these arguments replaced.
    pub(crate) fn real_with(&mut self, changes: &[(usize, u64)]) -> Result<usize> {
        let mut arguments = self.arguments;
        for (at, value) in changes {
            arguments[*at] = *value;
        }
        self.real(self.name, &arguments)
    }

    pub(crate) fn bytes(&self, address: Address, length: usize) -> Result<Vec<u8>> {
        self.memory.bytes(address, length).ok_or(Error::Code(EFAULT))
    }

    pub(crate) fn array<const N: usize>(&self, address: Address) -> Result<[u8; N]> {
        self.memory.array(address).ok_or(Error::Code(EFAULT))
    }

    /// The bytes of a struct, for `field!`.
    pub(crate) fn record<T>(&self, address: Address) -> Result<Vec<u8>> {
        self.bytes(address, size_of::<T>())
    }

    pub(crate) fn write(&self, address: Address, bytes: &[u8]) -> Result<()> {
        self.memory.write(address, bytes).ok_or(Error::Code(EFAULT))
    }

    /// Copies an argument for a real call into the thread's memory, and returns its address.
    pub(crate) fn put(&self, bytes: &[u8]) -> Result<u64> {
        self.memory.put(bytes).ok_or(Error::Code(libc::ENAMETOOLONG))
    }

    /// Opens a descriptor of this process in the thread.
    pub(crate) fn open_ours(&mut self, descriptor: c_int, flags: c_int) -> Result<usize> {
        let path = self.put(format!("/proc/{}/fd/{descriptor}", std::process::id()).as_bytes())?;
        self.real(Sysno::open, &[path, flags as u64])
    }
}
