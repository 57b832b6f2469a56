//! TCP as its user sees it. Links keep order and lose nothing, so there are no sequence numbers.

use super::address::is_on_link;
use super::socket::{Role, Socket};
use super::stream::{Phase, Stream};
use super::{Body, Ends, Packet, SocketId};
use crate::state::{Errno, Result, State, fail};
use libc::{
    EAGAIN, EALREADY, ECONNABORTED, EHOSTUNREACH, EINPROGRESS, EINVAL, EISCONN, ENOTCONN, EOPNOTSUPP, EPIPE,
};
use misrule_world::NodeId;
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

/// How long Linux tries to connect.
const CONNECTS_WITHIN: Duration = Duration::from_secs(127);

/// What a sender's buffer holds unless `SO_SNDBUF` says otherwise. Linux grows it from 16 KiB to 4 MiB.
pub(crate) const SEND_BUFFER: usize = 1 << 20;

/// The receiver's buffer. It sends a window update whenever it has read half of this.
const RECEIVE_WINDOW: usize = 64 << 10;

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `listen`. The backlog has no limit.
    pub fn listen(&mut self, id: SocketId) -> Result<()> {
        match self.net.get(id)?.role {
            Role::Fresh => {}
            Role::Listening(_) => return Ok(()),
            Role::Stream(_) => return fail(EINVAL),
            Role::Datagrams(_) => return fail(EOPNOTSUPP),
        }
        let address = self.bound(id)?;
        self.check_port(id, address)?;
        self.net.get(id)?.role = Role::Listening(VecDeque::new());
        Ok(())
    }

    /// Whether a socket listens.
    pub fn listens(&mut self, id: SocketId) -> bool {
        self.net.get(id).is_ok_and(|socket| matches!(socket.role, Role::Listening(_)))
    }

    /// How many connections were accepted since the last call, also from the node itself.
    pub fn take_accepted(&mut self) -> u64 {
        std::mem::take(&mut self.net.accepted)
    }

    /// Whether any socket listens.
    pub fn has_listener(&self) -> bool {
        self.net.sockets.iter().any(|(_, socket)| matches!(socket.role, Role::Listening(_)))
    }

    /// Resets the connections that nobody has accepted.
    pub(super) fn stop_listening(&mut self, id: SocketId) -> Result<()> {
        let role = &mut self.net.get(id)?.role;
        let Role::Listening(queue) = role else { return Ok(()) };
        let queue = std::mem::take(queue);
        *role = Role::Fresh;
        for waiting in queue {
            self.options(waiting)?.linger = Some(0);
            self.close_socket(waiting);
        }
        self.changed(id);
        Ok(())
    }

    /// `accept`.
    pub fn accept(&mut self, id: SocketId) -> Result<(SocketId, SocketAddr)> {
        let accepted = match &mut self.net.get(id)?.role {
            Role::Listening(queue) => queue.pop_front().ok_or(Errno(EAGAIN))?,
            Role::Datagrams(_) => return fail(EOPNOTSUPP),
            _ => return fail(EINVAL),
        };
        self.net.accepted += 1;
        let socket = self.net.get(accepted)?;
        Ok((accepted, socket.shown(socket.peer.ok_or(Errno(ECONNABORTED))?)))
    }

    pub(super) fn connect_stream(&mut self, id: SocketId, to: SocketAddr) -> Result<()> {
        let socket = self.net.get(id)?;
        match &mut socket.role {
            Role::Fresh => {}
            Role::Stream(Stream { is_announced: false, phase: Phase::Connecting, .. }) => {
                return fail(EALREADY);
            }
            Role::Stream(stream @ Stream { is_announced: false, phase: Phase::Open, .. }) => {
                stream.is_announced = true;
                return Ok(());
            }
            Role::Stream(Stream { is_announced: false, .. }) => {
                let error = socket.take_error().and(fail(ECONNABORTED));
                // After a failed connect, the socket may connect again.
                socket.role = Role::Fresh;
                socket.is_read_shut = false;
                socket.is_write_shut = false;
                if let Some(ends) = socket.local.zip(socket.peer.take()) {
                    self.forget(id, ends);
                }
                return error;
            }
            _ => return fail(EISCONN),
        }
        let ends = self.route(id, to)?;
        if self.node_at(ends.1.ip()).is_none() {
            return fail(if is_on_link(ends.1.ip()) { EHOSTUNREACH } else { libc::ENETUNREACH });
        }
        if self.net.connections.contains_key(&ends) {
            return fail(libc::EADDRNOTAVAIL);
        }
        let socket = self.net.get(id)?;
        socket.local = Some(ends.0);
        socket.peer = Some(ends.1);
        socket.role = Role::Stream(Stream::default());
        socket.is_read_shut = false;
        socket.is_write_shut = false;
        self.net.connections.insert(ends, id);
        self.net.deadlines.insert(id, self.now + CONNECTS_WITHIN);
        self.transmit(ends, Body::Connect);
        fail(EINPROGRESS)
    }

    /// Declares which peers are silent for now. Connections to them time out as Linux's retransmissions and
    /// keepalives would, unless the peers respond again in time.
    pub fn set_silent_peers(&mut self, is_silent: impl Fn(NodeId) -> bool) {
        // This runs whenever a node wakes, and mostly all is well.
        if self.net.deadlines.is_empty() && !(0..self.nodes).any(&is_silent) {
            return;
        }
        for ((_, peer), id) in &self.net.connections {
            let Socket { role: Role::Stream(stream), options, .. } = &self.net.sockets[id] else { continue };
            if stream.phase != Phase::Open {
                continue;
            }
            let timeout = options.silence_max(stream.unacknowledged > 0);
            if let Some(timeout) = timeout.filter(|_| self.node_at(peer.ip()).is_some_and(&is_silent)) {
                let deadline = self.net.deadlines.entry(*id).or_insert(self.now + timeout);
                // A write times out long before a keepalive would.
                *deadline = (self.now + timeout).min(*deadline);
            } else {
                self.net.deadlines.remove(id);
            }
        }
    }

    pub(crate) fn expire_connections(&mut self) {
        let now = self.now;
        let expired: Vec<_> = self.net.deadlines.extract_if(.., |_, deadline| *deadline <= now).collect();
        for (id, _) in expired {
            self.abort(id, libc::ETIMEDOUT);
            let ends = self.net.sockets.get(&id).and_then(|socket| socket.local.zip(socket.peer));
            self.net.timed_out.extend(ends);
        }
    }

    /// For each connection that has timed out since the last call: its peer, and the reset that a packet of
    /// that peer would get.
    pub fn take_timed_out(&mut self) -> Vec<(NodeId, Packet)> {
        let timed_out = std::mem::take(&mut self.net.timed_out);
        let reset = |(from, to): Ends| Some((self.node_at(to.ip())?, Packet::new(from, to, Body::Reset)));
        timed_out.into_iter().filter_map(reset).filter(|(peer, _)| *peer != self.me).collect()
    }

    /// Ends a connection with an error.
    pub(super) fn abort(&mut self, id: SocketId, error: i32) {
        self.net.deadlines.remove(&id);
        if let Ok(socket) = self.net.get(id)
            && let Role::Stream(stream) = &mut socket.role
        {
            stream.phase = Phase::Closed;
            socket.error = Some(Errno(error));
            socket.is_read_shut = true;
            socket.is_write_shut = true;
        }
        self.changed(id);
    }

    /// Packets for these ends no longer go to this socket.
    pub(super) fn forget(&mut self, id: SocketId, ends: Ends) {
        self.net.deadlines.remove(&id);
        if self.net.connections.get(&ends) == Some(&id) {
            self.net.connections.remove(&ends);
            self.net.late_streams.remove(&ends);
        }
    }

    pub(super) fn stream_at(&mut self, ends: Ends) -> Option<&mut Stream> {
        let id = *self.net.connections.get(&ends)?;
        if let Role::Stream(stream) = &mut self.net.get(id).ok()?.role { Some(stream) } else { None }
    }

    /// How many bytes a connection takes now.
    fn room(socket: &Socket, stream: &Stream) -> usize {
        (socket.options.send_buffer.unwrap_or(SEND_BUFFER) + RECEIVE_WINDOW).saturating_sub(stream.in_flight)
    }

    /// Whether `poll` finds no room. Linux would then hold bytes beyond the peer's window, and probe that.
    pub(super) fn is_backed_up(socket: &Socket, stream: &Stream) -> bool {
        Self::room(socket, stream) <= stream.in_flight / 2
    }

    /// How many bytes the next `send` takes at most.
    pub fn room_to_send(&mut self, id: SocketId) -> Result<usize> {
        self.send_bytes(id, &[])?;
        let socket = &self.net.sockets[&id];
        Ok(if let Role::Stream(stream) = &socket.role { Self::room(socket, stream) } else { 0 })
    }

    pub(super) fn send_bytes(&mut self, id: SocketId, bytes: &[u8]) -> Result<usize> {
        self.take_error(id)?;
        let socket = &self.net.sockets[&id];
        let (Role::Stream(stream), Some(ends), false) =
            (&socket.role, socket.local.zip(socket.peer), socket.is_write_shut)
        else {
            return fail(EPIPE);
        };
        let count = bytes.len().min(Self::room(socket, stream));
        if stream.phase == Phase::Connecting || count == 0 && !bytes.is_empty() {
            return fail(EAGAIN);
        }
        if let Some(stream) = self.stream_at(ends).filter(|_| count > 0) {
            stream.in_flight += count;
            stream.expects = true;
            self.has_worked = true;
            self.transmit(ends, Body::Data(bytes[..count].to_vec()));
        }
        Ok(count)
    }

    pub(super) fn receive_bytes(&mut self, id: SocketId, out: &mut [u8], peeks: bool) -> Result<usize> {
        let socket = self.net.get(id)?;
        let stream = match &mut socket.role {
            Role::Stream(stream) => stream,
            Role::Fresh if socket.is_read_shut => return Ok(0),
            _ => return fail(ENOTCONN),
        };
        let readable = stream.readable(&socket.options);
        stream.expects = readable.is_empty();
        if readable.is_empty() {
            if stream.has_ended {
                return Ok(0);
            }
            socket.take_error()?;
            return if socket.is_read_shut { Ok(0) } else { fail(EAGAIN) };
        }
        let count = out.len().min(readable.len());
        out[..count].copy_from_slice(&stream.received.make_contiguous()[readable.start..][..count]);
        if peeks {
            return Ok(count);
        }
        stream.consume(readable.start + count);
        let updates_window =
            stream.unreported >= RECEIVE_WINDOW / 2 && stream.phase == Phase::Open && !stream.has_ended;
        if let Some(ends) = socket.local.zip(socket.peer).filter(|_| updates_window) {
            let read = std::mem::take(&mut stream.unreported);
            self.transmit(ends, Body::Window(read));
        }
        Ok(count)
    }
}
