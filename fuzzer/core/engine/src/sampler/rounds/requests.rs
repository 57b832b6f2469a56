//! The requests, retries and abandoned calls of a round.

use super::Rounds;
use crate::draw_argument;
use crate::sampler::Chance;
use crate::sampler::workload::tuned_request;
use misrule_world::{Argument, Choice, ChoiceKind, Enabled, NodeId, Rng};

/// When all clients wait, an operator asks first, because it needs no free client.
const OPERATOR_FIRST: Chance = Chance::of(1, 2);

impl Rounds {
    /// A request, a retry, or a client that gives up.
    pub(super) fn request(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let may_retry = enabled.clients_waiting != 0 && !enabled.asks_once;
        if may_retry
            && self.parameters.retry.hits(rng)
            && let Some(retry) = self.ask(ChoiceKind::Retry, enabled, rng)
        {
            return Some(retry);
        }
        if let Some(timeouts) = &self.timeouts {
            if let Some(client) = timeouts.overdue(enabled) {
                return self.end_wait(client, enabled, rng);
            }
            if let Some(node) = timeouts.server(enabled, rng) {
                return self.request_at(node, enabled, rng);
            }
        } else if enabled.clients > 0 && enabled.clients_free() == 0 {
            return self.unblock(enabled, rng);
        }
        self.ask(ChoiceKind::Request, enabled, rng)
    }

    /// A patient client has waited long enough, and retries or gives up.
    fn end_wait(&mut self, client: u8, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if self.retries(enabled, rng) {
            return rng.bit_of(enabled.up).map(|node| Choice::Retry { node, client });
        }
        // Giving up only frees the client, so it does not count as one of the stage's requests.
        self.left += 1;
        Some(Choice::Abandon { client })
    }

    /// All clients wait. So an operator asks, or a client retries or gives up.
    fn unblock(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if enabled.operators != 0
            && OPERATOR_FIRST.hits(rng)
            && let Some(request) = self.ask(ChoiceKind::Request, enabled, rng)
        {
            return Some(request);
        }
        if self.retries(enabled, rng) {
            return self.ask(ChoiceKind::Retry, enabled, rng);
        }
        // As in `end_wait`, giving up does not count as a request.
        self.left += 1;
        self.clients.waiting_client(enabled, rng).map(|client| Choice::Abandon { client })
    }

    /// Whether a waiting client retries instead of giving up. Mostly it does: abandoned calls slow down the
    /// history checker.
    fn retries(&self, enabled: &Enabled, rng: &mut Rng) -> bool {
        !enabled.asks_once && !self.parameters.give_up.hits(rng)
    }

    fn request_at(&self, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let mut request = tuned_request(node, &self.tuning, enabled, rng)?;
        if let Choice::Request { operation, argument, .. } = &mut request
            && let (_, Argument::Keyed { values, .. }) = enabled.operations[usize::from(*operation)]
            && self.parameters.hot_key.hits(rng)
        {
            *argument = draw_argument(Argument::Keyed { keys: 1, values }, node, enabled, rng);
        }
        Some(request)
    }

    /// A request or a retry, mostly at a node that serves clients.
    fn ask(&mut self, kind: ChoiceKind, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let node = self.clients.pick(self.parameters.ask_anywhere, enabled, rng)?;
        let choice = match kind {
            ChoiceKind::Retry => Choice::Retry { node, client: self.clients.waiting_client(enabled, rng)? },
            _ => self.request_at(node, enabled, rng)?,
        };
        self.clients.note_asked(node, enabled);
        Some(choice)
    }
}
