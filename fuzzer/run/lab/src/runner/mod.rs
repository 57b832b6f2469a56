//! The command `experiment`: compares search strategies over many campaigns.
//!
//! `probe` resolves each cell by asking the program that will run it. `pool` runs campaigns as child
//! processes, and `child` is one of them, which may take several `attempts`, and which `measuring` may
//! follow. `summary` prints the result. `design` writes the experiment file for a target, and
//! `budget_check` warns of a budget that is too small. `output` reads what a child has written.

mod attempts;
mod budget_check;
mod child;
mod design;
mod measuring;
mod output;
mod pool;
mod probe;
mod summary;

use crate::experiment::Cell;
use crate::experiment::directory::ExperimentDirectory;
use crate::experiment::file::{File, TIERS};
use crate::experiment::machine::{self, Record};
use crate::experiment::row::{End, Row};
use crate::experiment::{migrate, named, spec};
use clap::Args;
use design::{Design, Designed};
use misrule_host::clock::Stopwatch;
use misrule_host::exit::{Error, INTERRUPTED, OK, UNKNOWN};
use misrule_host::files::{self, quoted};
use misrule_host::interrupt;
use misrule_host::numbers;
use misrule_host::session::Session;
use misrule_host::session::write_json;
use pool::Pool;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;
use summary::{Summary, counts, shown_time};

/// The time between two progress lines: on a terminal, where the line is rewritten, and elsewhere.
const REWRITE_EVERY: Duration = Duration::from_millis(500);
const LINE_EVERY: Duration = Duration::from_secs(30);

/// Compares the granularities of a target, or runs the campaigns of an experiment file
///
/// For a target, the default search, unguided search and each lens get the same CPU time. They are scored by
/// failures, by their time to the project's scenarios and open bugs, by goals, and by the rare coverage of
/// the other lenses. The result is an arm that beat the default, or the advice to keep the default, with exit
/// code 2 if misrule cannot tell the arms apart. The plan is saved as an experiment file, whose keys
/// `measure`, `scenarios` and `open-bugs` ask for these scores.
///
/// If the budget is too small, a warning says so before the first campaign, and names a larger one.
///
/// Each campaign runs in its own process, and appends one row to DIR/results.jsonl. The same command resumes
/// after Ctrl-C. You can add campaigns, bugs and arms to the file; any other change needs a new directory. At
/// the end it writes the files of `report`. Exits with 2 if campaigns died; delete their rows to retry.
///
/// An experiment file has a `question`, a `seed`, the number of `campaigns` for each bug and arm, a budget
/// for each campaign, and tables `[[bug]]` and `[[arm]]`. The budget is `cpu-budget` in CPU time, `budget` in
/// wall time, or `executions`. `against` names the baseline, which is the first arm by default.
///
/// Bugs and arms take a `name`, and `contract`, `faults`, `conformance`, `liveness`, `vary`, `snapshots`,
/// `spec`, `spec-config` and `spec-only` as in `fuzz`; the arm wins. `program` names another binary, and is
/// skipped if missing. Paths are relative to the file.
///
/// An arm takes `strategy`, `lens` and `view`. Lists of these or of `contract` make one arm per combination.
///
/// A bug takes `target`, `set`, its own budget, the target's `version`, and `env`, a table of environment
/// variables. Its `target` may be a campaign of misrule.toml, which supplies `set`, `contract` and `faults`.
/// `project` names the directory of another misrule.toml, and `path` lists directories that come first in
/// PATH, such as that of a server's release.
///
/// Any failure counts as a find, unless the bug's `until` names properties, checkers or IDs. With `message`,
/// a regular expression, the failure's message must match too. After one that does not, the campaign starts
/// again with another seed, and the cost of all its attempts counts.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule experiment two-phase-commit\n  \
                  misrule experiment raft --set nodes=5 --lens pairs,detailed --time 10m\n  \
                  misrule experiment benches/experiments/strategies.toml --dry-run\n  \
                  misrule experiment benches/experiments/strategies.toml --out runs/strategies")]
pub struct Arguments {
    /// A target, a campaign of misrule.toml, or an experiment file; optional if only one target is registered
    #[arg(value_name = "TARGET_OR_FILE")]
    file: Option<PathBuf>,
    /// Directory for the results; created if missing [default: runs/experiment/NAME]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Only bugs of this tier
    #[arg(long, hide = true, value_name = "TIER", value_parser = TIERS)]
    tier: Option<String>,
    /// Campaigns to run in parallel, at most one per core [default: one per core]
    #[arg(long, value_name = "N", value_parser = numbers::amount::<usize>)]
    workers: Option<usize>,
    /// Print the bugs and arms, the campaigns and their maximum CPU time, and run nothing
    #[arg(long)]
    dry_run: bool,
    /// Print one JSON object
    ///
    /// `budget_warnings` says why the budget is too small. For a target, `granularity` has the
    /// `verdict`, the `recommended` and the `default` arm, the `next` command, the scores of the `arms`, all
    /// `tests`, and in `failures` a command for each property that failed first in some campaign.
    ///
    /// In a row of results.jsonl, `registration` is the hash of the plan, which covers specifications but
    /// only the names of programs and fault files. `end` is `found`, `censored` (out of budget) or `lost`
    /// (died). A censored campaign `overran` if it did not stop in time, or found the bug too late. `reason`
    /// says why. `seconds`, `cpu_seconds`, `executions` and `steps` count until the bug or the end.
    /// `cpu_seconds` includes startup, and under a `cpu-budget`, `seconds` are CPU seconds too.
    /// `steps_execution` is the failure's length, and `others` counts other failures. `cells` and `coverage`
    /// are the coverage at the end and over time, and `steps_returning` the steps spent returning to states.
    /// `core`, `load`, `start` and `command` say where and when it ran, and how to repeat it, with your
    /// program in place of `misrule`. environment.jsonl records the machine and the plan's git state.
    #[arg(long)]
    json: bool,
    /// Show no progress
    #[arg(long)]
    quiet: bool,
    #[command(flatten)]
    design: Design,
}

