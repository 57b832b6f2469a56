//! `minimize`: makes a failing schedule small.

use super::{SpecFlags, word, write_json};
use crate::clock::Stopwatch;
use crate::exit::{DIVERGED, Error, INTERRUPTED, OK};
use crate::minimizing::Minimizing;
use crate::schedules::{self, Loaded};
use crate::session::Session;
use crate::{folder, interrupt, numbers, shown};
use clap::Args;
use misrule_campaign::workers::fatal;
use misrule_campaign::workers::watchdog::Watchdog;
use misrule_engine::{
    Attempts, Budget, Capture, Failure, Fingerprint, Opened, Replay, Shrunk, replay_recorded,
};
use misrule_files::commands;
use misrule_files::failures::{self, shrunk};
use misrule_host::deadline::{Deadline, EXPLAIN_FOR};
use misrule_report as report;
use misrule_world::{Choice, Header, Run, Schedule, Settings, Setup, Target, Violation};
use serde_json::{Value, json};
use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Minimizes a failing schedule: fewer and simpler choices and smaller settings that fail in the same way
///
/// Ctrl-C and `--time` end the search; the best schedule so far is kept. misrule then replays it a few times,
/// and with `--time` explains it for at most 3 s. Exits with 0 if the file was written, or if the schedule
/// does not fail and nothing was written.
///
/// A smaller quorum or timeout could fail for another reason, so a change of a setting must leave every step
/// as it is. There are three exceptions: fewer nodes, a return to the defaults, and values that the target
/// promises to survive. Those must keep the cause, and add no steps and no kind of fault.
///
/// It never changes `bug`, text, lists, or switches that only a checker notices. It changes no
/// setting for processes, under a specification, or for a failure that kills its process.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule minimize found.schedule\n  \
                  misrule minimize found.schedule --time 1m --out corpus/omnipaxos/trim.schedule")]
pub(super) struct Arguments {
    /// The schedule, or a failure's ID
    file: PathBuf,
    /// New file for the result [default: FILE with the ending `.minimized.schedule`; for a failure of a run,
    /// its own file]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Stop after TIME, e.g. 30s or 5m
    #[arg(long, value_parser = numbers::some_time)]
    time: Option<Duration>,
    #[command(flatten)]
    spec: SpecFlags,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
    /// Show no progress
    #[arg(long)]
    quiet: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let spec = arguments.spec.read(session)?;
    let mut loaded = schedules::load_with(session, &arguments.file, None, spec.as_ref())?;
    commands::announce(session, &loaded)?;
    let (out, is_in_place) = destination(arguments, session, Path::new(&loaded.path), spec.is_some())?;
    let save = saver(is_in_place);
    if loaded.ends_process() && session.program.is_some() {
        return ends_process(arguments, session, &mut loaded, &out, &save);
    }
    let checked = loaded.replay(!loaded.target.capabilities().replays_exactly, &mut |_, _| {}).evaluated()?;
    for note in &checked.notes {
        session.warn(note)?;
    }
    let target = loaded.target;
    let seed = loaded.file.header.seed;
    let file = loaded.path.clone();
    let Some(violation) = checked.replay.violation.clone() else {
        return no_violation(arguments, session, &file, checked.replay.steps());
    };
    if session.program.is_some() {
        interrupt::install();
    }
    loaded.file.header.expect = schedules::expects(&violation.property, Fingerprint::of(&violation));
    let comments = loaded.file.comments.iter().map(|comment| comment.text.as_str());
    let as_found = shrunk::as_found(target, &loaded.setup.settings, comments);
    // A failure's own schedule must agree with its report at all times.
    let interim = if is_in_place { out.with_file_name("shorter.schedule") } else { out.clone() };
    let _watchdog = watchdog(arguments, session, &interim, &file);
    let interim = session.at(&interim);
    let deadline = Deadline::if_slow(target, arguments.time.unwrap_or(Duration::MAX));
    // The minimizer gets its own world, because `keep` needs the vocabulary of the loaded one to print
    // schedules.
    let time_limited = deadline.wrap_target(&loaded.attached);
    let run = &mut *open(&time_limited, &loaded.setup)?;
    let opened = Opened { target: &time_limited, setup: &loaded.setup, run, drawn: None, keeps_end: false };
    let keep = |choices: &[Choice]| save(&interim, &text(&loaded, &as_found, choices, None));
    let mut failure = shorten(arguments, session, opened, seed, violation, checked.replay, &keep);
    let smallest = shrunk::setup(target, &loaded.setup, &failure.shrunk)?;
    failure.shrunk = Shrunk::between(&as_found, &smallest.settings);
    let mut run = open(&time_limited, &smallest)?;
    deadline.set(target.capabilities().is_slow.then_some(EXPLAIN_FOR));
    let fingerprint = failure.fingerprint.to_string();
    let schedule = Schedule { choices: failure.minimized.clone(), tail: None };
    let replay = replay_recorded(&mut *run, seed, &schedule, Some(&fingerprint), true, &mut |_, _| {});
    let same = (!deadline.has_canceled()).then(|| replay.fingerprint() == Some(failure.fingerprint));
    let is_timed = target.capabilities().is_slow || arguments.time.is_some();
    deadline.set(is_timed.then_some(Duration::MAX));
    let is_replaced = is_in_place && failures::replace(session, &loaded, &failure, &smallest, &deadline)?;
    (loaded.setup, loaded.run) = (smallest.clone(), open(&loaded.attached, &smallest)?);
    if !is_replaced {
        let hash = target
            .recorded_of(&*run, &replay.trace_hash)
            .filter(|_| same == Some(true) || target.capabilities().replays_exactly);
        save(&session.at(&out), &text(&loaded, &as_found, &failure.minimized, hash))?;
    }
    if is_in_place {
        let _ = std::fs::remove_file(&interim);
    }
    let summary =
        Summary { file: &file, out: &out.display().to_string(), failure: &failure, same, replay: &replay };
    if arguments.json {
        write_json(session, &summary.as_json())?;
    } else {
        loaded.path = out.display().to_string();
        let captured =
            failure.capture().map(|it| it.as_replay(run.vocabulary(), &schedule.choices, &failure.violation));
        let replay = captured.as_ref().unwrap_or(&replay);
        let verdict = (failure.class, failure.evidence.clone());
        deadline.set(is_timed.then_some(EXPLAIN_FOR));
        let shown = shown::classified(&mut loaded, replay, verdict, &session.name, &deadline);
        summary.in_words(session, shown)?;
    }
    Ok(if same == Some(false) { DIVERGED } else { OK })
}

