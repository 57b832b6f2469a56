//! `spec check`: records random executions, tests the mapping on them, and prints the result.

use super::Check;
use crate::commands::flags::setup;
use crate::commands::{word, write_json};
use crate::exit::{Error, FOUND, OK, UNKNOWN};
use crate::resolve;
use crate::session::Session;
use misrule_report::terminal::{self, clean, grouped};
use misrule_spec::falsify::{self, At, Example, HORIZON, Row, Stopped, Tested};
use misrule_spec::{Probe, Recorded};
use misrule_tla::{Spec, Stop, Value};
use misrule_world::{Schedule, Tail, Target, mix};
use serde_json::json;
use std::rc::Rc;

/// The fields of a sample, by line. `views` is left out, and so is `during` where it repeats `kind`.
const LINES: [&[&str]; 6] =
    [&["kind", "node", "name", "during", "up"], &["got"], &["sent"], &["answers"], &["events"], &["now"]];

/// The result, ready to print.
struct Summary<'a> {
    arguments: &'a Check,
    target: &'a Target,
    executions: &'a [Vec<Recorded>],
    samples: Vec<At>,
    tested: Tested,
    /// An error of the mapping.
    error: Option<Error>,
}

pub(super) fn run(arguments: &Check, session: &mut Session<'_>) -> Result<u8, Error> {
    let target = session.target_or_only(arguments.target.as_deref())?;
    let read = misrule_files::spec::read(session, &arguments.spec, arguments.spec_config.as_deref())?;
    let spec = Rc::new(Spec::load(&read.sources).map_err(|error| read.error(&error))?);
    for sentence in misrule_files::spec::Skipped::of(&spec).sentences() {
        session.warn(&clean(&sentence))?;
    }
    let executions = record(arguments, target, &spec, session)?;
    let (tested, error) = match falsify::test(&spec, &executions, arguments.random.seed, arguments.tries) {
        Ok(tested) => match tested.stopped.last() {
            Some(Stopped { stop: Stop::Error(error), .. }) => {
                let error = read.error(error);
                (tested, Some(error))
            }
            _ => (tested, None),
        },
        Err(error) => (Tested::default(), Some(read.error(&error))),
    };
    let samples = if arguments.no_samples { Vec::new() } else { falsify::samples(&executions) };
    let summary = Summary { arguments, target, executions: &executions, samples, tested, error };
    if arguments.json {
        write_json(session, &summary.as_json())?;
    } else {
        summary.write(session)?;
    }
    // The samples are printed in any case, so the error is not returned.
    if let Some(error) = &summary.error {
        session.out.flush()?;
        writeln!(session.err, "error: {error}")?;
    }
    Ok(summary.outcome().1)
}

/// The records of random executions, with all fields.
fn record(
    arguments: &Check,
    target: &Target,
    spec: &Rc<Spec>,
    session: &mut Session<'_>,
) -> Result<Vec<Vec<Recorded>>, Error> {
    let random = &arguments.random;
    let setup = setup(target, &random.set, random.contract.as_deref())?;
    let faults = resolve::faults(session, &random.faults)?;
    let mut probe =
        Probe::open(target, &setup, Rc::clone(spec)).map_err(|error| Error::Usage(error.to_string()))?;
    probe.every_field();
    let mut executions = Vec::new();
    let mut failed = Vec::new();
    for execution in 1..=arguments.executions {
        let seed = mix(mix(random.seed) ^ u64::from(execution));
        let schedule =
            Schedule { choices: Vec::new(), tail: Some(Tail { seed, steps: arguments.steps, faults }) };
        let recording = probe.record(random.seed, &schedule);
        if let Some(violation) = &recording.violation {
            misrule_files::spec::evaluated(None, violation)?;
        }
        let violated =
            recording.violation.map(|violation| format!("the target violates {}", violation.property));
        failed.extend(recording.lost.map(str::to_owned).or(violated));
        executions.push(recording.steps);
    }
    if let Some(first) = failed.first() {
        let count = failed.len();
        let all = executions.len();
        let reason = clean(first);
        session.warn(&format!("{count} of {all} executions end early; in the first, {reason}"))?;
    }
    Ok(executions)
}

