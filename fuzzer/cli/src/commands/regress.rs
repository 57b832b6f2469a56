//! `regress`: replays the corpus and says what no longer behaves as recorded.

use super::{SpecFlags, write_json};
use crate::clock::{Stopwatch, today};
use crate::exit::{Error, FOUND, INPUT, INTERRUPTED, OK, UNWRITTEN};
use crate::server_tests::tests_of;
use crate::session::Session;
use crate::{interrupt, numbers};
use clap::Args;
use misrule_campaign::bugs::{Closing, bugs_of, close_guarded};
use misrule_campaign::corpus::regress::{
    Outcome, Repairing, Replaces, Tested, junit, repair_all, replay_all, schedules_below,
};
use misrule_campaign::{Account, Limits};
use misrule_files::bugs::{BugFile, State};
use misrule_files::listing::misnamed_below;
use misrule_host::files::Report;
use misrule_host::project;
use misrule_report::junit::MARK;
use misrule_report::terminal::clean;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

/// Replays the corpus and shows each schedule that no longer behaves as its header records
///
/// A schedule fails or passes as recorded, or: it passes now (a fixed bug), fails otherwise, or has drifted
/// (its choices no longer fit the program). Exit codes are those of `replay`: 0 if all behave as recorded, 1
/// for a new failure, 3 if one passes now, has drifted or diverged, and 65 if a file cannot be read; the
/// others are replayed all the same.
///
/// A server is tested as misrule.toml describes it now. Its schedules end with a liveness phase, and have
/// drifted if their requests are no longer served. If one does not fail, its neighbors run too.
///
/// If a directory has a file named OPTIONAL, its schedules are skipped by a build that lacks their target.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule regress\n  misrule regress corpus/kv --junit target/junit.xml\n  \
                  misrule regress --fixed late-accept-sync\n  \
                  misrule regress --repair\n  misrule regress --repair --update   # then review the \
                  changes with git diff"
)]
pub(super) struct Arguments {
    /// Directory with schedules, at any depth; or one schedule [default: corpus, here or beside misrule.toml]
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,
    /// Also write the results to FILE, as JUnit XML for CI systems
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    #[command(flatten)]
    workers: Limits,
    /// For each schedule that no longer fits, search for a similar one with the same result on this build,
    /// and show the difference
    #[arg(long, conflicts_with = "spec")]
    repair: bool,
    /// Search at most TIME for each repair
    #[arg(long, requires = "repair", default_value = "30s", value_parser = numbers::some_time)]
    time: Duration,
    /// Run N variants of a server's schedule, with other seeds, waits and roles of nodes [default: 6 for each
    /// node, at most 18]
    #[arg(long, value_name = "N", value_parser = numbers::amount::<u32>)]
    neighbors: Option<u32>,
    /// Record that schedules pass now: their bugs are fixed, and they become guards. Also writes repairs
    #[arg(long, conflicts_with = "spec")]
    update: bool,
    /// Close the bug NAME after its fix: its schedules become guards, and what still fails becomes another
    /// bug
    ///
    /// Only that bug's schedules run, each with its neighbors. The exit code is 1 if anything still fails.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["spec", "repair", "update"])]
    fixed: Option<String>,
    #[command(flatten)]
    spec: SpecFlags,
    /// Print one JSON object
    ///
    /// `results` has an object for each schedule. Its `outcome` is `fails-as-recorded`, `passes-as-recorded`,
    /// `passes-now`, `updated`, `repairable`, `repaired`, `fails-otherwise`, `drifted`, `diverged` (another
    /// trace hash), `unknown`, `unreadable`, `unwritten` or `skipped`. `diff` is the repair, as a unified
    /// diff. For a server, `campaign` is its name in misrule.toml, or null if the recorded commands ran;
    /// `neighbors` counts the variants that ran; and `saved` is a schedule of the execution that failed.
    /// `bugs` has a sentence on each bug that was closed, or that `--fixed` could not close.
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let junit_file =
        arguments.junit.as_deref().map(|file| Report::marked(session, file, MARK)).transpose()?;
    let folder = arguments.folder.clone().unwrap_or_else(|| project::directory(session, "corpus"));
    let (mut files, mut bugs) = list(session, folder)?;
    let fixed = arguments.fixed.as_deref().map(|name| take_bug(&mut bugs, name)).transpose()?;
    if let Some(bug) = &fixed {
        files = bug.schedule_paths().collect();
    }
    let replaces = match (&fixed, arguments.repair) {
        (Some(_), _) => Replaces::All,
        (None, true) => Replaces::Guards,
        (None, false) => Replaces::Nothing,
    };
    let files = tests_of(session, &files, arguments.neighbors, replaces)?;
    let spec = arguments.spec.read(session)?;
    let watch = Stopwatch::start();
    let limits = arguments.workers;
    // A worker makes the guard of a server, since it has just run the neighbors.
    let update = arguments.update || (fixed.is_some() && files.iter().any(|test| test.server.is_some()));
    let mut tested = replay_all(session, &files, limits, update && !arguments.repair, spec.as_ref())?;
    if arguments.repair && tested.len() == files.len() {
        repair_all(session, &files, &mut tested, limits, Repairing { time: arguments.time, update })?;
    }
    let (told, is_gone) = match fixed {
        _ if tested.len() < files.len() => (Vec::new(), true),
        Some(bug) => match close(session, bug, &bugs, &mut tested, limits) {
            Err(error) if interrupt::requested() => {
                return session.warn(&error.to_string()).map(|()| INTERRUPTED);
            }
            closed => closed?,
        },
        None if update => (close_all_guarded(session, &mut bugs)?, true),
        None => (Vec::new(), true),
    };
    let seconds = watch.elapsed().as_secs_f64();
    if arguments.json {
        write_json(session, &as_json(&tested, &told, seconds))?;
    } else {
        for tested in tested.iter().filter(|tested| !tested.text.is_empty()) {
            writeln!(session.out, "{}", clean(&without_log(tested)))?;
            for line in tested.diff.iter().flat_map(|diff| diff.lines()) {
                writeln!(session.out, "{}", clean(line))?;
            }
        }
        told.iter().try_for_each(|text| writeln!(session.out, "{}", clean(text)))?;
        write!(session.out, "schedules={}", tested.len())?;
        for (word, count) in counts(&tested) {
            write!(session.out, " {}={count}", word.replace('-', "_"))?;
        }
        writeln!(session.out, " seconds={seconds:.1}")?;
    }
    print_errors(session, &tested)?;
    if let Some(file) = junit_file {
        file.write(&junit(&tested, &session.name))?;
    }
    if tested.len() == files.len() && arguments.repair && interrupt::requested() {
        session.warn("interrupted: not all repairs were tried")?;
        return Ok(INTERRUPTED);
    }
    if tested.len() < files.len() {
        session.warn(&format!("interrupted: {} of {} schedules were replayed", tested.len(), files.len()))?;
        return Ok(INTERRUPTED);
    }
    exit_code(session, &tested, is_gone)
}

