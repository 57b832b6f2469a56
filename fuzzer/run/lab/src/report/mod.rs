//! `report`: the results of an experiment, as an HTML report.

mod coverage;
mod csv;
mod effort;
mod figures;
mod overall;
mod results;
mod verdict;

use crate::experiment::folder::{ENVIRONMENT, ExperimentFolder};
use crate::page::{VerdictKind, experiment_page};
use crate::report::results::{Results, with_results};
use clap::Args;
use misrule_host::exit::{Error, OK};
use misrule_host::files::write;
use misrule_host::session::{Session, word, write_json};
use misrule_report::terminal::clean;
use serde_json::json;
use std::path::PathBuf;

/// Writes an experiment's report.html, cells.csv and comparisons.csv
///
/// The report is one self-contained HTML file. For each comparison it gives a verdict, or the number of campaigns that a
/// verdict would need. For the report of a single campaign, see `plot`.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule report runs/experiment/strategies\n  misrule report runs/experiment/strategies --against rounds"
)]
pub struct Arguments {
    /// The experiment's directory
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Compare with this arm instead of the registered one; the report says so
    #[arg(long, value_name = "ARM")]
    against: Option<String>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

/// Reports on an experiment. Returns the exit code.
///
/// # Errors
/// Bad arguments or files, or output that cannot be written.
pub fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let folder = ExperimentFolder { path: session.at(&arguments.folder), shown: arguments.folder.clone() };
    let records = folder.records()?;
    let Some(last) = records.last() else {
        let place = folder.shown.join(ENVIRONMENT);
        return Err(Error::Input(format!("{}:1: empty: this experiment has not run yet", place.display())));
    };
    let mut last = last.clone();
    if let Some(against) = &arguments.against {
        let arms: Vec<&str> = last.experiment.arms.iter().map(|arm| arm.name.as_str()).collect();
        if !arms.contains(&against.as_str()) {
            return Err(Error::Usage(format!(
                "--against: no arm `{against}`; there are: {}",
                arms.join(", ")
            )));
        }
        last.experiment.against.clone_from(against);
    }
    let rows = folder.rows()?;
    with_results(&records, &last, &rows, |results| {
        let (cells, comparisons) = write_files(results, &folder, session)?;
        let path = folder.shown.join("report.html").display().to_string();
        if arguments.json {
            let overall: Vec<csv::Named> = results.overall.iter().map(overall::Overall::named).collect();
            let object = json!({
                "command": "report",
                "question": last.experiment.question,
                "registration": last.registration,
                "against": last.experiment.against,
                "against_is_registered": results.registered_against().is_none(),
                "cells": csv::objects(&cells),
                "comparisons": csv::objects(&comparisons),
                "overall": csv::objects(&overall),
                "page": path,
            });
            write_json(session, &object)?;
        } else {
            in_words(results, session, &path)?;
        }
        Ok(OK)
    })
}

/// Writes the report of an experiment that has just ended.
pub(crate) fn write_all(folder: &ExperimentFolder, session: &Session<'_>) -> Result<(), Error> {
    let records = folder.records()?;
    let rows = folder.rows()?;
    let Some(last) = records.last() else { return Ok(()) };
    with_results(&records, last, &rows, |results| write_files(results, folder, session).map(drop))
}

/// Returns the rows of the two CSV files.
fn write_files(
    results: &Results<'_>,
    folder: &ExperimentFolder,
    session: &Session<'_>,
) -> Result<(Vec<csv::Named>, Vec<csv::Named>), Error> {
    let cells: Vec<csv::Named> = results.cells.iter().map(csv::cell).collect();
    let comparisons: Vec<csv::Named> = results.comparisons.iter().map(csv::comparison).collect();
    write(&folder.path.join("cells.csv"), &csv::csv(&cells))?;
    write(&folder.path.join("comparisons.csv"), &csv::csv(&comparisons))?;
    let page = experiment_page(&results.page(&session.name, &folder.shown.display().to_string()));
    write(&folder.path.join("report.html"), &page)?;
    Ok((cells, comparisons))
}

