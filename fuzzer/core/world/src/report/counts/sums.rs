//! Adds and subtracts counts, so that a type lists its fields once for both.

use std::collections::BTreeMap;

/// What to make of two counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Combine {
    Sum,
    /// The growth of the first since the second. Maps and lists keep only the keys whose counts grew.
    Increase,
}

impl Combine {
    pub(super) fn number(self, count: &mut u64, other: u64) {
        match self {
            Self::Sum => *count += other,
            Self::Increase => *count = count.saturating_sub(other),
        }
    }

    pub(super) fn map<K: Ord + Clone>(self, counts: &mut BTreeMap<K, u64>, other: &BTreeMap<K, u64>) {
        for (key, count) in other {
            self.number(counts.entry(key.clone()).or_default(), *count);
        }
        counts.retain(|_, count| self == Self::Sum || *count > 0);
    }

    /// For a list that keeps the order in which its keys first came.
    pub(super) fn list<K: Copy + Eq>(self, counts: &mut Vec<(K, u64)>, other: &[(K, u64)]) {
        for &(key, count) in other {
            match counts.iter_mut().find(|(known, _)| *known == key) {
                Some((_, known)) => self.number(known, count),
                None => counts.extend((self == Self::Sum).then_some((key, count))),
            }
        }
        counts.retain(|(_, count)| self == Self::Sum || *count > 0);
    }
}