/// `is_gone` is false if something remains of a bug that was to be closed.
fn exit_code(session: &mut Session<'_>, tested: &[Tested], is_gone: bool) -> Result<u8, Error> {
    let replayed = tested.iter().filter(|it| it.outcome != Outcome::Skipped);
    let codes: Vec<u8> = replayed.map(|it| it.outcome.word_and_code().1).collect();
    if codes.is_empty() {
        session.warn("inconclusive: this build has skipped every schedule")?;
    }
    let error = [UNWRITTEN, INPUT].into_iter().find(|error| codes.contains(error));
    Ok(match error.unwrap_or_else(|| Account::of_replays(&codes).verdict().word_and_code().1) {
        OK if !is_gone => FOUND,
        code => code,
    })
}

/// The schedules below a directory, and their bugs. Warns of what will not be replayed.
fn list(session: &mut Session<'_>, folder: PathBuf) -> Result<(Vec<PathBuf>, Vec<BugFile>), Error> {
    let folders = [folder];
    for file in misnamed_below(session, &folders)? {
        session.warn(&format!(
            "{} is not replayed, because its name does not end in .schedule",
            file.display()
        ))?;
    }
    let files = schedules_below(session, &folders)?;
    let bugs = bugs_of(session, &files)?;
    for bug in &bugs {
        if bug.schedule_paths().all(|path| session.at(&path).exists()) {
            continue;
        }
        let advice = "restore it, or take it out of `schedules`";
        writeln!(session.err, "note: {} lists a schedule that does not exist; {advice}", bug.path.display())?;
    }
    Ok((files, bugs))
}