fn in_words(results: &Results<'_>, session: &mut Session<'_>, path: &str) -> Result<(), Error> {
    writeln!(session.out, "{}\n", clean(&results.last.experiment.question))?;
    if let Some(arm) = results.registered_against() {
        writeln!(session.out, "The registered comparison is against `{}`.\n", clean(arm))?;
    }
    for verdict in results.comparisons.iter().map(line) {
        writeln!(session.out, "{verdict}")?;
    }
    for overall in &results.overall {
        writeln!(session.out, "{:<18}  {}", "all bugs", clean(&overall.sentence()))?;
    }
    let count = |kind: VerdictKind| results.comparisons.iter().filter(|c| c.kind() == kind).count();
    writeln!(
        session.out,
        "\ncomparisons={} sooner={} later={} unknown={} missing={} campaigns={} page={}",
        results.comparisons.len(),
        count(VerdictKind::Sooner),
        count(VerdictKind::Later),
        count(VerdictKind::Unknown),
        count(VerdictKind::Missing),
        results.rows.len(),
        word(path)
    )?;
    Ok(())
}

/// A verdict as one line.
fn line(comparison: &crate::report::figures::Comparison<'_>) -> String {
    let verdict = comparison.verdict();
    format!("{:<18}  {}: {}", verdict.kind.words(), clean(&verdict.about), clean(&verdict.text))
}

#[cfg(test)]
mod tests {
    use super::{csv, experiment_page, with_results};
    use crate::experiment::file::File;
    use crate::experiment::machine::Record;
    use crate::experiment::row::tests::row;
    use crate::experiment::row::{End, Row};
    use misrule_world::Rng;

    const ASKED: &str = "question = \"?\"\nseed = 1\ncampaigns = 12\nbudget = \"20s\"\n\
        [[bug]]\ntarget = \"t\"\n[[arm]]\nguidance = [\"random\", \"frontier\"]\n";

    /// A directory's files, a line each: what was asked, and a row for each campaign.
    fn folder() -> Vec<String> {
        let asked = File::read("x.toml", ASKED.to_owned()).unwrap_or_else(|error| panic!("{error}"));
        let record = serde_json::json!({
            "start": "s", "command": "c", "file": "x.toml", "file_state": "committed", "file_commit": null,
            "registration": "r", "build": "b", "workers": 1, "pinned": true, "cores": 1, "machine": "m",
            "kernel": "k", "load": 0.5, "experiment": asked.experiment,
        });
        let row = |at: u32| {
            let (arm, end) =
                (["random", "frontier"][at as usize % 2], [End::Found, End::Censored][at as usize / 20]);
            let seconds = f64::from(at + 1);
            let coverage = vec![(1, 30, 0.1, 2), (9, 300, 0.9, 5)];
            Row { seconds, coverage, lens: vec!["pairs@impl".to_owned()], ..row("t", arm, at / 2 + 1, end) }
        };
        let rows = (0..24).map(|at| serde_json::to_string(&row(at)).unwrap());
        std::iter::once(record.to_string()).chain(rows).collect()
    }

    fn told(lines: &[String]) -> bool {
        let Ok(record) = serde_json::from_str::<Record>(&lines[0]) else { return false };
        let rows: Result<Vec<Row>, _> = lines[1..].iter().map(|line| serde_json::from_str(line)).collect();
        let Ok(rows) = rows else { return false };
        let records = [record];
        with_results(&records, &records[0], &rows, |results| {
            let cells: Vec<csv::Named> = results.cells.iter().map(csv::cell).collect();
            !csv::csv(&cells).is_empty() && !experiment_page(&results.page("misrule", "r")).is_empty()
        })
    }

    #[test]
    fn a_damaged_folder_is_told_or_refused() {
        let lines = folder();
        assert!(told(&lines));
        let mut rng = Rng::new(1);
        let mut accepted = 0;
        for _ in 0..1_000 {
            let mut lines = lines.clone();
            let line = if rng.chance(1, 4) { 0 } else { rng.below(lines.len() as u32) as usize };
            let digits: Vec<usize> =
                lines[line].match_indices(|c: char| c.is_ascii_digit()).map(|(at, _)| at).collect();
            let at = digits[rng.below(digits.len() as u32) as usize];
            let numbers = ["0", "4294967295", "18446744073709551615", "-1", "1e308", "0.0", "null"];
            lines[line].replace_range(at..=at, numbers[rng.below(numbers.len() as u32) as usize]);
            accepted += u32::from(told(&lines));
        }
        assert!(accepted > 100, "{accepted}");
    }
}
