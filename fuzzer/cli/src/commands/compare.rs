//! `compare`: where two traces diverge.

use super::{word, write_json};
use crate::exit::{Error, OK, UNKNOWN};
use crate::schedules::{self, Loaded};
use crate::session::Session;
use crate::{numbers, shown};
use clap::Args;
use misrule_files::commands::check_consent;
use misrule_host::files::read_text;
use misrule_report::compare::{common, compare};
use misrule_report::terminal::clean;
use misrule_report::words::wrap;
use misrule_report::{Event, EventKind, Events, Field, Step};
use misrule_world::Target;
use serde::Deserialize;
use serde_json::json;
use std::path::{Path, PathBuf};

/// Shows where two traces diverge
///
/// Prints the first step that differs, field by field, then the rest of both traces side by side. `--set` and
/// `--contract` apply to the second trace. To see what a fix changes, compare with the `trace.jsonl` that was
/// saved with the failure. To find the disks on which a failure occurs, use `audit`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule compare fails.schedule passes.schedule\n  \
                  misrule compare found.schedule --set bug=none\n  \
                  misrule compare found.schedule --contract fifo\n  \
                  misrule compare FAILURE/trace.jsonl FAILURE/minimized.schedule   # before and after a fix")]
pub(super) struct Arguments {
    /// A schedule, a failure's ID, or a `trace.jsonl`
    a: PathBuf,
    /// What to compare it with [default: A]
    #[arg(required_unless_present_any = ["set", "contract"])]
    b: Option<PathBuf>,
    /// Setting of the target for the second trace, e.g. `bug=none`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting)]
    set: Vec<(String, String)>,
    /// Network and disk guarantees for the second trace; overrides the schedule's
    #[arg(long, value_name = "WORDS")]
    contract: Option<String>,
    /// Run the command of a schedule from outside corpus/ and runs/, if its nodes are processes
    #[arg(long)]
    trust: bool,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

/// One of the two traces.
struct Side<'a> {
    path: String,
    /// Unknown for a recorded trace.
    target: Option<&'a Target>,
    steps: Vec<Step>,
    /// How it ended.
    end: String,
    verdict: &'static str,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let a = read(session, arguments.trust, &arguments.a, None, |_| Ok(()))?;
    let is_other = arguments.contract.is_some() || !arguments.set.is_empty();
    let second = arguments.b.as_ref().unwrap_or(&arguments.a);
    let b = read(session, arguments.trust, second, a.target, |loaded| {
        if is_other { loaded.reopen(&arguments.set, arguments.contract.as_deref()) } else { Ok(()) }
    })?;
    if is_other && b.target.is_none() {
        return Err(Error::Usage(format!("{}: a recorded trace takes no --set or --contract", b.path)));
    }
    let at = common(&a.steps, &b.steps);
    let same = at.saturating_sub(1);
    if arguments.json {
        let [step_a, step_b] = [&a, &b].map(|side| side.steps.get(at).map(Step::json));
        let object = json!({
            "a": a.path,
            "b": b.path,
            "steps_same": same,
            "verdict_a": a.verdict,
            "verdict_b": b.verdict,
            "difference": (step_a.is_some() || step_b.is_some()).then(|| json!({ "a": step_a, "b": step_b })),
        });
        return write_json(session, &object).map(|()| OK);
    }
    for (name, side) in [("a", &a), ("b", &b)] {
        writeln!(session.out, "{name}  {}", side.path)?;
        for line in wrap(&clean(&side.end), 75) {
            writeln!(session.out, "   {line}")?;
        }
    }
    writeln!(session.out)?;
    session.out.styled(&compare(&a.steps, &b.steps, session.style))?;
    let path_a = word(&a.path);
    let path_b = word(&b.path);
    writeln!(
        session.out,
        "\na={path_a} b={path_b} steps_same={same} verdict_a={} verdict_b={}",
        a.verdict, b.verdict
    )?;
    Ok(OK)
}