/// Runs or continues an experiment. Returns the exit code.
///
/// # Errors
/// Bad arguments or files, or output that cannot be written.
pub fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let Designed { path: shown, shares } =
        arguments.design.file(arguments.file.as_deref(), arguments.out.as_deref(), session)?;
    let path = session.at(&shown);
    let name = shown.display().to_string();
    let mut file = File::read(&name, files::read_text(session, &shown)?)?;
    spec::read(session, &mut file.experiment, shown.parent().unwrap_or(Path::new("")))?;
    named::resolve(session, &mut file.experiment, &shown)?;
    let registered = file.experiment.clone();
    migrate::values(session, &mut file.experiment);
    let folder = folder(arguments, &shown, session)?;
    let base = path.parent().unwrap_or(Path::new("")).to_owned();
    let cells = cells(arguments, &file, &base, session)?;
    let own = session.program.clone();
    let own = own.ok_or_else(|| Error::Internal("an experiment needs a program to run".to_owned()))?;
    let workers = workers(arguments)?;
    if session.program.is_some() {
        interrupt::install();
    }
    let scratch = Scratch::new()?;
    let resolved = probe::resolve(&file, &cells, &own, &base, &scratch.0)?;
    probe::warn(session, &resolved)?;
    let record = Record::now(
        &registered,
        &path,
        command(arguments, &shown, session),
        workers.len(),
        workers[0].is_some(),
    );
    if !arguments.dry_run && session.at(&folder.shown).is_dir() {
        crate::report::Files::check(session, &folder.shown, true)?;
    }
    let taken = if arguments.dry_run { None } else { Some(folder.take()?) };
    let before = folder.rows()?;
    folder.check(&name, &registered, &before)?;
    let budget_warnings = budget_check::warnings(session, &file.experiment, &resolved, shares, &scratch.0);
    let mut summary = Summary {
        arguments,
        file: &file,
        cells: &resolved,
        record: &record,
        folder: &folder,
        rows: before,
        budget_warnings,
    };
    summary.warn(session)?;
    let mut verdict = "planned";
    if !arguments.dry_run {
        folder.add_record(&record)?;
        verdict =
            if execute(&mut summary, session, &workers, &scratch.0)? { "complete" } else { "interrupted" };
    }
    let code = conclude(&summary, session, verdict);
    drop(taken);
    code
}

/// Writes the report of a complete experiment, and prints the result. Returns the exit code.
fn conclude(summary: &Summary<'_>, session: &mut Session<'_>, verdict: &str) -> Result<u8, Error> {
    let advice =
        if verdict == "complete" { crate::report::write_all(summary.folder, session)? } else { None };
    if summary.arguments.json {
        let mut object = summary.as_json(verdict);
        if let Some(advice) = &advice {
            object["granularity"] = advice.json.clone();
        }
        write_json(session, &object)?;
    } else if let Some(advice) = &advice {
        write!(session.out, "{}", advice.text)?;
    } else {
        summary.write(session, verdict)?;
    }
    let lost = summary.rows.iter().any(|row| row.end == End::Lost);
    Ok(match verdict {
        "interrupted" => INTERRUPTED,
        "complete" if lost => UNKNOWN,
        _ => advice.map_or(OK, |advice| advice.code),
    })
}

/// A directory for the output of child processes, removed at the end.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Result<Self, Error> {
        // Processes in two containers may have the same id, so the name may be taken.
        loop {
            let path = files::part(&std::env::temp_dir().join("misrule-experiment"));
            match fs::create_dir(&path) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                made => return Ok(made.map(|()| Self(path))?),
            }
        }
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn folder(arguments: &Arguments, file: &Path, session: &Session<'_>) -> Result<ExperimentDirectory, Error> {
    let shown = match (&arguments.out, file.file_stem()) {
        (Some(out), _) => out.clone(),
        (None, Some(stem)) => Path::new("runs").join("experiment").join(stem),
        (None, None) => return Err(Error::Usage(format!("{} is not a file", file.display()))),
    };
    Ok(ExperimentDirectory { path: session.at(&shown), shown })
}

