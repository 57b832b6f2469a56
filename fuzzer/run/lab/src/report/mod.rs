//! `report`: the results of an experiment, as text, JSON, CSV files and a page.

mod coverage;
mod csv;
mod effort;
mod figures;
mod granularity;
mod least;
mod rates;
mod results;
mod rows;
mod source;
mod verdict;

pub(crate) use least::campaigns_min;

use crate::experiment::directory::ExperimentDirectory;
use crate::experiment::row::{End, overruns};
use crate::page::{Table, VerdictKind, experiment_page};
use crate::report::results::{Results, with_results};
use clap::Args;
use granularity::Commands;
use misrule_campaign::CAMPAIGN;
use misrule_host::exit::{Error, OK};
use misrule_host::files::{Report, quoted};
use misrule_host::session::{Session, word, write_json};
use misrule_report::terminal::{clean, table};
use serde_json::{Value, json};
use source::Source;
use std::path::{Path, PathBuf};

/// Compares the arms of an experiment, and writes report.html and CSV files
///
/// An arm's rate is its finds per CPU second, or per step, as a multiple of the baseline's, with a 95 %
/// interval over bugs. There is one for all bugs, for the hard ones, for the easy ones, and for each target.
/// A bug is hard if all arms together spend more than a tenth of its budget per find. A campaign that overran
/// or was lost is a miss that cost its budget.
///
/// For each bug, a log-rank test says whether an arm finds it sooner or later than the baseline.
///
/// report.html is self-contained. rates.csv, cells.csv and comparisons.csv have its figures. rows.csv has one
/// line per campaign: commit a copy of it, and report on that later. For the report of a single campaign, see
/// `plot`.
#[derive(Debug, Default, Args)]
#[command(after_help = "Examples:\n  misrule report runs/experiment/strategies\n  \
                  misrule report runs/experiment/strategies --against rounds\n  \
                  misrule report benches/experiments/results/strategies.csv")]
pub struct Arguments {
    /// The experiment's directory, or a copy of its rows.csv
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// The experiment file of NAME.csv [default: NAME.toml beside it, or one directory above]
    #[arg(long, value_name = "FILE")]
    experiment: Option<PathBuf>,
    /// Directory for the report; created if missing [default: PATH, or runs/report/NAME for NAME.csv]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Compare with this arm instead of the registered one; the report says so
    #[arg(long, value_name = "ARM")]
    against: Option<String>,
    /// Print one JSON object
    ///
    /// `rates`, `cells` and `comparisons` have the rows of the CSV files with those names. A cell is one bug
    /// with one arm. A rate's `group` is `all`, `hard`, `easy` or `target`. `rate`, `rate_low` and
    /// `rate_high` are per CPU second, and `rate_bugs` counts the bugs behind them. The same names with
    /// `step_` in front are per step. A rate is null for the baseline, and if it is infinite or unknown.
    /// `bugs` says whether each bug is `hard`. `granularity` is as for `experiment`.
    #[arg(long)]
    json: bool,
}

/// Reports on an experiment. Returns the exit code.
///
/// # Errors
/// Bad arguments or files, or output that cannot be written.
pub fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let (source, usual_out) = read(arguments, session)?;
    let arms: Vec<&str> = source.experiment.arms.iter().map(|arm| arm.name.as_str()).collect();
    if let Some(against) = arguments.against.as_deref().filter(|against| !arms.contains(against)) {
        return Err(Error::Usage(format!("--against: no arm `{against}`; there are: {}", arms.join(", "))));
    }
    let against = arguments.against.as_ref().unwrap_or(&source.experiment.against);
    let out = arguments.out.as_ref().unwrap_or(&usual_out);
    let files = Files::check(session, out, !source.records.is_empty())?;
    let commands = Commands::of(session);
    with_results(&source, against, |results| {
        files.write(results, &command(arguments, session), &commands)?;
        let page = out.join("report.html").display().to_string();
        let advice = Advice::of(results, &commands, &page);
        if arguments.json {
            let mut object = as_json(results, &page);
            if let Some(advice) = advice {
                object["granularity"] = advice.json;
            }
            write_json(session, &object)?;
        } else if let Some(advice) = advice {
            write!(session.out, "{}", advice.text)?;
        } else {
            in_words(results, session, &page)?;
        }
        Ok(OK)
    })
}