/// Replays a schedule after `prepare`, or reads a `trace.jsonl`.
fn read<'a>(
    session: &mut Session<'a>,
    trust: bool,
    path: &Path,
    only: Option<&Target>,
    prepare: impl FnOnce(&mut Loaded<'a>) -> Result<(), Error>,
) -> Result<Side<'a>, Error> {
    if path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("jsonl")) {
        let shown = path.display().to_string();
        let steps = recorded(&shown, &read_text(session, path)?)?;
        let end = format!("recorded, {} steps", steps.len().saturating_sub(1));
        return Ok(Side { path: shown, target: None, steps, end, verdict: "recorded" });
    }
    let mut loaded = schedules::load(session, path, only)?;
    check_consent(session, &loaded, trust)?;
    loaded.check_survives(&session.name)?;
    prepare(&mut loaded)?;
    let checked = loaded.replay(true, &mut |_, _| {}).evaluated()?;
    if let Some(drift) = loaded.first_drift(&checked.replay) {
        session.warn(&drift)?;
    }
    let steps = shown::steps(&checked.replay.trace, loaded.target, loaded.run.vocabulary());
    let last = steps.len().saturating_sub(1);
    let end = match &checked.replay.violation {
        Some(violation) => {
            format!("fails in step {last}: {}: {}", violation.property, shown::headline(violation))
        }
        None if checked.verdict().code() == UNKNOWN => format!("has no verdict after {last} steps"),
        None => format!("passes, {last} steps"),
    };
    Ok(Side { path: loaded.path, target: Some(loaded.target), steps, end, verdict: checked.verdict().word() })
}

/// A line of a `trace.jsonl`.
#[derive(Deserialize)]
struct Line {
    step: usize,
    node: Option<u8>,
    choice: String,
    recovery: bool,
    effects: Vec<String>,
    changes: Vec<Changed>,
    model: Vec<Changed>,
    events: Option<Vec<RecordedEvent>>,
    #[serde(default)]
    events_omitted: u64,
}

#[derive(Deserialize)]
struct RecordedEvent {
    milliseconds: u64,
    node: u8,
    operation: Option<String>,
}

impl RecordedEvent {
    /// Only disk operations are compared.
    fn into_disk_event(self) -> Option<Event> {
        let kind = EventKind::Disk(self.operation?);
        Some(Event { time: self.milliseconds, node: self.node.checked_sub(1)?, kind })
    }
}

#[derive(Deserialize)]
struct Changed {
    field: String,
    before: String,
    after: String,
}

/// The steps of a `trace.jsonl`. It has no messages and logs.
fn recorded(file: &str, text: &str) -> Result<Vec<Step>, Error> {
    let fields = |changes: Vec<Changed>| {
        changes.into_iter().map(|change| Field::new(change.field, change.before, change.after)).collect()
    };
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
    let one = |(at, line): (usize, &str)| {
        let line: Line = serde_json::from_str(line)
            .map_err(|error| Error::Input(format!("{file}:{}: not a step of a trace: {error}", at + 1)))?;
        Ok(Step {
            number: line.step,
            // The file stores the number in the node's name, so nothing is added to it, whether names begin
            // at n0 or n1.
            node: line.node,
            from_n0: true,
            choice: line.choice,
            recovery: line.recovery,
            effects: line.effects,
            changes: fields(line.changes),
            model: fields(line.model),
            events: line.events.map(|events| Events {
                list: events.into_iter().filter_map(RecordedEvent::into_disk_event).collect(),
                omitted: line.events_omitted,
                ..Events::default()
            }),
            ..Step::default()
        })
    };
    let steps = lines.map(one).collect::<Result<Vec<Step>, Error>>()?;
    if steps.is_empty() {
        Err(Error::Input(format!("{file}:1:1: the trace has no steps")))
    } else {
        Ok(steps)
    }
}
