//! `migrate`: rewrites schedules of earlier formats.

use super::{word, write_json};
use crate::exit::{DIVERGED, Error, INPUT, OK, UNWRITTEN};
use crate::schedules::{self, Loaded};
use crate::session::Session;
use clap::Args;
use misrule_campaign::corpus::coverage::renamed;
use misrule_campaign::corpus::regress::schedules_below;
use misrule_files::migrate::Stored;
use misrule_host::files::{read, rewrite, write};
use misrule_world::Expectation;
use misrule_world::text::FORMAT;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};

/// Rewrites schedules of earlier releases in the current format
///
/// Every command also reads the earlier formats, so this is optional. Comments stay, and lines that have lost
/// their meaning become comments. For a service, a server or a Maelstrom program, one of those is the trace
/// hash, and `regress --update` records a new one. A file of a coverage corpus is named by its content, so it
/// gets a new name. A schedule that this build cannot convert completely is left as it is (exit 3).
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule migrate corpus\n  misrule migrate runs/omnipaxos/latest --dry-run"
)]
pub(super) struct Arguments {
    /// Schedules, or directories to search for them, such as a corpus or a run directory
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Say what would change, and write nothing
    #[arg(long)]
    dry_run: bool,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

/// The outcome of migrating a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Migrated,
    /// It has the current format already.
    Current,
    /// Converting it would lose something.
    Left,
    Unreadable,
    Unwritten,
}

/// Each outcome with its name and exit code. The first one that occurs decides the command's code.
const OUTCOMES: [(Outcome, &str, u8); 5] = [
    (Outcome::Unwritten, "unwritten", UNWRITTEN),
    (Outcome::Unreadable, "unreadable", INPUT),
    (Outcome::Left, "left", DIVERGED),
    (Outcome::Migrated, "migrated", OK),
    (Outcome::Current, "current", OK),
];

impl Outcome {
    fn name(self) -> &'static str {
        OUTCOMES.iter().find(|(outcome, ..)| *outcome == self).map_or("", |(_, name, _)| name)
    }
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    for path in &arguments.paths {
        session.at(path).metadata().map_err(|error| Error::unreadable(path, &error))?;
    }
    let mut files = schedules_below(session, &arguments.paths)?;
    files.dedup();
    let mut results = Vec::new();
    for path in files {
        let (outcome, notes) = migrate(session, &path, arguments.dry_run).unwrap_or_else(|error| {
            let outcome = if error.code() == UNWRITTEN { Outcome::Unwritten } else { Outcome::Unreadable };
            (outcome, vec![error.to_string()])
        });
        let file = path.display().to_string();
        if !arguments.json && outcome != Outcome::Current {
            writeln!(session.out, "{:10} {}", outcome.name(), word(&file))?;
            for note in &notes {
                writeln!(session.out, "{:10} {note}", "")?;
            }
        }
        results.push((outcome, json!({ "file": file, "outcome": outcome.name(), "notes": notes })));
    }
    let count = |wanted: Outcome| results.iter().filter(|(outcome, _)| *outcome == wanted).count();
    let counts = OUTCOMES.iter().rev().map(|(outcome, name, _)| (*name, count(*outcome)));
    if arguments.json {
        let outcomes: serde_json::Map<_, _> =
            counts.map(|(name, count)| (name.to_owned(), count.into())).collect();
        let object = json!({
            "format": FORMAT,
            "dry_run": arguments.dry_run,
            "schedules": results.len(),
            "outcomes": outcomes,
            "results": results.iter().map(|(_, result)| result).collect::<Vec<_>>(),
        });
        write_json(session, &object)?;
    } else {
        let counts: Vec<String> = counts.map(|(name, count)| format!("{name}={count}")).collect();
        writeln!(
            session.out,
            "schedules={} {} dry_run={}",
            results.len(),
            counts.join(" "),
            arguments.dry_run
        )?;
    }
    Ok(OUTCOMES.iter().find(|(outcome, ..)| count(*outcome) > 0).map_or(OK, |(.., code)| *code))
}

fn migrate(session: &Session<'_>, path: &Path, dry_run: bool) -> Result<(Outcome, Vec<String>), Error> {
    let shown = path.display().to_string();
    let bytes = read(session, path)?;
    if Stored::parse(&bytes).map_err(|error| Error::parse(&shown, &error))?.is_current() {
        return Ok((Outcome::Current, Vec::new()));
    }
    let (stored, _) = schedules::stored(&shown, &bytes, |name| session.target(name))?;
    let (text, mut notes) = if let Some(text) = stored.in_current_format() {
        (text, Vec::new())
    } else {
        let mut loaded = schedules::parse(shown, &bytes, None, |name| session.target(name))?;
        if loaded.origin.implies_version {
            loaded.target.version.clone_into(&mut loaded.file.header.version);
        }
        if let Err(why) = record(&mut loaded) {
            return Ok((Outcome::Left, vec![why]));
        }
        (loaded.text_in_place(), loaded.origin.changes)
    };
    let old = session.at(path);
    let new = renamed(path, &String::from_utf8_lossy(&bytes), &text).filter(|_| !old.is_symlink());
    notes.extend(new.iter().map(|new| format!("its new name is {}", new.display())));
    match new {
        _ if dry_run => {}
        Some(new) => {
            write(&session.at(&new), &text)?;
            fs::remove_file(old)
                .map_err(|error| Error::Write(format!("cannot remove {}: {error}", path.display())))?;
        }
        None => rewrite(&old, &text)?,
    }
    Ok((Outcome::Migrated, notes))
}

/// Gives a converted schedule a trace hash of today's definition, or says why the conversion must not be
/// written.
fn record(loaded: &mut Loaded<'_>) -> Result<(), String> {
    let is_converted = loaded.origin.had_positions;
    // Replay only if the conversion or the hash needs it: other schedules may start programs or end this
    // process.
    if !is_converted && (loaded.origin.trace_hash.is_none() || loaded.ends_process()) {
        return Ok(());
    }
    let name = loaded.target.name;
    let version = &loaded.file.header.version;
    if *version != loaded.target.version {
        return Err(format!("written for {name} {version}; migrate it with a build of that version"));
    }
    let replay = loaded.replay(false, &mut |_, _| {}).evaluated().map_err(|error| error.to_string())?.replay;
    let shown = replay.fingerprint().map(|fingerprint| fingerprint.to_string());
    let is_as_recorded = match &loaded.file.header.expect {
        Expectation::Fail { fingerprint, .. } => shown.as_ref() == Some(fingerprint),
        Expectation::Pass | Expectation::None => shown.is_none() && replay.drift.is_empty(),
    };
    if let Some(line) = loaded.origin.unnamed.first().filter(|_| !is_as_recorded) {
        let why = replay.violation.filter(|_| replay.drift.is_empty()).map_or_else(
            || "no such message waits at that position".to_owned(),
            |violation| format!("{} fails before this line", violation.property),
        );
        return Err(format!("line {line} cannot be converted: {why}"));
    }
    if is_as_recorded && loaded.origin.trace_hash.is_some() {
        loaded.record_trace(&replay);
    }
    Ok(())
}
