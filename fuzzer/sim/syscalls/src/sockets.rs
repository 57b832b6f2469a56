//! Calls on sockets. Those on TCP and UDP sockets are answered here.

use crate::buffer::Buffer;
use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::layout::{self, address_of, field};
use crate::netlink;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{
    EAGAIN, EALREADY, EINPROGRESS, EOPNOTSUPP, MSG_DONTWAIT, MSG_PEEK, MSG_TRUNC, MSG_WAITALL, SOCK_NONBLOCK,
    c_int, msghdr,
};
use misrule_abi::{self as abi, Fd, OnSocket};
use misrule_tracer::{OnSignal, Outcome};
use std::net::SocketAddr;
use std::time::Duration;

/// No address or option is longer.
const VALUE_MAX: usize = 256;
/// One call takes at most this much from a socket. Any datagram is shorter.
const RECEIVED_MAX: usize = 128 << 10;
/// `FIONREAD` counts up to this many bytes.
const UNREAD_MAX: usize = 64 << 10;
/// Servers ask for the destination of each datagram, to reply from that address. A node has only one, so they
/// need no answer. The kernel refuses these options, since it has no control messages; but a server's user
/// cannot take the call out.
const DESTINATIONS: [(c_int, c_int); 2] =
    [(libc::IPPROTO_IP, libc::IP_PKTINFO), (libc::IPPROTO_IPV6, libc::IPV6_RECVPKTINFO)];

/// What is behind the descriptor of a call on a socket.
enum Socket {
    Internet(Fd),
    Netlink(Fd),
    /// A real descriptor.
    Unix,
}

/// The arguments of any call that sends or receives.
struct Message {
    buffer: Buffer,
    flags: c_int,
    direction: Direction,
}

/// `to` and `from` are the address of a `sockaddr`, or 0.
#[derive(Clone, Copy)]
enum Direction {
    Send { to: Address, length: u32 },
    Receive { from: Address, length_at: Address, header: Option<Address> },
}

impl Message {
    fn to_send(call: &Call<'_>, header: Address, flags: c_int) -> Result<Self> {
        let bytes = call.record::<msghdr>(header)?;
        let direction = Direction::Send {
            to: field!(bytes, msghdr, msg_name),
            length: field!(bytes, msghdr, msg_namelen),
        };
        Ok(Self { buffer: Self::buffer(call, &bytes)?, flags, direction })
    }

    fn to_receive(call: &Call<'_>, header: Address, flags: c_int) -> Result<Self> {
        let bytes = call.record::<msghdr>(header)?;
        let direction = Direction::Receive {
            from: field!(bytes, msghdr, msg_name),
            length_at: address_of!(header, msghdr, msg_namelen),
            header: Some(header),
        };
        Ok(Self { buffer: Self::buffer(call, &bytes)?, flags, direction })
    }

    fn buffer(call: &Call<'_>, header: &[u8]) -> Result<Buffer> {
        Buffer::of_vectors(call, field!(header, msghdr, msg_iov), field!(header, msghdr, msg_iovlen))
    }
}

/// The bytes of an address or an option.
pub(crate) fn value_at(call: &Call<'_>, address: Address, length: u32) -> Result<Vec<u8>> {
    call.bytes(address, VALUE_MAX.min(length as usize))
}

fn address_at(call: &Call<'_>, address: Address, length: u32) -> Result<SocketAddr> {
    layout::address(&value_at(call, address, length)?)
}

/// `sendmmsg` and `recvmmsg` may transfer fewer messages than they are given, so one is enough.
fn as_one_message(call: &Call<'_>, headers: Address, outcome: Outcome) -> Result {
    let Outcome::Return(length) = outcome else { return Ok(outcome) };
    call.write(address_of!(headers, libc::mmsghdr, msg_len), &(length as u32).to_le_bytes())?;
    Ok(count(1))
}

impl SimulatedSyscalls {
    pub(crate) fn on_socket(&self, fd: Fd, call: OnSocket<'_>) -> Result<usize> {
        self.kernel(abi::Call::Socket(fd, call))
    }

    fn find_socket(&self, call: &Call<'_>, number: c_int) -> Result<Socket> {
        match self.find(call, number) {
            Some((fd, Kind::Socket)) => Ok(Socket::Internet(fd)),
            Some((fd, Kind::Netlink)) => Ok(Socket::Netlink(fd)),
            Some(_) => fail(libc::ENOTSOCK),
            None => Ok(Socket::Unix),
        }
    }

