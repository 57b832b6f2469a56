//! A turn: the branches that the search runs from one exemplar before it picks another cell.

use super::metadata::impl_metadata;
use crate::archive::Exemplar;
use crate::hill_climbing::Attempt;
use misrule_models::predicates::Holding;
use misrule_world::FacetId;

/// The longest turn, in steps, so that a short task still visits several cells.
const STEPS_MAX: u32 = 4_800;
/// A turn gets this many more steps for each step of its exemplar's depth, to amortize the replay that makes
/// its snapshot.
const STEPS_PER_DEPTH: u32 = 2;

/// The cell whose turn it is. The scheduler puts it into LibAFL's state, and mutators read it there.
#[derive(Clone, Copy, Debug)]
pub(super) struct Turn {
    pub(super) cell: u32,
    pub(super) facet: FacetId,
    pub(super) exemplar: Exemplar,
    /// The cell's predicates, if it has any. They need not be those of the node that ran.
    pub(super) holding: Option<Holding>,
    /// For draws that must be the same in all branches of the turn.
    pub(super) seed: u64,
    /// Set if the turn is one branch of a climb.
    pub(super) attempt: Option<Attempt>,
    cost: u32,
}
impl_metadata!(Turn);

impl Turn {
    pub(super) fn new(
        cell: u32,
        facet: FacetId,
        exemplar: Exemplar,
        holding: Option<Holding>,
        seed: u64,
    ) -> Self {
        Self { cell, facet, exemplar, holding, seed, attempt: None, cost: 0 }
    }

    /// Adds the cost of a branch, in steps.
    pub(super) fn charge(&mut self, cost: u32) {
        debug_assert!(!self.is_over(), "the scheduler starts another turn before the next branch");
        self.cost = self.cost.saturating_add(cost);
    }

    pub(super) fn is_over(&self) -> bool {
        self.cost
            >= (Exemplar::TURN_STEPS + STEPS_PER_DEPTH * self.exemplar.point.depth.min(STEPS_MAX))
                .min(STEPS_MAX)
    }
}
