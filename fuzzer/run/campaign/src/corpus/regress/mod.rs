//! Regression runs: replays schedules and compares each with its header. If a schedule kills its worker, the
//! others still run.

mod junit;
mod schedule;

pub use junit::junit;
pub use schedule::{Known, Outcome, Ran, Repairing, Replaces, ServerTest, Tested, scenario_in};
pub(crate) use schedule::{drop_states, make_guard};

use super::job::Job;
use crate::options::Limits;
use misrule_files::bugs;
use misrule_files::listing::any_below;
use misrule_files::schedules;
use misrule_files::spec::Spec;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// A schedule to test.
pub struct Test {
    /// Its path as given.
    pub file: PathBuf,
    /// How to test it, if it is of a server. Otherwise it is only replayed.
    pub server: Option<ServerTest>,
}

/// What a worker does with one schedule.
#[derive(Serialize, Deserialize)]
pub(crate) enum RegressJob {
    /// Replay a file and compare it with its header; with `update`, record that it passes now. `spec`
    /// replaces its own.
    Replay { file: OsString, update: bool, spec: Option<Spec>, server: Option<ServerTest> },
    /// Repair a file whose replay gave `tested`.
    Repair { file: OsString, tested: Tested, how: Repairing, server: Option<ServerTest> },
}

impl RegressJob {
    pub(crate) fn run(self, session: &Session<'_>, alive: &mut dyn FnMut()) -> Result<Tested, Error> {
        match self {
            Self::Replay { file, update, spec, server } => {
                schedule::test(session, Path::new(&file), update, spec.as_ref(), server.as_ref(), alive)
            }
            Self::Repair { file, tested, how, server } => {
                how.repair(session, Path::new(&file), &tested, server.as_ref(), alive)
            }
        }
    }
}

/// Replays all files and returns what they showed, in their order; fewer after Ctrl-C. With `update`, a
/// schedule that passes now records that. `spec` replaces the specification of each.
pub fn replay_all(
    session: &Session<'_>,
    tests: &[Test],
    limits: Limits,
    update: bool,
    spec: Option<&Spec>,
) -> Result<Vec<Tested>, Error> {
    let starts_programs: Vec<bool> =
        tests.iter().map(|test| schedules::starts_programs(session, &test.file)).collect();
    let job = |at: usize| RegressJob::Replay {
        file: tests[at].file.clone().into(),
        update,
        spec: spec.cloned(),
        server: tests[at].server.clone(),
    };
    let mut tested = BTreeMap::new();
    RegressJob::run_all(session, limits, &starts_programs, &job, &mut |at, outcome, seconds| {
        let result = match outcome {
            Ok(result) => result,
            Err(death) if starts_programs[at] && death.was_silent => {
                schedule::too_slow(&tests[at].file, seconds)
            }
            Err(death) => schedule::died(session, &tests[at].file, &death.violation, seconds),
        };
        tested.insert(at, result);
        Ok(())
    })?;
    Ok(tested.into_values().collect())
}

/// Repairs those of the replayed files that need it. Ctrl-C leaves the others as they were tested.
pub fn repair_all(
    session: &Session<'_>,
    tests: &[Test],
    tested: &mut [Tested],
    limits: Limits,
    how: Repairing,
) -> Result<(), Error> {
    let is_open =
        |it: &Tested| it.error.is_none() && !matches!(it.outcome, Outcome::Skipped | Outcome::Unknown);
    let open: Vec<(usize, Tested)> =
        tested.iter().cloned().enumerate().filter(|(_, it)| is_open(it)).collect();
    let starts_programs: Vec<bool> =
        open.iter().map(|(at, _)| schedules::starts_programs(session, &tests[*at].file)).collect();
    let job = |at: usize| RegressJob::Repair {
        file: tests[open[at].0].file.clone().into(),
        server: tests[open[at].0].server.clone(),
        tested: open[at].1.clone(),
        how,
    };
    RegressJob::run_all(session, limits, &starts_programs, &job, &mut |at, outcome, _| {
        let tested = &mut tested[open[at].0];
        match outcome {
            Ok(repaired) => *tested = repaired,
            // The replay has already reported that the schedule fails.
            Err(_) if matches!(tested.outcome, Outcome::Fails | Outcome::FailsOtherwise) => {}
            Err(death) => {
                *tested = tested.unrepaired(&format!("in a schedule nearby, {}", death.violation.message));
            }
        }
        Ok(())
    })
}

/// All schedules in these directories, at any depth, in the order of names. It is an error if there is none.
/// A schedule that a bug lists counts even if it is missing, so that its test fails.
pub fn schedules_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let mut found = any_below(session, folders)?;
    found.extend(bugs::missing_below(session, folders)?);
    found.sort();
    found.dedup();
    if found.is_empty() {
        let folders: Vec<String> = folders.iter().map(|folder| folder.display().to_string()).collect();
        let text = format!(
            "no schedule below {}; the command `keep` puts failures into corpus/TARGET",
            folders.join(", ")
        );
        return Err(Error::Input(text));
    }
    Ok(found)
}
