//! Counts the messages in flight to each node. The counts are updated incrementally, because links are long
//! and a step changes little.

use crate::state::{LANES_MAX, Message, NODES_MAX};
use crate::system::TwoPhaseCommit;
use misrule_models::{NodeId, relation};
use misrule_world::{Choice, Input, MessageId, Seen, bits};

/// The number of message classes: 8 kinds, each from an older, the same or a newer round than the receiver's.
const SORTS: usize = 24;

/// For each receiver and lane how many messages of each sort wait: `kind * 3 + relation of the rounds`.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Inboxes {
    counts: [[[u16; SORTS]; LANES_MAX]; NODES_MAX],
    /// The receivers' rounds with which the messages were compared.
    rounds: [[u32; LANES_MAX]; NODES_MAX],
}

impl Inboxes {
    /// Updates the counts after a step that has sent the messages `sent`.
    pub(crate) fn refresh(&mut self, seen: &Seen<'_, TwoPhaseCommit>, sent: &[MessageId]) {
        let first = seen.node.is_none() && seen.touched.count_ones() as usize == seen.views.len();
        for to in bits(seen.touched) {
            let rounds = seen.views[usize::from(to)].lanes.map(|lane| lane.round);
            let lost = matches!(seen.choice, Choice::Drop(id) if id.to == to);
            if first || lost || rounds != self.rounds[usize::from(to)] {
                self.rounds[usize::from(to)] = rounds;
                self.recount(seen, to);
                continue;
            }
            if let (Some(Input::Message { message, .. }), true) = (seen.input, seen.node == Some(to)) {
                self.count(to, *message, |count| *count -= 1);
            }
            for message in sent.iter().filter(|id| id.to == to).filter_map(|id| seen.links.get(*id)) {
                self.count(to, *message, |count| *count += 1);
            }
            debug_assert!(self.is_counted(seen, to), "what waits for n{} is counted wrongly", to + 1);
        }
    }

    /// Whether counting afresh gives the same.
    fn is_counted(&self, seen: &Seen<'_, TwoPhaseCommit>, to: NodeId) -> bool {
        let mut afresh = *self;
        afresh.recount(seen, to);
        afresh.counts == self.counts
    }

    fn recount(&mut self, seen: &Seen<'_, TwoPhaseCommit>, to: NodeId) {
        self.counts[usize::from(to)] = Default::default();
        for from in 0..seen.views.len() as NodeId {
            for (message, _) in seen.links.waiting(from, to) {
                self.count(to, *message, |count| *count += 1);
            }
        }
    }

    fn count(&mut self, to: NodeId, message: Message, change: impl Fn(&mut u16)) {
        let Some(txn) = message.txn() else { return };
        let (to, lane) = (usize::from(to), usize::from(txn.lane) % LANES_MAX);
        let sort = usize::from(message.kind()) * 3 + relation(&txn.round, &self.rounds[to][lane]) as usize;
        change(&mut self.counts[to][lane][sort]);
    }

    /// The sorts of messages that wait for `to` in the lane numbered `at`: bit set.
    pub(crate) fn waiting(&self, to: NodeId, at: usize) -> u32 {
        let counts = &self.counts[usize::from(to)][at];
        counts.iter().rev().fold(0, |set, count| set << 1 | u32::from(*count > 0))
    }
}
