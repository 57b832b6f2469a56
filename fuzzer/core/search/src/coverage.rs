//! Coverage points, and the statistics that show whether a lens is too coarse or too fine.

use crate::archive::Archive;
use misrule_world::{FacetId, Key};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Between two samples, the number of executions grows by one part in this many. So even a long campaign has
/// only about a hundred.
const SAMPLE_GROWTH_ONE_IN: u64 = 5;

/// A coverage point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Point {
    /// The position of its lens, and its facet.
    pub facet: FacetId,
    /// Which point of that facet it is.
    pub code: u64,
}

impl From<Key> for Point {
    fn from(key: Key) -> Self {
        Self { facet: (key.lens, key.facet), code: key.code }
    }
}

impl From<Point> for Key {
    fn from(Point { facet: (lens, facet), code }: Point) -> Self {
        Self { lens, facet, code }
    }
}

/// A campaign's progress at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// Executions so far.
    pub executions: u64,
    /// Executed steps so far.
    pub steps: u64,
    /// Time since the campaign began, on the supervisor's clock.
    pub elapsed: Duration,
    /// Cells of each facet that has any.
    pub cells: Vec<(FacetId, u64)>,
}

/// The cells of one facet, and the executions that entered them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FacetKeys {
    /// Cells.
    pub cells: u64,
    /// The median number of executions that entered a cell.
    pub median: u64,
    /// The largest number of executions that entered one cell.
    pub max: u64,
    /// At position `i`, how many cells were entered by `2^i` to `2^(i+1) - 1` executions. Position 0 counts
    /// those that only one execution has entered.
    pub executions: Vec<u64>,
}

/// Adds a sample if it is the `last`, or if enough executions have run since the one before.
pub(crate) fn sample(samples: &mut Vec<Sample>, now: Sample, last: bool) {
    let before = samples.last().map_or(0, |sample| sample.executions);
    // A resumed campaign reads stored results without their times, so keep the time from going backward.
    let elapsed = samples.last().map_or(now.elapsed, |sample| sample.elapsed.max(now.elapsed));
    let is_due = last || now.executions >= before + before / SAMPLE_GROWTH_ONE_IN;
    if now.executions > before && is_due {
        samples.push(Sample { elapsed, ..now });
    }
}

/// For each facet, how many executions reached its cells.
pub(crate) fn keys(archive: &Archive) -> BTreeMap<FacetId, FacetKeys> {
    let mut entered: BTreeMap<FacetId, Vec<u64>> = BTreeMap::new();
    for cell in archive.cells() {
        entered.entry(cell.facet()).or_default().push(cell.runs());
    }
    entered.into_iter().map(|(id, executions)| (id, facet_keys(executions))).collect()
}

fn facet_keys(mut executions: Vec<u64>) -> FacetKeys {
    executions.sort_unstable();
    let mut keys = FacetKeys {
        cells: executions.len() as u64,
        median: executions.get(executions.len() / 2).copied().unwrap_or(0),
        max: executions.last().copied().unwrap_or(0),
        executions: Vec::new(),
    };
    for count in executions {
        let bucket = count.max(1).ilog2() as usize;
        if keys.executions.len() <= bucket {
            keys.executions.resize(bucket + 1, 0);
        }
        keys.executions[bucket] += 1;
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::{Sample, facet_keys, keys, sample};
    use crate::archive::Archive;
    use misrule_world::Key;
    use std::time::Duration;

    #[test]
    fn executions_are_counted_once_for_each_cell_they_enter() {
        let mut archive = Archive::new(2);
        let key = |lens, facet, code| Key { lens, facet, code };
        for run in 0..8 {
            archive.start_run();
            for _ in 0..3 {
                archive.record_key(key(0, 0, 7), 0);
            }
            archive.record_key(key(0, 1, run), 2);
            archive.record_key(key(1, 0, run / 4), 3);
        }
        let keys = keys(&archive);
        assert_eq!((keys[&(0, 0)].cells, keys[&(0, 0)].max), (1, 8), "and not 24");
        assert_eq!((keys[&(0, 1)].cells, keys[&(0, 1)].median), (8, 1));
        assert_eq!(keys[&(0, 1)].executions, [8]);
        assert_eq!(keys[&(1, 0)].executions, [0, 0, 2]);
        assert_eq!(archive.facets().collect::<Vec<_>>(), [((0, 0), 1), ((0, 1), 8), ((1, 0), 2)]);
    }

    #[test]
    fn buckets_are_powers_of_two() {
        let keys = facet_keys(vec![9, 1, 2, 3, 8, 1]);
        assert_eq!((keys.median, keys.max), (3, 9));
        assert_eq!(keys.executions, [2, 2, 0, 2]);
        assert_eq!(facet_keys(Vec::new()).executions, [0; 0]);
    }

    #[test]
    fn samples_are_few_and_end_with_the_last_execution() {
        let mut samples = Vec::new();
        let executions = 1_000_000;
        for execution in 1..=executions {
            let now = Sample { executions: execution, steps: 0, elapsed: Duration::ZERO, cells: Vec::new() };
            sample(&mut samples, now, execution == executions);
        }
        assert!(samples.len() < 90, "{}", samples.len());
        assert!(samples.is_sorted_by(|a, b| a.executions < b.executions));
        assert_eq!((samples[0].executions, samples.last().unwrap().executions), (1, executions));
    }

    #[test]
    fn the_time_of_samples_never_goes_back() {
        let mut samples = Vec::new();
        for (executions, seconds) in [(10, 5), (20, 0), (40, 9)] {
            let elapsed = Duration::from_secs(seconds);
            sample(&mut samples, Sample { executions, steps: 0, elapsed, cells: Vec::new() }, false);
        }
        assert_eq!(samples.iter().map(|it| it.elapsed.as_secs()).collect::<Vec<_>>(), [5, 5, 9]);
    }
}
