//! `replay`: executes schedules and says whether they behave as their headers expect.

use super::{SpecFlags, word, write_json};
use crate::exit::{DIVERGED, Error, FOUND, INTERRUPTED, UNKNOWN};
use crate::failures::{Explanation, log_lines};
use crate::schedules::{self, Checked, Loaded};
use crate::session::Session;
use crate::shown;
use clap::Args;
use misrule_campaign::Account;
use misrule_campaign::Limits;
use misrule_campaign::corpus::regress::{Outcome, Test, Tested, replay_all};
use misrule_engine::Recovered;
use misrule_files::commands;
use misrule_files::schedules::Verdict;
use misrule_host::numbers;
use misrule_report::terminal::{self, Detail};
use misrule_report::{self as report, Step};
use misrule_world::observe::error_of;
use misrule_world::text::choice_line;
use misrule_world::{Core, Expectation, Vocabulary, bits};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Replays schedules
///
/// Verdicts: `fail` (exit 1), `other` (another failure than the header expects, exit 1), `pass` (exit 0),
/// `drift` (it passes, but choices no longer fit the program, exit 3), `diverged` (same outcome, different
/// trace in the same version, exit 3) and `unknown` (inconclusive: no progress after faults stopped, but
/// none is promised; or a specification gave up; exit 2). Of several files, 1 wins over 3, 3 over 2 and 2
/// over 0.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "switches of the command line, each read alone")]
#[command(after_help = "Examples:\n  misrule replay 63b7d7bb\n  \
                  misrule replay found.schedule --log --until 40\n  \
                  misrule replay found.schedule --spec Map.tla\n  \
                  gdb --args misrule replay found.schedule --break 17   # then: break misrule_break")]
pub(super) struct Arguments {
    /// The schedules; a failure's ID, or the first digits of its fingerprint, will do
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// Print the target's own log, by step and node; with --full, after the steps
    #[arg(long)]
    log: bool,
    /// Print steps up to STEP and the state of all nodes there
    #[arg(long, value_name = "STEP", conflicts_with_all = ["json", "no_trace"])]
    until: Option<u32>,
    /// Call the function `misrule_break` before STEP, for a debugger
    #[arg(long, value_name = "STEP")]
    r#break: Option<u32>,
    /// Print no steps
    #[arg(long, conflicts_with_all = ["log", "full"])]
    no_trace: bool,
    /// Print every step in full, with messages and disk operations
    #[arg(long)]
    full: bool,
    /// Setting of the target, e.g. `bug=none`; overrides the schedule's, and can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting)]
    set: Vec<(String, String)>,
    #[command(flatten)]
    spec: SpecFlags,
    /// Print one JSON object
    ///
    /// `reached` lists goals.
    #[arg(long)]
    json: bool,
}

