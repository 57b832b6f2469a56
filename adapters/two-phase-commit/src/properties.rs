//! The checkers: what must hold of the implementation, checked on its views, without the model.
//!
//! An outcome counts from the moment at which the node's disk has it, which is when others are told.

use crate::state::{COORDINATOR, LANES_MAX, Message, Phase};
use crate::system::TwoPhaseCommit;
use misrule_world::{MessageId, NodeId, Seen, Violation};

/// What nodes did in the latest round of a lane, as sets of bits.
#[derive(Clone, Copy, Debug, Default)]
struct Outcomes {
    round: u32,
    yes: u16,
    committed: u16,
    aborted: u16,
}

/// Atomicity, durability and respect for votes, across restarts.
#[derive(Clone, Debug)]
pub(crate) struct Properties {
    lanes: [Outcomes; LANES_MAX],
    /// For each node and lane, the last round and phase in which it was prepared or decided. A prepared node
    /// must stay so until it knows the outcome.
    promised: Vec<[(u32, Phase); LANES_MAX]>,
}

impl Properties {
    pub(crate) fn new(managers: NodeId) -> Self {
        Self { lanes: Default::default(), promised: vec![Default::default(); usize::from(managers) + 1] }
    }

    /// A new execution.
    pub(crate) fn reset(&mut self) {
        self.lanes = Default::default();
        self.promised.fill(Default::default());
    }

    /// Counts the votes among the messages of a step that a crash has cut short. No view shows them.
    pub(crate) fn count_votes(&mut self, seen: &Seen<'_, TwoPhaseCommit>, sent: &[MessageId]) {
        for id in sent {
            let Some(Message::Vote(txn, true)) = seen.links.get(*id) else { continue };
            let known = &mut self.lanes[usize::from(txn.lane)];
            known.advance_to(txn.round);
            if txn.round == known.round {
                known.yes |= 1 << id.from;
            }
        }
    }

    /// Looks at the node that ran.
    pub(crate) fn check(&mut self, seen: &Seen<'_, TwoPhaseCommit>) -> Option<Violation> {
        let node = seen.node.filter(|node| seen.up & (1 << node) != 0)?;
        let everyone = ((1_u32 << (seen.system.managers() + 1)) - 2) as u16;
        for (at, lane) in seen.views[usize::from(node)].lanes().iter().enumerate() {
            let promised = &mut self.promised[usize::from(node)][at];
            let changed = lane.round == promised.0 && lane.phase != promised.1;
            if promised.1.decided() && (lane.round < promised.0 || changed) {
                return Some(Violation::new(
                    "durability",
                    "outcome-kept",
                    format!(
                        "n{} had {:?} t{}.{} and now has {:?} t{}.{}",
                        node + 1,
                        promised.1,
                        at + 1,
                        promised.0,
                        lane.phase,
                        at + 1,
                        lane.round
                    ),
                ));
            }
            if promised.1 == Phase::Prepared && lane.round > promised.0 {
                let text = format!("n{} is prepared in t{}.{} and leaves it", node + 1, at + 1, promised.0);
                return Some(Violation::new("durability", "prepared-kept", text));
            }
            if lane.phase.decided() || lane.phase == Phase::Prepared {
                *promised = (lane.round, lane.phase);
            }
            let known = &mut self.lanes[at];
            if lane.phase != Phase::Idle || lane.voted {
                known.advance_to(lane.round);
            }
            if lane.round != known.round {
                continue;
            }
            let bit = 1 << node;
            match lane.phase {
                Phase::Committed => known.committed |= bit,
                Phase::Aborted => known.aborted |= bit,
                _ => {}
            }
            if node != COORDINATOR && (lane.voted || lane.phase == Phase::Prepared) {
                known.yes |= bit;
            }
            if let Some(violation) = known.check(at, everyone) {
                return Some(violation);
            }
        }
        None
    }
}

impl Outcomes {
    /// Forgets the votes and outcomes so far, if `round` is a later transaction.
    fn advance_to(&mut self, round: u32) {
        if round > self.round {
            *self = Self { round, ..Self::default() };
        }
    }

    fn check(&self, at: usize, everyone: u16) -> Option<Violation> {
        let txn = || format!("t{}.{}", at + 1, self.round);
        if self.committed != 0 && self.aborted != 0 {
            let (a, b) = (self.committed.trailing_zeros() + 1, self.aborted.trailing_zeros() + 1);
            let text = format!("n{a} committed {} and n{b} aborted it", txn());
            return Some(Violation::new("atomicity", "one-outcome", text));
        }
        if self.committed != 0 && self.yes != everyone {
            let node = self.committed.trailing_zeros() + 1;
            let missing = (everyone & !self.yes).trailing_zeros() + 1;
            let text = format!("n{node} committed {} without a yes of n{missing}", txn());
            return Some(Violation::new("vote-respected", "commit-needs-every-yes", text));
        }
        None
    }
}
