//! Sockets. Packets between nodes are messages of the world; a packet from a node to itself arrives at once.

mod address;
mod arrive;
#[cfg(target_os = "linux")]
pub mod control;
mod datagrams;
mod keepalive;
mod listing;
mod multicast;
mod packet;
mod socket;
mod stream;
mod tap;
mod tcp;
mod udp;
mod urgent;

use crate::state::{Errno, Result, State};
pub use address::Family;
pub use listing::{Listed, TcpState};
use misrule_world::{NodeId, mix};
pub use packet::{Body, IpHeader, KINDS, Packet};
pub use socket::{Options, Protocol, Readiness};
use socket::{Role, Socket};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::task::Waker;
use std::time::Duration;
pub use tap::Arrival;
#[cfg(target_os = "linux")]
pub(crate) use tcp::SEND_BUFFER;

/// Ports for clients begin here.
const EPHEMERAL: u16 = 32_768;

/// A socket of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SocketId(u32);

/// The two ends of a connection, this node's first.
type Ends = (SocketAddr, SocketAddr);

/// The sockets of a node. Their addresses are never IPv4 mapped to IPv6.
#[derive(Clone, Default)]
pub(crate) struct Network {
    sockets: BTreeMap<SocketId, Socket>,
    count: u32,
    /// Each socket that has a port, and whether it has that from its listener.
    ports: BTreeSet<(u16, bool, SocketId)>,
    connections: BTreeMap<Ends, SocketId>,
    /// The deadline of each connection whose peer is silent.
    deadlines: BTreeMap<SocketId, Duration>,
    /// When each idle connection to a peer that has restarted sends its next keepalive.
    probes: BTreeMap<SocketId, Duration>,
    /// Connections that have timed out in this step.
    timed_out: Vec<Ends>,
    /// Connections with bytes that have arrived and cannot be read yet.
    late_streams: BTreeSet<Ends>,
    /// Datagrams that have arrived and wait for later ones.
    late_datagrams: Vec<Packet>,
    outbox: Vec<(NodeId, Packet)>,
    last_port: u16,
    /// How many connections were accepted since somebody last asked.
    accepted: u64,
    /// How many datagrams were lost, delayed and duplicated.
    disturbed: misrule_world::DatagramFaults,
    /// The names that nodes have besides `n1` and so on.
    host_names: Vec<(&'static str, NodeId)>,
    /// The packets that have arrived, during a capture.
    tap: Option<Vec<Arrival>>,
}

impl Network {
    pub(crate) fn new(seed: u32) -> Self {
        // The first port is random, as after a real start, so that a restarted node does not reuse its ports
        // at once.
        Self { last_port: EPHEMERAL + (mix(seed.into()) % 16_384) as u16, ..Self::default() }
    }

    pub(crate) fn has_late(&self) -> bool {
        !self.late_streams.is_empty() || !self.late_datagrams.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.deadlines.values().chain(self.probes.values()).min().copied()
    }

    /// The tasks that wait for a socket's next change. `None` if it is closed.
    pub(super) fn wakers(&mut self, id: SocketId) -> Option<&mut Vec<Waker>> {
        self.sockets.get_mut(&id).map(|socket| &mut socket.wakers)
    }

    fn add(&mut self, socket: Socket) -> SocketId {
        self.count += 1;
        let id = SocketId(self.count);
        self.ports.extend(socket.local.map(|local| (local.port(), true, id)));
        self.sockets.insert(id, socket);
        id
    }

    fn get(&mut self, id: SocketId) -> Result<&mut Socket> {
        self.sockets.get_mut(&id).ok_or(Errno(libc::EBADF))
    }

    fn at_port(&self, port: u16, with_accepted: bool) -> impl Iterator<Item = (SocketId, &Socket)> {
        let ids = self.ports.range((port, false, SocketId(0))..=(port, with_accepted, SocketId(u32::MAX)));
        ids.map(|(.., id)| (*id, &self.sockets[id]))
    }

    fn free_port(&mut self) -> Result<u16> {
        for _ in EPHEMERAL..=u16::MAX {
            self.last_port = self.last_port.checked_add(1).unwrap_or(EPHEMERAL);
            if self.at_port(self.last_port, true).next().is_none() {
                return Ok(self.last_port);
            }
        }
        Err(Errno(libc::EADDRNOTAVAIL))
    }
}

impl State {
    /// Takes the packets for other nodes.
    pub fn sent(&mut self) -> impl Iterator<Item = (NodeId, Packet)> {
        self.net.outbox.drain(..)
    }

    /// Wakes a task at the socket's next change.
    pub fn watch(&mut self, id: SocketId, waker: &Waker) {
        if let Ok(socket) = self.net.get(id)
            && !socket.wakers.iter().any(|known| known.will_wake(waker))
        {
            socket.wakers.push(waker.clone());
        }
    }

    /// Closes all sockets, as at the end of a process.
    pub fn close_sockets(&mut self) {
        while let Some(id) = self.net.sockets.keys().next().copied() {
            self.close_socket(id);
        }
    }

    /// What the node's sockets wait for, and how many of them.
    pub fn socket_waits(&self) -> BTreeMap<String, u32> {
        let mut waits = BTreeMap::new();
        for ((_, peer), id) in &self.net.connections {
            let (Role::Stream(stream), Some(node)) = (&self.net.sockets[id].role, self.node_at(peer.ip()))
            else {
                continue;
            };
            if let Some(what) = stream.waits_for().filter(|_| peer.port() < EPHEMERAL) {
                *waits.entry(format!("{what} n{}:{}", node + 1, peer.port())).or_default() += 1;
            }
        }
        waits
    }

    /// Sends a packet. Bytes that follow others in the same step go with them.
    fn transmit(&mut self, (from, to): Ends, body: Body) {
        self.transmit_packet(Packet::new(from, to, body));
    }

    fn transmit_packet(&mut self, packet: Packet) {
        let Packet { from, to, .. } = packet;
        let Some(node) = self.node_at(to.ip()) else { return };
        if node == self.me {
            return self.arrive(self.me, packet);
        }
        if let (Body::Data(more), Some((_, last))) = (&packet.body, self.net.outbox.last_mut())
            && (last.from, last.to) == (from, to)
            && !last.is_urgent
            && !packet.is_urgent
            && let Body::Data(bytes) = &mut last.body
        {
            return bytes.extend_from_slice(more);
        }
        if let Some(stream) = self.stream_at((from, to)) {
            stream.unacknowledged += 1;
        }
        self.net.outbox.push((node, packet));
    }
}
