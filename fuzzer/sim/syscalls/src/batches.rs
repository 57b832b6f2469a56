//! `sendmmsg` and `recvmmsg`. They wait only for their first message, and move those others that need no
//! wait.

use crate::call::{Address, Call, Error, Result, count, fail};
use crate::copies::wait_for_real;
use crate::layout::address_of;
use crate::passing::has_control;
use crate::polls::Timeout;
use crate::sockets::Socket;
use crate::state::SimulatedSyscalls;
use libc::{EOPNOTSUPP, MSG_DONTWAIT, c_int, mmsghdr};
use misrule_tracer::Outcome;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    /// Calls `transfer` with the header and the flags of each message.
    fn batch(
        &mut self,
        call: &mut Call<'_>,
        headers: Address,
        length: u32,
        flags: c_int,
        transfer: impl Fn(&mut Self, &mut Call<'_>, Address, c_int) -> Result,
    ) -> Result {
        let length = length.min(libc::UIO_MAXIOV as u32) as usize;
        for done in 0..length {
            let header = headers.wrapping_add((done * size_of::<mmsghdr>()) as u64);
            match transfer(self, call, header, if done == 0 { flags } else { flags | MSG_DONTWAIT }) {
                Ok(Outcome::Return(size)) => {
                    call.write(address_of!(header, mmsghdr, msg_len), &(size as u32).to_le_bytes())?;
                }
                Err(Error::Code(_)) if done > 0 => return Ok(count(done)),
                other => return other,
            }
        }
        Ok(count(length))
    }

    pub(crate) fn sendmmsg(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        headers: Address,
        length: u32,
        flags: c_int,
    ) -> Result {
        // A part of a message may be all that a stream takes, and nothing must follow that.
        match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                let length = if self.is_stream(fd) { length.min(1) } else { length };
                self.batch(call, headers, length, flags, |it, call, at, flags| {
                    it.sendmsg(call, number, at, flags)
                })
            }
            Socket::Netlink(_) => fail(EOPNOTSUPP),
            Socket::Unix => {
                let is_stream = crate::unix::type_of(call, number)? == libc::SOCK_STREAM;
                let length = if is_stream { length.min(1) } else { length };
                self.batch(call, headers, length, flags, |it, call, at, flags| {
                    it.send_one(call, number, at, flags)
                })
            }
        }
    }

    /// Sends one message of a batch on a Unix socket.
    fn send_one(&mut self, call: &mut Call<'_>, number: c_int, header: Address, flags: c_int) -> Result {
        let translated = self.outgoing(call, header)?.unwrap_or(header);
        match call.real(S::sendmsg, &[number as u64, translated, (flags | MSG_DONTWAIT) as u64]) {
            Err(Error::Code(libc::EAGAIN)) if flags & MSG_DONTWAIT == 0 => {
                wait_for_real(call, number)?.map_or(fail(libc::EAGAIN), Ok)
            }
            sent => {
                let size = sent?;
                call.tracee.notify_change();
                self.hold_sent(call, header).map(|()| count(size))
            }
        }
    }

    pub(crate) fn recvmmsg(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        headers: Address,
        length: u32,
        flags: c_int,
        timeout: Address,
    ) -> Result {
        // Linux looks at the timeout only between two messages.
        Timeout::Timespec(timeout).deadline(call)?;
        match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                // A pending error would be lost if a later message took it.
                let has_error = self.events_of(fd, libc::POLLERR)? != 0;
                let length = if has_error { length.min(1) } else { length };
                self.batch(call, headers, length, flags, |it, call, at, flags| {
                    it.recvmsg(call, number, at, flags)
                })
            }
            Socket::Netlink(_) => fail(EOPNOTSUPP),
            Socket::Unix if has_control(call, headers)? => {
                let what = "recvmmsg with control messages on a Unix socket";
                self.fail_as_unavailable(what.to_owned(), libc::ENOSYS)
            }
            Socket::Unix => Ok(Outcome::Unhandled),
        }
    }
}
