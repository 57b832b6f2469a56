//! Keepalives to a peer that has restarted. To any other peer they change nothing, so they are not sent.

use super::socket::{Options, Role, Socket};
use super::stream::Phase;
use super::{Body, Ends, Packet, SocketId};
use crate::state::State;
use misrule_world::NodeId;
use std::time::Duration;

impl State {
    /// Like [`resets_from`](Self::resets_from), but an idle connection gets its reset only in reply to its
    /// next keepalive, as in tcp(7). That can bring the node's [`deadline`](Self::deadline) forward.
    pub fn peer_restarted(&mut self, peer: NodeId, now: Duration) -> Vec<Packet> {
        let mut resets = self.resets_from(peer);
        resets.retain(|reset| {
            let id = self.net.connections[&(reset.to, reset.from)];
            let Some(time) = self.next_probe(id, now) else { return true };
            self.net.probes.entry(id).or_insert(time);
            false
        });
        resets
    }

    /// `None` if the connection is not idle.
    fn next_probe(&self, id: SocketId, now: Duration) -> Option<Duration> {
        let socket = &self.net.sockets[&id];
        let Role::Stream(stream) = &socket.role else { return None };
        if stream.phase != Phase::Open || stream.unacknowledged > 0 || Self::is_backed_up(socket, stream) {
            return None;
        }
        let seconds = |at: usize| socket.options.keepalive[at].unwrap_or(Options::KEEPALIVE[at]);
        let [idle, interval] = [0, 1].map(|at| Duration::from_secs(seconds(at).into()));
        let first = stream.heard_at + idle;
        // Later probes are `idle` apart if the peer answers, and otherwise `interval`.
        Some(if first > now { first } else { now + idle.min(interval) })
    }

    /// When the last connection to a peer that has restarted sends the keepalive that resets it.
    pub fn last_keepalive(&self) -> Option<Duration> {
        let open = self.net.probes.iter().filter(|(id, _)| self.open_ends(**id).is_some());
        open.map(|(_, time)| *time).max()
    }

    fn open_ends(&self, id: SocketId) -> Option<Ends> {
        match self.net.sockets.get(&id)? {
            Socket { role: Role::Stream(stream), local, peer, .. } if stream.phase == Phase::Open => {
                local.zip(*peer)
            }
            _ => None,
        }
    }

    pub(crate) fn send_probes(&mut self) {
        let now = self.now;
        let due: Vec<_> = self.net.probes.extract_if(.., |_, time| *time <= now).collect();
        for (id, _) in due {
            if let Some(ends) = self.open_ends(id) {
                self.transmit(ends, Body::Data(Vec::new()));
            }
        }
    }
}
