//! Draws the combination of an execution from the start.

use crate::archive::Archive;
use misrule_engine::{Combination, Varied};
use misrule_world::{NodeId, Rng, mix};

/// Separates this RNG from others with the same seed.
const SALT: u64 = 44;

/// A rare cell is picked as the rarest of this many random cells.
const TOURNAMENT_SIZE: usize = 16;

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

    /// Draws a combination. An eighth of the draws stay near the usual values, which the target's author has
    /// tuned. A quarter stay near a combination that reached a rare cell. The others draw every value anew.
    pub(crate) fn draw(&mut self, archive: &Archive) -> Combination {
        let near = match self.rng.below(8) {
            0 => Some(Combination::default()),
            1 | 2 => self.rare(archive),
            _ => None,
        };
        let mut combination = near.unwrap_or_default();
        for (at, axis) in self.varied.axes.iter().enumerate() {
            if near.is_none() || self.rng.chance(1, 3) {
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

    /// Draws whether to skip a combination that the model cannot follow. Without this, each switch that the
    /// model does not support would halve the share of executions that it checks.
    pub(crate) fn wants_model(&mut self) -> bool {
        self.rng.chance(2, 3)
    }

    /// Whether to run a cluster of this size. Most bugs need few nodes, and show sooner with few. So larger
    /// clusters than the usual one are rare at first, and get their share as the campaign grows older.
    pub(crate) fn accepts(&mut self, nodes: NodeId) -> bool {
        let exponent = match self.generation {
            0..=1 => 4,
            2..=24 => 3,
            _ => 2,
        };
        nodes <= self.nodes || (0..exponent).all(|_| self.rng.chance(self.nodes.into(), nodes.into()))
    }
}
