//! Aims the mutators by what a cell says: at which node, and with which moves.
//!
//! Each move has a usual share. From cells with the same signs, a move that has often led to rare cells gets more.

use super::Settings;
use crate::archive::{Archive, Cell, Exemplar, Moves, Sign, Yield};
use misrule_models::predicates::Holding;
use misrule_world::{Rng, mix};

/// A facet with more cells is too fine to learn something for each.
const LEARNED_CELLS_MAX: usize = 256;
/// A move is taken to have the mean yield until it has cost about so many steps.
const TRIAL: u64 = 4_000;
/// A move's weight grows or shrinks by at most this factor. Rare cells are only a proxy for bugs.
const FACTOR_MAX: u64 = 3;
/// The unit of factors.
const ONE: u64 = 64;

/// What a cell says of its state.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Aim {
    /// Its predicates, if it has any. They need not be those of the node that ran.
    pub(super) holding: Option<Holding>,
    signs: [Option<Sign>; 4],
}

impl Aim {
    pub(super) fn of(cell: &Cell, exemplar: &Exemplar, archive: &Archive, settings: &Settings) -> Self {
        let key = cell.as_key();
        let holding = Holding::of(key).filter(|_| Some(key.lens) == settings.predicates);
        let predicates = holding.into_iter().flat_map(Holding::each);
        let predicates = predicates.map(|one| mix(one.predicates) ^ u64::from(one.role));
        let is_coarse = holding.is_none() && archive.cells_of(cell.facet()).len() <= LEARNED_CELLS_MAX;
        let itself = is_coarse.then(|| mix(key.code ^ mix(u64::from(key.lens) << 8 | u64::from(key.facet))));
        let mut signs = predicates.chain(itself).map(|hash| hash as Sign).chain([exemplar.event.shape]);
        Self { holding, signs: std::array::from_fn(|_| signs.next()) }
    }

    pub(super) fn signs(&self) -> impl Iterator<Item = Sign> {
        self.signs.into_iter().flatten()
    }
}

/// A draw among moves. Its value is the number of its first move.
#[derive(Clone, Copy, Debug)]
pub(super) enum Decision {
    Plot = 0,
    Kick = 16,
    Hold = 32,
    Chapter = 48,
}

/// The most moves of a decision.
const MOVES_MAX: usize = 16;

/// Draws the moves of one branch.
pub(super) struct Dice<'a> {
    pub(super) rng: Rng,
    /// The moves that it has drawn.
    pub(super) drawn: Moves,
    /// `None` if the strategy learns nothing.
    learned: Option<(&'a Aim, &'a Archive)>,
}

impl<'a> Dice<'a> {
    pub(super) fn new(rng: Rng, learned: Option<(&'a Aim, &'a Archive)>) -> Self {
        Self { rng, drawn: 0, learned }
    }

    /// One of the moves, each of which comes after its usual share. A decision must keep their order.
    pub(super) fn decide<T: Copy>(&mut self, decision: Decision, moves: &[(u32, T)]) -> T {
        assert!(moves.len() <= MOVES_MAX, "each move has a bit");
        let first = decision as u8;
        let mut yields = [Yield::default(); MOVES_MAX];
        if let Some((aim, archive)) = self.learned {
            for (one, sum) in (first..).zip(&mut yields[..moves.len()]) {
                *sum = aim.signs().map(|sign| archive.yields.of(sign, one)).fold(*sum, Yield::plus);
            }
        }
        let all = yields.into_iter().fold(Yield::default(), Yield::plus);
        let weights = || moves.iter().zip(yields).map(|((share, _), own)| share * factor(own, all));
        let mut drawn = self.rng.below(weights().sum());
        for (at, weight) in weights().enumerate() {
            if drawn < weight {
                self.drawn |= 1 << (usize::from(first) + at);
                return moves[at].1;
            }
            drawn -= weight;
        }
        unreachable!("a move has a share")
    }
}

/// A move's gain per step, relative to that of all moves, in units of [`ONE`].
fn factor(own: Yield, all: Yield) -> u32 {
    if all.gain == 0 {
        return ONE as u32;
    }
    // Its gain, as the steps in which all moves have gained as much.
    let worth = u128::from(own.gain) * u128::from(all.cost) / u128::from(all.gain);
    let factor = (worth + u128::from(TRIAL)) * u128::from(ONE) / u128::from(own.cost + TRIAL);
    factor.clamp((ONE / FACTOR_MAX).into(), (ONE * FACTOR_MAX).into()) as u32
}

#[cfg(test)]
mod tests {
    use super::{Aim, Decision, Dice};
    use crate::archive::{Archive, Yield};
    use crate::codec::{decode, encode};
    use misrule_world::Rng;

    /// How often each of three moves is drawn from a cell with this sign, in percent.
    fn shares(sign: u32, archive: &Archive) -> [u32; 3] {
        let aim = Aim { holding: None, signs: [Some(sign), None, None, None] };
        let mut dice = Dice::new(Rng::new(1), Some((&aim, archive)));
        let mut counts = [0; 3];
        for _ in 0..100_000 {
            counts[dice.decide(Decision::Kick, &[(1, 0), (1, 1), (0, 2)])] += 1;
        }
        assert_eq!(dice.drawn, 0b011 << Decision::Kick as u8);
        counts.map(|count: u32| (count + 500) / 1_000)
    }

    #[test]
    fn a_move_that_yields_gets_more_from_cells_with_that_sign_only() {
        let mut archive = Archive::new(1);
        for (at, gain) in [1_000, 0, 1_000].into_iter().enumerate() {
            let cost = [1_000_000, 9_000_000, 1_000][at];
            archive.yields.count(7, 1 << (Decision::Kick as usize + at), Yield { cost, gain });
        }
        // Tasks get their archives as bytes.
        let archive: Archive = decode(&encode(&archive)).unwrap();
        // No move loses all of its share, and one without a share gets none.
        assert_eq!(shares(7, &archive), [90, 10, 0]);
        assert_eq!(shares(8, &archive), [50, 50, 0]);
    }
}
