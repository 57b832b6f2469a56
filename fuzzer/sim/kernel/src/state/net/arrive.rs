//! What a node does with the packets that reach it.

use super::socket::{Role, Socket};
use super::stream::{Phase, Stream};
use super::{Body, Ends, Packet, SocketId};
use crate::state::State;
use libc::{ECONNREFUSED, ECONNRESET, EPIPE};
use misrule_world::{NodeId, mix};

impl State {
    /// A packet of that node arrives.
    pub fn arrive(&mut self, node: NodeId, packet: Packet) {
        self.tap(node, &packet);
        let ends = (packet.to, packet.from);
        match (&packet.body, self.net.connections.get(&ends).copied()) {
            (Body::Datagram { .. }, _) if node == self.me => self.take_datagram(packet),
            (Body::Datagram { .. }, _) => self.arrive_datagram(packet),
            (Body::Unreachable, _) => self.refuse_datagrams(ends),
            (Body::Connect, known) => {
                // A peer that connects from a port in use has forgotten the old connection.
                if let Some(old) = known {
                    self.abort(old, ECONNRESET);
                    self.forget(old, ends);
                }
                self.accept_connection(ends);
            }
            (_, Some(id)) => {
                self.arrive_at(id, ends, packet.body);
                if packet.is_urgent {
                    self.mark_urgent(id, ends);
                }
            }
            (Body::Accept | Body::Data(_), None) => self.transmit(ends, Body::Reset),
            (_, None) => {}
        }
    }

    /// Handles a peer's request for a connection.
    fn accept_connection(&mut self, ends: Ends) {
        let listener = self.receiver(ends, |socket| matches!(socket.role, Role::Listening(_)));
        let Some(listener) = listener else { return self.transmit(ends, Body::Reset) };
        let Socket { family, options, .. } = &self.net.sockets[&listener];
        let socket = Socket {
            local: Some(ends.0),
            peer: Some(ends.1),
            options: options.clone(),
            ..Socket::new(*family, Role::Stream(Stream::accepted(self.now)))
        };
        let id = self.net.add(socket);
        self.net.connections.insert(ends, id);
        if let Ok(Socket { role: Role::Listening(queue), .. }) = self.net.get(listener) {
            queue.push_back(id);
        }
        self.transmit(ends, Body::Accept);
        self.changed(listener);
    }

    /// The socket that receives packets for an address. A socket bound to exactly that address beats a
    /// wildcard. Sockets that share a port with `SO_REUSEPORT` divide the senders among them.
    pub(super) fn receiver(&self, (at, from): Ends, fits: impl Fn(&Socket) -> bool) -> Option<SocketId> {
        let able = self.net.at_port(at.port(), false).filter_map(|(id, socket)| {
            let bound = socket.local?.ip();
            let shares = socket.options.reuses_port;
            let lot = if shares { mix(u64::from(from.port()) << 32 | u64::from(id.0)) } else { 0 };
            (fits(socket) && socket.covers(bound, at.ip())).then_some((
                socket.peer.is_none(),
                bound != at.ip(),
                lot,
                id,
            ))
        });
        able.min().map(|(.., id)| id)
    }

    fn arrive_at(&mut self, id: SocketId, ends: Ends, body: Body) {
        let Some(socket) = self.net.sockets.get_mut(&id) else { return };
        let Role::Stream(stream) = &mut socket.role else { return };
        stream.heard_at = self.now;
        // Any packet restarts the keepalive timer. Only an acknowledgment ends retransmissions.
        if stream.phase == Phase::Open && stream.unacknowledged == 0 {
            self.net.deadlines.remove(&id);
        }
        if !matches!(body, Body::Window(_)) {
            stream.received.extend(stream.late.drain(..));
            self.net.late_streams.remove(&ends);
        }
        match (stream.phase, body) {
            (Phase::Connecting, Body::Accept) => {
                stream.phase = Phase::Open;
                self.net.deadlines.remove(&id);
            }
            (Phase::Connecting, Body::Reset) => self.abort(id, ECONNREFUSED),
            (Phase::Closed, Body::Accept | Body::Data(_)) => self.transmit(ends, Body::Reset),
            (Phase::Open, Body::Reset) if stream.has_ended => self.abort(id, EPIPE),
            (Phase::Open, Body::Reset) => self.abort(id, ECONNRESET),
            (Phase::Open, Body::Data(_)) if socket.is_read_shut && socket.is_write_shut => {
                self.abort(id, ECONNRESET);
                self.transmit(ends, Body::Reset);
            }
            (Phase::Open, Body::Data(bytes)) => {
                let now = match self.disorder.below(4) {
                    1 => 0,
                    2 => self.disorder.below(bytes.len() as u32) as usize,
                    _ => bytes.len(),
                };
                stream.received.extend(&bytes[..now]);
                stream.late.extend_from_slice(&bytes[now..]);
                if now < bytes.len() {
                    self.net.late_streams.insert(ends);
                }
            }
            (Phase::Open, Body::Close) => {
                stream.has_ended = true;
                socket.is_read_shut = true;
                stream.phase = if socket.is_write_shut { Phase::Closed } else { Phase::Open };
            }
            (Phase::Open, Body::Window(read)) => stream.in_flight = stream.in_flight.saturating_sub(read),
            _ => {}
        }
        self.changed(id);
    }

    /// Makes delayed bytes and datagrams readable.
    pub(crate) fn deliver_late(&mut self) {
        for packet in std::mem::take(&mut self.net.late_datagrams) {
            self.take_datagram(packet);
        }
        for ends in std::mem::take(&mut self.net.late_streams) {
            if let Some(stream) = self.stream_at(ends) {
                stream.received.extend(stream.late.drain(..));
                self.changed(self.net.connections[&ends]);
            }
        }
    }

    /// A packet of this node has reached the machine of its peer, whatever the service there does with it.
    pub fn acknowledge(&mut self, packet: &Packet) {
        let ends = (packet.from, packet.to);
        let Some(stream) = self.stream_at(ends) else { return };
        stream.unacknowledged = stream.unacknowledged.saturating_sub(1);
        // The peer has responded, so the connection's timeout starts over.
        if stream.phase == Phase::Open {
            self.net.deadlines.remove(&self.net.connections[&ends]);
        }
    }

    /// The resets that a restarted peer would send this node, for each connection on which this node still
    /// retransmits, probes a full window, or sends keepalives.
    pub fn resets_from(&self, peer: NodeId) -> Vec<Packet> {
        let to_peer = self.net.connections.iter().filter(|((_, to), _)| self.node_at(to.ip()) == Some(peer));
        let active = to_peer.filter(|(_, id)| self.sends_unprompted(**id));
        active.map(|((local, remote), _)| Packet::new(*remote, *local, Body::Reset)).collect()
    }

    /// Whether this node would provoke that reset without its service doing anything.
    pub fn would_get(&self, reset: &Packet) -> bool {
        self.net.connections.get(&(reset.to, reset.from)).is_some_and(|id| self.sends_unprompted(*id))
    }

    /// Whether a socket sends packets by itself.
    fn sends_unprompted(&self, id: SocketId) -> bool {
        let socket = &self.net.sockets[&id];
        match &socket.role {
            Role::Stream(stream) if stream.phase == Phase::Open => {
                stream.unacknowledged > 0 || socket.options.keeps_alive || Self::is_backed_up(socket, stream)
            }
            Role::Stream(stream) => stream.phase == Phase::Connecting,
            _ => false,
        }
    }
}
