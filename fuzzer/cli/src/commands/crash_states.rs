//! `crash-states`: recovers from every state that a crash may leave.

use super::flags::{BUDGET, OUTPUT, SEARCH, TARGET};
use super::{word, write_json};
use crate::clock::Stopwatch;
use crate::exit::{Error, FOUND, INTERRUPTED, OK, UNKNOWN};
use crate::failures::{Draws, Saver};
use crate::folder::Folder;
use crate::minimizing::examine;
use crate::schedules::{self, Loaded};
use crate::session::Session;
use crate::{interrupt, numbers, shown};
use clap::Args;
use misrule_engine::{CrashCounts, CrashOptions, CrashReport, crash_states};
use misrule_files::spec::evaluated;
use misrule_host::files::quoted;
use misrule_report::terminal::{self, grouped};
use misrule_world::text::choice_line;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::Duration;

/// The time between two progress lines.
const LINE_EVERY: Duration = Duration::from_secs(5);

/// Crashes a short workload at every disk operation, and restarts from every disk state that the crash can
/// leave
///
/// The workload is a schedule that passes. After each restart the rest of it runs and the target's checkers
/// look for failures. A server's workload always ends with a liveness phase, which reads the data back. Exits
/// with 0 if every state recovered, 1 if a checker failed, 2 if there were too many states to try all, a
/// liveness phase was inconclusive, or some choices of the workload did not fit.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule crash-states kv --schedule put-put.schedule --contract posix-min\n  \
                  misrule crash-states kv --schedule put-put.schedule --set bug=no-dir-sync --json\n  \
                  misrule crash-states mine --schedule w.schedule --crashes 2   # again in each recovery"
)]
pub(super) struct Arguments {
    /// The target, or a campaign of misrule.toml, whose settings override the schedule's
    /// [default: the schedule's]
    #[arg(help_heading = TARGET)]
    target: Option<String>,
    /// The workload: a schedule that passes
    #[arg(long, value_name = "FILE", help_heading = SEARCH)]
    schedule: PathBuf,
    /// Network and disk guarantees; overrides the schedule's
    #[arg(long, value_name = "WORDS", help_heading = TARGET)]
    contract: Option<String>,
    /// Setting of the target; overrides the schedule's; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting, help_heading = TARGET)]
    set: Vec<(String, String)>,
    /// Consecutive crashes; with 2, each restart also crashes at every disk operation
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=3))]
    #[arg(help_heading = SEARCH)]
    crashes: u32,
    /// Try at most N disk states per crash
    #[arg(long, value_name = "N", value_parser = numbers::steps, default_value = "4096")]
    #[arg(help_heading = BUDGET)]
    sets_max: u32,
    /// Stop after N executions
    #[arg(long, value_name = "N", value_parser = numbers::some_count, default_value = "10M")]
    #[arg(help_heading = BUDGET)]
    executions: u64,
    /// New directory for the results [default: runs/TARGET/UTC-ID, removed if nothing failed]
    #[arg(long, value_name = "DIR", help_heading = OUTPUT)]
    out: Option<PathBuf>,
    /// Print one JSON object
    ///
    /// `points` counts crash points, `sets` the permitted sets of units, `states` the distinct disk images
    /// summed over points, and `images` those overall. `inconclusive` counts the states whose liveness phase
    /// had no verdict.
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
    /// Show no progress
    #[arg(long, help_heading = OUTPUT)]
    quiet: bool,
}