/// Returns the rows, and the directory for their report unless `--out` names one.
fn read(arguments: &Arguments, session: &mut Session<'_>) -> Result<(Source, PathBuf), Error> {
    let shown = &arguments.path;
    let path = session.at(shown);
    let is_csv = !path.is_dir() && (path.exists() || shown.extension().is_some_and(|end| end == "csv"));
    if is_csv {
        let out = Path::new("runs/report").join(shown.file_stem().unwrap_or_default());
        return Ok((Source::of_csv(session, shown, arguments.experiment.as_deref())?, out));
    }
    if arguments.experiment.is_some() {
        return Err(Error::Usage(
            "--experiment is for a CSV file; a directory records its experiment".to_owned(),
        ));
    }
    if path.join(CAMPAIGN).exists() {
        let run = quoted(&shown.display().to_string());
        return Err(Error::Input(format!(
            "{run} holds one campaign, and `report` compares those of an experiment; use `{} plot {run}`",
            session.name
        )));
    }
    Ok((Source::of_directory(&ExperimentDirectory { path, shown: shown.clone() })?, shown.clone()))
}

/// The command that writes the same page.
fn command(arguments: &Arguments, session: &Session<'_>) -> String {
    let shown = |path: &PathBuf| quoted(&path.display().to_string());
    let mut words = vec![format!("{} report {}", session.name, shown(&arguments.path))];
    words.extend(arguments.experiment.iter().map(|file| format!("--experiment {}", shown(file))));
    words.extend(arguments.out.iter().map(|out| format!("--out {}", shown(out))));
    words.extend(arguments.against.iter().map(|arm| format!("--against {}", quoted(arm))));
    words.join(" ")
}

/// The result of an experiment with `measure`, which both `experiment` and `report` print.
pub(crate) struct Advice {
    pub(crate) text: String,
    pub(crate) json: Value,
    /// The exit code of `experiment`.
    pub(crate) code: u8,
}

impl Advice {
    fn of(results: &Results<'_>, commands: &Commands, page: &str) -> Option<Self> {
        let granularities = results.granularities.as_ref()?;
        let head = [vec![results.experiment.question.clone()], results.notices()].concat();
        let text = format!(
            "{}\n\n{}\nverdict={} campaigns={} plan={} page={}\n",
            head.join("\n\n"),
            granularities.in_words(commands),
            granularities.word(),
            results.rows.len(),
            word(&results.source.records.last()?.file),
            word(page)
        );
        Some(Self { text, json: granularities.as_json(commands), code: granularities.code() })
    }
}

/// Writes the report of an experiment that has just ended.
pub(crate) fn write_all(
    folder: &ExperimentDirectory,
    session: &Session<'_>,
) -> Result<Option<Advice>, Error> {
    let source = Source::of_directory(folder)?;
    let command = command(&Arguments { path: folder.shown.clone(), ..Arguments::default() }, session);
    let commands = Commands::of(session);
    with_results(&source, &source.experiment.against, |results| {
        Files::check(session, &folder.shown, true)?.write(results, &command, &commands)?;
        Ok(Advice::of(results, &commands, &folder.shown.join("report.html").display().to_string()))
    })
}

/// The figures that are both a CSV file and a field of the JSON object.
fn named_figures(results: &Results<'_>) -> [(&'static str, Vec<csv::Named>); 3] {
    [
        ("cells", results.cells.iter().map(csv::cell).collect()),
        ("comparisons", results.comparisons.iter().map(csv::comparison).collect()),
        ("rates", results.rates.named()),
    ]
}

/// The files of a report. `--out` may name a directory that has other files with these names.
pub(crate) struct Files {
    /// In the order of [`named_figures`].
    figures: [Report; 3],
    rows: Option<Report>,
    page: Report,
}

