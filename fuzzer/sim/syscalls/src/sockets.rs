//! Calls on TCP and UDP sockets, other than transfers.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::layout;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EAGAIN, EALREADY, EINPROGRESS, SOCK_NONBLOCK, c_int};
use misrule_abi::{self as abi, Fd, OnSocket};
use misrule_tracer::{OnSignal, Outcome};
use std::net::SocketAddr;
use std::time::Duration;
use syscalls::Sysno as S;

/// No address or option is longer.
const VALUE_MAX: usize = 256;
/// Servers ask for the destination of each datagram, to reply from that address. A node has only one, so they
/// need no answer. The kernel refuses these options, since it has no control messages; but a server's user
/// cannot take the call out.
const DESTINATIONS: [(c_int, c_int); 2] =
    [(libc::IPPROTO_IP, libc::IP_PKTINFO), (libc::IPPROTO_IPV6, libc::IPV6_RECVPKTINFO)];

/// The bytes of an address or an option.
pub(crate) fn value_at(call: &Call<'_>, address: u64, length: u64) -> Result<Vec<u8>> {
    call.bytes(address, VALUE_MAX.min(length as u32 as usize))
}

pub(crate) fn address_at(call: &Call<'_>, address: u64, length: u64) -> Result<SocketAddr> {
    layout::address(&value_at(call, address, length)?)
}

impl SimulatedSyscalls {
    pub(crate) fn socket(&self, fd: Fd, call: OnSocket<'_>) -> Result<usize> {
        self.kernel(abi::Call::Socket(fd, call))
    }

    /// Programs try options that not every kernel has.
    fn option(&mut self, call: &Call<'_>, fd: Fd, option: OnSocket<'_>) -> Result<usize> {
        match self.socket(fd, option) {
            Err(Error::Unsupported(_)) => self.fail_as_unavailable(
                format!("{}(_, {}, {})", call.name, call.int(1), call.int(2)),
                libc::ENOPROTOOPT,
            ),
            result => result,
        }
    }

    pub(crate) fn new_socket(&mut self, call: &mut Call<'_>) -> Result {
        let [domain, kind, protocol] = [0, 1, 2].map(|at| call.int(at));
        match (domain, protocol) {
            (libc::AF_UNIX, _) => Ok(Outcome::Pass),
            (libc::AF_NETLINK, libc::NETLINK_ROUTE) => self.new_netlink(call),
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

    pub(crate) fn on_socket(&mut self, call: &mut Call<'_>) -> Result {
        let fd = match self.find(call, call.int(0)) {
            Some((fd, Kind::Socket)) => fd,
            Some((_, Kind::Netlink)) => return self.on_netlink(call),
            Some(_) => return fail(libc::ENOTSOCK),
            None => return self.on_unix_socket(call),
        };
        let [_, second, third, fourth, fifth, _] = call.arguments;
        let level = call.int(1);
        let name = call.int(2);
        let mut address = None;
        match call.name {
            S::bind => self.socket(fd, OnSocket::Bind(address_at(call, second, third)?)).and(DONE),
            S::listen => self.socket(fd, OnSocket::Listen).and(DONE),
            S::shutdown => self.socket(fd, OnSocket::Shutdown(call.int(1))).and(DONE),
            S::connect => match self.socket(fd, OnSocket::Connect(address_at(call, second, third)?)) {
                Err(Error::Code(code @ (EINPROGRESS | EALREADY))) => {
                    let code = if call.since.is_some() { EINPROGRESS } else { code };
                    self.wait(call, fd, libc::SO_SNDTIMEO).map_or(fail(code), Ok)
                }
                result => result.and(DONE),
            },
            S::accept | S::accept4 => match self
                .socket(fd, OnSocket::Accept { peer: &mut address, flags: SOCK_NONBLOCK })
            {
                Err(Error::Code(EAGAIN)) => self.wait(call, fd, libc::SO_RCVTIMEO).map_or(fail(EAGAIN), Ok),
                accepted => {
                    let flags = if call.name == S::accept4 { call.int(3) } else { 0 };
                    let number = self.add(call, accepted?, Kind::Socket, flags)?;
                    call.write_sized(second, third, &layout::of_address(address)).map(|()| count(number))
                }
            },
            S::getsockname | S::getpeername => {
                let end = if call.name == S::getsockname { OnSocket::Local } else { OnSocket::Peer };
                self.socket(fd, end(&mut address))?;
                call.write_sized(second, third, &layout::of_address(address)).and(DONE)
            }
            S::setsockopt if DESTINATIONS.contains(&(level, name)) => DONE,
            S::setsockopt => {
                let value = &value_at(call, fourth, fifth)?;
                self.option(call, fd, OnSocket::Set { level, name, value }).and(DONE)
            }
            S::getsockopt => {
                let mut value = Vec::new();
                self.option(call, fd, OnSocket::Get { level, name, value: &mut value })?;
                call.write_sized(fourth, fifth, &value).and(DONE)
            }
            _ => self.transfer(call),
        }
    }

    /// Blocks a call that cannot proceed. `None` if the socket is nonblocking, or the timeout in its option
    /// `name` has expired.
    pub(crate) fn wait(&self, call: &Call<'_>, fd: Fd, name: c_int) -> Option<Outcome> {
        if !self.open[&fd].blocks {
            return None;
        }
        let mut value = Vec::new();
        self.socket(fd, OnSocket::Get { level: libc::SOL_SOCKET, name, value: &mut value }).ok()?;
        let both = u128::from_le_bytes(*value.first_chunk()?);
        if both == 0 {
            return Some(Outcome::Wait(None, OnSignal::MayRestart));
        }
        let timeout = Duration::from_secs(both as u64) + Duration::from_micros((both >> 64) as u64);
        let until = call.since.unwrap_or(call.now).saturating_add(timeout);
        (call.now < until).then_some(Outcome::Wait(Some(until), OnSignal::Fails))
    }
}
