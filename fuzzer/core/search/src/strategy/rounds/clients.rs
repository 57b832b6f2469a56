//! Which node clients ask.
//!
//! They try the round's actor, and keep asking every node that acted on its last request. That includes a
//! deposed leader that has not heard of its successor.

use super::Activity;
use misrule_engine::Drawer;
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Rng};

/// What clients have learned in this execution.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients {
    /// Bit set of the nodes that acted on their last request.
    serving: u64,
    /// The node that did so most recently.
    pub(super) last_server: NodeId,
    /// One more node to try.
    pub(super) guess: NodeId,
    /// The node that the last choice asked, and the activity before it.
    asked: Option<(NodeId, Activity)>,
}

impl Clients {
    /// A request or a retry.
    pub(super) fn ask(
        &mut self,
        kind: ChoiceKind,
        drawer: &Drawer,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let likely = self.serving | (1 << self.guess);
        let known = rng.bit_of(likely & enabled.up);
        // Some requests go elsewhere: followers may serve reads, and some systems have no leader.
        let node = known.filter(|_| rng.chance(15, 16)).or_else(|| rng.bit_of(enabled.up))?;
        let choice = drawer.ask(kind, node, enabled, rng)?;
        self.asked = Some((node, Activity::of(enabled)));
        Some(choice)
    }

    /// Looks at what the last choice did, if it was a request or a retry.
    pub(super) fn observe(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let Some((node, before)) = self.asked.take() else { return };
        let has_acted = Activity::of(enabled) != before;
        if has_acted {
            self.serving |= 1 << node;
            self.last_server = node;
        } else {
            self.serving &= !(1 << node);
            let server = rng.bit_of(self.serving & enabled.up);
            self.guess = server.or_else(|| rng.bit_of(enabled.up)).unwrap_or(0);
        }
    }
}
