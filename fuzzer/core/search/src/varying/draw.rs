//! Draws the combination of an execution from the start.

use crate::archive::Archive;
use misrule_engine::{Combination, Varied};
use misrule_world::{NodeId, Rng, mix};

/// Separates this RNG from others with the same seed.
const SALT: u64 = 44;

/// A rare cell is picked as the rarest of this many random cells.
const TOURNAMENT_SIZE: usize = 16;

/// The weights of what a draw starts from: the usual values, which the target's author has tuned; a
/// combination that reached a rare cell; or nothing, so that it draws every value anew.
const USUAL_WEIGHT: u32 = 1;
const RARE_WEIGHT: u32 = 2;
const FRESH_WEIGHT: u32 = 5;
/// A draw that starts from a combination redraws one in this many of its values.
const REDRAWN_ONE_IN: u32 = 3;
/// Two of three draws skip a combination that the model cannot follow. Without this, each switch that the
/// model does not support would halve the share of executions that it checks.
const NEEDS_MODEL: (u32, u32) = (2, 3);

/// A cluster that is `n` times as large as the usual one runs in one of `n` to this power of its draws. Most
/// bugs need few nodes, and show sooner with few. So large clusters are rare at first, and get their share as
/// the campaign grows older.
fn size_exponent(generation: u32) -> u32 {
    match generation {
        0..=1 => 4,
        2..=24 => 3,
        _ => 2,
    }
}

/// Draws combinations. It has its own RNG, so that it does not change the search's other draws.
pub(crate) struct CombinationSampler<'a> {
    varied: &'a Varied,
    rng: Rng,
    /// The size of the cluster with the usual values.
    nodes: NodeId,
    generation: u32,
}

impl<'a> CombinationSampler<'a> {
    pub(crate) fn new(varied: &'a Varied, seed: u64, nodes: NodeId, generation: u32) -> Self {
        Self { varied, rng: Rng::new(mix(seed ^ SALT)), nodes, generation }
    }

    pub(crate) fn draw(&mut self, archive: &Archive) -> Combination {
        let near = match self.rng.below(USUAL_WEIGHT + RARE_WEIGHT + FRESH_WEIGHT) {
            ..USUAL_WEIGHT => Some(Combination::default()),
            drawn if drawn < USUAL_WEIGHT + RARE_WEIGHT => self.rare(archive),
            _ => None,
        };
        let mut combination = near.unwrap_or_default();
        for (at, axis) in self.varied.axes.iter().enumerate() {
            if near.is_none() || self.rng.chance(1, REDRAWN_ONE_IN) {
                combination = combination.with(at, self.rng.below(axis.values.len() as u32) as usize);
            }
        }
        combination
    }

    fn rare(&mut self, archive: &Archive) -> Option<Combination> {
        let cells = archive.cells();
        let candidates =
            (0..TOURNAMENT_SIZE).filter_map(|_| cells.get(self.rng.below(cells.len() as u32) as usize));
        let rarest = candidates.max_by(|one, other| one.weight().total_cmp(&other.weight()))?;
        Some(archive.recipe(rarest.cheapest()?.point.recipe)?.combination)
    }

    /// Draws whether to skip a combination that the model cannot follow.
    pub(crate) fn wants_model(&mut self) -> bool {
        let (part, whole) = NEEDS_MODEL;
        self.rng.chance(part, whole)
    }

    /// Whether to run a cluster of this size.
    pub(crate) fn accepts(&mut self, nodes: NodeId) -> bool {
        let exponent = size_exponent(self.generation);
        nodes <= self.nodes || (0..exponent).all(|_| self.rng.chance(self.nodes.into(), nodes.into()))
    }
}
