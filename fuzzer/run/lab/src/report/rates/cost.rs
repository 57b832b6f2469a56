//! The cost of each campaign of a cell, with an estimate for campaigns that reported none.

use crate::experiment::Budget;
use crate::experiment::row::{End, Row};
use crate::report::figures::CellFigures;
use crate::statistics::Time;

/// The unit that finds are divided by.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cost {
    CpuSeconds,
    Steps,
}

impl Cost {
    /// The cost of each campaign, or `None` if the rows do not have it.
    ///
    /// A campaign that was cut off without a figure costs a whole budget at the pace of the cell's other
    /// campaigns.
    pub(super) fn times(self, cell: &CellFigures<'_>) -> Option<Vec<Time>> {
        let budget = cell.cell.bug.budget;
        let known = cell.rows.iter().filter_map(|row| Some((self.of(row, budget)?, budget.measured(row))));
        let cost: f64 = known.clone().map(|(cost, _)| cost).sum();
        let spent: f64 = known.map(|(_, spent)| spent).sum();
        let whole_budget = (spent > 0.0).then(|| cost / spent * budget.horizon());
        let time = |row: &&Row| {
            let value = self.of(row, budget).or(whole_budget.filter(|_| is_cut_off(row)))?;
            Some(Time { value, found: row.end == End::Found })
        };
        cell.rows.iter().map(time).collect()
    }

    pub(super) fn total(self, cell: &CellFigures<'_>) -> Option<f64> {
        Some(self.times(cell)?.iter().map(|time| time.value).sum())
    }

    #[expect(clippy::cast_precision_loss, reason = "far below 2^52 steps")]
    fn of(self, row: &Row, budget: Budget) -> Option<f64> {
        match (self, budget) {
            (Self::CpuSeconds, Budget::CpuMilliseconds(_)) => Some(budget.measured(row)),
            (Self::CpuSeconds, Budget::Milliseconds(_)) if is_cut_off(row) => Some(budget.horizon()),
            _ if row.end == End::Lost => None,
            (Self::CpuSeconds, _) => row.cpu_seconds,
            (Self::Steps, _) if row.overran && row.steps == 0 => None,
            (Self::Steps, _) => Some(row.steps as f64),
        }
    }
}

fn is_cut_off(row: &Row) -> bool {
    row.end == End::Lost || row.overran
}
