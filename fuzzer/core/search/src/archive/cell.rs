//! A cell: one coverage point, how rare it is, and some schedules that reach it.

use crate::recipe::Point;
use crate::step::Event;
use misrule_world::{FacetId, Key};
use serde::{Deserialize, Serialize};

/// A cell loses weight with use, so that other cells get their turn. Its *usage* starts at this value, so
/// that the first branches do not take most of its weight.
const USAGE_MIN: u64 = 4;
/// The usage grows by one for this many steps of branches from the cell.
const STEPS_PER_USAGE: u64 = 100;
/// It also grows by one for this many executions that reach the cell. They count little, because branches
/// keep reaching the cell that they started from, however rare it is.
const RUNS_PER_USAGE: u64 = 32;
/// A cell is common if more roots than this have reached it.
const RARE_ROOTS_MAX: u32 = 16;
/// An exemplar replaces another only if it is this many times cheaper. A smaller gain is not worth a further
/// recipe in the archive.
const REPLACEMENT_GAIN_MIN: u32 = 2;

/// A schedule that reaches a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Exemplar {
    /// Just after the step that reached the cell.
    pub(crate) point: Point,
    pub(crate) event: Event,
    /// The root of its recipe. A cell has at most one exemplar for each root.
    pub(crate) root: u32,
    /// The price of returning to it, plus the cost of its branches so far, in steps. The lowest is used next.
    pub(crate) spent: u32,
}

impl Exemplar {
    /// The minimum length of an exemplar's turn, in steps. It has several branches, which share one snapshot.
    pub(crate) const TURN_STEPS: u32 = 800;
}

/// A cell, and a state in which an execution has reached it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Visit {
    pub(crate) cell: u32,
    pub(crate) exemplar: Exemplar,
}

/// A cell that an execution has reached.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reached {
    pub(crate) visit: Visit,
    pub(crate) is_new: bool,
}

/// How a cell was first reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Discovery {
    /// The code of the cell in its facet that the execution had reached just before.
    pub(crate) predecessor: Option<u64>,
    /// How many cells of its chain of predecessors the climber has found, including this one.
    pub(crate) streak: u32,
}

/// One key in the archive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cell {
    /// Its coverage point.
    pub key: Key,
    /// Executions that reached it.
    pub(super) runs: u64,
    /// The cost of the branches from it, in steps.
    pub(super) spent: u64,
    /// How many branches have started from it.
    pub(crate) branches: u64,
    /// The cost of the climber's branches while it was their objective, in steps.
    pub(crate) climbed: u64,
    pub(crate) discovery: Discovery,
    /// The roots of the executions that reached it, hashed to one bit each.
    pub(super) roots: u128,
    pub(super) exemplars: Vec<Exemplar>,
    /// The maximum number of exemplars.
    #[serde(skip)]
    pub(super) slots: u8,
    /// The last execution that reached it, so that each counts once.
    #[serde(skip)]
    pub(super) entered: u64,
}

impl Cell {
    /// How many executions reached it; one that reaches it several times counts once.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// The cost of the branches from it, in steps.
    pub(crate) fn spent(&self) -> u64 {
        self.spent
    }

    pub(crate) fn facet(&self) -> FacetId {
        (self.key.lens, self.key.facet)
    }

    /// The quantity that it stands for, if any, and its level: the upper and the lower half of the code. The
    /// level is 0 if the search cannot return to the cell.
    pub(crate) fn level(&self) -> Option<(u32, u32)> {
        let Key { facet, code, .. } = self.key;
        (facet == Key::QUANTITY)
            .then_some(((code >> 32) as u32, if self.exemplars.is_empty() { 0 } else { code as u32 }))
    }

