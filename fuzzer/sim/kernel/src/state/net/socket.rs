//! What sockets of both protocols have in common.

use super::address::{Family, is_broadcast};
use super::datagrams::Datagrams;
use super::packet::IpHeader;
use super::stream::{Phase, Stream};
use super::{Body, SocketId};
use crate::state::{Errno, Result, State, fail};
use libc::{EADDRINUSE, EADDRNOTAVAIL, EAFNOSUPPORT, EINVAL, ENETUNREACH, ENOTCONN};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::task::Waker;
use std::time::Duration;

/// The protocol of a socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
}

/// The options of a socket. An accepted one starts with those of its listener.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a socket option")]
pub struct Options {
    /// `SO_REUSEADDR`.
    pub reuses_address: bool,
    /// `SO_REUSEPORT`.
    pub reuses_port: bool,
    /// `IPV6_V6ONLY`.
    pub is_only_v6: bool,
    /// `SO_KEEPALIVE`.
    pub keeps_alive: bool,
    /// `SO_BROADCAST`.
    pub broadcasts: bool,
    /// `SO_LINGER`, in seconds. With 0, closing resets the connection.
    pub linger: Option<i32>,
    /// `SO_SNDBUF`, if it was set.
    pub send_buffer: Option<usize>,
    /// `SO_RCVTIMEO`.
    pub read_timeout: Option<Duration>,
    /// `SO_SNDTIMEO`.
    pub write_timeout: Option<Duration>,
    /// `TCP_KEEPIDLE`, `TCP_KEEPINTVL` and `TCP_KEEPCNT`, if they were set.
    pub keepalive: [Option<u32>; 3],
    /// `TCP_USER_TIMEOUT`, in milliseconds.
    pub user_timeout: u32,
    /// `IP_RECVERR` or `IPV6_RECVERR`.
    pub queues_errors: bool,
    /// Whether `IP_MULTICAST_IF` or `IPV6_MULTICAST_IF` names `lo`.
    pub multicasts_on_loopback: bool,
    /// The other options, by level and name. Few of them have an effect in the simulation.
    pub others: BTreeMap<(i32, i32), i32>,
}

impl Options {
    /// Applies the control messages of one send. Returns the options to put back after it.
    #[must_use]
    pub fn overridden(
        &mut self,
        by: impl IntoIterator<Item = ((i32, i32), i32)>,
    ) -> BTreeMap<(i32, i32), i32> {
        let own = self.others.clone();
        self.others.extend(by);
        own
    }

    /// The defaults of Linux for [`keepalive`](Self::keepalive).
    pub const KEEPALIVE: [u32; 3] = [7_200, 75, 9];

    /// The header of a datagram to this address.
    pub(super) fn header_to(&self, to: SocketAddr) -> IpHeader {
        let [hops, class] = Self::header_names(to.is_ipv4());
        // The value -1 selects the default.
        let value =
            |name, default| self.others.get(&name).map_or(default, |it| (*it).try_into().unwrap_or(default));
        IpHeader { hops: value(hops, 64), class: value(class, 0) }
    }

    /// The options for the two fields of an [`IpHeader`].
    pub fn header_names(is_v4: bool) -> [(i32, i32); 2] {
        if is_v4 {
            [(libc::IPPROTO_IP, libc::IP_TTL), (libc::IPPROTO_IP, libc::IP_TOS)]
        } else {
            [(libc::IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS), (libc::IPPROTO_IPV6, libc::IPV6_TCLASS)]
        }
    }

    /// How long a connection survives while its peer is silent.
    pub(super) fn silence_max(&self, resends: bool) -> Option<Duration> {
        let [idle, interval, count] = [0, 1, 2].map(|at| self.keepalive[at].unwrap_or(Self::KEEPALIVE[at]));
        let seconds = |count: u32| Duration::from_secs(count.into());
        let given = Some(Duration::from_millis(self.user_timeout.into())).filter(|time| !time.is_zero());
        if resends {
            // Fifteen retransmissions.
            return given.or(Some(seconds(925)));
        }
        let probing = given.unwrap_or(seconds(idle) + seconds(interval.saturating_mul(count)));
        self.keeps_alive.then_some(probing.max(seconds(idle)))
    }
}

