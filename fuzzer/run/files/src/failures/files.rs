//! Writes the directory of a failure.

use crate::folder::write;
use misrule_host::exit::Error;
use misrule_host::files::part;
use misrule_report::{self as report, Step};
use serde_json::Value;
use std::fmt::Write;
use std::fs;
use std::path::Path;

/// Writes files into `directory` of the run directory `run`. A new directory appears atomically. The disk may
/// be full, so pass the most important files first. Each file is tried, and the error names all that failed.
pub(super) fn write_all(run: &Path, directory: &Path, files: &[(&str, String)]) -> Result<(), Error> {
    let draft = (!directory.exists()).then(|| part(&run.join("failure")));
    draft.as_ref().map_or(Ok(()), fs::create_dir)?;
    let place = draft.as_deref().unwrap_or(directory);
    let problems = files.iter().filter_map(|(name, text)| write(&place.join(name), text).err());
    let from = place.display().to_string();
    let to = directory.display().to_string();
    let problems: Vec<String> = problems.map(|error| error.to_string().replace(&from, &to)).collect();
    if let Some(draft) = draft {
        fs::rename(draft, directory)?;
        // Some file systems cannot sync a directory.
        let _ = directory.parent().map(|failures| fs::File::open(failures).and_then(|file| file.sync_all()));
    }
    if problems.is_empty() { Ok(()) } else { Err(Error::Write(problems.join("; "))) }
}

/// Formats a JSON value for a file.
pub fn pretty(value: &Value) -> String {
    format!("{value:#}\n")
}

/// One JSON object per step.
pub(super) fn trace_lines(steps: &[Step]) -> String {
    steps.iter().fold(String::new(), |mut out, step| {
        let _ = writeln!(out, "{}", step.json());
        out
    })
}

/// The target's own log by step and node.
pub fn log_lines(steps: &[Step]) -> String {
    let mut out = String::new();
    for step in steps {
        let node = step.place();
        for line in &step.log {
            // Go and Java indent their stacks with tabs.
            let line = report::terminal::clean(&line.replace('\t', "    "));
            let _ = writeln!(out, "{:>4}  {node:<3} {line}", step.number);
        }
    }
    out
}