    /// Its chance to be picked, up to a factor: 1/visits².
    #[expect(clippy::cast_precision_loss, reason = "a weight needs no more than 52 bits")]
    pub(crate) fn weight(&self) -> f64 {
        if self.exemplars.is_empty() {
            return 0.0;
        }
        // Rarity counts roots, not branches.
        let roots = f64::from(self.roots.count_ones());
        let usage = USAGE_MIN + self.spent / STEPS_PER_USAGE + self.runs / RUNS_PER_USAGE;
        let visits = roots * usage as f64;
        1.0 / (visits * visits)
    }

    /// About how many executions from the start have led to it.
    pub(crate) fn roots(&self) -> u32 {
        self.roots.count_ones()
    }

    pub(crate) fn is_reached_at(&self, point: Point) -> bool {
        self.exemplars.iter().any(|exemplar| exemplar.point == point)
    }

    /// The exemplar to return to next.
    pub(crate) fn cheapest(&self) -> Option<Exemplar> {
        self.exemplars.iter().min_by_key(|exemplar| exemplar.spent).copied()
    }

    /// The slot of the exemplar with this root.
    fn slot_of_root(&self, root: u32) -> Option<usize> {
        self.exemplars.iter().position(|exemplar| exemplar.root == root)
    }

    /// Whether a schedule is worth keeping as an exemplar. Each kept schedule is sent with every task, and
    /// the search seldom returns to a common cell. So a common cell takes a new exemplar only after it has
    /// used all its current ones.
    pub(super) fn wants(&self, root: u32, price: u32) -> bool {
        let has_need = self.roots.count_ones() <= RARE_ROOTS_MAX
            || self.exemplars.iter().all(|it| it.spent >= Exemplar::TURN_STEPS);
        has_need && self.slot(root, price.saturating_mul(REPLACEMENT_GAIN_MIN)).is_some()
    }

    /// Where an exemplar would go: in place of the one with its root, into a free slot, or in place of the
    /// most used one. It replaces only one that has cost more than its price.
    fn slot(&self, root: u32, price: u32) -> Option<usize> {
        let count = self.exemplars.len();
        let replaced = match self.slot_of_root(root) {
            Some(slot) => slot,
            None if count < self.slots.into() => return Some(count),
            None => (0..count).max_by_key(|at| self.exemplars[*at].spent)?,
        };
        (price < self.exemplars[replaced].spent).then_some(replaced)
    }

    /// Takes an exemplar, if it has a [slot](Self::slot).
    pub(super) fn offer(&mut self, mut exemplar: Exemplar) {
        let Some(slot) = self.slot(exemplar.root, exemplar.spent) else { return };
        match self.exemplars.get_mut(slot) {
            Some(old) => {
                if old.root == exemplar.root {
                    // The new exemplar inherits half of the old one's cost, so that other roots get their
                    // turn.
                    exemplar.spent = exemplar.spent.max(old.spent / 2);
                }
                *old = exemplar;
            }
            None => self.exemplars.push(exemplar),
        }
        debug_assert!(self.exemplars.len() <= self.slots.into(), "a cell stays within its slots");
        debug_assert_eq!(
            self.exemplars.iter().filter(|it| it.root == exemplar.root).count(),
            1,
            "a root has one exemplar"
        );
    }

    /// Takes an exemplar that another task has found or used. It replaces the one with its root, because it
    /// is newer.
    pub(super) fn merge(&mut self, exemplar: Exemplar) {
        match self.slot_of_root(exemplar.root).map(|slot| &mut self.exemplars[slot]) {
            // Both counts include the cost before the tasks began, so a sum would count that twice.
            Some(old) if old.point == exemplar.point => old.spent = old.spent.max(exemplar.spent),
            Some(old) => *old = exemplar,
            None => self.offer(exemplar),
        }
    }

    /// Adds the cost of a branch from the exemplar with this root.
    pub(super) fn charge(&mut self, root: u32, cost: u32) {
        self.spent += u64::from(cost);
        self.branches += 1;
        if let Some(slot) = self.slot_of_root(root) {
            self.exemplars[slot].spent = self.exemplars[slot].spent.saturating_add(cost);
        }
    }
}