impl Files {
    /// Rows that came from a CSV file need no copy, which might overwrite that file.
    pub(crate) fn check(session: &Session<'_>, out: &Path, copies_rows: bool) -> Result<Self, Error> {
        let file = |name: &str, mark: &str| Report::marked(session, &out.join(name), mark);
        // The pages of some releases have no mark.
        let is_of_experiment = session.at(&out.join(crate::experiment::directory::ENVIRONMENT)).exists();
        Ok(Self {
            figures: [
                file("cells.csv", "bug,arm,tier,")?,
                file("comparisons.csv", "bug,arm,against,")?,
                file("rates.csv", "group,target,arm,")?,
            ],
            rows: copies_rows.then(|| file("rows.csv", "registration,bug,arm,")).transpose()?,
            page: file(
                "report.html",
                if is_of_experiment { "" } else { r#"<link rel="icon" href="data:,">"# },
            )?,
        })
    }

    fn write(&self, results: &Results<'_>, command: &str, commands: &Commands) -> Result<(), Error> {
        if let Some(file) = &self.rows {
            file.write(&rows::write(results.rows))?;
        }
        for (file, (_, figures)) in self.figures.iter().zip(named_figures(results)) {
            file.write(&csv::csv(&figures))?;
        }
        let mut page = results.page(command);
        if let Some(granularities) = &results.granularities {
            page = granularities.page(page, commands);
        }
        self.page.write(&experiment_page(&page))
    }
}

fn as_json(results: &Results<'_>, page: &str) -> Value {
    let mut object = json!({
        "command": "report",
        "question": results.experiment.question,
        "registration": results.source.registration,
        "against": results.experiment.against,
        "against_is_registered": results.registered_against().is_none(),
        "bugs": csv::objects(&results.rates.named_bugs()),
        "overran": overruns(results.rows),
        "lost": End::Lost.count(results.rows),
        "notices": results.notices(),
        "page": page,
    });
    for (name, figures) in named_figures(results) {
        object[name] = csv::objects(&figures);
    }
    object
}

fn in_words(results: &Results<'_>, session: &mut Session<'_>, path: &str) -> Result<(), Error> {
    writeln!(session.out, "{}\n", clean(&results.experiment.question))?;
    for verdict in results.comparisons.iter().map(line) {
        writeln!(session.out, "{verdict}")?;
    }
    write_table(results.rates.difficulty_table(), session)?;
    write_table(results.rates.subgroup_table(), session)?;
    for notice in results.notices() {
        writeln!(session.out, "\n{}", clean(&notice))?;
    }
    // The details can fill several screens, so the result comes last, where a terminal still shows it.
    writeln!(session.out, "\nResult over all bugs")?;
    write_table(results.rates.overall_table(), session)?;
    let count = |kind: VerdictKind| results.comparisons.iter().filter(|c| c.kind() == kind).count();
    writeln!(
        session.out,
        "\ncomparisons={} sooner={} later={} unknown={} missing={} campaigns={} page={} overran={} lost={}",
        results.comparisons.len(),
        count(VerdictKind::Sooner),
        count(VerdictKind::Later),
        count(VerdictKind::Unknown),
        count(VerdictKind::Missing),
        results.rows.len(),
        word(path),
        overruns(results.rows),
        End::Lost.count(results.rows)
    )?;
    Ok(())
}

fn write_table(shown: Table, session: &mut Session<'_>) -> Result<(), Error> {
    let mut lines = vec![shown.columns];
    lines.extend(shown.rows.iter().map(|row| row.iter().map(|text| clean(text)).collect()));
    Ok(write!(session.out, "\n{}\n\n{}", shown.caption, table(&lines, shown.words))?)
}

/// A verdict as one line.
fn line(comparison: &crate::report::figures::Comparison<'_>) -> String {
    let verdict = comparison.verdict();
    format!("{:<18}  {}: {}", verdict.kind.words(), clean(&verdict.about), clean(&verdict.text))
}

#[cfg(test)]
mod tests {
    use super::{Source, csv, experiment_page, with_results};
    use crate::experiment::file::File;
    use crate::experiment::machine::Record;
    use crate::experiment::row::tests::row;
    use crate::experiment::row::{End, Row};
    use misrule_world::Rng;

    const ASKED: &str = "question = \"?\"\nseed = 1\ncampaigns = 12\nbudget = \"20s\"\n\
        [[bug]]\ntarget = \"t\"\n[[arm]]\nstrategy = [\"random\", \"frontier\"]\n";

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

    fn is_reported(lines: &[String]) -> bool {
        let Ok(record) = serde_json::from_str::<Record>(&lines[0]) else { return false };
        let rows: Result<Vec<Row>, _> = lines[1..].iter().map(|line| serde_json::from_str(line)).collect();
        let Ok(rows) = rows else { return false };
        let experiment = record.experiment.clone();
        let source = Source { experiment, registration: "r".to_owned(), records: vec![record], rows };
        with_results(&source, "random", |results| {
            let cells: Vec<csv::Named> = results.cells.iter().map(csv::cell).collect();
            !csv::csv(&cells).is_empty() && !experiment_page(&results.page("misrule report r")).is_empty()
        })
    }

    #[test]
    fn a_damaged_folder_is_reported_or_refused() {
        let lines = folder();
        assert!(is_reported(&lines));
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
            accepted += u32::from(is_reported(&lines));
        }
        assert!(accepted > 100, "{accepted}");
    }
}
