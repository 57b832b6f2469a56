//! Which moves have led to rare cells, from which kinds of cells.

use misrule_world::bits;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The hash of something that a cell says of its state: a predicate, the shape of its step, or the value of a view.
pub(crate) type Sign = u32;

/// A bit set of moves. The mutators number them.
pub(crate) type Moves = u64;

/// What branches have cost in steps, and what they have gained.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Yield {
    pub(crate) cost: u64,
    pub(crate) gain: u64,
}

impl Yield {
    pub(crate) fn plus(self, other: Self) -> Self {
        Self { cost: self.cost + other.cost, gain: self.gain + other.gain }
    }
}

/// The yield of each move from the cells with each sign.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Yields(BTreeMap<(Sign, u8), Yield>);

impl Yields {
    /// Counts a branch.
    pub(crate) fn count(&mut self, sign: Sign, moves: Moves, branch: Yield) {
        for one in bits(moves) {
            let sum = self.0.entry((sign, one)).or_default();
            *sum = sum.plus(branch);
        }
    }

    pub(crate) fn of(&self, sign: Sign, one: u8) -> Yield {
        self.0.get(&(sign, one)).copied().unwrap_or_default()
    }

    /// What was counted since this was a copy of `before`.
    pub(super) fn since(&self, before: &Self) -> Self {
        let grown = self.0.iter().map(|(key, now)| {
            let then = before.of(key.0, key.1);
            (*key, Yield { cost: now.cost - then.cost, gain: now.gain - then.gain })
        });
        Self(grown.filter(|(_, more)| more.cost > 0).collect())
    }

    pub(super) fn add(&mut self, other: &Self) {
        for ((sign, one), more) in &other.0 {
            self.count(*sign, 1 << one, *more);
        }
    }
}