/// Takes the bug that `--fixed` names out of the list.
fn take_bug(bugs: &mut Vec<BugFile>, name: &str) -> Result<BugFile, Error> {
    let named: Vec<usize> = (0..bugs.len()).filter(|at| bugs[*at].name == name).collect();
    match named[..] {
        [at] if bugs[at].schedules.is_empty() => {
            Err(Error::Input(format!("{}: it lists no schedule", bugs[at].path.display())))
        }
        [at] => Ok(bugs.remove(at)),
        [] if bugs.is_empty() => Err(Error::Usage(format!(
            "unknown bug `{name}`; there is none yet, and `keep FILE` makes one of a schedule in the corpus"
        ))),
        [] => Err(Error::unknown("bug", name, bugs.iter().map(|bug| &*bug.name))),
        _ => Err(Error::Usage(format!("several targets have a bug `{name}`; give its directory too"))),
    }
}

/// Closes a bug. Returns what to say, and whether nothing of it remains.
fn close(
    session: &Session<'_>,
    bug: BugFile,
    others: &[BugFile],
    tested: &mut [Tested],
    limits: Limits,
) -> Result<(Vec<String>, bool), Error> {
    let is_beside = |other: &&BugFile| other.state == State::Open && other.path.parent() == bug.path.parent();
    let others = others.iter().filter(is_beside).cloned().collect();
    let (text, is_gone) = Closing { session, bug, others, today: &today(), limits }.close(tested)?;
    Ok((vec![text], is_gone))
}

/// Closes each bug whose last failing schedule has become a guard, and returns what to say.
fn close_all_guarded(session: &Session<'_>, bugs: &mut [BugFile]) -> Result<Vec<String>, Error> {
    let mut told = Vec::new();
    for bug in bugs {
        told.extend(close_guarded(session, bug)?.then(|| format!("{}: fixed", bug.name)));
    }
    Ok(told)
}

/// Prints each error once. A server that cannot start gives the same one for each of its schedules, with
/// other times in its log.
fn print_errors(session: &mut Session<'_>, tested: &[Tested]) -> Result<(), Error> {
    let mut shown = BTreeSet::new();
    for Tested { file, error, ran, .. } in tested {
        let Some(error) = error else { continue };
        let Some((headline, _)) = error.split_once('\n') else {
            if shown.insert((None, error.as_str())) {
                writeln!(session.err, "error: {error}")?;
            }
            continue;
        };
        // Without a campaign, each schedule has its own server.
        if shown.insert((Some(ran.campaign.as_ref().unwrap_or(file)), headline)) {
            writeln!(session.err, "error: {}: {error}", clean(file))?;
        }
    }
    Ok(())
}

/// The message of a test, without the log that its error quotes. Standard error gets the whole error.
fn without_log(tested: &Tested) -> String {
    match tested.error.as_deref().and_then(|error| error.split_once('\n')) {
        Some((_, log)) => tested.text.replace(&format!("\n{log}"), " (see below)"),
        None => tested.text.clone(),
    }
}

/// How many schedules had each outcome.
fn counts(tested: &[Tested]) -> BTreeMap<&'static str, u64> {
    let mut counts = BTreeMap::new();
    for tested in tested {
        *counts.entry(tested.outcome.word_and_code().0).or_default() += 1;
    }
    counts
}

fn as_json(tested: &[Tested], bugs: &[String], seconds: f64) -> Value {
    let results = tested.iter().map(|tested| {
        let Tested { file, outcome, text, seconds, diff, ran, .. } = tested;
        json!({
            "file": file,
            "outcome": outcome.word_and_code().0,
            "text": text,
            "seconds": seconds,
            "diff": diff,
            "campaign": ran.campaign,
            "neighbors": ran.neighbors,
            "saved": ran.saved,
        })
    });
    json!({
        "schedules": tested.len(),
        "outcomes": counts(tested),
        "bugs": bugs,
        "seconds": seconds,
        "results": results.collect::<Vec<_>>(),
    })
}
