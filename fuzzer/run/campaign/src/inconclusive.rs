//! The warning about liveness phases without a verdict, and a schedule with which the user can look at one.

use crate::plan::Plan;
use misrule_files::failures::Saver;
use misrule_files::folder::{Folder, write};
use misrule_files::schedules;
use misrule_host::exit::Error;
use misrule_report::Style;
use misrule_report::terminal::grouped;
use misrule_search::{KeptExecution, Summary, open};
use misrule_world::{Expectation, Schedule, ScheduleFile, ServerCounts};

/// The file in the run directory.
const FILE: &str = "inconclusive.schedule";

/// Writes the first such execution to the run directory, and returns its path as it is shown.
fn save(saver: &Saver<'_>, execution: &KeptExecution) -> Result<String, Error> {
    let saver = saver.of(Some(execution.seed), execution.combination);
    let setup = saver.own_setup()?;
    let run = open(saver.target, &setup).map_err(|error| Error::Internal(error.to_string()))?;
    let file = ScheduleFile {
        header: schedules::header(saver.target, &setup, saver.seed, Expectation::None),
        schedule: Schedule { choices: execution.choices.clone(), tail: None },
        comments: Vec::new(),
        lines: Vec::new(),
    };
    write(&saver.folder.path.join(FILE), &schedules::print_file(&*run, &file, saver.spec))?;
    Ok(saver.folder.shown.join(FILE).display().to_string())
}

/// `None` if each phase had a verdict. Only servers have counts of the reasons.
pub(crate) fn warning(
    plan: &Plan<'_>,
    folder: &Folder,
    summary: &Summary,
    servers: Option<&ServerCounts>,
) -> Option<String> {
    let first = summary.first_inconclusive.as_ref()?;
    let doubts = servers.iter().flat_map(|counts| &counts.doubts);
    let mut reasons: Vec<_> = doubts.map(|(why, count)| format!("in {}, {why}", grouped(*count))).collect();
    if reasons.is_empty() {
        reasons.push("at their limit, the nodes may only have needed more time".to_owned());
    }
    let example = match save(&plan.saver(&[], folder, None, Style::Plain), first) {
        Ok(path) => format!("The first is {path}"),
        Err(error) => format!("None is saved: {error}"),
    };
    Some(format!(
        "{} of {} progress checks were inconclusive: {}. {example}",
        grouped(summary.recovery.inconclusive),
        grouped(summary.recovery.executions),
        reasons.join("; ")
    ))
}
