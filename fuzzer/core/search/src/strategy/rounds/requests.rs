//! What clients do in a round.

use super::Rounds;
use crate::recipe::Wish;
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Rng};

impl Rounds {
    /// A request, a retry, or a client that gives up.
    pub(super) fn request(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let may_retry = enabled.clients_waiting != 0 && !enabled.asks_once;
        if may_retry && self.parameters.retry.hits(rng) {
            return self.clients.ask(ChoiceKind::Retry, &self.drawer, enabled, rng);
        }
        if let Some(patience) = &self.patience {
            if let Some(client) = patience.overdue(enabled) {
                return self.end_wait(client, enabled, rng);
            }
            if let Some(node) = patience.server(enabled, rng) {
                return self.drawer.ask(ChoiceKind::Request, node, enabled, rng);
            }
        } else if enabled.clients > 0 && enabled.clients_free() == 0 {
            return self.unblock(enabled, rng);
        }
        self.clients.ask(ChoiceKind::Request, &self.drawer, enabled, rng)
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
            && rng.chance(1, 2)
            && let Some(request) = self.clients.ask(ChoiceKind::Request, &self.drawer, enabled, rng)
        {
            return Some(request);
        }
        if self.retries(enabled, rng) {
            return self.clients.ask(ChoiceKind::Retry, &self.drawer, enabled, rng);
        }
        // As in `end_wait`, giving up is no request.
        self.left += 1;
        self.drawer.of_kind(ChoiceKind::Abandon, enabled, rng)
    }

    /// Whether a waiting client retries instead of giving up. Mostly it does: abandoned calls slow down the
    /// history checker.
    fn retries(&self, enabled: &Enabled, rng: &mut Rng) -> bool {
        !enabled.asks_once && !self.parameters.give_up.hits(rng)
    }

    /// A request to this node. If all clients wait, one gives up first.
    pub(crate) fn wish(
        &self,
        wish: Wish,
        written: Option<u8>,
        node: NodeId,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<(Option<Choice>, Choice)> {
        let (operation, argument) =
            wish.draw(written, node, enabled, rng).filter(|_| self.draws(ChoiceKind::Request))?;
        let free = enabled.asks(operation, |free| rng.below(free));
        let own = self.quiet.and_then(|quiet| quiet.waiting(enabled));
        let waiting = || own.or_else(|| rng.bit_of(enabled.clients_waiting));
        let client = free.or_else(waiting).filter(|_| free.is_some() || self.draws(ChoiceKind::Abandon))?;
        Some((
            free.is_none().then_some(Choice::Abandon { client }),
            Choice::Request { node, operation, argument, client },
        ))
    }

    /// Returns the first choice of a [wish](Self::wish). The second comes next.
    pub(super) fn grant(&mut self, (abandon, request): (Option<Choice>, Choice)) -> Choice {
        self.granted = abandon.and(Some(request));
        abandon.unwrap_or(request)
    }

    /// The next request reads this key at the node, if a client is free and an operation reads keys.
    pub(crate) fn read_back(&mut self, key: u8, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        if Wish::Read.best_fit(enabled) == Some(Wish::PERFECT)
            && let Some((None, read)) = self.wish(Wish::Read, Some(key), node, enabled, rng)
        {
            self.granted.get_or_insert(read);
        }
    }

    /// Clients only read, for so many rounds.
    pub(crate) fn idle(&mut self, rounds: u32) {
        self.idle = rounds;
    }

    /// With a clock, a node that is cut off times out only after many rounds. Writes in these would leave it too far
    /// behind to win anything.
    pub(super) fn idle_in_partition(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if self.pace.is_some() && enabled.contract.clock.within.is_some() && rng.chance(1, 3) {
            self.idle = 4 + rng.below(24);
        }
    }

    /// The read of an idle round, if the workload has any.
    pub(super) fn poll(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        Wish::Read.best_fit(enabled).filter(|fit| *fit > 0)?;
        let node = if rng.chance(3, 4) { self.clients.last_server } else { self.actor };
        let wish = self.wish(Wish::Read, None, node, enabled, rng).filter(|_| enabled.is_up(node))?;
        Some(self.grant(wish))
    }
}
