//! The statistics of each cell and of each comparison.

use crate::experiment::row::{End, Row};
use crate::experiment::{Budget, Cell, Experiment};
use crate::statistics::{
    Interval, LogRank, RestrictedMean, Time, holm, log_rank, median, median_interval, restricted_mean, wilson,
};

/// Groups of fewer campaigns are not tested, because the log-rank test is a large-sample approximation.
pub(crate) const CAMPAIGNS_TO_TEST: usize = 10;

/// A cell with its rows.
pub(crate) struct CellFigures<'a> {
    pub(crate) cell: Cell<'a>,
    /// How many campaigns it should have.
    pub(crate) planned: usize,
    pub(crate) rows: Vec<&'a Row>,
    /// Times until the bug, one for each row: in seconds, or in executions where that is the budget.
    pub(crate) times: Vec<Time>,
}

/// One arm against the baseline, on one bug.
pub(crate) struct Comparison<'a> {
    pub(crate) first: &'a CellFigures<'a>,
    pub(crate) second: &'a CellFigures<'a>,
    pub(crate) test: LogRank,
    /// `test.p`, corrected over all comparisons that can be tested; `None` if this one cannot.
    pub(crate) corrected: Option<f64>,
}

impl Budget {
    /// The cost of a row in the budget's unit. A lost campaign costs the whole budget.
    #[expect(clippy::cast_precision_loss, reason = "far below 2^52 executions")]
    pub(crate) fn measured(self, row: &Row) -> f64 {
        match self {
            _ if row.end == End::Lost => self.horizon(),
            Self::Milliseconds(_) | Self::CpuMilliseconds(_) => row.seconds,
            Self::Executions(_) => row.executions as f64,
        }
    }

    /// The time at which campaigns that found nothing are censored.
    #[expect(clippy::cast_precision_loss, reason = "far below 2^52 executions")]
    pub(crate) fn horizon(self) -> f64 {
        match self {
            Self::Milliseconds(time) | Self::CpuMilliseconds(time) => time as f64 / 1e3,
            Self::Executions(count) => count as f64,
        }
    }

    /// The unit of these figures.
    pub(crate) fn unit(self) -> &'static str {
        match self {
            Self::Milliseconds(_) => "s",
            Self::CpuMilliseconds(_) => "CPU s",
            Self::Executions(_) => "executions",
        }
    }
}

impl CellFigures<'_> {
    pub(crate) fn count(&self, end: End) -> usize {
        end.count(self.rows.iter().copied())
    }

    /// The share of campaigns that found the bug, with its interval.
    pub(crate) fn share(&self) -> Interval {
        wilson(self.count(End::Found) as u64, self.times.len() as u64)
    }

    pub(crate) fn median(&self) -> Option<f64> {
        median(&self.times)
    }

    pub(crate) fn median_interval(&self) -> Interval {
        median_interval(&self.times)
    }

    pub(crate) fn mean(&self) -> RestrictedMean {
        restricted_mean(&self.times, self.cell.bug.budget.horizon())
    }

    /// The median of another figure, in which misses count as censored. `None` if fewer than half of the
    /// campaigns found the bug.
    pub(crate) fn median_of(&self, figure: impl Fn(&Row) -> Option<f64>) -> Option<f64> {
        self.median()?;
        let times: Vec<Time> = self.rows.iter().filter_map(|row| Some(time(row, figure(row)?))).collect();
        median(&times)
    }
}

/// A row's time until the bug. A lost campaign is censored, since leaving it out would favor an arm that
/// dies.
fn time(row: &Row, value: f64) -> Time {
    Time { value, found: row.end == End::Found }
}

/// All cells of the experiment, those without rows too.
pub(crate) fn cells<'a>(experiment: &'a Experiment, rows: &'a [Row]) -> Vec<CellFigures<'a>> {
    let figures = |cell: Cell<'a>| {
        let mut rows: Vec<&Row> = rows.iter().filter(|row| cell.has(row)).collect();
        // A bootstrap must not depend on the order in which campaigns ended.
        rows.sort_by_key(|row| row.campaign);
        let times = rows.iter().map(|row| time(row, cell.bug.budget.measured(row))).collect();
        CellFigures { cell, planned: experiment.campaigns as usize, rows, times }
    };
    experiment.cells().into_iter().map(figures).collect()
}

/// Compares every arm with the baseline, bug by bug.
pub(crate) fn comparisons<'a>(experiment: &Experiment, cells: &'a [CellFigures<'a>]) -> Vec<Comparison<'a>> {
    let mut pairs = Vec::new();
    for second in cells.iter().filter(|cell| cell.cell.arm.name == experiment.against) {
        let others = cells.iter().filter(|cell| cell.cell.bug.name == second.cell.bug.name);
        pairs.extend(
            others.filter(|cell| cell.cell.arm.name != experiment.against).map(|first| (first, second)),
        );
    }
    let tests: Vec<LogRank> =
        pairs.iter().map(|(first, second)| log_rank(&first.times, &second.times)).collect();
    let tested: Vec<usize> = (0..pairs.len()).filter(|at| can_test(pairs[*at].0, pairs[*at].1)).collect();
    let corrected = holm(&tested.iter().map(|at| tests[*at].p).collect::<Vec<_>>());
    let one = |(at, (first, second)): (usize, &(&'a CellFigures<'a>, &'a CellFigures<'a>))| {
        let corrected = tested.iter().position(|tested| *tested == at).map(|place| corrected[place]);
        Comparison { first, second, test: tests[at], corrected }
    };
    pairs.iter().enumerate().map(one).collect()
}

/// Whether there are enough campaigns for a test, and any that found something.
fn can_test(first: &CellFigures<'_>, second: &CellFigures<'_>) -> bool {
    let enough = |cell: &CellFigures<'_>| cell.times.len() >= CAMPAIGNS_TO_TEST;
    enough(first) && enough(second) && first.times.iter().chain(&second.times).any(|time| time.found)
}
