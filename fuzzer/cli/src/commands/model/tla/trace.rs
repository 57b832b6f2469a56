//! `model check --trace`: follows a file of JSON lines with the mapping that campaigns use.

use crate::commands::model::Check;
use crate::commands::{word, write_json};
use crate::exit::{Error, FOUND, OK, UNKNOWN};
use crate::session::Session;
use misrule_files::spec::Read as Files;
use misrule_host::text::decode;
use misrule_report::terminal::clean;
use misrule_spec::{Halt, Trace};
use misrule_tla::{Spec, Stop};
use serde_json::json;
use std::fs::File;
use std::io::{BufRead, BufReader, Cursor, Read};
use std::path::Path;
use std::rc::Rc;

const LINE_MAX: u64 = 16 << 20;
/// The size limit of a trace that must be decoded at once, because its lines do not end in the single byte
/// `\n`.
const WHOLE_MAX: u64 = 1 << 30;

/// How far the specification has followed.
struct Followed {
    steps: u64,
    /// The line at which it stopped, and why.
    stop: Option<(u64, Stop)>,
}

fn open(session: &Session<'_>, path: &Path) -> Result<Box<dyn BufRead>, Error> {
    let unreadable = |error| Error::unreadable(path, &error);
    let mut reader = BufReader::with_capacity(1 << 16, File::open(session.at(path)).map_err(unreadable)?);
    let start = reader.fill_buf().map_err(unreadable)?;
    let ends_in_returns = start.contains(&b'\r') && !start.contains(&b'\n');
    let is_utf_16 = matches!(start, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
    if !ends_in_returns && !is_utf_16 {
        return Ok(Box::new(reader));
    }
    let mut bytes = Vec::new();
    if reader.take(WHOLE_MAX).read_to_end(&mut bytes).map_err(unreadable)? as u64 == WHOLE_MAX {
        return Err(Error::Input(format!("{}: save a trace of this size as UTF-8, with LF", path.display())));
    }
    let text = decode(&bytes).map_err(|error| Error::Input(format!("{}:{error}", path.display())))?;
    Ok(Box::new(Cursor::new(text)))
}

fn follow(trace: &mut Trace, mut reader: impl BufRead, path: &Path) -> Result<Followed, Error> {
    let mut steps = 0;
    for line in 1.. {
        let wrong =
            |column: usize, why: &str| Error::Input(format!("{}:{line}:{column}: {why}", path.display()));
        let mut bytes = Vec::new();
        let length = reader.by_ref().take(LINE_MAX).read_until(b'\n', &mut bytes);
        match length.map_err(|error| Error::unreadable(path, &error))? as u64 {
            0 => break,
            LINE_MAX => return Err(wrong(1, &format!("the line is longer than {} MiB", LINE_MAX >> 20))),
            _ => {}
        }
        let text = decode(&bytes).map_err(|_| wrong(1, "expected UTF-8 text; save the file as UTF-8"))?;
        if text.trim().is_empty() {
            continue;
        }
        match trace.line(text.trim_end()) {
            Ok(()) => steps += 1,
            Err(Halt::NoStep(column, why)) => return Err(wrong(column, &why)),
            Err(Halt::Stop(stop)) => return Ok(Followed { steps, stop: Some((line, stop)) }),
        }
    }
    if steps == 0 {
        return Err(Error::Input(format!("{}: the trace has no step", path.display())));
    }
    Ok(Followed { steps, stop: None })
}

/// The reason, if any, why a trace that was followed to its end still does not pass.
fn why_unknown(spec: &Spec, trace: &Trace, skips_liveness: bool) -> Option<String> {
    let unchecked = spec.unfollowed_properties();
    if !trace.taken().is_empty() && trace.taken().iter().all(|count| *count == 0) {
        Some(
            "the specification took no action: no line has an event, and no Step or Agrees needed one"
                .to_owned(),
        )
    } else {
        (!unchecked.is_empty() && !skips_liveness).then(|| {
            format!("a trace cannot check all of {}; --skip-liveness accepts that", unchecked.join(", "))
        })
    }
}

pub(super) fn run(check: &Check, files: &Files, path: &Path, session: &mut Session<'_>) -> Result<u8, Error> {
    let spec = Rc::new(Spec::load(&files.sources).map_err(|error| files.error(&error))?);
    for note in spec.notes() {
        session.warn(&clean(note))?;
    }
    let mut trace = Trace::new(Rc::clone(&spec)).map_err(|error| files.error(&error))?;
    let Followed { steps, stop } = follow(&mut trace, open(session, path)?, path)?;
    let line = stop.as_ref().map(|(line, _)| *line);
    let at = |text: &str| format!("{}:{}: {text}", path.display(), line.unwrap_or_default());
    let (verdict, code, message) = match stop.map(|(_, stop)| stop) {
        Some(Stop::Error(error)) => {
            return Err(Error::Input(at(&format!("this step cannot be followed: {}", files.error(&error)))));
        }
        Some(Stop::Refused(refusal) | Stop::Invariant(refusal)) => {
            ("fail", FOUND, Some(at(&refusal.to_string())))
        }
        Some(Stop::Inconclusive(why)) => ("unknown", UNKNOWN, Some(at(&why))),
        None => why_unknown(&spec, &trace, check.tla.skip_liveness)
            .map_or(("pass", OK, None), |why| ("unknown", UNKNOWN, Some(why))),
    };
    let counts = |deviation: bool| {
        let all = spec.labels().iter().zip(trace.taken());
        all.filter(move |(label, _)| label.deviation == deviation)
            .map(|(label, taken)| (label.name.as_str(), *taken))
    };
    let never: Vec<_> = counts(false).filter(|(_, taken)| *taken == 0).map(|(name, _)| name).collect();
    let model = files.paths.module.display().to_string();
    if check.json {
        let list = |deviation| {
            counts(deviation).map(|(name, taken)| json!({ "name": name, "taken": taken })).collect::<Vec<_>>()
        };
        let object = json!({
            "model": model,
            "verdict": verdict,
            "steps": steps,
            "line": line,
            "message": message,
            "actions": list(false),
            "deviations": list(true),
            "never_taken": never,
            "notes": spec.notes(),
        });
        return write_json(session, &object).map(|()| code);
    }
    message
        .iter()
        .flat_map(|text| text.lines())
        .try_for_each(|line| writeln!(session.out, "{}", clean(line)))?;
    for (name, taken) in counts(true).filter(|(_, taken)| *taken > 0) {
        writeln!(session.out, "deviation {}: {taken}", clean(name))?;
    }
    if code == OK && !never.is_empty() {
        writeln!(session.out, "never taken: {}", never.join(", "))?;
    }
    writeln!(session.out, "model={} steps={steps} verdict={verdict}", word(&model))?;
    Ok(code)
}
