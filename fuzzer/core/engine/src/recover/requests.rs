//! The requests of a recovery. Progress shows only if clients ask for something.

use super::{Driver, Stop};
use misrule_world::{Argument, Choice, Enabled, Keyed, KeyedValues, NO_CLIENT, NodeId, bits, nth_bit};

/// Rounds between two client requests.
const REQUEST_EVERY: u32 = 4;

impl Driver<'_> {
    /// Lets a client ask a node of the core, if this round has a request.
    pub(super) fn request(&mut self) -> Result<(), Stop> {
        // Rounds count from 1, and the first one has a request.
        if self.rounds % REQUEST_EVERY != 1 % REQUEST_EVERY {
            return Ok(());
        }
        let enabled = self.run.enabled();
        let Some(operation) = self.policy.operation else { return Ok(()) };
        let Some((_, kind)) = enabled.operations.get(usize::from(operation)) else { return Ok(()) };
        let turn = self.requests;
        self.requests += 1;

        // Retries and new requests alternate, so that neither starves the other.
        let waiting = enabled.clients_waiting;
        let free = enabled.clients_free();
        let retries = waiting != 0 && (free == 0 || turn % 2 == 1);
        let clients = if retries { waiting } else { free };
        let least_active = bits(clients).min_by_key(|client| self.asked[usize::from(*client)]);
        let client = least_active.filter(|_| !enabled.is_of_operator(operation));

        // Each client asks the nodes in turn, so it meets the leader at some point. The n-th client begins
        // with the n-th node.
        let at = client.map_or(turn, |client| u32::from(client) + self.asked[usize::from(client)]);
        let serving = self.serving();
        let size = serving.count_ones().max(1);
        let node_at = |number: u32| nth_bit(serving, number % size);
        let Some(node) = node_at(at) else { return Ok(()) };
        debug_assert!(self.core >> node & 1 != 0, "clients ask only the core");

        if let Some(client) = client {
            // A client that never retries must give up its call before it can ask again.
            if retries && enabled.asks_once {
                return self.step(Choice::Abandon { client });
            }
            self.asked[usize::from(client)] += 1;
            if retries {
                return self.step(Choice::Retry { node, client });
            }
        }
        let argument = argument(*kind, turn, node_at(at + 1).unwrap_or(0), enabled);
        self.step(Choice::Request { node, operation, argument, client: client.unwrap_or(NO_CLIENT) })
    }
}

/// The argument of the request with this number. `peer` is another node than the one that is asked.
pub(super) fn argument(kind: Argument, turn: u32, peer: NodeId, enabled: &Enabled) -> u32 {
    match kind {
        Argument::Keyed { keys, values } => {
            let key = (turn % u32::from(keys).max(1)) as u8;
            let fresh = enabled.fresh.min(u32::from(Keyed::VALUE_MAX)) as u16;
            let value = if values == KeyedValues::None { 0 } else { fresh };
            Keyed { key, from: 0, value }.argument()
        }
        Argument::Fields(shape) => turn % shape.count(),
        Argument::None => 0,
        Argument::Fresh => enabled.fresh,
        Argument::Below(bound) => turn % bound.max(1),
        Argument::Peer => peer.into(),
    }
}
