//! The parameters of a sampler as fuzz input, and the distributions that all samplers share.
//!
//! Random executions draw a new tuning each time, and run to their end. Tunings that reach rare states cause
//! hardly more failures, and ending an execution early because it has reached no rare state gives fewer.

use crate::draw::ChoiceGenerator;
use misrule_world::{ChoiceKind, FaultWeights, Rng};
use serde::{Deserialize, Serialize};

/// A byte below this picks a usual value. It is a multiple of the length of each list of values.
const USUAL: u8 = 240;
/// The factor of an operation that keeps the weight which the target gave it.
const NEUTRAL: u8 = 4;
/// A root's parameter is one of `USUAL + EXTREME` bytes, so one in 61 is extreme. A mutation draws any byte,
/// so there it is one in 16.
const EXTREME: u32 = 4;
/// The factors that an operation's weight can get: off, a quarter, unchanged, or up to 16 times as much.
const FACTORS: [u8; 8] = [0, 1, NEUTRAL, NEUTRAL, 8, 16, 32, 64];
/// The parts of the values that a mutation may redraw. Nothing tells how many of them made a state rare.
const MUTATED_PARTS: [Chance; 4] = [Chance::of(1, 8), Chance::of(1, 4), Chance::of(1, 2), Chance::of(1, 1)];

/// How a root weights the operations.
#[derive(Clone, Copy)]
enum Weights {
    OfTarget,
    /// Each operation is off, or has the target's weight, as in swarm testing.
    Subset,
    /// Each has one of the [`FACTORS`].
    Scaled,
}

/// Half of the roots change the weights, because a frequent operation can hide a bug by undoing the state
/// that the bug needs.
const WEIGHTS: [Weights; 4] = [Weights::OfTarget, Weights::OfTarget, Weights::Subset, Weights::Scaled];

/// The parameters of a sampler. No fixed rates suit all bugs, so each root draws its own tuning, and LibAFL
/// mutates the tunings that reached rare states.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Tuning {
    /// A byte for each parameter, in the order in which the sampler reads them.
    parameters: [u8; 32],
    /// A factor for the weight of each operation. Larger workloads share factors.
    operations: [u8; 32],
}

impl Tuning {
    /// Random parameters for a root.
    pub fn draw(rng: &mut Rng) -> Self {
        let parameters = std::array::from_fn(|_| rng.below(u32::from(USUAL) + EXTREME) as u8);
        let operations = match one_of(WEIGHTS, rng) {
            Weights::OfTarget => [NEUTRAL; 32],
            Weights::Subset => std::array::from_fn(|_| one_of([0, NEUTRAL], rng)),
            Weights::Scaled => std::array::from_fn(|_| one_of(FACTORS, rng)),
        };
        Self { parameters, operations }
    }

    /// Redraws a part of the values. Extreme ones are likelier than in a fresh draw.
    pub fn mutate(&mut self, rng: &mut Rng) {
        let redraw = one_of(MUTATED_PARTS, rng);
        for (parameter, factor) in self.parameters.iter_mut().zip(&mut self.operations) {
            if redraw.hits(rng) {
                *parameter = rng.next() as u8;
            }
            if redraw.hits(rng) {
                *factor = one_of(FACTORS, rng);
            }
        }
    }

    /// Each call of the result reads the next parameter, given its usual values and its extreme ones. A value
    /// that is listed twice is twice as likely.
    ///
    /// # Panics
    /// The result panics if it is called more than 32 times.
    pub fn reader(&self) -> impl FnMut(&[u32], &[u32]) -> u32 {
        let mut bytes = self.parameters.into_iter();
        move |usual, extreme| {
            let byte = bytes.next().expect("a tuning has a byte for each parameter");
            let values = if byte < USUAL || extreme.is_empty() { usual } else { extreme };
            values[usize::from(byte) % values.len()]
        }
    }

    /// The factor for an operation's weight.
    pub fn factor(&self, operation: u8) -> u32 {
        self.operations[usize::from(operation) % self.operations.len()].into()
    }
}

/// A probability, in 64ths.
#[derive(Clone, Copy, Debug, Default)]
pub struct Chance(pub u32);

impl Chance {
    /// Certainty.
    pub const WHOLE: u32 = 64;

    /// The probability `part / whole`.
    ///
    /// # Panics
    /// If that is no whole number of 64ths, or above 1.
    pub const fn of(part: u32, whole: u32) -> Self {
        assert!(part <= whole && Self::WHOLE.is_multiple_of(whole), "a chance is a number of 64ths");
        Self(part * (Self::WHOLE / whole))
    }

    /// Draws whether the event happens.
    #[inline]
    pub fn hits(self, rng: &mut Rng) -> bool {
        self.0 > 0 && rng.chance(self.0, Self::WHOLE)
    }

    /// Draws whether a fault happens. `self` is its chance in the default profile; other profiles scale that
    /// by the fault's weight.
    #[inline]
    pub fn hits_fault(self, fault: ChoiceKind, generator: &ChoiceGenerator, rng: &mut Rng) -> bool {
        // Only partitions have several entries in a profile, and summing those in each step would be slow.
        let usual = || match fault {
            ChoiceKind::Cut | ChoiceKind::Clog => FaultWeights::default().of_choice(fault),
            _ => fault.row().weight.into(),
        };
        self.0 > 0 && rng.chance(self.0 * generator.faults().of_choice(fault), Self::WHOLE * usual())
    }
}

/// One of the values, each with the same chance.
pub fn one_of<T: Copy, const N: usize>(values: [T; N], rng: &mut Rng) -> T {
    values[rng.below(N as u32) as usize]
}

/// A number of at most this many bits. Small ones are likelier.
pub fn small(bits: u32, rng: &mut Rng) -> u32 {
    let bound = 2 << rng.below(bits);
    rng.below(bound)
}
