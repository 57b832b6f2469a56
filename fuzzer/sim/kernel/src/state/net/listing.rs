//! The sockets of a node, as `/proc/net` lists them.

use super::SocketId;
use super::socket::{Protocol, Role, Socket};
use super::stream::Phase;
use crate::state::State;
use std::net::SocketAddr;

/// The states of TCP that a simulated socket can have, with the numbers of Linux. UDP uses two of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of RFC 9293")]
pub enum TcpState {
    Established = 1,
    SynSent = 2,
    FinWait2 = 5,
    Closed = 7,
    CloseWait = 8,
    Listen = 10,
}

/// A socket that has a port.
#[derive(Clone, Copy, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub struct Listed {
    pub id: SocketId,
    pub protocol: Protocol,
    pub local: SocketAddr,
    /// Unspecified if there is none.
    pub peer: SocketAddr,
    pub state: TcpState,
    /// The bytes that the next read can take, or the connections that wait to be accepted.
    pub unread: usize,
}

impl SocketId {
    /// The number by which `/proc` tells which process has the socket. It is far from those of real sockets.
    pub fn inode(self) -> u32 {
        2_000_000_000 + self.0
    }
}

fn state_of(socket: &Socket) -> TcpState {
    match &socket.role {
        Role::Listening(_) => TcpState::Listen,
        Role::Datagrams(_) if socket.peer.is_some() => TcpState::Established,
        Role::Fresh | Role::Datagrams(_) => TcpState::Closed,
        Role::Stream(stream) => match stream.phase {
            Phase::Connecting => TcpState::SynSent,
            Phase::Closed => TcpState::Closed,
            Phase::Open if stream.has_ended => TcpState::CloseWait,
            Phase::Open if socket.is_write_shut => TcpState::FinWait2,
            Phase::Open => TcpState::Established,
        },
    }
}

impl State {
    /// `None` if the socket has no port.
    pub fn listed_socket(&self, id: SocketId) -> Option<Listed> {
        let socket = self.net.sockets.get(&id)?;
        Some(Listed {
            id,
            protocol: socket.protocol(),
            local: socket.shown(socket.local?),
            peer: socket.shown(socket.peer.unwrap_or((socket.family.any(), 0).into())),
            state: state_of(socket),
            unread: match &socket.role {
                Role::Fresh => 0,
                Role::Listening(queue) => queue.len(),
                Role::Stream(stream) => stream.received.len(),
                Role::Datagrams(datagrams) => datagrams.first().map_or(0, |(_, bytes)| bytes.len()),
            },
        })
    }

    /// All sockets that can get a packet, oldest first.
    pub fn listed_sockets(&self) -> Vec<Listed> {
        let all = self.net.sockets.keys().filter_map(|id| self.listed_socket(*id));
        all.filter(|it| it.protocol == Protocol::Udp || it.state != TcpState::Closed).collect()
    }
}
