//! Calls that send and receive on sockets.

use crate::arguments::{Input, Output};
use crate::buffer::Buffer;
use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::control::{receiver_in, refusal_by, sender_in, write_messages};
use crate::layout::{self, address_of, field};
use crate::netlink;
use crate::passing::has_control;
use crate::resolver::is_query;
use crate::sockets::Socket;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EAGAIN, EOPNOTSUPP, MSG_DONTWAIT, MSG_OOB, MSG_PEEK, MSG_TRUNC, MSG_WAITALL, c_int, msghdr};
use misrule_abi::{Fd, OnSocket};
use misrule_kernel::net::Protocol;
use misrule_tracer::Outcome;

/// One call takes at most this much from a socket. Any datagram is shorter.
const RECEIVED_MAX: usize = 128 << 10;

/// The arguments of any call that sends or receives.
struct Message {
    buffer: Buffer,
    flags: c_int,
    direction: Direction,
}

/// The address of the peer, which may be absent.
#[derive(Clone, Copy)]
enum Direction {
    Send(Input),
    Receive { from: Output, header: Option<Address> },
}

impl Message {
    fn to_send(call: &Call<'_>, header: Address, flags: c_int) -> Result<Self> {
        let bytes = read_header(call, header)?;
        Ok(Self {
            buffer: Self::buffer(call, &bytes)?,
            flags,
            direction: Direction::Send(receiver_in(&bytes)),
        })
    }

    fn to_receive(call: &Call<'_>, header: Address, flags: c_int) -> Result<Self> {
        let bytes = read_header(call, header)?;
        let direction = Direction::Receive { from: sender_in(header, &bytes), header: Some(header) };
        Ok(Self { buffer: Self::buffer(call, &bytes)?, flags, direction })
    }

    fn buffer(call: &Call<'_>, header: &[u8]) -> Result<Buffer> {
        Buffer::of_vectors(call, field!(header, msghdr, msg_iov), field!(header, msghdr, msg_iovlen))
    }
}

/// Reads a `msghdr`.
fn read_header(call: &Call<'_>, header: Address) -> Result<Vec<u8>> {
    let bytes = call.record::<msghdr>(header)?;
    if field!(bytes, msghdr, msg_name) != 0 && field!(bytes, msghdr, msg_namelen).cast_signed() < 0 {
        return fail(libc::EINVAL);
    }
    if field!(bytes, msghdr, msg_iovlen) > libc::UIO_MAXIOV as usize {
        return fail(libc::EMSGSIZE);
    }
    Ok(bytes)
}

impl SimulatedSyscalls {
    pub(crate) fn sendto(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        buffer: Buffer,
        flags: c_int,
        to: Input,
    ) -> Result {
        let message = Message { buffer, flags, direction: Direction::Send(to) };
        let is_too_long = to.address != 0 && to.length as usize > size_of::<libc::sockaddr_storage>();
        match self.find_socket(call, number)? {
            Socket::Internet(_) if is_too_long => fail(libc::EINVAL),
            Socket::Internet(fd) | Socket::Netlink(fd) => self.exchange(call, fd, message),
            Socket::Unix => self.sendto_unix(call, to),
        }
    }

