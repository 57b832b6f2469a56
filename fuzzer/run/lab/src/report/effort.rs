//! The effort and coverage of a cell's campaigns.

use super::figures::CellFigures;
use crate::experiment::row::End;
use std::collections::BTreeMap;

/// The median effort until the bug was found, and the speed and coverage of the campaigns.
pub(crate) struct Effort {
    pub(crate) steps: Option<f64>,
    pub(crate) executions: Option<f64>,
    pub(crate) cpu_seconds: Option<f64>,
    pub(crate) steps_per_second: Option<f64>,
    /// The share of steps that were spent on returning to states.
    pub(crate) returning: Option<f64>,
    /// The median coverage of each lens; the upper median for an even count.
    pub(crate) cells: BTreeMap<String, u64>,
    /// The number of campaigns that found a failure other than the bug.
    pub(crate) others: Option<usize>,
}

impl Effort {
    #[expect(clippy::cast_precision_loss, reason = "far below 2^52 steps")]
    pub(crate) fn of(cell: &CellFigures<'_>) -> Self {
        let completed = || cell.rows.iter().filter(|row| row.end != End::Lost);
        let steps: f64 = completed().map(|row| row.steps as f64).sum();
        let seconds: f64 = completed().map(|row| row.seconds).sum();
        let returning: Option<f64> = completed().map(|row| Some(row.steps_returning? as f64)).sum();
        let mut lenses: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        for (lens, count) in completed().flat_map(|row| &row.cells) {
            lenses.entry(lens.clone()).or_default().push(*count);
        }
        let median = |mut counts: Vec<u64>| {
            counts.sort_unstable();
            counts.get(counts.len() / 2).copied().unwrap_or_default()
        };
        Self {
            steps: cell.median_of(|row| Some(row.steps as f64)),
            executions: cell.median_of(|row| Some(row.executions as f64)),
            cpu_seconds: cell.median_of(|row| row.cpu_seconds),
            steps_per_second: (seconds > 0.0).then(|| steps / seconds),
            returning: returning.filter(|_| steps > 0.0).map(|returning| (returning / steps).min(1.0)),
            cells: lenses.into_iter().map(|(lens, counts)| (lens, median(counts))).collect(),
            others: completed().map(|row| Some(usize::from(row.others? > 0))).sum(),
        }
    }
}