/// Reads the workload, and opens its target as the flags say.
fn load<'a>(arguments: &Arguments, session: &mut Session<'a>) -> Result<Loaded<'a>, Error> {
    let target = arguments.target.as_ref().map(|name| session.target(name)).transpose()?;
    let mut loaded = match schedules::load(session, &arguments.schedule, target) {
        Err(Error::Input(_)) if !arguments.set.is_empty() => {
            schedules::load_completed(session, &arguments.schedule, target, &arguments.set)?
        }
        loaded => loaded?,
    };
    let mut recorded = loaded.file.header.settings.clone();
    recorded.retain(|(name, _)| arguments.set.iter().all(|(given, _)| given != name));
    misrule_files::commands::announce_of(session, loaded.target, &recorded, loaded.path.as_ref())?;
    if arguments.contract.is_some() || !arguments.set.is_empty() {
        let reset =
            loaded.setup.contract.reset_by(arguments.contract.as_deref().unwrap_or_default()).join(",");
        if !reset.is_empty() {
            session.warn(&format!(
                "the disk in --contract resets the schedule's {reset}; add `,{reset}` to keep it"
            ))?;
        }
        loaded.reopen(&arguments.set, arguments.contract.as_deref())?;
    }
    // A server's checkers see only replies, so without the final reads they would miss every lost write.
    if loaded.target.is_of_servers() {
        let recover = loaded.missing_recovery();
        loaded.file.schedule.choices.extend(recover);
    }
    Ok(loaded)
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let mut loaded = load(arguments, session)?;
    // The states of a workload whose steps are skipped say nothing about the one that was meant.
    let replay = loaded.replay(false, &mut |_, _| {}).replay;
    if let Some(drift) = loaded.first_drift(&replay).filter(|_| replay.violation.is_none()) {
        session
            .warn(&format!("{drift}; the other choices are tested, so the result is at best inconclusive"))?;
    }
    if session.program.is_some() {
        interrupt::install();
    }
    let options = CrashOptions {
        sets_max: arguments.sets_max as usize,
        crashes: arguments.crashes,
        executions_max: arguments.executions,
    };
    // Created first, so that an unwritable directory is noticed before the work.
    let folder = Folder::create(session, loaded.target.name, arguments.out.as_deref())?;
    let explored = match explore(arguments, session, &mut loaded, options) {
        Ok(explored) => explored,
        Err(error) => {
            folder.kept_if(false);
            return Err(error);
        }
    };
    let failures = save(session, arguments.quiet, &mut loaded, &folder, &explored)?;
    let folder = folder.kept_if(!failures.is_empty());
    let (verdict, code) = if interrupt::requested() {
        ("interrupted", INTERRUPTED)
    } else if !failures.is_empty() {
        ("fail", FOUND)
    } else if explored.counts.complete && explored.counts.inconclusive == 0 && replay.drift.is_empty() {
        ("pass", OK)
    } else {
        ("unknown", UNKNOWN)
    };
    if failures.is_empty() {
        unchecked(&loaded, &explored.counts).map_or(Ok(()), |text| session.warn(&text))?;
    }
    let CrashCounts { points, sets, states, images, failing, complete, .. } = explored.counts;
    if arguments.json {
        let object = json!({
            "command": "crash-states",
            "target": loaded.target.name,
            "schedule": loaded.path,
            "contract": loaded.setup.contract.to_string(),
            "settings": loaded.setup.settings.iter().collect::<Value>(),
            "crashes": arguments.crashes,
            "points": points,
            "sets": sets,
            "states": states,
            "images": images,
            "failing": failing,
            "inconclusive": explored.counts.inconclusive,
            "executions": explored.counts.executions,
            "complete": complete,
            "failures": failures,
            "findings": failures,
            "run": folder.map(|folder| folder.shown.display().to_string()),
            "verdict": verdict,
        });
        return write_json(session, &object).map(|()| code);
    }
    writeln!(session.out, "contract    {}", loaded.setup.contract)?;
    write_states(session, &explored.counts, &failures)?;
    writeln!(
        session.out,
        "\ntarget={} schedule={} verdict={verdict} points={points} sets={sets} states={states} \
         images={images} failing={failing} complete={complete}",
        loaded.target.name,
        word(&loaded.path)
    )?;
    Ok(code)
}