/// The selected cells. A cell whose programs are not there is left out, and reports show it as missing.
fn cells<'a>(
    arguments: &Arguments,
    file: &'a File,
    base: &Path,
    session: &mut Session<'_>,
) -> Result<Vec<Cell<'a>>, Error> {
    let mut cells = file.experiment.cells();
    if let Some(tier) = &arguments.tier {
        cells.retain(|cell| cell.bug.tier.as_ref() == Some(tier));
    }
    if cells.is_empty() {
        return Err(Error::Usage("no bug of the file has that tier".to_owned()));
    }
    let absent = |cell: &Cell<'a>| {
        // Without a directory of `path`, a campaign would quietly test whichever release is installed.
        let directories = cell.bug.path.iter().map(|path| ("directory", path));
        let mut needed = cell.program().map(|path| ("program", path)).into_iter().chain(directories);
        needed.find(|(_, path)| !base.join(path).exists())
    };
    let mut missing: Vec<_> = cells.iter().filter_map(absent).collect();
    missing.sort();
    missing.dedup();
    for (kind, path) in missing {
        session.warn(&format!("there is no {kind} {path}: the campaigns that need it are left out"))?;
    }
    cells.retain(|cell| absent(cell).is_none());
    if cells.is_empty() {
        return Err(Error::Usage("none of the experiment's programs exists".to_owned()));
    }
    Ok(cells)
}

/// The core of each worker.
fn workers(arguments: &Arguments) -> Result<Vec<Option<usize>>, Error> {
    let cores = machine::cores();
    let count = arguments.workers.unwrap_or(cores.len());
    if count == 0 || count > cores.len() {
        return Err(Error::Usage(format!(
            "--workers {count}: from 1 to {}, the number of cores",
            cores.len()
        )));
    }
    let pin = machine::can_pin();
    Ok(cores.into_iter().take(count).map(|core| pin.then_some(core)).collect())
}

/// The command that resumes the experiment.
fn command(arguments: &Arguments, file: &Path, session: &Session<'_>) -> String {
    let mut words = vec![file.display().to_string()];
    let options = [
        ("--out", arguments.out.as_ref().map(|out| out.display().to_string())),
        ("--tier", arguments.tier.clone()),
        ("--workers", arguments.workers.map(|workers| workers.to_string())),
    ];
    for (option, value) in options {
        words.extend(value.into_iter().flat_map(|value| [option.to_owned(), value]));
    }
    let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    format!("{} experiment {}", session.name, words.join(" "))
}

/// Runs the campaigns that have no row yet. Returns whether all of them ran.
fn execute(
    summary: &mut Summary<'_>,
    session: &mut Session<'_>,
    cores: &[Option<usize>],
    scratch: &Path,
) -> Result<bool, Error> {
    let experiment = &summary.file.experiment;
    if experiment.fails_at_once(&summary.rows) {
        return Ok(true);
    }
    let planned = pool::plan(summary.cells, experiment.seed, experiment.campaigns, &summary.rows);
    let total = planned.len();
    let pool = Pool { cores, scratch, folder: summary.folder, registration: &summary.record.registration };
    let quiet = summary.arguments.quiet;
    let workers = cores.len() as u32;
    let every = if session.rewrite { REWRITE_EVERY } else { LINE_EVERY };
    let stopwatch = Stopwatch::start();
    let mut next = every;
    let rows = &mut summary.rows;
    let before = rows.len();
    let complete = pool.run(planned, &mut |row, left| {
        rows.extend(row.cloned());
        if experiment.fails_at_once(rows) {
            left.clear();
        }
        if quiet || stopwatch.elapsed() < next {
            return Ok(());
        }
        next = stopwatch.elapsed() + every;
        let ended = &rows[before..];
        let line = if experiment.measures() {
            progress_bar(ended, total, stopwatch.elapsed())
        } else {
            let time: Duration = left.iter().filter_map(|planned| planned.cell.cell.bug.budget.time()).sum();
            let counts = counts(|end| end.count(ended));
            format!(
                "{} of {total} campaigns: {counts}; at most {} to go",
                ended.len(),
                shown_time(time / workers)
            )
        };
        if session.rewrite {
            session.err.rewrite(&line)?;
        } else {
            writeln!(session.err, "{line}")?;
        }
        Ok(session.err.flush()?)
    })?;
    if session.rewrite && !quiet {
        session.err.rewrite("")?;
    }
    Ok(complete)
}

/// The progress of an experiment that measures. That has no budget, so the pace so far gives the time left.
fn progress_bar(ended: &[Row], total: usize, elapsed: Duration) -> String {
    const WIDTH: usize = 24;
    let done = ended.len();
    let bar = "#".repeat(done * WIDTH / total);
    let left = elapsed.checked_div(done as u32).map(|each| each * (total - done) as u32);
    let left = left.map_or_else(String::new, |left| format!("; about {} to go", shown_time(left)));
    format!("[{bar:.<WIDTH$}] {done} of {total} campaigns, {} failed{left}", End::Found.count(ended))
}
