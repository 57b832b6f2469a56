//! Adds and subtracts counts that have keys.

use std::collections::BTreeMap;

pub(super) fn add<K: Ord + Clone>(sums: &mut BTreeMap<K, u64>, more: &BTreeMap<K, u64>) {
    for (key, count) in more {
        *sums.entry(key.clone()).or_default() += count;
    }
}

/// The increase of each count that has grown.
pub(super) fn since<K: Ord>(mut now: BTreeMap<K, u64>, earlier: &BTreeMap<K, u64>) -> BTreeMap<K, u64> {
    now.retain(|key, count| {
        *count = count.saturating_sub(earlier.get(key).copied().unwrap_or(0));
        *count > 0
    });
    now
}

/// Like [`add`], for a list that keeps the order in which its keys first came.
pub(super) fn add_listed<K: Copy + Eq>(sums: &mut Vec<(K, u64)>, more: &[(K, u64)]) {
    for &(key, count) in more {
        match sums.iter_mut().find(|(known, _)| *known == key) {
            Some((_, sum)) => *sum += count,
            None => sums.push((key, count)),
        }
    }
}

/// Like [`since`], for a list.
pub(super) fn since_listed<K: Eq>(mut now: Vec<(K, u64)>, earlier: &[(K, u64)]) -> Vec<(K, u64)> {
    now.retain_mut(|(key, count)| {
        let before = earlier.iter().find(|(known, _)| known == key).map_or(0, |(_, count)| *count);
        *count = count.saturating_sub(before);
        *count > 0
    });
    now
}
