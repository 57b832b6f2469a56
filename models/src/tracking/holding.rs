//! Which predicates hold of a node, so that the search can aim at it.

use super::granularity::COMBINED_MAX;
use super::pop;
use crate::Key;
use serde::{Deserialize, Serialize};

/// A role and some predicates: all that hold of a node, or those of a coverage point.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Holding {
    /// The role.
    pub role: u8,
    /// Bit set of the predicates, in the order of their names.
    pub predicates: u64,
}

impl Holding {
    /// Decodes a key of the lens `predicates`. Returns `None` for a key that encodes the size of a backlog.
    pub fn of(key: Key) -> Option<Self> {
        let count = usize::from(key.facet) + 1;
        let bytes = key.code.to_le_bytes();
        let positions = bytes.get(..count).filter(|_| count <= COMBINED_MAX.into())?;
        let predicates = positions.iter().fold(0, |set, position| set | 1 << (position % 64));
        Some(Self { role: bytes[count], predicates })
    }

    /// Whether it has the same role, and all predicates of `other`.
    pub fn includes(self, other: Self) -> bool {
        self.role == other.role && self.predicates & other.predicates == other.predicates
    }

    /// Each of its predicates alone.
    pub fn each(self) -> impl Iterator<Item = Self> {
        let mut left = self.predicates;
        std::iter::from_fn(move || pop(&mut left)).map(move |at| Self { predicates: 1 << at, ..self })
    }
}
