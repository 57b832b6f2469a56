//! Counts the rare states that each campaign reached.

use crate::experiment::reach::States;
use crate::experiment::row::Row;
use crate::statistics::real;
use std::collections::{BTreeMap, BTreeSet};

/// The rare states of one lens: those that at most half of the campaigns reached which it measured.
///
/// The rule ignores which arm a campaign belongs to, so it favors none.
pub(super) struct Rare<'a> {
    pub(super) lens: &'a str,
    hashes: BTreeSet<u32>,
    /// Up to this hash, all campaigns have kept their states.
    limit: u32,
}

impl<'a> Rare<'a> {
    /// One for each lens that measured a campaign.
    pub(super) fn all(rows: &'a [Row]) -> Vec<Self> {
        let mut by_lens: BTreeMap<&str, Vec<&States>> = BTreeMap::new();
        for (lens, states) in rows.iter().flat_map(|row| &row.reach).flat_map(|reach| &reach.states) {
            by_lens.entry(lens).or_default().push(states);
        }
        by_lens.into_iter().map(|(lens, campaigns)| Self::of(lens, &campaigns)).collect()
    }

    fn of(lens: &'a str, campaigns: &[&States]) -> Self {
        let limit = campaigns.iter().map(|states| states.complete_up_to()).min().unwrap_or(u32::MAX);
        let mut reached: BTreeMap<u32, usize> = BTreeMap::new();
        for (hash, _) in campaigns.iter().flat_map(|states| states.up_to(limit)) {
            *reached.entry(hash).or_default() += 1;
        }
        reached.retain(|_, count| *count * 2 <= campaigns.len());
        Self { lens, hashes: reached.into_keys().collect(), limit }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    /// How many a campaign reached in its first `periods`. `None` if the lens did not measure it.
    pub(super) fn count(&self, row: &Row, periods: u8) -> Option<f64> {
        let states = row.reach.as_ref()?.states.get(self.lens)?.up_to(self.limit);
        let sampled = states.filter(|(hash, period)| *period < periods && self.hashes.contains(hash));
        Some(real(sampled.count()) * f64::from(u32::MAX) / f64::from(self.limit))
    }
}
