//! Calls on sockets, other than transfers. Those on TCP and UDP sockets are answered here.

use crate::arguments::{Input, Output};
use crate::call::{Address, Call, DONE, Error, Result, WAIT, count, fail};
use crate::ip_options::may_be_ip_option;
use crate::layout::{self, field, record};
use crate::state::{Kind, SimulatedSyscalls};
use crate::{netlink, option_names};
use libc::{EAGAIN, EALREADY, EINPROGRESS, EOPNOTSUPP, SOCK_NONBLOCK, c_int};
use misrule_abi::{self as abi, Fd, OnSocket};
use misrule_kernel::net::control::{ABSENT, Name};
use misrule_kernel::net::{Listed, SocketId, TcpState};
use misrule_kernel::{Errno, State};
use misrule_tracer::{OnSignal, Outcome};
use std::time::Duration;

/// The payload of a packet on Ethernet.
const SEGMENT_BYTES: u32 = 1_448;

pub(crate) const SIOCATMARK: u64 = 0x8905;

/// What is behind the descriptor of a call on a socket.
pub(crate) enum Socket {
    Internet(Fd),
    Netlink(Fd),
    /// A real descriptor.
    Unix,
}

impl SimulatedSyscalls {
    pub(crate) fn on_socket(&self, fd: Fd, call: OnSocket<'_>) -> Result<usize> {
        self.kernel(abi::Call::Socket(fd, call))
    }

    /// Acts on the kernel's socket behind a descriptor of the kind [`Kind::Socket`].
    pub(crate) fn with_socket<R>(
        &self,
        fd: Fd,
        act: impl FnOnce(&mut State, SocketId) -> std::result::Result<R, Errno>,
    ) -> Result<R> {
        self.on_files(|state| act(state, state.socket_of(fd).expect("it is a socket")))
    }

    pub(crate) fn find_socket(&self, call: &Call<'_>, number: c_int) -> Result<Socket> {
        match self.find(call, number) {
            Some((fd, Kind::Socket)) => Ok(Socket::Internet(fd)),
            Some((fd, Kind::Netlink)) => Ok(Socket::Netlink(fd)),
            Some(_) => self.usable_file(call, number).and(fail(libc::ENOTSOCK)),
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
            (libc::AF_NETLINK, libc::NETLINK_ROUTE | libc::NETLINK_SOCK_DIAG) => {
                self.new_netlink(call, kind, protocol)
            }
            // Many kernels are built without these, so programs probe for them.
            (_, libc::IPPROTO_MPTCP | libc::IPPROTO_SCTP) => fail(libc::EPROTONOSUPPORT),
            _ => match self.kernel(abi::Call::NewSocket { domain, kind: kind | SOCK_NONBLOCK, protocol }) {
                Err(Error::Unsupported(_)) => {
                    let has_family = matches!(domain, libc::AF_INET | libc::AF_INET6 | libc::AF_NETLINK);
                    let code = if has_family { libc::EPROTONOSUPPORT } else { libc::EAFNOSUPPORT };
                    self.fail_as_unavailable(format!("socket({domain}, _, {protocol})"), code)
                }
                fd => self.add(call, fd?, Kind::Socket, kind).map(count),
            },
        }
    }

    pub(crate) fn bind(&mut self, call: &mut Call<'_>, number: c_int, address: Input) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                self.on_socket(fd, OnSocket::Bind(layout::address(&address.read(call)?)?)).and(DONE)
            }
            Socket::Netlink(_) => DONE,
            Socket::Unix => self.bind_unix(call, number, &address.read(call)?),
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

    pub(crate) fn connect(&mut self, call: &mut Call<'_>, number: c_int, address: Input) -> Result {
        let fd = match self.find_socket(call, number)? {
            Socket::Internet(fd) => fd,
            Socket::Netlink(_) => return DONE,
            Socket::Unix => return self.connect_unix(call, number, &address.read(call)?),
        };
        let address = address.read(call)?;
        if address.starts_with(&(libc::AF_UNSPEC as u16).to_le_bytes()) {
            let is_done =
                self.machine.with(|state| state.socket_of(fd).is_some_and(|id| state.disconnect(id)));
            let what = "connect(_, AF_UNSPEC) on TCP";
            return if is_done {
                DONE
            } else {
                self.fail_as_unavailable(what.to_owned(), libc::EAFNOSUPPORT)
            };
        }
        match self.on_socket(fd, OnSocket::Connect(layout::address(&address)?)) {
            Err(Error::Code(code @ (EINPROGRESS | EALREADY))) => {
                let code = if call.since.is_some() { EINPROGRESS } else { code };
                self.wait(call, fd, libc::SO_SNDTIMEO).map_or(fail(code), Ok)
            }
            result => result.and(DONE),
        }
    }

    pub(crate) fn accept4(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        out: Output,
        flags: c_int,
    ) -> Result {
        let fd = match self.find_socket(call, number)? {
            Socket::Internet(fd) => fd,
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix => return self.receive_unix(call, out),
        };
        let mut peer = None;
        match self.on_socket(fd, OnSocket::Accept { peer: &mut peer, flags: SOCK_NONBLOCK }) {
            Err(Error::Code(EAGAIN)) => self.wait(call, fd, libc::SO_RCVTIMEO).map_or(fail(EAGAIN), Ok),
            accepted => {
                let number = self.add(call, accepted?, Kind::Socket, flags)?;
                out.write(call, &layout::of_address(peer)).map(|()| count(number))
            }
        }
    }

