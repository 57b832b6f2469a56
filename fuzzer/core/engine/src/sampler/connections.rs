//! Who can talk to whom in a round.

use super::tuning::{Chance, one_of};
use misrule_world::{Choice, Enabled, MessageId, NodeId, Rng};

/// A partition around one node breaks only the links on which messages wait. Each further link would take
/// one step to cut and one to heal.
const ONLY_BUSY_LINKS: Chance = Chance::of(3, 4);
/// A bare majority leaves out the actor's rival. The rest keeps the other majorities within reach.
const EXCLUDE_RIVAL: Chance = Chance::of(15, 16);

#[derive(Clone, Copy)]
enum Partition {
    OneLink,
    TwoGroups,
    OneNode,
}

/// The shapes of an arbitrary partition. One that is listed twice is twice as likely.
const PARTITIONS: [Partition; 4] =
    [Partition::OneLink, Partition::TwoGroups, Partition::OneNode, Partition::OneNode];
/// Whether a severed link breaks forward, and whether backward. Half of the time it breaks in both
/// directions.
const SEVERED_DIRECTIONS: [(bool, bool); 4] = [(false, true), (true, false), (true, true), (true, true)];

/// The desired state of the links. It lasts until a later round draws another.
#[derive(Clone, Debug, Default)]
pub struct Connections {
    /// For each link, whether it is broken.
    broken: Vec<bool>,
    /// Whether a broken link holds its messages back instead of losing them.
    hold: bool,
    /// How many comparisons [`next`](Self::next) has made. It compares each link twice: its cut, then its
    /// clog.
    compared: usize,
}

impl Connections {
    /// Opens all links. `hold` applies to those that are broken afterward.
    pub fn open(&mut self, hold: bool, enabled: &Enabled) {
        self.broken.clear();
        self.broken.resize(enabled.links.all().len(), false);
        self.hold = hold;
        self.compared = 0;
    }

    /// Isolates a node, separates two groups of nodes, or breaks one link in one direction.
    pub fn break_any(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let nodes = u32::from(enabled.nodes);
        let node = rng.below(nodes);
        match one_of(PARTITIONS, rng) {
            Partition::OneLink if nodes > 1 => {
                let other = (node + 1 + rng.below(nodes - 1)) % nodes;
                self.broken[enabled.link(node as NodeId, other as NodeId)] = true;
            }
            Partition::TwoGroups => self.separate(rng.next(), enabled),
            Partition::OneLink | Partition::OneNode => self.separate(1 << node, enabled),
        }
    }

    /// Breaks the links of a node on which messages wait, or now and then all its links.
    pub(super) fn break_around(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        self.separate(1 << node, enabled);
        if ONLY_BUSY_LINKS.hits(rng) {
            self.broken
                .iter_mut()
                .zip(enabled.links.all())
                .for_each(|(broken, link)| *broken &= !link.is_empty());
        }
    }

    /// Gives `actor` a bare majority, nearly always without `rival`: the actor can take over while its rival
    /// still serves clients.
    pub fn majority(&mut self, actor: NodeId, rival: NodeId, enabled: &Enabled, rng: &mut Rng) {
        let nodes = u32::from(enabled.nodes);
        // With fewer nodes, a majority leaves nobody out.
        if nodes < 3 {
            return self.break_any(enabled, rng);
        }
        let excluded = u64::from(EXCLUDE_RIVAL.hits(rng)) << rival;
        let mut group = 1_u64 << actor;
        while group.count_ones() <= nodes / 2 {
            group |= (1 << rng.below(nodes)) & !excluded;
        }
        debug_assert_eq!(group.count_ones(), nodes / 2 + 1, "the majority is bare");
        self.separate(group, enabled);
    }

    /// Pauses a node that has its own clock, by holding back all messages to and from it. Its link to itself
    /// stands for its timers.
    pub fn pause(&mut self, node: NodeId, enabled: &Enabled) {
        self.hold = true;
        self.separate(1 << node, enabled);
        self.broken[enabled.link(node, node)] = true;
    }

    /// Breaks the link between two nodes, in one direction or both.
    pub fn sever(&mut self, a: NodeId, b: NodeId, enabled: &Enabled, rng: &mut Rng) {
        let (forward, backward) = one_of(SEVERED_DIRECTIONS, rng);
        self.broken[enabled.link(a, b)] = forward;
        self.broken[enabled.link(b, a)] = backward;
    }

    /// Breaks the links between the nodes of a bit set and all others, and opens the rest.
    fn separate(&mut self, group: u64, enabled: &Enabled) {
        for (from, links) in self.broken.chunks_mut(enabled.nodes.into()).enumerate() {
            for (to, broken) in links.iter_mut().enumerate() {
                let has_sender = (group >> from) & 1 != 0;
                let has_receiver = (group >> to) & 1 != 0;
                *broken = has_sender != has_receiver;
            }
        }
    }

    /// Bit set of the nodes to which this node's link is not broken.
    pub(super) fn reached_by(&self, node: NodeId, enabled: &Enabled) -> u64 {
        (0..enabled.nodes).map(|other| u64::from(!self.broken[enabled.link(node, other)]) << other).sum()
    }

    /// For each link, whether the round delivers nothing from it.
    pub(super) fn broken(&self) -> &[bool] {
        &self.broken
    }

    /// The next choice that brings a link into its desired state; `None` when all links are in it.
    ///
    /// Holding messages back needs no choice: the round does not deliver them, and a clog would add steps
    /// that the minimizer must remove. But if the contract bounds delays, a waiting message stops all timers
    /// unless its link is clogged. The same holds in a system with its own clock.
    pub fn next(&mut self, held: Option<MessageId>, enabled: &Enabled) -> Option<Choice> {
        let clogs = self.hold && (enabled.contract.clock.delay.is_some() || enabled.timing().is_some());
        while let Some(broken) = self.broken.get(self.compared / 2) {
            let at = self.compared / 2;
            let is_clog = self.compared % 2 == 1;
            self.compared += 1;
            let link = &enabled.links.all()[at];
            let is_on = if is_clog { link.clog.on } else { link.cut.on };
            // A cut would lose the message that a branch delays.
            let cuts = || !self.hold && held.is_none_or(|id| enabled.link(id.from, id.to) != at);
            let wanted = *broken && if is_clog { clogs } else { cuts() };
            if wanted != is_on {
                let (from, to) = enabled.ends(at);
                return Some(match (is_clog, wanted) {
                    (false, true) => Choice::Cut { from, to },
                    (false, false) => Choice::Heal { from, to },
                    (true, true) => Choice::Clog { from, to },
                    (true, false) => Choice::Unclog { from, to },
                });
            }
        }
        None
    }
}
