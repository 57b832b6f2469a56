//! Multicast, as in `ip(7)` and `ipv6(7)`. All nodes are on one link, so a datagram goes to each of them, and
//! a node drops it unless one of its sockets has joined the group.

use super::socket::{Options, Role, Socket};
use super::{Body, Packet, SocketId};
use crate::state::{Result, State, fail};
use libc::{IPPROTO_IP, IPPROTO_IPV6};
use std::net::IpAddr;

impl Options {
    /// The options for the hop limit of a datagram to a group, and for whether its own node gets it too.
    /// Both are 1 unless they are set.
    pub fn multicast_names(is_v4: bool) -> [(i32, i32); 2] {
        if is_v4 {
            [(IPPROTO_IP, libc::IP_MULTICAST_TTL), (IPPROTO_IP, libc::IP_MULTICAST_LOOP)]
        } else {
            [(IPPROTO_IPV6, libc::IPV6_MULTICAST_HOPS), (IPPROTO_IPV6, libc::IPV6_MULTICAST_LOOP)]
        }
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// Joins a group on the interface with this index, or leaves it.
    pub fn set_membership(&mut self, id: SocketId, group: IpAddr, interface: i32, joins: bool) -> Result<()> {
        if !group.is_multicast() {
            return fail(libc::EINVAL);
        }
        let groups = &mut self.net.get(id)?.groups;
        match joins {
            true if !groups.insert((group, interface)) => fail(libc::EADDRINUSE),
            false if !groups.remove(&(group, interface)) => fail(libc::EADDRNOTAVAIL),
            _ => Ok(()),
        }
    }

    pub(super) fn send_to_group(&mut self, id: SocketId, mut packet: Packet) -> Result<()> {
        let options = self.options(id)?;
        let names = Options::multicast_names(packet.to.is_ipv4());
        let [hops, loops] = names.map(|name| options.others.get(&name).copied().unwrap_or(1));
        if let Body::Datagram { is_connected, header, .. } = &mut packet.body {
            // No node answers such a datagram with an error.
            *is_connected = false;
            header.hops = hops.cast_unsigned() as u8;
        }
        let stays = options.multicasts_on_loopback || packet.from.ip().is_loopback();
        if hops > 0 && !stays {
            let others = (0..self.nodes).filter(|node| *node != self.me);
            self.net.outbox.extend(others.map(|node| (node, packet.clone())));
        }
        if loops != 0 || stays {
            self.take_datagram(packet);
        }
        Ok(())
    }

    /// The sockets that get a datagram to a group. As with `IP_MULTICAST_ALL`, they need not have joined it
    /// themselves.
    pub(super) fn members(&self, Packet { from, to, .. }: &Packet) -> Vec<SocketId> {
        let has_joined = |socket: &Socket| socket.groups.iter().any(|(group, _)| *group == to.ip());
        let receives = |socket: &Socket| {
            matches!(socket.role, Role::Datagrams(_))
                && socket.peer.is_none_or(|peer| peer == *from)
                && socket.local.is_some_and(|local| socket.covers(local.ip(), to.ip()))
        };
        let is_member = self.net.sockets.values().any(has_joined);
        self.net
            .at_port(to.port(), false)
            .filter(|(_, it)| is_member && receives(it))
            .map(|it| it.0)
            .collect()
    }
}
