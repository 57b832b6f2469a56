//! The page of an experiment, filled from its directory.

use super::effort::Effort;
use super::figures::{CellFigures, Comparison, cells, comparisons};
use super::overall::{self, Overall, overall};
use super::verdict::{median, probability, short};
use crate::experiment::machine::Record;
use crate::experiment::row::{End, Row, overruns};
use crate::page::{Experiment as Page, MISSING, Table};
use crate::statistics::{Interval, survival};
use misrule_host::files::quoted;
use misrule_report::chart::{Chart, Curve, CurvePoint, Vertical};
use misrule_report::terminal::grouped;
use std::collections::BTreeSet;

/// What a directory holds, and what it adds up to.
pub(crate) struct Results<'a> {
    pub(crate) records: &'a [Record],
    pub(crate) last: &'a Record,
    pub(crate) rows: &'a [Row],
    pub(crate) cells: &'a [CellFigures<'a>],
    pub(crate) comparisons: &'a [Comparison<'a>],
    pub(crate) overall: Vec<Overall<'a>>,
}

/// The cells and comparisons of a directory, given to `then`, since they borrow from each other.
pub(crate) fn with_results<T>(
    records: &[Record],
    last: &Record,
    rows: &[Row],
    then: impl FnOnce(&Results<'_>) -> T,
) -> T {
    let cells = cells(&last.experiment, rows);
    let comparisons = comparisons(&last.experiment, &cells);
    let overall = overall(&last.experiment, &comparisons);
    then(&Results { records, last, rows, cells: &cells, comparisons: &comparisons, overall })
}

impl Results<'_> {
    /// The page.
    pub(crate) fn page(&self, program: &str, folder: &str) -> Page {
        let mut tables = Vec::from_iter(overall::table(&self.overall));
        tables.push(self.bug_table());
        if !self.comparisons.is_empty() {
            tables.push(self.comparison_table());
        }
        tables.push(self.effort_table());
        let against = self
            .registered_against()
            .map(|_| format!(" --against {}", quoted(&self.last.experiment.against)));
        Page {
            question: self.last.experiment.question.clone(),
            notices: self.notices(),
            verdicts: self.comparisons.iter().map(Comparison::verdict).collect(),
            survival: self.survival(),
            tables,
            coverage: super::coverage::charts(&self.last.experiment, self.cells),
            environment: self.environment(),
            commands: vec![
                ("resumes it, or repeats it with another --out".to_owned(), self.last.command.clone()),
                (
                    "writes this page".to_owned(),
                    format!("{program} report {}{}", quoted(folder), against.unwrap_or_default()),
                ),
            ],
        }
    }

    /// The arm that the file compares with, if `--against` names another.
    pub(crate) fn registered_against(&self) -> Option<&String> {
        Some(&self.records.last()?.experiment.against).filter(|arm| **arm != self.last.experiment.against)
    }

    /// What makes the results worth less.
    fn notices(&self) -> Vec<String> {
        let mut notices = Vec::new();
        if let Some(first) = self.records.first().filter(|first| first.file_state != "committed") {
            notices.push(format!("Before the first run the experiment's file was {}.", first.file_state));
        }
        if let Some(registered) = self.registered_against() {
            notices.push(format!(
                "The registered comparison is against `{registered}`; this one was chosen afterwards."
            ));
        }
        let registrations: BTreeSet<&str> = self.rows.iter().map(|row| row.registration.as_str()).collect();
        if registrations.len() > 1 {
            notices.push(
                "The experiment was extended after its first results: its rows have several registrations."
                    .to_owned(),
            );
        }
        let builds: BTreeSet<(&str, &str)> =
            self.rows.iter().map(|row| (row.bug.as_str(), row.build.as_str())).collect();
        let bugs: BTreeSet<&str> = self.rows.iter().map(|row| row.bug.as_str()).collect();
        if builds.len() > bugs.len() {
            notices.push("Rows of several builds are mixed.".to_owned());
        }
        if self.records.iter().any(|record| !record.pinned) {
            notices.push("Campaigns were not bound to cores.".to_owned());
        }
        let lost = End::Lost.count(self.rows);
        let overran = overruns(self.rows);
        if lost + overran > 0 {
            notices.push(format!(
                "Of {} campaigns, {overran} overran and {lost} were lost. Each counts as a miss that cost its budget.",
                self.rows.len()
            ));
        }
        let missing: usize = self.cells.iter().map(|cell| cell.planned.saturating_sub(cell.rows.len())).sum();
        if missing > 0 {
            notices.push(format!("{missing} campaigns are missing: they have not been run."));
        }
        notices
    }

    fn survival(&self) -> Vec<Chart> {
        let bugs = self.last.experiment.bugs.iter();
        let chart = |bug: &crate::experiment::Bug| {
            let of_bug =
                self.cells.iter().filter(|cell| cell.cell.bug.name == bug.name && !cell.times.is_empty());
            let curves: Vec<Curve> =
                of_bug.map(|cell| curve(cell, self.last.experiment.look(cell.cell.arm))).collect();
            (!curves.is_empty()).then(|| Chart {
                title: bug.name.clone(),
                caption: String::new(),
                horizontal: match bug.budget.unit() {
                    "s" => "seconds of wall time".to_owned(),
                    unit => unit.to_owned(),
                },
                horizontal_end: bug.budget.horizon(),
                vertical: Vertical::Share,
                curves,
                ..Chart::default()
            })
        };
        bugs.filter_map(chart).collect()
    }

    fn bug_table(&self) -> Table {
        let heads = ["bug", "arm", "tier", "budget", "found", "lost", "share", "median", "mean in budget"];
        let row = |cell: &CellFigures<'_>| {
            let bug = cell.cell.bug;
            let arm = &cell.cell.arm.name;
            let mut row =
                vec![bug.name.clone(), arm.clone(), bug.tier.clone().unwrap_or_default(), bug.budget.shown()];
            let lost = cell.count(End::Lost).to_string();
            if cell.times.is_empty() {
                row.extend([MISSING.to_owned(), lost]);
                row.resize(heads.len(), String::new());
                return row;
            }
            let mean = cell.mean();
            row.extend([found(cell), lost, format!("[{}]", percents(cell.share()))]);
            row.push(median_with_interval(cell));
            row.push(format!("{} ± {}", short(mean.mean), short(mean.standard_error)));
            row
        };
        Table {
            title: "Bugs".to_owned(),
            caption: "Times are in the unit of the budget. Intervals are for 95 %; of the share Wilson's, of the median \
                      Brookmeyer and Crowley's; the mean is that of the smaller of time and budget, with its standard error."
                .to_owned(),
            columns: heads.map(str::to_owned).to_vec(),
            rows: self.cells.iter().map(row).collect(),
            words: 4,
        }
    }

    fn comparison_table(&self) -> Table {
        let heads =
            ["bug", "arm", "campaigns", "median", "against", "times sooner", "A12", "p", "p corrected"];
        let row = |comparison: &Comparison<'_>| {
            let first = comparison.first;
            let second = comparison.second;
            let mut row = vec![first.cell.bug.name.clone(), first.cell.arm.name.clone()];
            let Some((sooner, interval)) = comparison.sooner else {
                row.push(MISSING.to_owned());
                row.resize(heads.len(), String::new());
                return row;
            };
            let effect = comparison.effect;
            let tested = comparison.corrected;
            row.extend([
                format!("{} and {}", first.times.len(), second.times.len()),
                median(first),
                median(second),
                format!("{} [{}]", short(sooner), ends(interval)),
                format!("{:.2} [{:.2}, {:.2}]", effect.value, effect.interval.low, effect.interval.high),
                tested.map_or_else(|| "too few".to_owned(), |_| probability(comparison.test.p)),
                tested.map_or_else(String::new, probability),
            ]);
            row
        };
        Table {
            title: "Comparisons".to_owned(),
            caption: format!(
                "Every arm against `{}`. Times sooner: ratio of the means in the budget. A12: \
                 chance that a campaign of the arm is faster. p: log-rank test; corrected after Holm over all rows.",
                self.last.experiment.against
            ),
            columns: heads.map(str::to_owned).to_vec(),
            rows: self.comparisons.iter().map(row).collect(),
            words: 2,
        }
    }

    fn effort_table(&self) -> Table {
        let heads = [
            "bug",
            "arm",
            "lens",
            "steps",
            "executions",
            "CPU s",
            "steps/s",
            "returning",
            "cells at the end",
            "others",
        ];
        let row = |cell: &CellFigures<'_>| {
            let mut row = vec![cell.cell.bug.name.clone(), cell.cell.arm.name.clone()];
            let Some(any) = cell.rows.first() else {
                row.push(MISSING.to_owned());
                row.resize(heads.len(), String::new());
                return row;
            };
            let effort = Effort::of(cell);
            row.push(if any.lens.is_empty() { "none".to_owned() } else { any.lens.join(", ") });
            row.push(effort.steps.map_or_else(|| "-".to_owned(), whole));
            row.push(effort.executions.map_or_else(|| "-".to_owned(), whole));
            row.push(effort.cpu_seconds.map_or_else(|| "-".to_owned(), short));
            row.push(effort.steps_per_second.map_or_else(|| "-".to_owned(), whole));
            row.push(
                effort.returning.map_or_else(|| "-".to_owned(), |share| format!("{:.0} %", share * 100.0)),
            );
            let cells = effort.cells.iter().map(|(lens, count)| format!("{lens} {}", grouped(*count)));
            row.push(cells.collect::<Vec<_>>().join(", "));
            row.push(effort.others.to_string());
            row
        };
        Table {
            title: "Effort and coverage".to_owned(),
            caption: "Medians until the bug was found: a dash where fewer than half of the campaigns found it. Returning: share \
                      of the steps that were spent on returning to cells. Others: campaigns that met failures which are \
                      not the bug."
                .to_owned(),
            columns: heads.map(str::to_owned).to_vec(),
            rows: self.cells.iter().map(row).collect(),
            words: 3,
        }
    }

    fn environment(&self) -> Vec<(String, String)> {
        let last = self.last;
        let list = |values: BTreeSet<String>| values.into_iter().collect::<Vec<_>>().join(", ");
        let registered =
            self.records.iter().map(|record| format!("{} at {}", record.registration, record.start));
        let registered: Vec<String> = registered.collect();
        let targets = self.rows.iter().map(|row| format!("{} {}", row.target, row.target_version)).collect();
        let contracts = self.rows.iter().map(|row| row.contract.clone()).collect();
        let builds = self.rows.iter().map(|row| row.build.clone()).collect();
        let loads: Vec<f64> = self.rows.iter().filter_map(|row| row.load).collect();
        let highest = loads.iter().copied().fold(0.0, f64::max);
        let mean = loads.iter().sum::<f64>() / f64::from(loads.len().max(1) as u32);
        let commit = last.file_commit.as_deref().unwrap_or("no commit");
        let first_state = self.records.first().map_or("", |first| first.file_state.as_str());
        [
            ("file", format!("{} ({commit}); before the first run: {first_state}", last.file)),
            ("registered", registered.join("; ")),
            (
                "campaigns",
                format!(
                    "{} of {} have been run",
                    self.rows.len(),
                    self.cells.len() * last.experiment.campaigns as usize
                ),
            ),
            ("seed", last.experiment.seed.to_string()),
            ("targets", list(targets)),
            ("contracts", list(contracts)),
            ("builds", list(builds)),
            ("machine", format!("{}, {} cores, kernel {}", last.machine, last.cores, last.kernel)),
            (
                "workers",
                format!(
                    "{}, {}",
                    last.workers,
                    if last.pinned { "each bound to a core" } else { "not bound to cores" }
                ),
            ),
            ("load", format!("{mean:.1} in the mean, {highest:.1} at the most, when campaigns began")),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .to_vec()
    }
}