    pub(crate) fn socket(
        &mut self,
        call: &mut Call<'_>,
        domain: c_int,
        kind: c_int,
        protocol: c_int,
    ) -> Result {
        match (domain, protocol) {
            (libc::AF_UNIX, _) => Ok(Outcome::Pass),
            (libc::AF_NETLINK, libc::NETLINK_ROUTE) => self.new_netlink(call, kind),
            (libc::AF_NETLINK, _) | (_, libc::IPPROTO_MPTCP | libc::IPPROTO_SCTP) => {
                fail(libc::EPROTONOSUPPORT)
            }
            _ => {
                let fd =
                    self.kernel(abi::Call::NewSocket { domain, kind: kind | SOCK_NONBLOCK, protocol })?;
                self.add(call, fd, Kind::Socket, kind).map(count)
            }
        }
    }

    pub(crate) fn bind(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length: u32,
    ) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                self.on_socket(fd, OnSocket::Bind(address_at(call, address, length)?)).and(DONE)
            }
            Socket::Netlink(_) => DONE,
            Socket::Unix => self.bind_unix(call, number, &value_at(call, address, length)?),
        }
    }

    pub(crate) fn listen(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) => self.on_socket(fd, OnSocket::Listen).and(DONE),
            Socket::Netlink(_) => fail(EOPNOTSUPP),
            Socket::Unix => Ok(Outcome::Pass),
        }
    }

    pub(crate) fn shutdown(&mut self, call: &mut Call<'_>, number: c_int, how: c_int) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) => self.on_socket(fd, OnSocket::Shutdown(how)).and(DONE),
            Socket::Netlink(_) => fail(EOPNOTSUPP),
            Socket::Unix => Ok(Outcome::Unhandled),
        }
    }

    pub(crate) fn connect(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length: u32,
    ) -> Result {
        let fd = match self.find_socket(call, number)? {
            Socket::Internet(fd) => fd,
            Socket::Netlink(_) => return DONE,
            Socket::Unix => return self.connect_unix(call, number, &value_at(call, address, length)?),
        };
        match self.on_socket(fd, OnSocket::Connect(address_at(call, address, length)?)) {
            Err(Error::Code(code @ (EINPROGRESS | EALREADY))) => {
                let code = if call.since.is_some() { EINPROGRESS } else { code };
                self.wait(call, fd, libc::SO_SNDTIMEO).map_or(fail(code), Ok)
            }
            result => result.and(DONE),
        }
    }

    pub(crate) fn accept(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length_at: Address,
    ) -> Result {
        self.accept4(call, number, address, length_at, 0)
    }

    pub(crate) fn accept4(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length_at: Address,
        flags: c_int,
    ) -> Result {
        let fd = match self.find_socket(call, number)? {
            Socket::Internet(fd) => fd,
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix => return Ok(Outcome::Unhandled),
        };
        let mut peer = None;
        match self.on_socket(fd, OnSocket::Accept { peer: &mut peer, flags: SOCK_NONBLOCK }) {
            Err(Error::Code(EAGAIN)) => self.wait(call, fd, libc::SO_RCVTIMEO).map_or(fail(EAGAIN), Ok),
            accepted => {
                let number = self.add(call, accepted?, Kind::Socket, flags)?;
                call.write_sized(address, length_at, &layout::of_address(peer)).map(|()| count(number))
            }
        }
    }

    pub(crate) fn getsockname(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length_at: Address,
    ) -> Result {
        let name = match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                let mut local = None;
                self.on_socket(fd, OnSocket::Local(&mut local))?;
                layout::of_address(local)
            }
            Socket::Netlink(_) => netlink::address(call.process),
            Socket::Unix => self.unix_name(call, number)?,
        };
        call.write_sized(address, length_at, &name).and(DONE)
    }

    pub(crate) fn getpeername(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length_at: Address,
    ) -> Result {
        let name = match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                let mut peer = None;
                self.on_socket(fd, OnSocket::Peer(&mut peer))?;
                layout::of_address(peer)
            }
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix => self.unix_name(call, number)?,
        };
        call.write_sized(address, length_at, &name).and(DONE)
    }

    pub(crate) fn setsockopt(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        level: c_int,
        name: c_int,
        value: Address,
        length: u32,
    ) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) if !DESTINATIONS.contains(&(level, name)) => {
                let value = &value_at(call, value, length)?;
                let result = self.on_socket(fd, OnSocket::Set { level, name, value });
                self.note_option(call, level, name, result).and(DONE)
            }
            Socket::Internet(_) | Socket::Netlink(_) => DONE,
            Socket::Unix => Ok(Outcome::Pass),
        }
    }

    pub(crate) fn getsockopt(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        level: c_int,
        name: c_int,
        out: Address,
        length_at: Address,
    ) -> Result {
        let value = match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                let mut value = Vec::new();
                let result = self.on_socket(fd, OnSocket::Get { level, name, value: &mut value });
                self.note_option(call, level, name, result)?;
                value
            }
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix if (level, name) == (libc::SOL_SOCKET, libc::SO_PEERCRED) => self.unix_peer(),
            Socket::Unix => return Ok(Outcome::Pass),
        };
        call.write_sized(out, length_at, &value).and(DONE)
    }

    /// Programs try options that not every kernel has.
    fn note_option(
        &mut self,
        call: &Call<'_>,
        level: c_int,
        name: c_int,
        result: Result<usize>,
    ) -> Result<usize> {
        let Err(Error::Unsupported(_)) = result else { return result };
        self.fail_as_unavailable(format!("{}(_, {level}, {name})", call.name), libc::ENOPROTOOPT)
    }

    /// An `ioctl` about the network, by which any socket could ask for the real machine's devices.
    pub(crate) fn control_network(
        &mut self,
        _: &mut Call<'_>,
        _number: c_int,
        _request: u32,
        _argument: Address,
    ) -> Result {
        fail(libc::ENODEV)
    }

    /// Any other `ioctl` on a socket.
    pub(crate) fn control_socket(
        &mut self,
        call: &mut Call<'_>,
        fd: Fd,
        request: u32,
        argument: Address,
    ) -> Result {
        if libc::Ioctl::from(request) != libc::FIONREAD {
            return fail(libc::ENOTTY);
        }
        let has_error = self.events_of(fd, 0)? & libc::POLLERR != 0;
        let peek = OnSocket::Receive { out: &mut vec![0; UNREAD_MAX], from: &mut None, flags: MSG_PEEK };
        // Peeking would take the error.
        let unread = if has_error { 0 } else { self.on_socket(fd, peek).unwrap_or(0) };
        call.write(argument, &(unread as u32).to_le_bytes()).and(DONE)
    }

    pub(crate) fn sendto(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        bytes: Address,
        size: usize,
        flags: c_int,
        to: Address,
        length: u32,
    ) -> Result {
        let message =
            Message { buffer: Buffer::at(bytes, size), flags, direction: Direction::Send { to, length } };
        match self.find_socket(call, number)? {
            Socket::Internet(fd) | Socket::Netlink(fd) => self.exchange(call, fd, message),
            Socket::Unix => self.send_unix(call, to, &[]),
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
            Socket::Internet(fd) | Socket::Netlink(fd) => {
                self.exchange(call, fd, Message::to_send(call, header, flags)?)
            }
            Socket::Unix => {
                let header = call.record::<msghdr>(header)?;
                let length = field!(header, msghdr, msg_controllen) as u32;
                let control = value_at(call, field!(header, msghdr, msg_control), length)?;
                self.send_unix(call, field!(header, msghdr, msg_name), &control)
            }
        }
    }

    pub(crate) fn sendmmsg(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        headers: Address,
        _count: u32,
        flags: c_int,
    ) -> Result {
        let outcome = match self.find_socket(call, number)? {
            Socket::Internet(_) => self.sendmsg(call, number, headers, flags)?,
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix => return fail(libc::ENOSYS),
        };
        as_one_message(call, headers, outcome)
    }

    pub(crate) fn recvfrom(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        out: Address,
        size: usize,
        flags: c_int,
        from: Address,
        length_at: Address,
    ) -> Result {
        let direction = Direction::Receive { from, length_at, header: None };
        let message = Message { buffer: Buffer::at(out, size), flags, direction };
        match self.find_socket(call, number)? {
            Socket::Internet(fd) | Socket::Netlink(fd) => self.exchange(call, fd, message),
            Socket::Unix => Ok(Outcome::Unhandled),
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
            Socket::Unix => Ok(Outcome::Unhandled),
        }
    }

    pub(crate) fn recvmmsg(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        headers: Address,
        _count: u32,
        flags: c_int,
    ) -> Result {
        if let Socket::Netlink(_) = self.find_socket(call, number)? {
            return fail(EOPNOTSUPP);
        }
        let outcome = self.recvmsg(call, number, headers, flags)?;
        as_one_message(call, headers, outcome)
    }

    /// `read` and `readv`.
    pub(crate) fn read_socket(&mut self, call: &mut Call<'_>, fd: Fd, buffer: Buffer) -> Result {
        if buffer.len() == 0 {
            return DONE;
        }
        let direction = Direction::Receive { from: 0, length_at: 0, header: None };
        self.exchange(call, fd, Message { buffer, flags: 0, direction })
    }

    /// `write` and `writev`.
    pub(crate) fn write_socket(&mut self, call: &mut Call<'_>, fd: Fd, buffer: Buffer) -> Result {
        self.exchange(call, fd, Message { buffer, flags: 0, direction: Direction::Send { to: 0, length: 0 } })
    }

    /// A socket that blocks sends all its bytes, and may wait several times for that.
    fn exchange(&mut self, call: &Call<'_>, fd: Fd, mut message: Message) -> Result {
        let origin = message.buffer.origin;
        let mut done =
            self.progress.remove(&call.thread).filter(|(at, _)| *at == origin).map_or(0, |(_, done)| done);
        message.buffer.skip(done);
        let error = loop {
            let result = match message.direction {
                Direction::Send { to, length } => self.send(call, fd, &message, to, length),
                Direction::Receive { from, length_at, header } => {
                    self.receive(call, fd, &message, from, length_at, header)
                }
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
        let sends = matches!(message.direction, Direction::Send { .. });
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

    /// Like `receive`, returns a count of bytes, and whether the call continues with the rest.
    fn send(
        &self,
        call: &Call<'_>,
        fd: Fd,
        message: &Message,
        to: Address,
        length: u32,
    ) -> Result<(usize, bool)> {
        let bytes = &message.buffer.gather(call)?;
        if self.open[&fd].kind == Kind::Netlink {
            return Ok((self.answer_netlink(call, fd, bytes)?, false));
        }
        let to = (to != 0 && length != 0).then(|| address_at(call, to, length)).transpose()?;
        let sent = self.on_socket(fd, OnSocket::Send { bytes, to, flags: message.flags })?;
        Ok((sent, self.open[&fd].blocks))
    }

    fn receive(
        &self,
        call: &Call<'_>,
        fd: Fd,
        message: &Message,
        sender_at: Address,
        length_at: Address,
        header: Option<Address>,
    ) -> Result<(usize, bool)> {
        let mut out = vec![0; message.buffer.len().min(RECEIVED_MAX)];
        let mut from = None;
        let flags = message.flags & !MSG_WAITALL | MSG_TRUNC;
        let whole = self.on_socket(fd, OnSocket::Receive { out: &mut out, from: &mut from, flags })?;
        out.truncate(whole);
        message.buffer.scatter(call, &out)?;
        let sender =
            if self.open[&fd].kind == Kind::Netlink { netlink::address(0) } else { layout::of_address(from) };
        call.write_sized(sender_at, length_at, &sender)?;
        if let Some(header) = header {
            let flags = if out.len() < whole { MSG_TRUNC } else { 0 };
            call.write(address_of!(header, msghdr, msg_controllen), &0_usize.to_le_bytes())?;
            call.write(address_of!(header, msghdr, msg_flags), &flags.to_le_bytes())?;
        }
        let wants_all = message.flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL && from.is_none();
        Ok((if message.flags & MSG_TRUNC == 0 { out.len() } else { whole }, wants_all))
    }

    /// Blocks a call that cannot proceed. `None` if the socket is nonblocking, or the timeout in its option
    /// `name` has expired.
    pub(crate) fn wait(&self, call: &Call<'_>, fd: Fd, name: c_int) -> Option<Outcome> {
        if !self.open[&fd].blocks {
            return None;
        }
        let mut value = Vec::new();
        self.on_socket(fd, OnSocket::Get { level: libc::SOL_SOCKET, name, value: &mut value }).ok()?;
        let timeout = Duration::from_secs(field!(value, libc::timeval, tv_sec) as u64)
            + Duration::from_micros(field!(value, libc::timeval, tv_usec) as u64);
        if timeout.is_zero() {
            return Some(Outcome::Wait(None, OnSignal::MayRestart));
        }
        let until = call.since.unwrap_or(call.now).saturating_add(timeout);
        (call.now < until).then_some(Outcome::Wait(Some(until), OnSignal::Fails))
    }
}
