//! UDP. Between nodes a datagram may be lost, come twice, or be overtaken; inside a node it is not.

use super::address::is_broadcast;
use super::socket::{Options, Role, Socket};
use super::{Body, Ends, IpHeader, Packet, SocketId};
use crate::state::{Errno, Result, State, fail};
use libc::{EACCES, EAGAIN, EBADF, ECONNREFUSED, EDESTADDRREQ, EINVAL, EMSGSIZE, EPIPE};
use std::net::SocketAddr;

/// About as many errors as fit into the buffer of a socket on Linux.
const REFUSALS_MAX: usize = 256;

impl State {
    pub(super) fn connect_datagrams(&mut self, id: SocketId, to: SocketAddr) -> Result<()> {
        let (from, to) = self.route(id, to)?;
        let socket = self.net.get(id)?;
        socket.has_routed_address |= socket.local != Some(from);
        socket.local = Some(from);
        socket.peer = Some(to);
        Ok(())
    }

    /// `connect` with `AF_UNSPEC`. Returns false unless the socket is one of UDP.
    pub fn disconnect(&mut self, id: SocketId) -> bool {
        let Ok(socket @ Socket { role: Role::Datagrams(_), .. }) = self.net.get(id) else { return false };
        socket.peer = None;
        if let (true, Some(local)) = (std::mem::take(&mut socket.has_routed_address), &mut socket.local) {
            local.set_ip(socket.family.any());
        }
        true
    }

    pub(super) fn send_datagram(
        &mut self,
        id: SocketId,
        bytes: &[u8],
        to: Option<SocketAddr>,
    ) -> Result<usize> {
        // Linux picks a port before it looks at the rest.
        self.bound(id)?;
        let to = to.or(self.net.get(id)?.peer).ok_or(Errno(EDESTADDRREQ))?;
        if to.port() == 0 {
            return fail(EINVAL);
        }
        let (from, to) = self.route(id, to)?;
        if bytes.len() > if to.is_ipv4() { 65_507 } else { 65_527 } {
            return fail(EMSGSIZE);
        }
        let socket = self.net.get(id)?;
        socket.take_error()?;
        if socket.is_write_shut {
            return fail(EPIPE);
        }
        let is_connected = socket.peer == Some(to) || socket.options.queues_errors;
        let broadcasts = socket.options.broadcasts;
        let header = socket.options.header_to(to);
        let body = Body::Datagram { bytes: bytes.to_vec(), is_connected, header };
        if to.ip().is_multicast() {
            self.send_to_group(id, Packet::new(from, to, body))?;
        } else if !is_broadcast(to.ip()) {
            self.transmit((from, to), body);
        } else if broadcasts {
            let packet = Packet::new(from, to, body);
            let me = self.me;
            self.net
                .outbox
                .extend((0..self.nodes).filter(|node| *node != me).map(|node| (node, packet.clone())));
            self.take_datagram(packet);
        } else {
            return fail(EACCES);
        }
        Ok(bytes.len())
    }

    pub(super) fn receive_datagram(
        &mut self,
        id: SocketId,
        out: &mut [u8],
        peeks: bool,
    ) -> Result<(usize, Option<SocketAddr>)> {
        let socket = self.net.get(id)?;
        socket.take_error()?;
        let Role::Datagrams(datagrams) = &mut socket.role else { return fail(EBADF) };
        let (from, bytes) = datagrams.first().ok_or(Errno(EAGAIN))?;
        let len = bytes.len();
        let fits = len.min(out.len());
        out[..fits].copy_from_slice(&bytes[..fits]);
        if !peeks {
            datagrams.remove_first();
        }
        Ok((len, Some(socket.shown(from))))
    }

    /// The sender and the header of the datagram that the socket receives next.
    pub fn next_header(&mut self, id: SocketId) -> Option<(SocketAddr, IpHeader)> {
        let Role::Datagrams(datagrams) = &self.net.get(id).ok()?.role else { return None };
        datagrams.first_header()
    }

    /// How many datagrams were lost, delayed and duplicated since the last call.
    pub fn take_disturbed_datagrams(&mut self) -> misrule_world::DatagramFaults {
        std::mem::take(&mut self.net.disturbed)
    }

    pub(super) fn arrive_datagram(&mut self, packet: Packet) {
        match self.disorder.below(8) {
            1 => self.net.disturbed.lost += 1,
            2 => {
                self.net.disturbed.delayed += 1;
                self.net.late_datagrams.push(packet);
            }
            3 => {
                self.net.disturbed.duplicated += 1;
                self.take_datagram(packet.clone());
                self.take_datagram(packet);
            }
            _ => self.take_datagram(packet),
        }
    }

    pub(super) fn take_datagram(&mut self, packet: Packet) {
        let members = packet.to.ip().is_multicast().then(|| self.members(&packet));
        let Packet { from, to, body: Body::Datagram { bytes, is_connected, header }, .. } = packet else {
            return;
        };
        if let Some(members) = members {
            return members.into_iter().for_each(|id| self.queue_datagram(id, from, header, bytes.clone()));
        }
        let accepts = |socket: &Socket| {
            matches!(socket.role, Role::Datagrams(_)) && socket.peer.is_none_or(|peer| peer == from)
        };
        let Some(id) = self.receiver((to, from), accepts) else {
            if is_connected {
                self.transmit((to, from), Body::Unreachable);
            }
            return;
        };
        self.queue_datagram(id, from, header, bytes);
    }

    /// Gives a socket a datagram from a service that the kernel itself provides.
    pub fn answer_datagram(&mut self, id: SocketId, from: SocketAddr, bytes: Vec<u8>) {
        if self.bound(id).is_ok() {
            self.queue_datagram(id, from, Options::default().header_to(from), bytes);
        }
    }

    fn queue_datagram(&mut self, id: SocketId, from: SocketAddr, header: IpHeader, bytes: Vec<u8>) {
        if let Ok(Socket { role: Role::Datagrams(datagrams), .. }) = self.net.get(id)
            && datagrams.has_room()
        {
            datagrams.push(from, header, bytes);
            self.changed(id);
        }
    }

    /// `IP_RECVERR` and `IPV6_RECVERR`. Switching them off empties the queue of errors.
    pub fn set_queues_errors(&mut self, id: SocketId, is_on: bool) {
        let Ok(socket) = self.net.get(id) else { return };
        socket.options.queues_errors = is_on;
        if !is_on {
            socket.refusals.clear();
        }
    }

    /// Takes the oldest entry of the queue of errors: the closed port that a datagram has met.
    pub fn take_refusal(&mut self, id: SocketId) -> Option<SocketAddr> {
        let socket = self.net.get(id).ok()?;
        let peer = socket.refusals.pop_front()?;
        socket.error = socket.refusals.front().map(|_| Errno(ECONNREFUSED));
        Some(socket.shown(peer))
    }

    /// The peer of a connected socket has no socket at its port.
    pub(super) fn refuse_datagrams(&mut self, (local, peer): Ends) {
        let is_sender = |socket: &Socket| {
            let hears = socket.peer.map_or(socket.options.queues_errors, |known| known == peer);
            matches!(socket.role, Role::Datagrams(_)) && hears
        };
        if let Some(id) = self.receiver((local, peer), is_sender)
            && let Ok(socket) = self.net.get(id)
        {
            socket.error = Some(Errno(ECONNREFUSED));
            if socket.options.queues_errors && socket.refusals.len() < REFUSALS_MAX {
                socket.refusals.push_back(peer);
            }
            self.changed(id);
        }
    }
}
