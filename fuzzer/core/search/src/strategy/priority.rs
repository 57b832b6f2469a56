//! Priorities of links and timers, for `pct` and `pos`. The choice generator picks the kind of choice by
//! weight, and the priorities pick one of that kind. So faults and requests cannot starve.

use misrule_world::{Choice, Enabled, MessageId, NodeId, Rng, TIMERS_MAX, bits};

/// Something with a priority: a link or a timer.
pub(super) type Place = usize;

/// A priority for each link and each timer; the highest runs first.
#[derive(Clone, Debug, Default)]
pub(super) struct Priorities {
    nodes: usize,
    /// First all links (`from * nodes + to`), then the timers of each node.
    all: Vec<u64>,
}

impl Priorities {
    /// Draws all priorities. They are at least `floor`, so that the caller can [set](Self::set) lower ones.
    pub(super) fn draw(&mut self, enabled: &Enabled, floor: u64, rng: &mut Rng) {
        self.nodes = usize::from(enabled.nodes);
        self.all.clear();
        self.all.resize_with(self.nodes * (self.nodes + TIMERS_MAX), || rng.next().max(floor));
    }

    /// The choice of the drawn kind with the highest priority, and its place. Only deliveries and timers are
    /// replaced.
    pub(super) fn highest_of_kind(&self, drawn: Choice, enabled: &Enabled) -> (Choice, Option<Place>) {
        match drawn {
            Choice::Deliver(id) => match self.link(enabled) {
                Some(link) => (next_message(link, id, enabled).map_or(drawn, Choice::Deliver), Some(link)),
                None => (drawn, None),
            },
            Choice::Timer { .. } => match self.timer(enabled) {
                Some((place, node, timer)) => (Choice::Timer { node, timer }, Some(place)),
                None => (drawn, None),
            },
            _ => (drawn, None),
        }
    }

    /// Gives a place another priority.
    pub(super) fn set(&mut self, place: Place, priority: u64) {
        self.all[place] = priority;
    }

    /// Redraws the priorities of the events that race with a step of the node: its incoming links and its
    /// timers.
    pub(super) fn redraw(&mut self, node: NodeId, enabled: &Enabled, rng: &mut Rng) {
        let node = usize::from(node);
        for from in 0..self.nodes {
            self.all[from * self.nodes + node] = rng.next();
        }
        for timer in bits(enabled.timers[node]) {
            let place = self.place(node, timer);
            self.all[place] = rng.next();
        }
    }

    /// The link to deliver from.
    fn link(&self, enabled: &Enabled) -> Option<Place> {
        let waiting = enabled.deliverable.iter().enumerate().filter(|(_, count)| **count > 0);
        waiting.map(|(link, _)| link).max_by_key(|link| self.all[*link])
    }

    /// The timer to fire.
    fn timer(&self, enabled: &Enabled) -> Option<(Place, NodeId, u8)> {
        let mut best: Option<(Place, NodeId, u8)> = None;
        for (node, timers) in enabled.timers.iter().enumerate() {
            for timer in bits(*timers) {
                let place = self.place(node, timer);
                if best.is_none_or(|(highest, ..)| self.all[place] > self.all[highest]) {
                    best = Some((place, node as NodeId, timer));
                }
            }
        }
        best
    }

    fn place(&self, node: usize, timer: u8) -> Place {
        self.nodes * self.nodes + node * TIMERS_MAX + usize::from(timer)
    }
}

/// The message to deliver from a link. If links reorder, the position of the drawn message makes it random.
/// It is never farther back than the drawn one, so the contract allows it.
fn next_message(link: Place, drawn: MessageId, enabled: &Enabled) -> Option<MessageId> {
    debug_assert!(enabled.deliverable[link] > 0, "only a link with a deliverable message runs");
    let (from, to) = enabled.ends(link);
    let at = enabled.links.position(drawn)? % usize::from(enabled.deliverable[link].max(1));
    enabled.links.message(from, to, at)
}
