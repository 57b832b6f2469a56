//! Which node clients ask.
//!
//! They try the round's actor, and keep asking every node that acted on its last request. That includes a
//! deposed leader that has not heard of its successor.

use super::Activity;
use crate::sampler::tuning::Chance;
use misrule_world::{Enabled, NodeId, Rng};

/// The slow client is drawn anew in one of this many rounds, so its call outlasts elections and restarts.
const REDRAW_SLOW_ONE_IN: u32 = 12;

/// The clients' knowledge of the cluster in this execution.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients {
    /// Bit set of the nodes that acted on their last request.
    pub(super) serving: u64,
    /// The node that did so most recently.
    pub(super) last_server: NodeId,
    /// One more node to try.
    pub(super) guess: NodeId,
    /// The node that the last choice asked, and the activity before it.
    asked: Option<(NodeId, Activity)>,
    /// The client that keeps waiting for its answer.
    slow: Option<u8>,
}

impl Clients {
    /// A round begins. The slow client may change; another one is always left to make requests.
    pub(super) fn begin_round(&mut self, slow: Chance, enabled: &Enabled, rng: &mut Rng) {
        if self.slow.is_none() || rng.chance(1, REDRAW_SLOW_ONE_IN) {
            self.slow = (enabled.clients > 1 && slow.hits(rng))
                .then(|| rng.bit_of(enabled.clients_waiting))
                .flatten();
        }
    }

    /// A waiting client that may retry or give up.
    pub(super) fn waiting_client(&self, enabled: &Enabled, rng: &mut Rng) -> Option<u8> {
        rng.bit_of(enabled.clients_waiting & !self.slow.map_or(0, |client| 1 << client))
    }

    /// The node to ask next.
    pub(super) fn pick(&self, anywhere: Chance, enabled: &Enabled, rng: &mut Rng) -> Option<NodeId> {
        let all = enabled.up & !enabled.hosts().nodes;
        let likely = (self.serving | (1 << self.guess)) & all;
        let nodes = if likely == 0 || anywhere.hits(rng) { all } else { likely };
        rng.bit_of(nodes)
    }

    /// Records that the next choice is a request or a retry at this node.
    pub(super) fn note_asked(&mut self, node: NodeId, enabled: &Enabled) {
        self.asked = Some((node, Activity::of(enabled)));
    }

    /// Records the effect of the last choice, if it was a request or a retry. Returns whether the node
    /// ignored it.
    pub(super) fn observe(&mut self, enabled: &Enabled, rng: &mut Rng) -> bool {
        let Some((node, before)) = self.asked.take() else { return false };
        let has_acted = Activity::of(enabled) != before;
        if has_acted {
            self.serving |= 1 << node;
            self.last_server = node;
        } else {
            self.serving &= !(1 << node);
            let server = rng.bit_of(self.serving & enabled.up);
            self.guess = server.or_else(|| rng.bit_of(enabled.up)).unwrap_or(0);
        }
        !has_acted
    }
}