impl Arguments {
    /// Whether the flags ask for the steps instead of the failure report.
    fn want_steps(&self) -> bool {
        self.log || self.full || self.until.is_some()
    }
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    // All files are read before any is executed: a bad one ends the command before it does anything.
    let mut all = Vec::new();
    let spec = arguments.spec.read(session)?;
    for path in &arguments.files {
        let loaded = schedules::load_with(session, path, None, spec.as_ref())?;
        all.push(with_settings(loaded, &arguments.set)?);
    }
    let several = all.len() > 1;
    let keep = arguments.json || !arguments.no_trace && (!several || arguments.want_steps());
    let mut results = Vec::new();
    let mut codes = BTreeMap::<u8, u32>::new();
    for mut loaded in all {
        // Replaying an earlier file in a child process installs a signal handler, so Ctrl-C no longer ends
        // this process.
        if crate::interrupt::requested() {
            return Ok(INTERRUPTED);
        }
        commands::announce(session, &loaded)?;
        // Explaining a failure opens the target again, and the files may be of several projects.
        misrule_host::project::find_scripts_near(session, loaded.path.as_ref());
        if loaded.ends_process() && session.program.is_some() {
            let Some((code, object)) = replay_ending(arguments, &loaded, session)? else {
                return Ok(INTERRUPTED);
            };
            *codes.entry(code).or_default() += 1;
            results.push(object);
            continue;
        }
        let before = loaded.run.about().tally.sometimes;
        // The callback runs after each step, so the break before step N comes after step N - 1.
        let checked = loaded.replay(keep, &mut |step, _| {
            if arguments.r#break == Some(step + 1) {
                misrule_break();
            }
        });
        let checked = evaluated(checked, arguments, &loaded, session)?;
        let goals = reached(&before, &loaded.run.about().tally.sometimes);
        check_steps(arguments, &loaded.path, &checked.replay)?;
        *codes.entry(checked.verdict().code()).or_default() += 1;
        for note in &checked.notes {
            session.warn(note)?;
        }
        if arguments.json {
            results.push(as_json(&mut loaded, &checked, &goals));
        } else {
            if keep {
                trace(arguments, &mut loaded, &checked, session)?;
                if checked.replay.violation.is_none() && !goals.is_empty() {
                    writeln!(session.out, "reached    {}\n", terminal::clean(&goals.join(", ")))?;
                }
            }
            writeln!(session.out, "{}", last_line(&loaded, &checked))?;
        }
    }
    if arguments.json {
        write_json(session, &if several { json!({ "files": results }) } else { results.swap_remove(0) })?;
    } else if several {
        let [failed, diverged] = [FOUND, DIVERGED].map(|code| codes.get(&code).unwrap_or(&0));
        writeln!(session.out, "files={} failed={failed} diverged={diverged}", arguments.files.len())?;
    }
    Ok(worst(codes.into_keys()))
}

/// The exit code for files with these codes. It is 0 only if each file's is.
fn worst(codes: impl IntoIterator<Item = u8>) -> u8 {
    let codes = Vec::from_iter(codes);
    match Account::of_replays(&codes).verdict().word_and_code().1 {
        // The error of a child process says more.
        UNKNOWN => codes.into_iter().fold(UNKNOWN, u8::max),
        code => code,
    }
}

/// Applies `--set`.
fn with_settings<'a>(mut loaded: Loaded<'a>, set: &[(String, String)]) -> Result<Loaded<'a>, Error> {
    if set.is_empty() {
        return Ok(loaded);
    }
    // Another process replays such a schedule, and reads its settings from the file.
    if loaded.ends_process() {
        let text = format!("--set: {} ends its process; edit the `set` lines of a copy instead", loaded.path);
        return Err(Error::Usage(text));
    }
    loaded.reopen(set, None)?;
    Ok(loaded)
}

/// Returns the replay's error, if any. With `--log` it prints the log first, which shows why a node made an
/// unsupported call or never became ready.
fn evaluated(
    checked: Checked,
    arguments: &Arguments,
    loaded: &Loaded<'_>,
    session: &mut Session<'_>,
) -> Result<Checked, Error> {
    let is_error = checked.replay.violation.as_ref().and_then(error_of).is_some();
    if is_error && arguments.log && !arguments.json {
        write!(
            session.out,
            "{}",
            log_lines(&shown::steps(&checked.replay.trace, loaded.target, loaded.run.vocabulary()))
        )?;
    }
    checked.evaluated()
}