/// What can be done with a socket now, as `poll` says it.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of `poll`")]
pub struct Readiness {
    /// `POLLIN`.
    pub is_readable: bool,
    /// `POLLOUT`.
    pub is_writable: bool,
    /// `POLLRDHUP`.
    pub has_ended: bool,
    /// `POLLHUP`.
    pub has_hung_up: bool,
    /// `POLLERR`.
    pub has_error: bool,
    /// `POLLPRI`.
    pub has_urgent: bool,
}

#[derive(Clone)]
pub(super) struct Socket {
    pub(super) family: Family,
    pub(super) local: Option<SocketAddr>,
    pub(super) peer: Option<SocketAddr>,
    /// Whether `connect` has chosen the IP address of `local`.
    pub(super) has_routed_address: bool,
    pub(super) options: Options,
    /// A pending error, which the next call reports.
    pub(super) error: Option<Errno>,
    /// The queue of `MSG_ERRQUEUE`: the closed ports that its datagrams have met.
    pub(super) refusals: VecDeque<SocketAddr>,
    /// The multicast groups that it has joined, each with the index of an interface.
    pub(super) groups: BTreeSet<(IpAddr, i32)>,
    pub(super) is_read_shut: bool,
    pub(super) is_write_shut: bool,
    pub(super) wakers: Vec<Waker>,
    pub(super) role: Role,
}

#[derive(Clone)]
pub(super) enum Role {
    /// TCP, neither connected nor listening.
    Fresh,
    /// With the connections that wait to be accepted.
    Listening(VecDeque<SocketId>),
    Stream(Stream),
    Datagrams(Datagrams),
}

impl Socket {
    pub(super) fn new(family: Family, role: Role) -> Self {
        Self {
            family,
            local: None,
            peer: None,
            has_routed_address: false,
            options: Options::default(),
            error: None,
            refusals: VecDeque::new(),
            groups: BTreeSet::new(),
            is_read_shut: false,
            is_write_shut: false,
            wakers: Vec::new(),
            role,
        }
    }

    pub(super) fn protocol(&self) -> Protocol {
        if let Role::Datagrams(_) = self.role { Protocol::Udp } else { Protocol::Tcp }
    }

    /// Whether this socket, bound to `bound`, gets what is sent to `ip`.
    pub(super) fn covers(&self, bound: IpAddr, ip: IpAddr) -> bool {
        let has_family = Family::of(bound) == Family::of(ip) || bound.is_ipv6() && !self.options.is_only_v6;
        bound == ip || bound.is_unspecified() && has_family
    }

    pub(super) fn take_error(&mut self) -> Result<()> {
        self.error.take().map_or(Ok(()), Err)
    }

    /// An address as this socket's owner sees it.
    pub(super) fn shown(&self, address: SocketAddr) -> SocketAddr {
        match (self.family, address.ip()) {
            (Family::V6, IpAddr::V4(ip)) => (ip.to_ipv6_mapped(), address.port()).into(),
            _ => address,
        }
    }

