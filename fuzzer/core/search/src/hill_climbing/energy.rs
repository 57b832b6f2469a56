//! Energy: how many steps the branches from one state may cost before the climber gives that state up.

use crate::archive::{Cell, Exemplar};
use misrule_world::Rng;

/// The estimated cost of a short try. Most of it is the restoring of a snapshot.
const TRY_COST: u64 = 35;
/// The steps after a try's first choice are random, so one try of a choice is too few.
const TRIES_PER_CHOICE: u64 = 2;
/// The most base energy, which is enough for about 20 enabled choices.
pub(super) const BASE_MAX: u64 = 1_500;
/// After a back-off, the energy is the base energy doubled at most this often.
const DOUBLINGS_MAX: u32 = 5;

/// The *base energy* of a state: the cost of trying each of its enabled choices.
pub(super) fn base_of(state: Exemplar) -> u64 {
    (TRY_COST * TRIES_PER_CHOICE * u64::from(state.event.choices)).clamp(1, BASE_MAX)
}

/// The base energy of the state that the search would return to for this cell; 0 if it has none.
pub(super) fn base_of_cell(cell: &Cell) -> u64 {
    cell.cheapest().map_or(0, base_of)
}

/// Whether climbing has not yet spent the base energy on this cell.
pub(super) fn is_fresh(cell: &Cell) -> bool {
    cell.climbed < base_of_cell(cell)
}

/// Draws a multiple of the base energy. Nothing tells how much a state needs. So each doubling is half as
/// likely as the one before, and all get about the same share of the cost.
pub(super) fn draw_factor(rng: &mut Rng) -> u64 {
    1 << rng.next().trailing_zeros().min(DOUBLINGS_MAX)
}