/// A warning if the liveness phases after the crashes were missing or had no verdict.
fn unchecked(loaded: &Loaded<'_>, counts: &CrashCounts) -> Option<String> {
    if counts.inconclusive > 0 {
        let states = terminal::counted(counts.inconclusive, "state");
        return Some(format!("the liveness phase was inconclusive for {states}"));
    }
    let line = choice_line(loaded.run.vocabulary(), loaded.missing_recovery()?);
    Some(format!(
        "only the rest of the workload ran after each restart; to check that the nodes serve again, end it \
         with `{line}`"
    ))
}

/// The first line of a saved failure's message. A node's log may follow it, which `replay` prints.
pub(super) fn headline(failure: &Value) -> String {
    let text = |field: &str| failure[field].as_str().unwrap_or_default();
    terminal::clean(shown::split(text("checker"), text("message")).0)
}

fn explore(
    arguments: &Arguments,
    session: &mut Session<'_>,
    loaded: &mut Loaded<'_>,
    options: CrashOptions,
) -> Result<CrashReport, Error> {
    let seed = loaded.file.header.seed;
    let stopwatch = Stopwatch::start();
    let mut next = LINE_EVERY;
    let quiet = arguments.quiet;
    let mut write_error = None;
    let workload = &loaded.file.schedule.choices;
    let result = crash_states(&mut *loaded.run, seed, workload, options, &mut |counts| {
        if !quiet && stopwatch.elapsed() >= next {
            next = stopwatch.elapsed() + LINE_EVERY;
            write_error = writeln!(session.err, "{}", progress(counts)).err();
        }
        write_error.is_none() && !interrupt::requested()
    });
    if let Some(error) = write_error {
        return Err(error.into());
    }
    result.map_err(|violation| {
        Error::Input(format!(
            "{}: the workload fails without any injected crash ({}: {}); a workload must pass",
            loaded.path, violation.property, violation.message
        ))
    })
}

fn progress(counts: &CrashCounts) -> String {
    format!(
        "{} crash points, {} states, {} failing",
        grouped(counts.points),
        grouped(counts.states),
        grouped(counts.failing)
    )
}

/// Minimizes the failures, and writes a directory for each.
fn save(
    session: &mut Session<'_>,
    quiet: bool,
    loaded: &mut Loaded<'_>,
    folder: &Folder,
    explored: &CrashReport,
) -> Result<Vec<Value>, Error> {
    let seed = loaded.file.header.seed;
    let program = session.name.clone();
    let saver = Saver {
        target: &loaded.attached,
        spec: loaded.spec.as_ref(),
        setup: &loaded.setup,
        seed,
        drawn: Draws::None,
        corpus: &[],
        folder,
        program: Some(&program),
        style: session.style,
    };
    explored.broken.iter().try_for_each(|broken| evaluated(saver.spec, &broken.violation))?;
    let mut failures = Vec::new();
    for (at, broken) in explored.broken.iter().enumerate() {
        let run = &mut *loaded.run;
        let mut saved = examine(&saver, session, quiet, run, at + 1, &broken.violation, &broken.choices)?;
        saved.finish(folder, broken.states)?;
        failures.push(saved.record.json());
    }
    Ok(failures)
}

fn write_states(session: &mut Session<'_>, counts: &CrashCounts, failures: &[Value]) -> Result<(), Error> {
    writeln!(session.out, "points      {} crash points", grouped(counts.points))?;
    writeln!(
        session.out,
        "states      {} recovered from, of {} permitted sets of units; {} different images{}",
        grouped(counts.states),
        grouped(counts.sets),
        grouped(counts.images),
        if counts.complete { "" } else { "; some permitted states were not tried" }
    )?;
    for failure in failures {
        let text = |field: &str| terminal::clean(failure[field].as_str().unwrap_or_default());
        writeln!(session.out, "\nFAILED      {}: {}", text("property"), headline(failure))?;
        writeln!(session.out, "states      {}", failure["count"])?;
        writeln!(session.out, "replay      {} replay {}", session.name, quoted(&text("path")))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_summary_leaves_out_the_log() {
        let failure = serde_json::json!({ "checker": "server", "message": "n1 ended: two\none\ntwo" });
        assert_eq!(super::headline(&failure), "n1 ended: two");
    }
}