    pub(crate) fn sendmsg(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        header: Address,
        flags: c_int,
    ) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) if has_control(call, header)? && !self.is_stream(fd) => {
                let message = Message::to_send(call, header, flags)?;
                self.with_control(call, fd, header, |own, call| own.exchange(call, fd, message))
            }
            Socket::Internet(fd) | Socket::Netlink(fd) => {
                self.exchange(call, fd, Message::to_send(call, header, flags)?)
            }
            Socket::Unix => self.sendmsg_unix(call, number, header, flags),
        }
    }

    pub(crate) fn recvfrom(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        buffer: Buffer,
        flags: c_int,
        from: Output,
    ) -> Result {
        let direction = Direction::Receive { from, header: None };
        let message = Message { buffer, flags, direction };
        match self.find_socket(call, number)? {
            Socket::Internet(fd) | Socket::Netlink(fd) => self.exchange(call, fd, message),
            Socket::Unix if flags & MSG_WAITALL != 0 => Ok(Outcome::Unhandled),
            Socket::Unix => self.receive_unix(call, from),
        }
    }

    pub(crate) fn recvmsg(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        header: Address,
        flags: c_int,
    ) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) | Socket::Netlink(fd) => {
                self.exchange(call, fd, Message::to_receive(call, header, flags)?)
            }
            Socket::Unix => self.recvmsg_unix(call, header, flags),
        }
    }

    /// `read` and `readv`.
    pub(crate) fn read_socket(&mut self, call: &mut Call<'_>, fd: Fd, buffer: Buffer) -> Result {
        if buffer.len() == 0 {
            return DONE;
        }
        let direction = Direction::Receive { from: Output::default(), header: None };
        self.exchange(call, fd, Message { buffer, flags: 0, direction })
    }

    /// `write` and `writev`.
    pub(crate) fn write_socket(&mut self, call: &mut Call<'_>, fd: Fd, buffer: Buffer) -> Result {
        self.exchange(call, fd, Message { buffer, flags: 0, direction: Direction::Send(Input::default()) })
    }

    /// A socket that blocks sends all its bytes, and may wait several times for that.
    fn exchange(&mut self, call: &mut Call<'_>, fd: Fd, mut message: Message) -> Result {
        let sends = matches!(message.direction, Direction::Send(_));
        if let Direction::Receive { from, header } = message.direction
            && message.flags & libc::MSG_ERRQUEUE != 0
        {
            return self.receive_error(call, fd, from, header);
        }
        // UDP has no urgent data.
        if message.flags & MSG_OOB != 0 {
            match (sends, self.is_stream(fd)) {
                (true, true) => {}
                (true, false) => return fail(EOPNOTSUPP),
                (false, true) => return self.receive_urgent(call, fd, &message),
                (false, false) => message.flags &= !MSG_OOB,
            }
        }
        let origin = message.buffer.origin;
        let mut done =
            self.progress.remove(&call.thread).filter(|(at, _)| *at == origin).map_or(0, |(_, done)| done);
        message.buffer.skip(done);
        let error = loop {
            let result = match message.direction {
                Direction::Send(to) => self.send(call, fd, &message, to),
                Direction::Receive { from, header } => self.receive(call, fd, &message, from, header),
            };
            match result {
                Ok((more, true)) if more > 0 && more < message.buffer.len() => {
                    done += more;
                    message.buffer.skip(more);
                }
                Ok((more, _)) => return Ok(count(done + more)),
                Err(Error::Code(code)) => break code,
                Err(other) => return Err(other),
            }
        };
        if error == libc::EPIPE
            && sends
            && done == 0
            && message.flags & libc::MSG_NOSIGNAL == 0
            && self.is_stream(fd)
        {
            call.tracee.raise(libc::SIGPIPE);
        }
        let timeout = if sends { libc::SO_SNDTIMEO } else { libc::SO_RCVTIMEO };
        let may_wait = error == EAGAIN && message.flags & MSG_DONTWAIT == 0;
        match self.wait(call, fd, timeout).filter(|_| may_wait) {
            Some(wait) => {
                self.progress.insert(call.thread, (origin, done));
                Ok(wait)
            }
            None if done > 0 => Ok(count(done)),
            None => fail(error),
        }
    }

    pub(crate) fn is_stream(&self, fd: Fd) -> bool {
        let kind = self.machine.with(|state| state.kind_of(state.socket_of(fd)?).ok());
        matches!(kind, Some((Protocol::Tcp, _)))
    }

    /// Only the last byte is urgent.
    fn send_urgent(&self, fd: Fd, bytes: &[u8]) -> Result<usize> {
        let Some((last, bytes)) = bytes.split_last() else { return Ok(0) };
        let sent = self.on_socket(fd, OnSocket::Send { bytes, to: None, flags: 0 })?;
        if sent < bytes.len() {
            return Ok(sent);
        }
        match self.with_socket(fd, |state, id| state.send_urgent(id, *last)) {
            Err(_) if sent > 0 => Ok(sent),
            result => result.map(|()| sent + 1),
        }
    }

    fn receive_urgent(&self, call: &Call<'_>, fd: Fd, message: &Message) -> Result {
        let byte =
            self.with_socket(fd, |state, id| state.receive_urgent(id, message.flags & MSG_PEEK != 0))?;
        message.buffer.scatter(call, &[byte])?;
        if let Direction::Receive { header: Some(header), .. } = message.direction {
            write_messages(call, header, &[])?;
            call.write(address_of!(header, msghdr, msg_flags), &MSG_OOB.to_le_bytes())?;
        }
        Ok(count(message.buffer.len().min(1)))
    }

    /// Reads the queue of errors, which never waits. An entry lacks the bytes of its datagram.
    fn receive_error(&self, call: &Call<'_>, fd: Fd, from: Output, header: Option<Address>) -> Result {
        let peer =
            self.machine.with(|state| state.take_refusal(state.socket_of(fd)?)).ok_or(Error::Code(EAGAIN))?;
        from.write(call, &layout::of_address(Some(peer)))?;
        if let Some(header) = header {
            let cut = if write_messages(call, header, &[refusal_by(peer)])? { 0 } else { libc::MSG_CTRUNC };
            call.write(address_of!(header, msghdr, msg_flags), &(libc::MSG_ERRQUEUE | cut).to_le_bytes())?;
        }
        DONE
    }

    /// Like `receive`, returns a count of bytes, and whether the call continues with the rest.
    fn send(&mut self, call: &Call<'_>, fd: Fd, message: &Message, to: Input) -> Result<(usize, bool)> {
        let bytes = &message.buffer.gather(call)?;
        if self.open[&fd].kind == Kind::Netlink {
            return Ok((self.answer_netlink(call, fd, bytes)?, false));
        }
        if message.flags & libc::MSG_MORE != 0 && !self.is_stream(fd) {
            return Err(Error::Unsupported("`MSG_MORE` on UDP"));
        }
        let to = if to.is_absent() {
            None
        } else if self.is_stream(fd) && message.flags & libc::MSG_FASTOPEN == 0 {
            // TCP ignores the address, whatever its family.
            call.bytes(to.address, to.length as usize).map(|_| None)?
        } else {
            Some(layout::address(&to.read(call)?)?)
        };
        if message.flags & MSG_OOB != 0 {
            return Ok((self.send_urgent(fd, bytes)?, self.open[&fd].blocks));
        }
        if is_query(bytes) && !self.is_stream(fd) && self.resolves(fd, to, bytes) {
            return Ok((bytes.len(), false));
        }
        let sent = self.on_socket(fd, OnSocket::Send { bytes, to, flags: message.flags })?;
        Ok((sent, self.open[&fd].blocks))
    }

    fn receive(
        &self,
        call: &Call<'_>,
        fd: Fd,
        message: &Message,
        sender_at: Output,
        header: Option<Address>,
    ) -> Result<(usize, bool)> {
        let mut out = vec![0; message.buffer.len().min(RECEIVED_MAX)];
        let mut from = None;
        let reports = header.map_or_default(|_| self.reports_on_next(fd));
        let flags = message.flags & !MSG_WAITALL | MSG_TRUNC;
        let whole = self.on_socket(fd, OnSocket::Receive { out: &mut out, from: &mut from, flags })?;
        out.truncate(whole);
        // On TCP, this flag discards the bytes.
        if message.flags & MSG_TRUNC == 0 || !self.is_stream(fd) {
            message.buffer.scatter(call, &out)?;
        }
        let sender =
            if self.open[&fd].kind == Kind::Netlink { netlink::address(0) } else { layout::of_address(from) };
        sender_at.write(call, &sender)?;
        if let Some(header) = header {
            let mut flags = if out.len() < whole { MSG_TRUNC } else { 0 };
            if !write_messages(call, header, &reports)? {
                flags |= libc::MSG_CTRUNC;
            }
            call.write(address_of!(header, msghdr, msg_flags), &flags.to_le_bytes())?;
        }
        let wants_all = message.flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL && from.is_none();
        Ok((if message.flags & MSG_TRUNC == 0 { out.len() } else { whole }, wants_all))
    }
}
