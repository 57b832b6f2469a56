//! Which clients may ask, and the values that their requests have used.

use super::Enabled;
use crate::schedule::choice::NO_CLIENT;
use crate::schedule::vocabulary::{Argument, Keyed};
use crate::support::bit_set::nth_bit;
use misrule_models::NodeId;

impl Enabled {
    /// Whether only an operator asks for the operation.
    pub fn is_of_operator(&self, operation: u8) -> bool {
        self.operators.checked_shr(operation.into()).is_some_and(|operators| operators & 1 != 0)
    }

    /// Picks a client to ask for the operation. `number` gets the count of free clients, and returns the
    /// index of one. The result is [`NO_CLIENT`] if an operator asks or the target has no clients, and `None`
    /// if all clients wait.
    pub fn asks(&self, operation: u8, number: impl FnOnce(u32) -> u32) -> Option<u8> {
        if self.clients == 0 || self.is_of_operator(operation) {
            return Some(NO_CLIENT);
        }
        let free = self.clients_free();
        nth_bit(free, number(free.count_ones()))
    }

    /// Whether a request is possible. That takes a running node, and a free client unless none is needed.
    pub fn can_ask(&self) -> bool {
        self.up != 0 && (self.clients == 0 || self.operators != 0 || self.clients_free() != 0)
    }

    /// Bit set of clients that have no call open.
    pub fn clients_free(&self) -> u64 {
        let all = u64::MAX.checked_shr(64 - u32::from(self.clients)).unwrap_or(0);
        all & !self.clients_waiting
    }

    /// Whether there is such a client, and it has a call open.
    pub fn is_waiting(&self, client: u8) -> bool {
        client < self.clients && self.clients_waiting & (1 << client) != 0
    }

    /// The client has made a call.
    pub(crate) fn asked(&mut self, client: u8) {
        debug_assert!(!self.is_waiting(client), "a client has at most one call open");
        self.clients_waiting |= 1 << client;
    }

    /// The call of the client has ended. `served` is the node that gave it a result, if any did.
    pub(crate) fn ended(&mut self, client: u8, served: Option<NodeId>) {
        debug_assert!(self.is_waiting(client), "only an open call can end");
        self.clients_waiting &= !(1 << client);
        self.served[usize::from(client)] = served;
        self.totals.outputs += u64::from(served.is_some());
    }

    /// Takes note of the values that a request uses.
    pub(crate) fn note_argument(&mut self, operation: u8, argument: u32) {
        self.last_argument = self.operations.get(usize::from(operation)).map(|it| (it.1, argument));
        // The number that packs configured fields is no value, and would use up the few that keys have.
        let is_packed = |(kind, _): (Argument, u32)| kind.shape().is_some();
        if self.capabilities().has_configured_requests && self.last_argument.is_some_and(is_packed) {
            return;
        }
        let mut value = argument;
        if let Some((_, Argument::Keyed { .. })) = self.operations.get(usize::from(operation)) {
            let keyed = Keyed::of(argument);
            value = u32::from(keyed.value);
            if let Some(recent) = self.recent.get_mut(usize::from(keyed.key)).filter(|_| keyed.value > 0) {
                *recent = keyed.value;
            }
        }
        // A schedule may use any value. Fresh ones must lie above them all, so that checkers can tell writes
        // apart.
        self.fresh = self.fresh.max(value.saturating_add(1));
    }
}
