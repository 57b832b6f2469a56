//! The warning about liveness phases without a verdict, and a schedule with which the user can look at one.

use crate::plan::Plan;
use misrule_files::failures::Saver;
use misrule_files::folder::{Folder, INCONCLUSIVE, write};
use misrule_host::exit::Error;
use misrule_report::Style;
use misrule_report::terminal::grouped;
use misrule_search::{KeptExecution, Summary};
use misrule_world::{Expectation, ServerCounts};

/// `None` if each phase had a verdict. Only servers have counts of the reasons.
pub(crate) fn warning(summary: &Summary, servers: Option<&ServerCounts>) -> Option<String> {
    let all = Some(summary.recovery.inconclusive).filter(|count| *count > 0)?;
    let reasons = servers.map_or_else(
        || "at their limit, the nodes may only have needed more time".to_owned(),
        |counts| reasons(counts, all),
    );
    let phases = grouped(summary.recovery.executions);
    Some(format!("{} of {phases} liveness phases were inconclusive: {reasons}", grouped(all)))
}

fn reasons(counts: &ServerCounts, all: u64) -> String {
    let known = counts.doubts.iter().map(|(why, count)| (why.as_str(), *count));
    // The engine ends these phases, and the servers' checker does not learn of it.
    let rest = all.saturating_sub(counts.doubts.values().sum());
    let reasons = known.chain((rest > 0).then_some(("a disk or a link reached misrule's limit", rest)));
    reasons.map(|(why, count)| format!("in {}, {why}", grouped(count))).collect::<Vec<_>>().join("; ")
}

/// The warning at the end of a campaign. For servers, this also saves the first such execution.
pub(crate) fn conclude(
    plan: &Plan<'_>,
    folder: &Folder,
    summary: &Summary,
    servers: Option<&ServerCounts>,
) -> Option<String> {
    let warning = warning(summary, servers)?;
    let first = summary.first_inconclusive.as_ref().filter(|_| servers.is_some());
    Some(match first.map(|first| save(&plan.saver(&[], folder, None, Style::Plain), first)) {
        Some(Ok(())) => format!("{warning}. The first is {}", folder.shown.join(INCONCLUSIVE).display()),
        Some(Err(error)) => format!("{warning}. None is saved: {error}"),
        None => warning,
    })
}

/// Saves an execution that has ended in an error, and adds its path to the error's text.
pub(crate) fn with_schedule(error: &str, saver: &Saver<'_>, execution: &KeptExecution) -> String {
    match save(saver, execution) {
        Ok(()) => format!("{error}\nThe execution is {}", saver.folder.shown.join(INCONCLUSIVE).display()),
        Err(why) => format!("{error}\nThe execution is not saved: {why}"),
    }
}

fn save(saver: &Saver<'_>, execution: &KeptExecution) -> Result<(), Error> {
    let saver = saver.of(Some(execution.seed), execution.combination);
    let origin = saver.own_origin(Expectation::None)?;
    let text = origin.text(&*origin.open()?, &execution.choices);
    write(&saver.folder.path.join(INCONCLUSIVE), &text)
}
