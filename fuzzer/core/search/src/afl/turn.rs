//! A turn: the branches that the search runs from one exemplar before it picks another cell.

use super::aiming::Aim;
use super::metadata::impl_metadata;
use crate::archive::Exemplar;
use misrule_world::FacetId;

/// Branches in a turn. They start from one point, so they share its snapshot.
pub(super) const BRANCHES: u32 = 12;
/// A turn also ends when it has cost this many steps.
const COST_MAX: u32 = 4_000;

/// The cell whose turn it is. The scheduler puts it into LibAFL's state, and mutators read it there.
#[derive(Clone, Copy, Debug)]
pub(super) struct Turn {
    pub(super) cell: u32,
    pub(super) facet: FacetId,
    pub(super) exemplar: Exemplar,
    pub(super) aim: Aim,
    /// For draws that must be the same in all branches of the turn.
    pub(super) seed: u64,
    branches: u32,
    cost: u32,
}
impl_metadata!(Turn);

impl Turn {
    pub(super) fn new(cell: u32, facet: FacetId, exemplar: Exemplar, aim: Aim, seed: u64) -> Self {
        Self { cell, facet, exemplar, aim, seed, branches: 0, cost: 0 }
    }

    /// Counts a branch that has cost so many steps.
    pub(super) fn charge(&mut self, cost: u32) {
        debug_assert!(!self.is_over(), "the scheduler starts another turn before the next branch");
        self.branches += 1;
        self.cost = self.cost.saturating_add(cost);
    }

    pub(super) fn is_over(&self) -> bool {
        self.branches >= BRANCHES || self.cost >= COST_MAX
    }
}
