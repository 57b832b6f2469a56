//! Resolves each cell before the experiment starts, by running a campaign of one execution with the cell's
//! program. An error of that program is reported with its position in the experiment file.

use super::measuring;
use super::output::last_line;
use crate::experiment::file::File;
use crate::experiment::spec::Flags;
use crate::experiment::{Bug, Cell};
use misrule_host::exit::{Error, UNWRITTEN, USAGE};
use misrule_host::project::pass_scripts;
use misrule_host::session::Session;
use misrule_search::until;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

/// The run directory of a probe.
const RUN: &str = "probe";

/// A cell as its program understands it.
pub(crate) struct Resolved<'a> {
    pub(crate) cell: Cell<'a>,
    pub(crate) program: PathBuf,
    /// The cell's command line.
    pub(crate) words: Vec<String>,
    pub(crate) spec: Flags,
    pub(crate) target_version: String,
    pub(crate) build: String,
    pub(crate) contract: String,
    pub(crate) lens: Vec<String>,
    /// The summary of its campaign of one execution.
    pub(crate) summary: Value,
    /// The warnings about names in `until`, which may be typos.
    pub(crate) warnings: Vec<String>,
}

/// Resolves all cells in `scratch`, a directory for what the probes write.
pub(crate) fn resolve<'a>(
    file: &'a File,
    cells: &[Cell<'a>],
    own: &Path,
    base: &Path,
    scratch: &Path,
) -> Result<Vec<Resolved<'a>>, Error> {
    cells.iter().map(|cell| one(file, *cell, own, base, scratch)).collect()
}

fn one<'a>(
    file: &'a File,
    cell: Cell<'a>,
    own: &Path,
    base: &Path,
    scratch: &Path,
) -> Result<Resolved<'a>, Error> {
    let bug = cell.bug;
    let arm = cell.arm;
    let program = match cell.program() {
        None => own.to_owned(),
        Some(other) => fs::canonicalize(base.join(other))
            .map_err(|error| file.error(&bug.at, &format!("bug `{}`: program {other}: {error}", bug.name)))?,
    };
    let out = scratch.join(RUN);
    let spec = Flags::of(cell, scratch)?;
    let ask = |words: &[String]| {
        let output =
            fuzz(&program, bug, &spec, words, scratch).args(["--executions", "1", "--quiet"]).output();
        output.map_err(|error| file.error(&bug.at, &format!("bug `{}`: {error}", bug.name)).caused_by(&error))
    };
    let mut words = cell.words();
    words.push("--no-explain".to_owned());
    let mut output = ask(&words)?;
    if is_crash(output.status) {
        output = ask(&with_worker(words.clone()))?;
    }
    let summary: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    if summary["target_version"].is_null() {
        let text = summary["error"].as_str().map_or_else(|| last_line(&output.stderr), str::to_owned);
        if output.status.code() == Some(UNWRITTEN.into()) {
            return Err(Error::Write(text));
        }
        let of_arm = ["strategy", "lens", "view"].iter().any(|word| text.contains(word));
        let at = if of_arm { &arm.at } else { &bug.at };
        return Err(file.error(at, &format!("bug `{}`, arm `{}`: {text}", bug.name, arm.name)));
    }
    check_measure(file, bug, &program, &out)?;
    let text = |field: &str| summary[field].as_str().unwrap_or_default().to_owned();
    let target_version = text("target_version");
    if let Some(wanted) = bug.version.as_ref().filter(|wanted| **wanted != target_version) {
        let text =
            format!("bug `{}`: `version` is {wanted}, and {} is {target_version}", bug.name, bug.target);
        return Err(file.error(&bug.at, &text));
    }
    let lens =
        summary["lens"].as_array().into_iter().flatten().filter_map(|lens| lens.as_str().map(str::to_owned));
    let lens = lens.collect();
    let build = text("build");
    let contract = text("contract");
    let warnings = until_warnings(&bug.name, &summary);
    Ok(Resolved { cell, program, words, spec, target_version, build, contract, lens, summary, warnings })
}

/// The command of a campaign without a budget, which runs in `scratch` and prints its summary.
fn fuzz(program: &Path, bug: &Bug, spec: &Flags, words: &[String], scratch: &Path) -> Command {
    let out = scratch.join(RUN);
    let _ = fs::remove_dir_all(&out);
    let mut probe = Command::new(program);
    pass_scripts(&mut probe, &bug.scripts);
    probe.args(words).args(&spec.run).envs(bug.variables());
    probe.args(["--seed", "1", "--json", "--out"]).arg(out);
    probe.current_dir(scratch).stdin(Stdio::null());
    probe
}

impl Resolved<'_> {
    /// The summary of a campaign with these flags for its budget. Null if it prints none.
    pub(super) fn pilot(&self, budget: &[&str], scratch: &Path) -> Value {
        let mut command = fuzz(&self.program, self.cell.bug, &self.spec, &self.words, scratch);
        let output = command.args(budget).arg("--quiet").output().ok();
        output.and_then(|output| serde_json::from_slice(&output.stdout).ok()).unwrap_or_default()
    }
}

/// Refuses lenses and scenarios that the program cannot measure. `run` is the directory of the probe.
fn check_measure(file: &File, bug: &Bug, program: &Path, run: &Path) -> Result<(), Error> {
    if bug.measure.is_empty() {
        return Ok(());
    }
    let mut probe = Command::new(program);
    pass_scripts(&mut probe, &bug.scripts);
    probe.args(measuring::words(bug, &run.to_string_lossy(), 0));
    let output = probe.envs(bug.variables()).stdin(Stdio::null()).output()?;
    if output.status.code() == Some(USAGE.into()) {
        let text = String::from_utf8_lossy(&output.stderr);
        let text = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
        return Err(file.error(&bug.at, &format!("`measure`: {text}")));
    }
    Ok(())
}

fn until_warnings(bug: &str, summary: &Value) -> Vec<String> {
    let problems = summary["problems"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let of_until = problems.filter(|text| text.starts_with(until::WARNING));
    of_until.map(|text| format!("bug `{bug}`: {text}")).collect()
}

/// Prints each warning of the cells once.
pub(crate) fn warn(session: &mut Session<'_>, cells: &[Resolved<'_>]) -> Result<(), Error> {
    let warnings: BTreeSet<&String> = cells.iter().flat_map(|cell| &cell.warnings).collect();
    warnings.into_iter().try_for_each(|text| session.warn(text))
}

/// Whether a signal has ended the process, as after an abort or a stack overflow. A kill comes from outside.
pub(super) fn is_crash(status: ExitStatus) -> bool {
    /// `SIGHUP`, `SIGINT`, `SIGKILL` and `SIGTERM`, whose numbers POSIX fixes.
    const KILLS: [i32; 4] = [1, 2, 9, 15];
    status.signal().is_some_and(|signal| !KILLS.contains(&signal))
}

/// Changes a command line of `fuzz` to run the target in a worker process.
pub(super) fn with_worker(mut words: Vec<String>) -> Vec<String> {
    let flag = words.iter().position(|word| word == "--workers").expect("a cell names its workers");
    "1".clone_into(&mut words[flag + 1]);
    words
}