/// Refuses options that name a step beyond the last. Reports also number the steps of a liveness phase.
fn check_steps(arguments: &Arguments, path: &str, replay: &misrule_engine::Replay) -> Result<(), Error> {
    let last = replay.steps().max(replay.trace.steps.len().saturating_sub(1) as u32);
    for (option, step) in [("--until", arguments.until), ("--break", arguments.r#break)] {
        if let Some(step) = step.filter(|step| *step > last) {
            return Err(Error::Usage(format!("{option} {step}: {path} has steps 0 to {last}")));
        }
    }
    Ok(())
}

/// The goals whose counts have grown.
fn reached(before: &[(&str, u64)], after: &[(&'static str, u64)]) -> Vec<&'static str> {
    after.iter().filter(|goal| goal.1 > 0 && !before.contains(goal)).map(|(name, _)| *name).collect()
}

/// Replays a schedule that kills its process, in a child process. Returns the exit code and the JSON result,
/// or `None` after Ctrl-C.
fn replay_ending(
    arguments: &Arguments,
    loaded: &Loaded<'_>,
    session: &mut Session<'_>,
) -> Result<Option<(u8, Value)>, Error> {
    if arguments.log || arguments.full || arguments.until.or(arguments.r#break).is_some() {
        session
            .warn("this schedule ends its process, so --log, --full, --until and --break have no effect")?;
    }
    let tested = replay_all(
        session,
        &[Test { file: PathBuf::from(&loaded.path), server: None }],
        Limits::default(),
        false,
        loaded.spec.as_ref(),
    )?;
    let Some(Tested { outcome, text, error, .. }) = tested.first() else { return Ok(None) };
    error.clone().map_or(Ok(()), |text| Err(Error::Input(text)))?;
    let (verdict, code) = match outcome {
        Outcome::Fails => (Verdict::Fail.word(), FOUND),
        Outcome::FailsOtherwise => (Verdict::Other.word(), FOUND),
        other => other.word_and_code(),
    };
    let (property, fingerprint) = match &loaded.file.header.expect {
        Expectation::Fail { property, fingerprint } => (property.as_str(), fingerprint.as_str()),
        Expectation::None | Expectation::Pass => ("", ""),
    };
    if !arguments.json {
        let text = if text.is_empty() { format!("{property}: its process ends") } else { text.clone() };
        writeln!(session.out, "{text}\n\nfile={} verdict={verdict} process=ended", word(&loaded.path))?;
    }
    let object = json!({
        "file": loaded.path,
        "target": loaded.target.name,
        "verdict": verdict,
        "expected": { "property": property, "fingerprint": fingerprint },
    });
    Ok(Some((code, object)))
}

/// A place for a debugger to stop at; does nothing.
#[inline(never)]
fn misrule_break() {
    std::hint::black_box(());
}

fn trace(
    arguments: &Arguments,
    loaded: &mut Loaded<'_>,
    checked: &Checked,
    session: &mut Session<'_>,
) -> Result<(), Error> {
    let replay = &checked.replay;
    if !arguments.want_steps()
        && let Some(mut failure) = shown::failure(loaded, replay, &session.name)
    {
        if !arguments.set.is_empty() {
            // They would run with the schedule's own settings.
            failure.commands.clear();
        }
        session.out.styled(&report::failure(&failure, session.style))?;
        writeln!(session.out)?;
        return Ok(());
    }
    let all = shown::steps(&replay.trace, loaded.target, loaded.run.vocabulary());
    let until = arguments.until.map_or(all.len(), |step| step as usize + 1);
    let steps = &all[..all.len().min(until)];
    let violates = replay.violation.as_ref().and(all.last()).map(|step| step.number);
    if let Some(violation) = replay.violation.as_ref().filter(|_| steps.len() == all.len()) {
        write!(session.out, "{}", shown::violation(violation))?;
    }
    let detail = if arguments.full { Detail::Full } else { Detail::Short };
    if arguments.full || !arguments.log {
        session.out.styled(&terminal::steps(steps, violates, detail, session.style))?;
    }
    if arguments.log {
        if arguments.full {
            writeln!(session.out, "\nlog")?;
        }
        write!(session.out, "{}", log_lines(steps))?;
    }
    if let Some(last) = steps.last().filter(|_| arguments.until.is_some()) {
        writeln!(session.out, "\nviews after step {}", last.number)?;
        for (name, value) in views(steps) {
            writeln!(session.out, "  {name} = {}", terminal::clean(&value))?;
        }
    }
    writeln!(session.out)?;
    Ok(())
}

/// The last value of each field, in the order in which the fields appeared; the model's come last.
fn views(steps: &[Step]) -> Vec<(String, String)> {
    let mut views: Vec<(String, String)> = Vec::new();
    let mut models: Vec<(String, String)> = Vec::new();
    let put = |known: &mut Vec<(String, String)>, name: String, value: &str| match known
        .iter_mut()
        .find(|(field, _)| *field == name)
    {
        Some((_, known)) => value.clone_into(known),
        None => known.push((name, value.to_owned())),
    };
    for step in steps {
        for field in &step.changes {
            put(&mut views, field.name.clone(), &field.after);
        }
        for field in &step.model {
            put(&mut models, format!("model.{}", field.name), &field.after);
        }
    }
    views.into_iter().chain(models).collect()
}

fn last_line(loaded: &Loaded<'_>, checked: &Checked) -> String {
    let replay = &checked.replay;
    let fingerprint = replay.fingerprint().map_or_else(|| "none".to_owned(), |f| f.to_string());
    let recovery = replay.recovery.map_or_else(String::new, |recovered| {
        let Recovered { end, rounds, steps, .. } = recovered;
        format!(" recovery={} rounds={rounds} steps_recovery={steps}", end.word())
    });
    format!(
        "file={} verdict={} fingerprint={fingerprint} trace_hash={} steps={} skipped={} drift={}{recovery}",
        word(&loaded.path),
        checked.verdict(),
        replay.trace_hash,
        replay.steps(),
        replay.skipped,
        replay.drift.len()
    )
}

fn recovery_json(recovered: Recovered, vocabulary: &Vocabulary) -> Value {
    let members = bits(Core(recovered.core).members(vocabulary.nodes));
    let core: Vec<u16> = members.map(|node| vocabulary.numbering.number(node)).collect();
    json!({ "core": core, "end": recovered.end.word(), "rounds": recovered.rounds, "steps": recovered.steps })
}

fn as_json(loaded: &mut Loaded<'_>, checked: &Checked, goals: &[&str]) -> Value {
    let replay = &checked.replay;
    let failure = shown::failure(loaded, replay, "");
    let vocabulary = loaded.run.vocabulary();
    let drift: Vec<Value> = replay
        .drift
        .iter()
        .filter_map(|(at, why)| {
            let choice = *loaded.file.schedule.choices.get(*at as usize)?;
            Some(json!({
                "line": loaded.file.lines.get(*at as usize),
                "choice": choice_line(vocabulary, choice),
                "why": why,
            }))
        })
        .collect();
    json!({
        "file": loaded.path,
        "target": loaded.target.name,
        "version": loaded.target.version,
        "version_recorded": loaded.file.header.version,
        "verdict": checked.verdict(),
        "fingerprint": replay.fingerprint().map(|fingerprint| fingerprint.to_string()),
        "checker": replay.violation.as_ref().map(|violation| violation.checker),
        "property": replay.violation.as_ref().map(|violation| violation.property.clone()),
        "message": replay.violation.as_ref().map(|violation| violation.message.clone()),
        "class": failure.as_ref().map(|failure| &failure.class),
        "explanation": failure.as_ref().map(|failure| Explanation::from(&failure.explanation)),
        "trace_hash": replay.trace_hash,
        "steps": replay.steps(),
        "skipped": replay.skipped,
        "recovery": replay.recovery.map(|recovered| recovery_json(recovered, vocabulary)),
        "drift": drift,
        "reached": goals,
        "notes": checked.notes,
    })
}

#[cfg(test)]
mod tests {
    use super::worst;
    use crate::exit::{DIVERGED, FOUND, INPUT, OK, UNKNOWN};

    #[test]
    fn a_file_that_passes_hides_no_other() {
        for code in [OK, FOUND, DIVERGED, UNKNOWN, INPUT] {
            assert_eq!(worst([OK, code, OK]), code);
            assert_eq!(worst([code, FOUND]), FOUND);
        }
        assert_eq!(worst([UNKNOWN, DIVERGED]), DIVERGED);
    }
}