/// The file for the result, and whether that is `file` itself.
fn destination(
    arguments: &Arguments,
    session: &Session<'_>,
    file: &Path,
    has_spec: bool,
) -> Result<(PathBuf, bool), Error> {
    let out = arguments.out.clone().unwrap_or_else(|| beside(session, file));
    // A schedule that a campaign has partly minimized is updated in place. `found.schedule` beside it stays
    // as it was.
    let is_in_place = arguments.out.is_none() && out == file;
    if is_in_place && has_spec {
        return Err(Error::Usage(
            "--spec would replace the failure's own schedule; name a new file with --out".to_owned(),
        ));
    }
    if !is_in_place {
        folder::check_new(session, &out)?;
    }
    Ok((out, is_in_place))
}

/// Writes each better result. Unless it `may_replace`, the first one must be a new file: another may have
/// appeared since the command began.
fn saver(may_replace: bool) -> impl Fn(&Path, &str) -> Result<(), Error> {
    let is_ours = Cell::new(may_replace);
    move |path, text| {
        let write = if is_ours.get() { folder::write } else { folder::write_new };
        write(path, text).inspect(|()| is_ours.set(true))
    }
}

fn open(target: &Target, setup: &Setup) -> Result<Box<dyn Run>, Error> {
    target.open(setup).map_err(|error| Error::Internal(error.to_string()))
}

/// The text of a minimized schedule, whose failure was found with the settings `as_found`.
fn text(loaded: &Loaded<'_>, as_found: &Settings, choices: &[Choice], trace_hash: Option<String>) -> String {
    let Header { seed, expect, .. } = loaded.file.header.clone();
    let header = Header { trace_hash, ..schedules::header(loaded.target, &loaded.setup, seed, expect) };
    let comments = shrunk::comments(&Shrunk::between(as_found, &loaded.setup.settings));
    schedules::print_execution(loaded.target, &*loaded.run, loaded.spec.as_ref(), header, comments, choices)
}

/// Ends the command after a signal, even if a step hangs.
fn watchdog(arguments: &Arguments, session: &Session<'_>, interim: &Path, file: &str) -> Option<Watchdog> {
    let path = session.at(interim);
    let interim = interim.display().to_string();
    let file = file.to_owned();
    Watchdog::start(session, None, arguments.json, move || {
        (format!("the best schedule so far is {}", if path.exists() { interim } else { file }), INTERRUPTED)
    })
}

/// Minimizes the failure of a replay, and passes the best schedule so far to `keep` at intervals.
fn shorten(
    arguments: &Arguments,
    session: &mut Session<'_>,
    opened: Opened<'_>,
    seed: u64,
    violation: Violation,
    Replay { choices, trace, .. }: Replay,
    keep: &dyn Fn(&[Choice]) -> Result<(), Error>,
) -> Failure {
    let stopwatch = Stopwatch::start();
    let mut can_write = true;
    let mut minimizing = Minimizing::new(&violation, choices.len(), arguments.quiet);
    let mut goes_on = |attempts: &Attempts<'_>| {
        if let Some(better) = minimizing.update(session, attempts) {
            can_write = keep(&better).is_ok();
        }
        let in_time = arguments.time.is_none_or(|limit| stopwatch.elapsed() < limit);
        can_write && in_time && !interrupt::requested()
    };
    // The trace has steps only if the target does not replay exactly.
    let captured = (!trace.steps.is_empty()).then(|| Capture::new(trace, opened.run.vocabulary()));
    let failure = Failure::examine_captured(
        opened,
        seed,
        violation,
        choices,
        captured,
        Budget::default(),
        &mut goes_on,
    );
    minimizing.end(session);
    failure
}

