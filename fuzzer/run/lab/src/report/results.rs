//! The page of an experiment, filled from its rows.

use super::effort::Effort;
use super::figures::{CellFigures, Comparison, cells, comparisons};
use super::granularity::Granularities;
use super::rates::Rates;
use super::source::Source;
use super::verdict::{median, probability, short};
use crate::experiment::Experiment;
use crate::experiment::machine::Record;
use crate::experiment::row::{End, Row, overruns};
use crate::page::{Experiment as Page, MISSING, Table};
use crate::statistics::{Interval, survival};
use misrule_report::chart::{Chart, Curve, CurvePoint, Vertical};
use misrule_report::terminal::grouped;
use std::collections::{BTreeMap, BTreeSet};

/// All statistics of an experiment.
pub(crate) struct Results<'a> {
    pub(crate) source: &'a Source,
    /// The source's experiment, with the requested baseline.
    pub(crate) experiment: &'a Experiment,
    pub(crate) rows: &'a [Row],
    pub(crate) cells: &'a [CellFigures<'a>],
    pub(crate) comparisons: &'a [Comparison<'a>],
    pub(crate) rates: Rates<'a>,
    pub(crate) granularities: Option<Granularities<'a>>,
}

/// Computes the results with `against` as the baseline, and passes them to `then`. They cannot be returned,
/// because their parts borrow from each other.
pub(crate) fn with_results<T>(source: &Source, against: &str, then: impl FnOnce(&Results<'_>) -> T) -> T {
    let experiment = &Experiment { against: against.to_owned(), ..source.experiment.clone() };
    let rows = &source.rows;
    let cells = cells(experiment, rows);
    let comparisons = comparisons(experiment, &cells);
    let rates = Rates::of(experiment, &cells);
    // A CSV file has no goals or states.
    let granularities = Granularities::of(experiment, &cells, rows).filter(|_| !source.records.is_empty());
    then(&Results {
        source,
        experiment,
        rows,
        cells: &cells,
        comparisons: &comparisons,
        rates,
        granularities,
    })
}

impl Results<'_> {
    /// The page, which `command` writes.
    pub(crate) fn page(&self, command: &str) -> Page {
        let mut tables = vec![self.bug_table()];
        if !self.comparisons.is_empty() {
            tables.push(self.comparison_table());
        }
        tables.push(self.effort_table());
        let last = self.source.records.last();
        let mut commands = Vec::new();
        commands.extend(
            last.map(|last| {
                ("resumes it, or repeats it with another --out".to_owned(), last.command.clone())
            }),
        );
        commands.push(("writes this page".to_owned(), command.to_owned()));
        Page {
            question: self.experiment.question.clone(),
            advice: Vec::new(),
            notices: self.notices(),
            summary: vec![self.rates.table(), self.rates.difficulty_table()],
            verdicts: self.comparisons.iter().map(Comparison::verdict).collect(),
            survival: self.survival(),
            tables,
            coverage: super::coverage::charts(self.experiment, self.cells),
            environment: last.map_or_else(|| self.origin(), |last| self.environment(last)),
            commands,
        }
    }

    /// The arm that the file compares with, if `--against` names another.
    pub(crate) fn registered_against(&self) -> Option<&String> {
        Some(&self.source.experiment.against).filter(|arm| **arm != self.experiment.against)
    }

    /// Caveats about the results.
    pub(crate) fn notices(&self) -> Vec<String> {
        let mut notices = Vec::new();
        if let Some(first) = self.source.records.first().filter(|first| first.file_state != "committed")
            && self.granularities.is_none()
        {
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
        if self.source.records.is_empty() && !registrations.contains(self.source.registration.as_str()) {
            notices.push(
                "No row has the registration of the experiment file, which may have changed since they ran."
                    .to_owned(),
            );
        }
        if self.mixes_builds() {
            notices.push("Rows of several builds are mixed.".to_owned());
        }
        if self.source.records.iter().any(|record| !record.pinned) {
            notices.push("Campaigns were not bound to cores.".to_owned());
        }
        let lost = End::Lost.count(self.rows);
        let overran = overruns(self.rows);
        if lost + overran > 0 {
            notices.push(format!(
                "Of {} campaigns, {overran} overran and {lost} were lost. Each counts as a miss that \
                 cost its budget.",
                self.rows.len()
            ));
        }
        let missing: usize = self.cells.iter().map(|cell| cell.planned.saturating_sub(cell.rows.len())).sum();
        if missing > 0 && !self.experiment.fails_at_once(self.rows) {
            notices.push(format!("{missing} campaigns are missing: they have not been run."));
        }
        match &self.granularities {
            Some(granularities) => notices.extend(granularities.notices()),
            None => notices.extend(self.rates.notices()),
        }
        notices
    }

    /// Whether a bug has rows of several builds of one program. Arms with different programs are meant to
    /// differ.
    fn mixes_builds(&self) -> bool {
        let mut builds = BTreeMap::new();
        self.cells.iter().any(|cell| {
            let key = (&cell.cell.bug.name, cell.cell.program());
            cell.rows.iter().any(|row| *builds.entry(key).or_insert(&row.build) != &row.build)
        })
    }

    fn survival(&self) -> Vec<Chart> {
        let bugs = self.experiment.bugs.iter();
        let chart = |bug: &crate::experiment::Bug| {
            let of_bug =
                self.cells.iter().filter(|cell| cell.cell.bug.name == bug.name && !cell.times.is_empty());
            let curves: Vec<Curve> =
                of_bug.map(|cell| curve(cell, self.experiment.look(cell.cell.arm))).collect();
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
            caption: "Times are in the unit of the budget. The 95 % intervals are Wilson's for the share, \
                      and Brookmeyer and Crowley's for the median. The mean caps each time at the budget, \
                      and is shown with its standard error."
                .to_owned(),
            columns: heads.map(str::to_owned).to_vec(),
            rows: self.cells.iter().map(row).collect(),
            words: 4,
        }
    }

    fn comparison_table(&self) -> Table {
        let heads = ["bug", "arm", "campaigns", "median", "against", "p", "p corrected"];
        let row = |comparison: &Comparison<'_>| {
            let first = comparison.first;
            let second = comparison.second;
            let mut row = vec![first.cell.bug.name.clone(), first.cell.arm.name.clone()];
            if first.times.is_empty() || second.times.is_empty() {
                row.push(MISSING.to_owned());
                row.resize(heads.len(), String::new());
                return row;
            }
            let tested = comparison.corrected;
            row.extend([
                format!("{} and {}", first.times.len(), second.times.len()),
                median(first),
                median(second),
                tested.map_or_else(|| "too few".to_owned(), |_| probability(comparison.test.p)),
                tested.map_or_else(String::new, probability),
            ]);
            row
        };
        Table {
            title: "Comparisons".to_owned(),
            caption: format!(
                "Every arm against `{}`. p: log-rank test; corrected by Holm's method over all rows.",
                self.experiment.against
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
            "final coverage",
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
            // A CSV file does not say which lenses there were.
            let no_lens = if self.source.records.is_empty() { "-" } else { "none" };
            row.push(if any.lens.is_empty() { no_lens.to_owned() } else { any.lens.join(", ") });
            row.push(effort.steps.map_or_else(|| "-".to_owned(), whole));
            row.push(effort.executions.map_or_else(|| "-".to_owned(), whole));
            row.push(effort.cpu_seconds.map_or_else(|| "-".to_owned(), short));
            row.push(effort.steps_per_second.map_or_else(|| "-".to_owned(), whole));
            row.push(
                effort.returning.map_or_else(|| "-".to_owned(), |share| format!("{:.0} %", share * 100.0)),
            );
            let cells = effort.cells.iter().map(|(lens, count)| format!("{lens} {}", grouped(*count)));
            row.push(cells.collect::<Vec<_>>().join(", "));
            row.push(effort.others.map_or_else(|| "-".to_owned(), |count| count.to_string()));
            row
        };
        Table {
            title: "Effort and coverage".to_owned(),
            caption: "Medians until the bug was found: a dash where fewer than half of the campaigns \
                      found it. Returning: share of the steps that were spent on returning to states. \
                      Others: campaigns that met failures which are not the bug."
                .to_owned(),
            columns: heads.map(str::to_owned).to_vec(),
            rows: self.cells.iter().map(row).collect(),
            words: 3,
        }
    }

    /// The environment as far as the rows show it, for a source without records.
    fn origin(&self) -> Vec<(String, String)> {
        vec![
            ("registered".to_owned(), list(self.rows.iter().map(|row| row.registration.clone()).collect())),
            ("builds".to_owned(), list(self.rows.iter().map(|row| row.build.clone()).collect())),
        ]
    }

    fn environment(&self, last: &Record) -> Vec<(String, String)> {
        let registered =
            self.source.records.iter().map(|record| format!("{} at {}", record.registration, record.start));
        let registered: Vec<String> = registered.collect();
        let targets = self.rows.iter().map(|row| format!("{} {}", row.target, row.target_version)).collect();
        let contracts = self.rows.iter().map(|row| row.contract.clone()).collect();
        let builds = self.rows.iter().map(|row| row.build.clone()).collect();
        let loads: Vec<f64> = self.rows.iter().filter_map(|row| row.load).collect();
        let highest = loads.iter().copied().fold(0.0, f64::max);
        let mean = loads.iter().sum::<f64>() / f64::from(loads.len().max(1) as u32);
        let commit = last.file_commit.as_deref().unwrap_or("no commit");
        let first_state = self.source.records.first().map_or("", |first| first.file_state.as_str());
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
            ("load", format!("mean {mean:.1}, highest {highest:.1}, when campaigns began")),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .to_vec()
    }
}

fn list(values: BTreeSet<String>) -> String {
    values.into_iter().collect::<Vec<_>>().join(", ")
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

fn percents(interval: Interval) -> String {
    format!("{:.0}, {:.0} %", interval.low * 100.0, interval.high * 100.0)
}

#[expect(clippy::cast_sign_loss, reason = "counts are not negative")]
fn whole(value: f64) -> String {
    grouped(value.round() as u64)
}