fn is_objection(stopped: &Stopped) -> bool {
    matches!(stopped.stop, Stop::Refused(_) | Stop::Invariant(_))
}

/// A word for a stop, and its explanation.
fn explained(stop: &Stop) -> (&'static str, String) {
    match stop {
        Stop::Refused(refusal) => ("refused", refusal.to_string()),
        Stop::Invariant(refusal) => ("invariant", refusal.to_string()),
        Stop::Inconclusive(reason) => ("inconclusive", reason.clone()),
        Stop::Error(error) => ("error", error.to_string()),
    }
}

impl Summary<'_> {
    fn outcome(&self) -> (&'static str, u8) {
        if let Some(error) = &self.error {
            ("error", error.code())
        } else if self.tested.stopped.iter().any(is_objection) {
            ("fail", FOUND)
        } else if !self.tested.stopped.is_empty()
            || self.tested.followed == 0
            || self.total(|row| row.noticed) == 0
        {
            ("unknown", UNKNOWN)
        } else {
            ("pass", OK)
        }
    }

    fn step(&self, at: At) -> &Recorded {
        &self.executions[at.execution][at.record]
    }

    fn place(&self, at: At) -> String {
        format!("execution {}, step {}", at.execution + 1, self.step(at).number)
    }

    fn total(&self, count: impl Fn(&Row) -> u32) -> u64 {
        self.tested.rows.iter().map(|row| u64::from(count(row))).sum()
    }

    fn steps(&self) -> usize {
        self.executions.iter().map(Vec::len).sum()
    }

    fn as_json(&self) -> serde_json::Value {
        let step = |at: At| {
            let Recorded { number, record } = self.step(at);
            json!({ "execution": at.execution + 1, "step": number, "record": record.to_string() })
        };
        let stopped = self.tested.stopped.iter().map(|Stopped { at, stop }| {
            let (reason, message) = explained(stop);
            json!({ "at": step(*at), "reason": reason, "message": message })
        });
        let example = |Example { at, before, after }: &Example| {
            let [before, after] = [before, after].map(|value| value.as_ref().map(Value::to_string));
            json!({ "at": step(*at), "before": before, "after": after })
        };
        let kinds = self.tested.rows.iter().map(|row| {
            json!({
                "verb": row.verb.name(),
                "subject": row.subject,
                "tried": row.tried(),
                "noticed": row.noticed,
                "unnoticed": row.unnoticed,
                "undecided": row.undecided,
                "example": row.example.as_ref().map(example),
            })
        });
        let mut object = json!({
            "target": self.target.name,
            "verdict": self.outcome().0,
            "seed": self.arguments.random.seed,
            "executions": self.executions.len(),
            "steps": self.steps(),
            "followed": self.tested.followed,
            "stopped": stopped.collect::<Vec<_>>(),
            "falsified": self.total(Row::tried),
            "unnoticed": self.total(|row| row.unnoticed),
            "kinds": kinds.collect::<Vec<_>>(),
            "samples": self.samples.iter().copied().map(step).collect::<Vec<_>>(),
        });
        if let Some(error) = &self.error {
            (object["error"], object["code"]) = (json!(error.to_string()), json!(error.code()));
        }
        object
    }

    fn write(&self, session: &mut Session<'_>) -> Result<(), Error> {
        if !self.samples.is_empty() {
            writeln!(session.out, "sample steps; each also has `views`, the `now` of every node\n")?;
        }
        for at in &self.samples {
            self.write_record(*at, session)?;
        }
        self.write_stops(session)?;
        if self.error.is_some() {
            return Ok(());
        }
        self.write_rows(session)?;
        writeln!(
            session.out,
            "target={} verdict={} executions={} steps={} followed={} falsified={} unnoticed={}",
            word(self.target.name),
            self.outcome().0,
            self.executions.len(),
            self.steps(),
            self.tested.followed,
            self.total(Row::tried),
            self.total(|row| row.unnoticed)
        )?;
        Ok(())
    }

    fn write_record(&self, at: At, session: &mut Session<'_>) -> Result<(), Error> {
        let record = &self.step(at).record;
        let field = |name: &&str| {
            let value = record
                .field(name)
                .filter(|value| *name != "during" || Some(*value) != record.field("kind"))?;
            Some(format!("{name} |-> {value}"))
        };
        // Empty sequences join the line before them.
        let mut text = String::new();
        for names in LINES {
            let line = names.iter().filter_map(field).collect::<Vec<_>>().join(", ");
            let is_empty = record.field(names[0]).and_then(Value::as_sequence).is_some_and(<[_]>::is_empty);
            if !text.is_empty() && !line.is_empty() {
                text += if is_empty { ", " } else { ",\n   " };
            }
            text += &line;
        }
        Ok(writeln!(session.out, "  [{text}]\n")?)
    }

    /// The earliest stop of each reason. It has the shortest history to read.
    fn write_stops(&self, session: &mut Session<'_>) -> Result<(), Error> {
        for reason in ["refused", "invariant", "inconclusive", "error"] {
            let all = self.tested.stopped.iter().filter(|stopped| explained(&stopped.stop).0 == reason);
            let Some(Stopped { at, stop }) = all.clone().min_by_key(|stopped| stopped.at.record) else {
                continue;
            };
            let place = self.place(*at);
            if let Stop::Error(_) = stop {
                writeln!(session.out, "the mapping has an error in {place}:\n")?;
                self.write_record(*at, session)?;
                continue;
            }
            let count = all.count();
            let of = self.executions.len();
            writeln!(session.out, "{reason}: {count} of {of} executions, earliest in {place}:\n")?;
            self.write_record(*at, session)?;
            for line in explained(stop).1.lines() {
                writeln!(session.out, "  {}", clean(line))?;
            }
            writeln!(session.out)?;
        }
        Ok(())
    }

    fn write_rows(&self, session: &mut Session<'_>) -> Result<(), Error> {
        let name = |row: &Row| format!("{} {}", row.verb.name(), clean(&row.subject));
        let (noticed, missed): (Vec<&Row>, Vec<&Row>) =
            self.tested.rows.iter().partition(|row| row.noticed == row.tried());
        if !noticed.is_empty() {
            writeln!(session.out, "always noticed")?;
            for row in noticed {
                writeln!(session.out, "  {} ({})", name(row), row.tried())?;
            }
            writeln!(session.out)?;
        }
        if missed.is_empty() {
            return Ok(());
        }
        let head = format!("not always noticed in {HORIZON} steps");
        let mut rows = vec![[&head, "tried", "unnoticed", "undecided"].map(str::to_owned).to_vec()];
        for row in &missed {
            let counts = [row.tried(), row.unnoticed, row.undecided].map(|count| grouped(count.into()));
            rows.push([vec![format!("  {}", name(row))], counts.to_vec()].concat());
        }
        let examples = missed.iter().map(|row| row.example.as_ref().map(|example| self.brief(example)));
        let examples = std::iter::once(Some("example".to_owned())).chain(examples);
        for (line, example) in terminal::table(&rows, 1).lines().zip(examples) {
            writeln!(session.out, "{}", format!("{line}  {}", example.unwrap_or_default()).trim_end())?;
        }
        Ok(writeln!(session.out)?)
    }

    /// An example in a few words. `--json` has all of it.
    fn brief(&self, example: &Example) -> String {
        let record = &self.step(example.at).record;
        let words = ["kind", "name"].map(|name| record.field(name).and_then(Value::as_str).unwrap_or(""));
        let step = format!("at {}", clean(words.join(" ").trim_end()));
        let short = |value: &Value| Some(clean(&value.to_string())).filter(|text| text.len() <= 24);
        match [&example.before, &example.after].map(|value| value.as_ref().and_then(short)) {
            [Some(before), Some(after)] => format!("{before} -> {after} {step}"),
            _ => step,
        }
    }
}