fn ends_process(
    arguments: &Arguments,
    session: &mut Session<'_>,
    loaded: &mut Loaded<'_>,
    out: &Path,
    save: &impl Fn(&Path, &str) -> Result<(), Error>,
) -> Result<u8, Error> {
    let before = loaded.file.schedule.choices.len();
    let stopwatch = Stopwatch::start();
    let in_time = || arguments.time.is_none_or(|limit| stopwatch.elapsed() < limit);
    let Some(minimized) = fatal::minimize(session, loaded, &|text| save(&session.at(out), text), &in_time)?
    else {
        let file = loaded.path.clone();
        return no_violation(arguments, session, &file, before as u32);
    };
    let steps = minimized.choices.len();
    let executions = minimized.executions;
    let minimal = minimized.minimal;
    if out == Path::new(&loaded.path) {
        failures::shorten_record(session, loaded, &minimized)?;
    }
    if arguments.json {
        let object = json!({
            "file": loaded.path,
            "out": out.display().to_string(),
            "verdict": "fail",
            "steps_before": before,
            "steps_minimized": steps,
            "executions": executions,
            "minimal": minimal,
            "shrunk": [],
        });
        write_json(session, &object)?;
    } else {
        writeln!(
            session.out,
            "file={} out={} verdict=fail steps_before={before} steps_minimized={steps} \
             executions={executions} minimal={minimal}",
            word(&loaded.path),
            word(&out.display().to_string())
        )?;
    }
    Ok(OK)
}

/// The result, ready to print.
struct Summary<'a> {
    file: &'a str,
    out: &'a str,
    failure: &'a Failure,
    /// Whether a replay fails in the same way; none if there was no time for one.
    same: Option<bool>,
    replay: &'a Replay,
}

impl Summary<'_> {
    fn verdict(&self) -> &'static str {
        if self.same == Some(false) { "diverged" } else { "fail" }
    }

    fn as_json(&self) -> Value {
        json!({
            "file": self.file,
            "out": self.out,
            "verdict": self.verdict(),
            "property": self.failure.violation.property,
            "fingerprint": self.failure.fingerprint.to_string(),
            "class": self.failure.class.name(),
            "steps_before": self.failure.found.len(),
            "steps_minimized": self.failure.minimized.len(),
            "shrunk": self.failure.shrunk,
            "executions": self.failure.executions_minimize,
            "minimal": self.failure.minimal,
            "trace_hash": self.replay.trace_hash,
        })
    }

    fn in_words(&self, session: &mut Session<'_>, shown: Option<report::Failure>) -> Result<(), Error> {
        let failure = self.failure;
        if let Some(shown) = shown {
            let shown = report::Failure {
                steps_found: failure.found.len(),
                shrunk: shrunk::shown(&failure.shrunk),
                minimal: failure.minimal,
                replayed: self.same.map_or((0, 0), |same| (u32::from(same), 1)),
                ..shown
            };
            session.out.styled(&report::failure(&shown, session.style))?;
        }
        writeln!(
            session.out,
            "\nfile={} out={} verdict={} fingerprint={} steps_before={} steps_minimized={} \
             executions={} minimal={}",
            word(self.file),
            word(self.out),
            self.verdict(),
            failure.fingerprint,
            failure.found.len(),
            failure.minimized.len(),
            failure.executions_minimize,
            failure.minimal
        )?;
        Ok(())
    }
}

fn no_violation(
    arguments: &Arguments,
    session: &mut Session<'_>,
    file: &str,
    steps: u32,
) -> Result<u8, Error> {
    if arguments.json {
        write_json(session, &json!({ "file": file, "verdict": "pass", "steps_before": steps }))?;
    } else {
        writeln!(session.out, "the schedule does not fail: nothing to minimize, nothing written")?;
        writeln!(session.out, "file={} verdict=pass steps_before={steps}", word(file))?;
    }
    Ok(OK)
}

/// `found.schedule` becomes `found.minimized.schedule`. Only the minimized schedule in a failure's directory
/// is its own result: a copy elsewhere is the user's.
fn beside(session: &Session<'_>, file: &Path) -> PathBuf {
    let real = session.at(file).canonicalize().unwrap_or_default();
    let failure = real.parent().and_then(|directory| folder::Name::parse(directory.file_name()?.to_str()?));
    if file.ends_with(folder::MINIMIZED) && failure.is_some() {
        return file.to_owned();
    }
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    file.with_file_name(format!("{stem}.minimized.schedule"))
}
