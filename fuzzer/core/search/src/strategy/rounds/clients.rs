//! Which node clients ask.
//!
//! They try the round's actor, and keep asking every node that acted on its last request. That includes a
//! deposed leader that has not heard of its successor.

use super::Activity;
use crate::recipe::Wish;
use misrule_engine::{Drawer, draw_argument};
use misrule_world::{Argument, Choice, ChoiceKind, Enabled, Keyed, KeyedValues, NodeId, Rng};

/// The operations that the workload uses, each with the kind of its argument.
fn offered(enabled: &Enabled) -> impl Iterator<Item = (u32, Argument)> {
    let operations = (0..u64::BITS).zip(&enabled.operations);
    operations.filter(|(_, (weight, _))| *weight > 0).map(|(at, (_, kind))| (at, *kind))
}

fn has_keys(enabled: &Enabled) -> bool {
    offered(enabled).any(|(_, kind)| matches!(kind, Argument::Keyed { .. }))
}

impl Wish {
    pub(super) const PERFECT: u8 = 2;

    /// How well an operation fits, from 0 to [`PERFECT`](Self::PERFECT).
    fn fit(self, argument: Argument, has_keys: bool) -> u8 {
        match (self, argument) {
            (Self::Read, Argument::Keyed { values: KeyedValues::None, .. })
            | (Self::Write, Argument::Keyed { values: KeyedValues::Fresh, .. } | Argument::Fresh)
            | (Self::Other, Argument::Peer | Argument::Below(_)) => Self::PERFECT,
            // Without keys, an operation without an argument may be the read.
            (Self::Other, Argument::None) if has_keys => Self::PERFECT,
            (Self::Read | Self::Other, Argument::None) => 1,
            _ => 0,
        }
    }

    pub(super) fn best_fit(self, enabled: &Enabled) -> Option<u8> {
        let has_keys = has_keys(enabled);
        offered(enabled).map(|(_, kind)| self.fit(kind, has_keys)).max()
    }

    /// One of the operations that fit best, with its argument.
    pub(super) fn draw(
        self,
        written: Option<u8>,
        node: NodeId,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<(u8, u32)> {
        let best = self.best_fit(enabled)?;
        let has_keys = has_keys(enabled);
        let fitting = offered(enabled).map(|(at, kind)| u64::from(self.fit(kind, has_keys) == best) << at);
        let operation = rng.bit_of(fitting.sum())?;
        let argument = match (self, written, enabled.operations[usize::from(operation)].1) {
            (Self::Read, Some(key), Argument::Keyed { keys, values: KeyedValues::None }) if key < keys => {
                Keyed { key, from: 0, value: 0 }.argument()
            }
            (.., kind) => draw_argument(kind, node, enabled, rng),
        };
        Some((operation, argument))
    }
}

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
        self.note_asked(node, enabled);
        Some(choice)
    }

    /// Whether the node acted on its last request.
    pub(super) fn is_serving(&self, node: NodeId) -> bool {
        self.serving & 1 << node != 0
    }

    /// The next choice asks this node.
    pub(super) fn note_asked(&mut self, node: NodeId, enabled: &Enabled) {
        self.asked = Some((node, Activity::of(enabled)));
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