    /// An address that this socket's owner has given.
    fn given(&self, address: SocketAddr) -> Result<SocketAddr> {
        match (self.family, Family::of(address.ip())) {
            (Family::V4, Family::V6) => fail(EAFNOSUPPORT),
            (Family::V6, Family::V4) if self.protocol() == Protocol::Tcp => fail(EINVAL),
            _ => Ok(SocketAddr::new(address.ip().to_canonical(), address.port())),
        }
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `socket`.
    pub fn new_socket(&mut self, protocol: Protocol, family: Family) -> SocketId {
        let role =
            if protocol == Protocol::Udp { Role::Datagrams(Datagrams::default()) } else { Role::Fresh };
        self.net.add(Socket::new(family, role))
    }

    /// The protocol and the family of a socket.
    pub fn kind_of(&mut self, id: SocketId) -> Result<(Protocol, Family)> {
        self.net.get(id).map(|socket| (socket.protocol(), socket.family))
    }

    /// Its options.
    pub fn options(&mut self, id: SocketId) -> Result<&mut Options> {
        Ok(&mut self.net.get(id)?.options)
    }

    /// `SO_ERROR`.
    pub fn take_error(&mut self, id: SocketId) -> Result<()> {
        self.net.get(id)?.take_error()
    }

    /// `bind`.
    pub fn bind(&mut self, id: SocketId, address: SocketAddr) -> Result<()> {
        let socket = self.net.get(id)?;
        if (socket.family, Family::of(address.ip())) == (Family::V6, Family::V4) {
            return fail(EINVAL);
        }
        let mut address = socket.given(address)?;
        let is_bound = socket.local.is_some();
        let is_of_many = is_broadcast(address.ip()) || address.ip().is_multicast();
        if self.node_at(address.ip()) != Some(self.me) && !is_of_many {
            return fail(EADDRNOTAVAIL);
        }
        if is_bound {
            return fail(EINVAL);
        }
        if address.port() == 0 {
            address.set_port(self.net.free_port()?);
        }
        self.check_port(id, address)?;
        let socket = self.net.get(id)?;
        socket.local = Some(address);
        socket.options.is_only_v6 |= address.is_ipv6() && !address.ip().is_unspecified();
        self.net.ports.insert((address.port(), false, id));
        Ok(())
    }

    /// Fails if another socket keeps this one from having the address.
    pub(super) fn check_port(&self, id: SocketId, address: SocketAddr) -> Result<()> {
        let own = &self.net.sockets[&id];
        let conflicts = |(other_id, other): (SocketId, &Socket)| {
            let bound = other.local.map_or(address.ip(), |local| local.ip());
            // A UDP socket that `connect` has given an IPv6 address still has its port for IPv4.
            let is_dual = other.protocol() == Protocol::Udp && bound.is_ipv6() && !other.options.is_only_v6;
            let overlaps = own.covers(address.ip(), bound)
                || other.covers(bound, address.ip())
                || is_dual && address.ip() == Family::V4.any();
            let listens = matches!(other.role, Role::Listening(_));
            let shares = own.options.reuses_address && other.options.reuses_address && !listens
                || own.options.reuses_port && other.options.reuses_port;
            let has_ended = matches!(&other.role, Role::Stream(stream) if stream.phase == Phase::Closed);
            other_id != id && !has_ended && other.protocol() == own.protocol() && overlaps && !shares
        };
        if self.net.at_port(address.port(), true).any(conflicts) { fail(EADDRINUSE) } else { Ok(()) }
    }

    /// The address of a socket, which gets a port if it has none.
    pub(super) fn bound(&mut self, id: SocketId) -> Result<SocketAddr> {
        if let Socket { local: None, family, .. } = *self.net.get(id)? {
            self.bind(id, SocketAddr::new(family.any(), 0))?;
        }
        self.net.get(id)?.local.ok_or(Errno(EINVAL))
    }

    /// The source and the destination of a packet that a socket sends to `to`.
    pub(super) fn route(&mut self, id: SocketId, to: SocketAddr) -> Result<(SocketAddr, SocketAddr)> {
        let socket = self.net.get(id)?;
        let mut to = socket.given(to)?;
        let family = Family::of(to.ip());
        if family == Family::V4 && socket.options.is_only_v6 {
            return fail(ENETUNREACH);
        }
        if to.ip().is_unspecified() {
            to.set_ip(family.loopback());
        }
        let mut from = self.bound(id)?;
        if from.ip().is_unspecified() || from.ip().is_multicast() {
            from.set_ip(if to.ip().is_loopback() { family.loopback() } else { self.own_address(family) });
        }
        match (Family::of(from.ip()) == family, from.ip().is_loopback()) {
            (false, _) if family == Family::V6 => fail(EAFNOSUPPORT),
            (false, _) => fail(ENETUNREACH),
            (true, true) if self.node_at(to.ip()) != Some(self.me) && !to.ip().is_multicast() => fail(EINVAL),
            (true, _) => Ok((from, to)),
        }
    }

    /// `getsockname`.
    pub fn local_address(&mut self, id: SocketId) -> Result<SocketAddr> {
        let socket = self.net.get(id)?;
        Ok(socket.shown(socket.local.unwrap_or(SocketAddr::new(socket.family.any(), 0))))
    }

    /// `getpeername`.
    pub fn peer_address(&mut self, id: SocketId) -> Result<SocketAddr> {
        let socket = self.net.get(id)?;
        let is_gone = matches!(&socket.role, Role::Stream(stream) if stream.phase != Phase::Open);
        socket.peer.filter(|_| !is_gone).map(|peer| socket.shown(peer)).ok_or(Errno(ENOTCONN))
    }

    /// `connect`. For TCP it fails with `EINPROGRESS`; ask again for the outcome.
    pub fn connect(&mut self, id: SocketId, to: SocketAddr) -> Result<()> {
        match self.net.get(id)?.protocol() {
            Protocol::Tcp => self.connect_stream(id, to),
            Protocol::Udp => self.connect_datagrams(id, to),
        }
    }

    /// `sendto`. Returns how many bytes were taken.
    pub fn send(&mut self, id: SocketId, bytes: &[u8], to: Option<SocketAddr>) -> Result<usize> {
        match self.net.get(id)?.protocol() {
            Protocol::Tcp => self.send_bytes(id, bytes),
            Protocol::Udp => self.send_datagram(id, bytes, to),
        }
    }

    /// `recvfrom`. Of a datagram it returns the sender and the whole length, which may be more than fits.
    pub fn receive(
        &mut self,
        id: SocketId,
        out: &mut [u8],
        peeks: bool,
    ) -> Result<(usize, Option<SocketAddr>)> {
        match self.net.get(id)?.protocol() {
            Protocol::Tcp => Ok((self.receive_bytes(id, out, peeks)?, None)),
            Protocol::Udp => self.receive_datagram(id, out, peeks),
        }
    }

    /// `shutdown`.
    pub fn shut_down(&mut self, id: SocketId, how: Shutdown) -> Result<()> {
        let socket = self.net.get(id)?;
        let is_connected = match &socket.role {
            Role::Listening(_) if how == Shutdown::Write => return Ok(()),
            Role::Listening(_) => return self.stop_listening(id),
            Role::Stream(stream) => stream.phase == Phase::Open,
            Role::Fresh | Role::Datagrams(_) => socket.peer.is_some(),
        };
        let closes = how != Shutdown::Read && !socket.is_write_shut;
        socket.is_read_shut |= how != Shutdown::Write;
        socket.is_write_shut |= closes;
        if let (Role::Stream(stream), Some(ends)) = (&mut socket.role, socket.local.zip(socket.peer))
            && closes
            && is_connected
        {
            stream.phase = if stream.has_ended { Phase::Closed } else { Phase::Open };
            self.transmit(ends, Body::Close);
        }
        self.changed(id);
        if is_connected { Ok(()) } else { fail(ENOTCONN) }
    }

    /// `close`.
    pub fn close_socket(&mut self, id: SocketId) {
        let _ = self.stop_listening(id);
        let Some(socket) = self.net.sockets.remove(&id) else { return };
        if let Some(port) = socket.local.map(|local| local.port()) {
            self.net.ports.remove(&(port, false, id));
            self.net.ports.remove(&(port, true, id));
        }
        if let (Role::Stream(stream), Some(ends)) = (&socket.role, socket.local.zip(socket.peer)) {
            self.forget(id, ends);
            match stream.phase {
                Phase::Closed => {}
                // The peer must not think that everything was read.
                _ if stream.has_unread() || socket.options.linger == Some(0) => {
                    self.transmit(ends, Body::Reset);
                }
                _ if !socket.is_write_shut => self.transmit(ends, Body::Close),
                _ => {}
            }
        }
    }

    /// `poll`.
    pub fn readiness(&self, id: SocketId) -> Readiness {
        let Some(socket) = self.net.sockets.get(&id) else { return Readiness::default() };
        let has_ended = socket.is_read_shut;
        let has_error = socket.error.is_some() || !socket.refusals.is_empty();
        let has_hung_up = has_ended && socket.is_write_shut;
        let (is_readable, is_writable, has_hung_up) = match &socket.role {
            Role::Listening(queue) => {
                return Readiness { is_readable: !queue.is_empty(), ..Readiness::default() };
            }
            Role::Fresh => (false, true, true),
            Role::Stream(stream) if stream.phase == Phase::Connecting => (false, false, false),
            Role::Stream(stream) => {
                let has_room = !Self::is_backed_up(socket, stream);
                (!stream.readable(&socket.options).is_empty(), has_room || socket.is_write_shut, has_hung_up)
            }
            Role::Datagrams(datagrams) => (!datagrams.is_empty(), true, has_hung_up),
        };
        let has_urgent = matches!(socket.role, Role::Stream(Stream { has_urgent: true, .. }));
        Readiness {
            is_readable: is_readable || has_ended,
            is_writable,
            has_ended,
            has_hung_up,
            has_error,
            has_urgent,
        }
    }
}
