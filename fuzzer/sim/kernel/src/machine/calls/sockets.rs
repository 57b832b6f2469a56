//! Calls on sockets.

use super::{Answer, options};
use crate::machine::Machine;
use crate::state::Errno;
use crate::state::descriptors::Object;
use crate::state::net::{Family, Protocol, SocketId, control};
use libc::{
    EALREADY, EINPROGRESS, MSG_DONTWAIT, MSG_PEEK, MSG_TRUNC, MSG_WAITALL, POLLIN, POLLOUT, SOCK_NONBLOCK,
};
use misrule_abi::{Error, Fd, OnSocket};
use std::net::{Shutdown, SocketAddr};
use std::time::Duration;

/// A socket, as one call uses it.
#[derive(Clone, Copy)]
struct Used {
    fd: Fd,
    id: SocketId,
    protocol: Protocol,
    read_timeout: Option<Duration>,
    write_timeout: Option<Duration>,
}

impl Machine {
    pub(super) fn new_socket(&self, domain: i32, kind: i32, number: i32) -> Answer {
        let family = match domain {
            libc::AF_INET => Family::V4,
            libc::AF_INET6 => Family::V6,
            libc::AF_UNIX => return Err(Error::Unsupported("Unix sockets")),
            _ => return Err(Error::Unsupported("sockets other than IPv4 and IPv6")),
        };
        let protocol = match (kind & !(SOCK_NONBLOCK | libc::SOCK_CLOEXEC), number) {
            (libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP) => Protocol::Tcp,
            (libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => Protocol::Udp,
            _ => return Err(Error::Unsupported("protocols other than TCP and UDP")),
        };
        self.with(|state| {
            let id = state.new_socket(protocol, family);
            Ok(state.descriptors.add(Object::Socket(id), kind & SOCK_NONBLOCK != 0))
        })
    }

    pub(super) fn on_socket(&self, fd: Fd, call: OnSocket<'_>) -> Answer {
        let used = self.with(|state| {
            let Object::Socket(id) = state.descriptors.object(fd)? else { return Err(Errno(libc::ENOTSOCK)) };
            let protocol = state.kind_of(id)?.0;
            let options = state.options(id)?;
            Ok(Used {
                fd,
                id,
                protocol,
                read_timeout: options.read_timeout,
                write_timeout: options.write_timeout,
            })
        })?;
        let id = used.id;
        match call {
            OnSocket::Send { flags, .. } | OnSocket::Receive { flags, .. } if flags & libc::MSG_OOB != 0 => {
                return Err(Error::Unsupported("urgent data"));
            }
            OnSocket::Bind(address) => self.with(|state| state.bind(id, address))?,
            OnSocket::Listen => self.with(|state| state.listen(id))?,
            OnSocket::Accept { peer, flags } => {
                let (accepted, address) =
                    self.retry((fd, POLLIN), used.read_timeout, |state| state.accept(id))?;
                *peer = Some(address);
                return Ok(self.with(|state| {
                    state.descriptors.add(Object::Socket(accepted), flags & SOCK_NONBLOCK != 0)
                }));
            }
            OnSocket::Connect(to) => self.connect(used, to)?,
            OnSocket::Local(out) => *out = Some(self.with(|state| state.local_address(id))?),
            OnSocket::Peer(out) => *out = Some(self.with(|state| state.peer_address(id))?),
            OnSocket::Set { level, name, value } => {
                self.with(|state| options::set(state, id, (level, name), value))?;
            }
            OnSocket::Get { level, name, value } => {
                *value = self.with(|state| options::get(state, id, (level, name)))?;
            }
            OnSocket::Shutdown(how) => {
                let all = [
                    (libc::SHUT_RD, Shutdown::Read),
                    (libc::SHUT_WR, Shutdown::Write),
                    (libc::SHUT_RDWR, Shutdown::Both),
                ];
                let (_, how) = all.into_iter().find(|known| known.0 == how).ok_or(Errno(libc::EINVAL))?;
                self.with(|state| state.shut_down(id, how))?;
            }
            OnSocket::Send { bytes, to, flags } => return self.send(used, bytes, to, flags),
            OnSocket::Receive { out, from, flags } => return self.receive(used, out, from, flags),
            OnSocket::SendMessage { bytes, to, flags, control } => {
                return self.with_control(used, control, || self.send(used, bytes, to, flags));
            }
            OnSocket::NextControl { out, room, flags } => return self.next_control(used, out, room, flags),
        }
        Ok(0)
    }

    /// Calls `send` while the socket has the options that these control messages ask for.
    fn with_control(&self, used: Used, messages: &[u8], send: impl FnOnce() -> Answer) -> Answer {
        if used.protocol != Protocol::Udp {
            return Err(Error::Unsupported("control messages"));
        }
        let replaced = control::replaced_options(control::parse(messages))?;
        let own = self.with(|state| state.options(used.id).map(|options| options.overridden(replaced)))?;
        let sent = send();
        self.with(|state| state.options(used.id).map(|options| options.others = own))?;
        sent
    }

    fn next_control(&self, used: Used, out: &mut Vec<u8>, room: usize, flags: i32) -> Answer {
        if used.protocol != Protocol::Udp || !self.with(|state| state.wants_reports(used.id)) {
            return Ok(0);
        }
        self.receive(used, &mut [0], &mut None, flags | MSG_PEEK)?;
        let (bytes, fits) = control::print(&self.with(|state| state.reports_on_next(used.id)), room);
        *out = bytes;
        Ok(usize::from(!fits))
    }

    fn connect(&self, Used { fd, id, write_timeout, .. }: Used, to: SocketAddr) -> Result<(), Error> {
        match self.with(|state| state.connect(id, to)) {
            Err(Errno(EINPROGRESS | EALREADY)) if self.blocks(fd) => {}
            result => return Ok(result?),
        }
        let waits = |error: Errno| if error.0 == EALREADY { Errno::WOULD_BLOCK } else { error };
        let result = self.retry((fd, POLLOUT), write_timeout, |state| state.connect(id, to).map_err(waits));
        if result == Err(Errno::WOULD_BLOCK.into()) { Err(Error::Code(EINPROGRESS)) } else { result }
    }

    /// A blocking socket takes all bytes, unless an error or the timeout comes between.
    fn send(
        &self,
        Used { fd, id, write_timeout, .. }: Used,
        bytes: &[u8],
        to: Option<SocketAddr>,
        flags: i32,
    ) -> Answer {
        if self.with(|state| state.is_dead && !state.pretends()) {
            return Err(Error::Code(libc::ENETDOWN));
        }
        let timeout = if flags & MSG_DONTWAIT == 0 { write_timeout } else { Some(Duration::ZERO) };
        let mut sent = self.retry((fd, POLLOUT), timeout, |state| state.send(id, bytes, to))?;
        while sent < bytes.len() {
            match self.retry((fd, POLLOUT), timeout, |state| state.send(id, &bytes[sent..], to)) {
                Ok(more) => sent += more,
                Err(Error::Code(_)) => break,
                Err(other) => return Err(other),
            }
        }
        Ok(sent)
    }

    fn receive(&self, used: Used, out: &mut [u8], from: &mut Option<SocketAddr>, flags: i32) -> Answer {
        let timeout = if flags & MSG_DONTWAIT == 0 { used.read_timeout } else { Some(Duration::ZERO) };
        let next = |out: &mut [u8]| {
            self.retry((used.fd, POLLIN), timeout, |state| state.receive(used.id, out, flags & MSG_PEEK != 0))
        };
        let (mut count, sender) = next(out)?;
        *from = sender;
        let wants_all = flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL && used.protocol == Protocol::Tcp;
        while wants_all
            && (1..out.len()).contains(&count)
            && let Ok((more @ 1.., _)) = next(&mut out[count..])
        {
            count += more;
        }
        Ok(if flags & MSG_TRUNC == 0 { count.min(out.len()) } else { count })
    }
}
