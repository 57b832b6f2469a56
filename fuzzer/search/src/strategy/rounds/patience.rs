//! How long clients wait, in a system whose [calls are long](Enabled::has_long_calls).
//!
//! Elsewhere a client gives up as soon as a round wants a request and all clients wait. A call over TCP has hardly begun by then.

use super::parameters::{Chance, one_of};
use misrule_world::{CLIENTS_MAX, Choice, Enabled, NodeId, Rng, bits};

/// The open call of a client.
#[derive(Clone, Copy, Debug, Default)]
struct Waiting {
    /// The node that was asked.
    node: NodeId,
    /// Rounds until the client gives up.
    rounds: u8,
}

/// The parameters of an execution, and its open calls.
#[derive(Clone, Debug)]
pub(super) struct Patience {
    /// A client waits for so many rounds.
    rounds: u8,
    /// The deliveries after requests go on until nothing is left to deliver.
    pub(super) finish: Chance,
    /// If they brought an answer, more requests follow in the same round.
    go_on: Chance,
    /// Whether a client got a result since that was last decided.
    is_served: bool,
    calls: [Waiting; CLIENTS_MAX as usize],
}

impl Patience {
    pub(super) fn new(rng: &mut Rng) -> Self {
        let (finish, go_on, calls) = (Chance(0), Chance(0), [Waiting::default(); CLIENTS_MAX as usize]);
        let mut patience = Self { rounds: 0, finish, go_on, is_served: false, calls };
        patience.redraw(rng);
        patience
    }

    pub(super) fn redraw(&mut self, rng: &mut Rng) {
        self.rounds = one_of([4, 8, 8, 16], rng) as u8;
        self.finish = Chance(one_of([16, 56, 64, 64], rng));
        self.go_on = Chance(one_of([0, 40, 48, 56], rng));
    }

    /// Looks at what the last step did.
    pub(super) fn observe(&mut self, enabled: &Enabled) {
        if let Some(Choice::Request { node, client, .. } | Choice::Retry { node, client }) =
            enabled.last().choice
            && let Some(call) = self.calls.get_mut(usize::from(client))
        {
            *call = Waiting { node, rounds: self.rounds };
        }
        self.is_served |= enabled.last().answered;
        // A client notices that its connection is gone.
        for call in &mut self.calls[..usize::from(enabled.clients)] {
            if !enabled.is_up(call.node) {
                call.rounds = 0;
            }
        }
    }

    pub(super) fn begin_round(&mut self) {
        for call in &mut self.calls {
            call.rounds = call.rounds.saturating_sub(1);
        }
    }

    /// Whether more requests follow because the system answers. That state takes many steps to reach.
    pub(super) fn goes_on(&mut self, rng: &mut Rng) -> bool {
        std::mem::take(&mut self.is_served) && self.go_on.hits(rng)
    }

    /// A client that has waited long enough.
    pub(super) fn overdue(&self, enabled: &Enabled) -> Option<u8> {
        bits(enabled.clients_waiting).find(|client| self.calls[usize::from(*client)].rounds == 0)
    }
}
