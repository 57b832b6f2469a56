//! A cell: one abstract state, how rare it is, and some ways to reach it.

use crate::recipe::{Event, Point};
use misrule_world::Key;
use serde::{Deserialize, Serialize};

/// One way to reach a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Exemplar {
    /// Just after the step that reached the cell.
    pub(crate) point: Point,
    pub(crate) event: Event,
    /// The root of its recipe. A cell has one exemplar for each root.
    pub(crate) root: u32,
    /// The price of getting there, plus the cost of the branches from it so far, in steps. The lowest is used next.
    pub(crate) spent: u32,
}

/// One key in the archive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cell {
    /// Lens, facet and code of the key.
    pub key: (u8, u8, u64),
    /// Executions that reached it.
    pub(super) runs: u64,
    /// The cost of the branches from it, in steps.
    pub(super) spent: u64,
    /// The roots of those executions, hashed to one bit each.
    pub(super) roots: u128,
    pub(super) exemplars: Vec<Exemplar>,
    /// The last execution that reached it.
    #[serde(skip)]
    pub(super) entered: u64,
}

impl Cell {
    /// How many executions reached it; one that reaches it several times counts once.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    pub(crate) fn as_key(&self) -> Key {
        let (lens, facet, code) = self.key;
        Key { lens, facet, code }
    }

    /// Its chance to be picked, up to a factor: 1/visits². Rarity counts roots, because branches reach the cell that they
    /// started from again and again, however rare it is.
    #[expect(clippy::cast_precision_loss, reason = "a weight needs no more than 52 bits")]
    pub(crate) fn weight(&self) -> f64 {
        /// A return and its branches count as one visit for every so many steps.
        const STEPS: u64 = 400;
        if self.exemplars.is_empty() {
            return 0.0;
        }
        let visits = f64::from(self.roots.count_ones()) * (4 + self.spent / STEPS + self.runs / 16) as f64;
        1.0 / (visits * visits)
    }

    /// The exemplar to return to next.
    pub(crate) fn cheapest(&self) -> Option<Exemplar> {
        self.exemplars.iter().min_by_key(|exemplar| exemplar.spent).copied()
    }

    fn kin(&self, root: u32) -> Option<usize> {
        self.exemplars.iter().position(|exemplar| exemplar.root == root)
    }

    /// Where an exemplar would go: in place of the one with its root, into a free slot, or in place of the most used one.
    /// It replaces only one that has cost more than its price.
    pub(super) fn slot(&self, root: u32, price: u32, slots: usize) -> Option<usize> {
        let count = self.exemplars.len();
        let rival = match self.kin(root) {
            Some(kin) => kin,
            None if count < slots => return Some(count),
            None => (0..count).max_by_key(|at| self.exemplars[*at].spent)?,
        };
        (price < self.exemplars[rival].spent).then_some(rival)
    }

    /// Takes an exemplar, if it has a [slot](Self::slot).
    pub(super) fn offer(&mut self, mut exemplar: Exemplar, slots: usize) {
        let Some(slot) = self.slot(exemplar.root, exemplar.spent, slots) else { return };
        let Some(old) = self.exemplars.get_mut(slot) else { return self.exemplars.push(exemplar) };
        if old.root == exemplar.root {
            // It inherits half of the cost, so that other roots get their turn.
            exemplar.spent = exemplar.spent.max(old.spent / 2);
        }
        *old = exemplar;
    }

    /// Takes an exemplar that another task has found or used. Of two with one root, that one is newer.
    pub(super) fn merge(&mut self, exemplar: Exemplar, slots: usize) {
        match self.kin(exemplar.root).map(|kin| &mut self.exemplars[kin]) {
            Some(old) if old.point == exemplar.point => old.spent = old.spent.max(exemplar.spent),
            Some(old) => *old = exemplar,
            None => self.offer(exemplar, slots),
        }
    }

    /// Books the cost of a branch from the exemplar with this root.
    pub(super) fn charge(&mut self, root: u32, cost: u32) {
        self.spent += u64::from(cost);
        if let Some(kin) = self.kin(root) {
            self.exemplars[kin].spent = self.exemplars[kin].spent.saturating_add(cost);
        }
    }
}
