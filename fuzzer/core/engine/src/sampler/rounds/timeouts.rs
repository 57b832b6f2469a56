//! How long clients wait, in a system whose [calls are long](Enabled::has_long_calls).
//!
//! In other systems, a client gives up as soon as a round needs a request and all clients are waiting. A call
//! over TCP has hardly begun by then. Also, few calls finish under constant faults, so checkers never see the
//! effects of those faults. Faults therefore pause for some rounds if too many calls are abandoned.

use super::parameters::Parameters;
use crate::sampler::tuning::{Chance, one_of};
use misrule_world::{CLIENTS_MAX, Choice, Enabled, NodeId, Rng, bits};

/// The penalty for an abandoned call. Each result subtracts 1.
const ABANDON_PENALTY: u32 = 2;
/// Faults pause until the penalty is 0, but at most for this many rounds: some systems never answer again.
const PAUSE_MAX: u32 = 16;

// An execution draws the parameters of `ClientTimeouts` from these lists. Most values favor calls that
// finish, and the first keeps a system under stress within reach.
const ROUNDS: [u8; 4] = [4, 8, 8, 16];
const FINISH: [Chance; 4] = [Chance(16), Chance(56), Chance(64), Chance(64)];
const KEEP_ASKING: [Chance; 4] = [Chance(0), Chance(40), Chance(48), Chance(56)];
const STICKY: [Chance; 4] = [Chance(0), Chance(48), Chance(56), Chance(56)];
/// Faults pause after one to four abandoned calls without a result.
const PENALTY_MAX: [u32; 4] = [2, 4, 4, 8];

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
pub(super) struct ClientTimeouts {
    /// A client waits for this many rounds.
    rounds: u8,
    /// The deliveries after requests go on until nothing is left to deliver.
    finish: Chance,
    /// If those deliveries brought an answer, more requests follow in the same round.
    keep_asking: Chance,
    /// A request goes to a node that answers.
    sticky: Chance,
    /// Faults pause when the penalty reaches this value.
    penalty_max: u32,
    /// Whether a client got a result since more requests were last considered.
    is_served: bool,
    /// Bit set of the nodes that have answered a call, and lost or refused none since. Reacting to a request
    /// is not enough here, because the node may only be returning an error.
    answering: u64,
    /// Grows with each abandoned call, and shrinks with each result.
    penalty: u32,
    /// While faults pause: the rounds that are left at most, and the parameters afterward.
    pause: Option<(u32, Parameters)>,
    calls: [Waiting; CLIENTS_MAX as usize],
}

impl ClientTimeouts {
    pub(super) fn draw(rng: &mut Rng) -> Self {
        Self {
            rounds: one_of(ROUNDS, rng),
            finish: one_of(FINISH, rng),
            keep_asking: one_of(KEEP_ASKING, rng),
            sticky: one_of(STICKY, rng),
            penalty_max: one_of(PENALTY_MAX, rng),
            is_served: false,
            answering: 0,
            penalty: 0,
            pause: None,
            calls: [Waiting::default(); CLIENTS_MAX as usize],
        }
    }

    /// Draws new parameters, and keeps the open calls and the set of answering nodes.
    pub(super) fn redraw(&mut self, rng: &mut Rng) {
        *self = Self { calls: self.calls, answering: self.answering, ..Self::draw(rng) };
    }

    /// Updates the open calls and the penalty after a step.
    pub(super) fn observe(&mut self, enabled: &Enabled) {
        let last = enabled.last();
        match last.choice {
            Some(Choice::Request { node, client, .. } | Choice::Retry { node, client })
                if client < CLIENTS_MAX =>
            {
                self.calls[usize::from(client)] = Waiting { node, rounds: self.rounds };
            }
            Some(Choice::Abandon { client }) => {
                self.penalty += ABANDON_PENALTY;
                self.answering &= !(1 << self.calls[usize::from(client)].node);
            }
            _ => {}
        }
        if let Some(node) = last.node {
            self.answering &= !(u64::from(last.refused) << node);
            self.answering |= u64::from(last.answered) << node;
        }
        self.is_served |= last.answered;
        self.penalty = self.penalty.saturating_sub(last.answered.into());
        // A client notices that its connection is gone.
        for call in &mut self.calls[..usize::from(enabled.clients)] {
            if !enabled.is_up(call.node) {
                call.rounds = 0;
            }
        }
    }

    /// Starts a round: counts down the clients' timeouts, and may pause or resume faults.
    pub(super) fn begin_round(&mut self, parameters: &mut Parameters) {
        for call in &mut self.calls {
            call.rounds = call.rounds.saturating_sub(1);
        }
        match &mut self.pause {
            Some((left @ 1.., _)) if self.penalty > 0 => *left -= 1,
            Some((_, usual)) => {
                *parameters = *usual;
                self.penalty = 0;
                self.pause = None;
            }
            None if self.penalty >= self.penalty_max => {
                self.pause = Some((PAUSE_MAX, *parameters));
                *parameters = parameters.without_faults();
            }
            None => {}
        }
    }

    /// Whether the deliveries after requests go on until nothing is left.
    pub(super) fn finishes(&self, rng: &mut Rng) -> bool {
        self.pause.is_some() || self.finish.hits(rng)
    }

    /// Whether more requests follow because the system answers. That state takes many steps to reach.
    pub(super) fn keeps_asking(&mut self, rng: &mut Rng) -> bool {
        let was_served = std::mem::take(&mut self.is_served);
        // Each result lowers the penalty, so more requests end a pause sooner.
        let lowers_penalty = self.pause.is_some() && self.penalty > 0;
        was_served && (lowers_penalty || self.keep_asking.hits(rng))
    }

    /// A node that answers, if the next request is to go to one.
    pub(super) fn server(&self, enabled: &Enabled, rng: &mut Rng) -> Option<NodeId> {
        rng.bit_of(self.answering & enabled.up).filter(|_| self.sticky.hits(rng))
    }

    /// A client that has waited long enough.
    pub(super) fn overdue(&self, enabled: &Enabled) -> Option<u8> {
        bits(enabled.clients_waiting).find(|client| self.calls[usize::from(*client)].rounds == 0)
    }
}