    pub(crate) fn getsockname(&mut self, call: &mut Call<'_>, number: c_int, out: Output) -> Result {
        let name = match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                let mut local = None;
                self.on_socket(fd, OnSocket::Local(&mut local))?;
                layout::of_address(local)
            }
            Socket::Netlink(_) => netlink::address(call.process),
            Socket::Unix => self.unix_name(call, number)?,
        };
        self.give(call, out, &name)
    }

    pub(crate) fn getpeername(&mut self, call: &mut Call<'_>, number: c_int, out: Output) -> Result {
        let name = match self.find_socket(call, number)? {
            Socket::Internet(fd) => {
                let mut peer = None;
                self.on_socket(fd, OnSocket::Peer(&mut peer))?;
                layout::of_address(peer)
            }
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix => self.unix_name(call, number)?,
        };
        self.give(call, out, &name)
    }

    pub(crate) fn setsockopt(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        option @ (level, name): Name,
        value: Input,
    ) -> Result {
        match self.find_socket(call, number)? {
            Socket::Internet(fd)
                if may_be_ip_option(option) && self.set_ip_option(fd, option, &value.read(call)?)? =>
            {
                DONE
            }
            Socket::Internet(fd) => {
                let value = &value.read(call)?;
                let result = self.on_socket(fd, OnSocket::Set { level, name, value });
                self.note_option(call, option, result).and(DONE)
            }
            Socket::Netlink(_) => DONE,
            Socket::Unix => Ok(Outcome::Pass),
        }
    }

    pub(crate) fn getsockopt(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        option @ (level, name): Name,
        out: Output,
    ) -> Result {
        let value = match self.find_socket(call, number)? {
            Socket::Internet(fd) if let Some(value) = self.ip_option(fd, option)? => {
                value.to_le_bytes().to_vec()
            }
            Socket::Internet(fd) if option == (libc::IPPROTO_TCP, libc::TCP_INFO) => self.tcp_info(fd),
            Socket::Internet(fd) => {
                let mut value = Vec::new();
                let result = self.on_socket(fd, OnSocket::Get { level, name, value: &mut value });
                self.note_option(call, option, result)?;
                value
            }
            Socket::Netlink(_) => return fail(EOPNOTSUPP),
            Socket::Unix if option == (libc::SOL_SOCKET, libc::SO_PEERCRED) => {
                self.unix_peer(call, number)?
            }
            Socket::Unix => return Ok(Outcome::Pass),
        };
        // Unlike for an address, the program is told only the length of the part that fits.
        let room = out.length(call)? as usize;
        self.give(call, out, &value[..value.len().min(room)])
    }

    /// Writes a value for which the caller must have a buffer.
    fn give(&self, call: &Call<'_>, out: Output, value: &[u8]) -> Result {
        if out.address == 0 && out.length(call)? != 0 && !value.is_empty() {
            return fail(libc::EFAULT);
        }
        out.write(call, value).and(DONE)
    }

    /// Programs try options that not every kernel has.
    fn note_option(&mut self, call: &Call<'_>, option: Name, result: Result<usize>) -> Result<usize> {
        if !matches!(result, Err(Error::Unsupported(_))) && !ABSENT.contains(&option) {
            return result;
        }
        self.fail_as_unavailable(format!("{}({})", call.name, option_names::of(option)), libc::ENOPROTOOPT)
    }

    fn listed(&self, fd: Fd) -> Option<Listed> {
        self.machine.with(|state| state.listed_socket(state.socket_of(fd)?))
    }

    /// Only the state is true. The rest describes a healthy connection on a local network.
    fn tcp_info(&self, fd: Fd) -> Vec<u8> {
        record!(libc::tcp_info {
            tcpi_state: self.listed(fd).map_or(TcpState::Closed, |socket| socket.state) as u8,
            tcpi_rto: 200_000,
            tcpi_snd_mss: SEGMENT_BYTES,
            tcpi_rcv_mss: SEGMENT_BYTES,
            tcpi_rtt: 3_000,
            tcpi_snd_cwnd: 10,
        })
    }

    /// An `ioctl` on a socket that is not about interfaces.
    pub(crate) fn control_socket(
        &mut self,
        call: &mut Call<'_>,
        fd: Fd,
        request: u32,
        argument: Address,
    ) -> Result {
        let bytes = match (request.into(), self.listed(fd)) {
            (libc::FIONREAD | libc::TIOCOUTQ, Some(Listed { state: TcpState::Listen, .. })) => {
                return fail(libc::EINVAL);
            }
            (libc::FIONREAD, socket) => socket.map_or(0, |socket| socket.unread),
            (SIOCATMARK, _) => self.with_socket(fd, |state, id| Ok(state.is_at_mark(id)))?.into(),
            (libc::TIOCOUTQ, _) => {
                return self.fail_as_unavailable("ioctl(_, SIOCOUTQ)".to_owned(), libc::ENOTTY);
            }
            _ => return fail(libc::ENOTTY),
        };
        call.write(argument, &(bytes as u32).to_le_bytes()).and(DONE)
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
            return Some(WAIT);
        }
        let until = call.since.unwrap_or(call.now).saturating_add(timeout);
        (call.now < until).then_some(Outcome::Wait(Some(until), OnSignal::Fails))
    }
}
