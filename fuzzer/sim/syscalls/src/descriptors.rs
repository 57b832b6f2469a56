//! Closing, copying and the flags of descriptors.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::state::{Kind, SimulatedSyscalls};
use libc::{O_NONBLOCK, c_int};
use misrule_abi::{self as abi, Fd, OnDescriptor, OnSocket};
use misrule_tracer::Outcome;
use syscalls::Sysno as S;

/// `FIONREAD` counts up to this many bytes.
const UNREAD_MAX: usize = 64 << 10;

impl SimulatedSyscalls {
    pub(crate) fn on_descriptor(&mut self, call: &mut Call<'_>) -> Result {
        let [first, second, third] = [0, 1, 2].map(|at| call.int(at));
        match (call.name, self.find(call, first)) {
            (S::close_range, _) if third as u32 & libc::CLOSE_RANGE_CLOEXEC == 0 => {
                self.forget(call.process, |number| (first as u32..=second as u32).contains(&(number as u32)));
                Ok(Outcome::Unhandled)
            }
            (S::dup2 | S::dup3, None) if self.find(call, second).is_some() => {
                let number = call.real_with(&[])?;
                self.forget(call.process, |closed| closed == second);
                Ok(count(number))
            }
            (S::fcntl, None) if matches!(second, libc::F_SETLKW | libc::F_OFD_SETLKW | libc::F_SETOWN) => {
                Ok(Outcome::Unhandled)
            }
            // Any socket can ask for the real machine's network devices.
            (S::ioctl, _) if second >> 8 == 0x89 => fail(libc::ENODEV),
            (S::dup | S::fcntl | S::ioctl, None) => Ok(Outcome::Pass),
            (S::close_range, _) | (_, None) => Ok(Outcome::Unhandled),
            (S::close, _) => {
                self.forget(call.process, |number| number == first);
                Ok(Outcome::Pass)
            }
            (S::ioctl, Some((fd, kind))) => self.control_device(call, fd, kind),
            (S::fcntl, Some((fd, _))) if !matches!(second, libc::F_DUPFD | libc::F_DUPFD_CLOEXEC) => {
                self.control(call, fd)
            }
            (_, Some((fd, _))) => {
                let number = call.real_with(&[])?;
                self.copy(call.process, number as c_int, fd);
                // It may have replaced a pipe.
                call.tracee.notify_change();
                Ok(count(number))
            }
        }
    }

    fn control(&mut self, call: &Call<'_>, fd: Fd) -> Result {
        let command = call.int(1);
        let value = call.int(2);
        match command {
            libc::F_GETFL => {
                let flags = self.on(fd, OnDescriptor::Control { command, value })? as c_int & !O_NONBLOCK;
                Ok(Outcome::Return((flags | if self.opened(fd).blocks { 0 } else { O_NONBLOCK }).into()))
            }
            libc::F_SETFL if value & libc::O_ASYNC != 0 => Err(Error::Unsupported("`O_ASYNC`")),
            libc::F_SETFL => {
                self.opened(fd).blocks = value & O_NONBLOCK == 0;
                self.on(fd, OnDescriptor::Control { command, value: value | O_NONBLOCK }).map(count)
            }
            libc::F_GETLK..=libc::F_SETLKW | libc::F_OFD_GETLK..=libc::F_OFD_SETLKW => {
                self.lock_range(call, fd)
            }
            _ => Ok(Outcome::Pass),
        }
    }

    fn control_device(&mut self, call: &Call<'_>, fd: Fd, kind: Kind) -> Result {
        match (call.int(1) as libc::Ioctl, kind) {
            (libc::FIONBIO, _) => self.opened(fd).blocks = call.array(call.arguments[2])? == [0; 4],
            (libc::FIONREAD, Kind::Socket) => {
                let has_error = self.events_of(fd, 0)? & libc::POLLERR != 0;
                let peek = OnSocket::Receive {
                    out: &mut vec![0; UNREAD_MAX],
                    from: &mut None,
                    flags: libc::MSG_PEEK,
                };
                // Peeking would take the error.
                let unread =
                    if has_error { 0 } else { self.kernel(abi::Call::Socket(fd, peek)).unwrap_or(0) };
                call.write(call.arguments[2], &(unread as u32).to_le_bytes())?;
            }
            (libc::FIOCLEX | libc::FIONCLEX, _) => return Ok(Outcome::Pass),
            _ => return fail(libc::ENOTTY),
        }
        DONE
    }
}
