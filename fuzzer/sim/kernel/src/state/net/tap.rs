//! Copies the packets that reach a node, for a capture. Only the kernel sees those of the node itself.

use super::Packet;
use crate::state::State;
use misrule_world::NodeId;

/// A packet that has reached a node.
#[derive(Clone)]
pub struct Arrival {
    /// The node that has sent it.
    pub sender: NodeId,
    /// The packet.
    pub packet: Packet,
    /// Whether the node had a connection for it.
    pub has_connection: bool,
}

impl State {
    /// Keeps a copy of each packet that arrives from now on.
    pub fn start_tap(&mut self) {
        self.net.tap = Some(Vec::new());
    }

    /// Takes those copies, in order.
    pub fn take_arrivals(&mut self) -> Vec<Arrival> {
        self.net.tap.as_mut().map_or_default(std::mem::take)
    }

    pub(super) fn tap(&mut self, sender: NodeId, packet: &Packet) {
        if let Some(arrivals) = &mut self.net.tap {
            let has_connection = self.net.connections.contains_key(&(packet.to, packet.from));
            arrivals.push(Arrival { sender, packet: packet.clone(), has_connection });
        }
    }
}