fn curve(cell: &CellFigures<'_>, look: usize) -> Curve {
    let point = |point: &crate::statistics::Point| CurvePoint {
        x: point.time,
        y: point.survival,
        low: point.band.low,
        high: point.band.high,
    };
    let censored = cell.times.iter().any(|time| !time.found);
    Curve {
        name: format!("{} ({})", cell.cell.arm.name, found(cell)),
        look,
        points: survival(&cell.times).iter().map(point).collect(),
        marks: if censored { vec![cell.cell.bug.budget.horizon()] } else { Vec::new() },
    }
}

/// `18 of 20`, with how many there should be where some are missing.
fn found(cell: &CellFigures<'_>) -> String {
    let all = format!("{} of {}", cell.count(End::Found), cell.times.len());
    if cell.rows.len() < cell.planned { format!("{all}, {} planned", cell.planned) } else { all }
}

/// The median with its interval, an end of which may be beyond the budget.
fn median_with_interval(cell: &CellFigures<'_>) -> String {
    let Interval { low, high } = cell.median_interval();
    let horizon = short(cell.cell.bug.budget.horizon());
    let end = |value: f64| if value.is_finite() { short(value) } else { format!("over {horizon}") };
    if low.is_finite() { format!("{} [{}, {}]", median(cell), end(low), end(high)) } else { median(cell) }
}

fn ends(interval: Interval) -> String {
    format!("{}, {}", short(interval.low), short(interval.high))
}

fn percents(interval: Interval) -> String {
    format!("{:.0}, {:.0} %", interval.low * 100.0, interval.high * 100.0)
}

#[expect(clippy::cast_sign_loss, reason = "counts are not negative")]
fn whole(value: f64) -> String {
    grouped(value.round() as u64)
}
