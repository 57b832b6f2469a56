//! The directory of an experiment, with two append-only files: its rows and its registrations.

use super::Experiment;
use super::machine::Record;
use super::row::Row;
use misrule_host::exit::Error;
use misrule_host::text::decode;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

/// The file with one row per line.
pub(crate) const RESULTS: &str = "results.jsonl";
/// The file with one line per invocation: the registered experiment and the machine.
pub(crate) const ENVIRONMENT: &str = "environment.jsonl";
/// Either file is read whole. A row takes a few KiB, so this is room for over 100,000 campaigns.
const BYTES_MAX: u64 = 1 << 30;

/// The directory of an experiment.
pub(crate) struct ExperimentDirectory {
    /// As shown to people.
    pub(crate) shown: PathBuf,
    pub(crate) path: PathBuf,
}

impl ExperimentDirectory {
    /// All rows so far, in the order in which campaigns ended.
    pub(crate) fn rows(&self) -> Result<Vec<Row>, Error> {
        let rows: Vec<(usize, Row)> = self.read(RESULTS)?;
        let mut seen = BTreeSet::new();
        for (line, row) in &rows {
            if !seen.insert((&row.bug, &row.arm, row.campaign)) {
                let file = self.shown.join(RESULTS);
                let Row { bug, arm, campaign, .. } = row;
                let text = format!("campaign {campaign} of bug `{bug}`, arm `{arm}` is there twice");
                return Err(Error::Input(format!("{}: line {line}: {text}", file.display())));
            }
        }
        Ok(rows.into_iter().map(|(_, row)| row).collect())
    }

    /// One record for each invocation so far.
    pub(crate) fn records(&self) -> Result<Vec<Record>, Error> {
        Ok(self.read(ENVIRONMENT)?.into_iter().map(|(_, record)| record).collect())
    }

    /// Makes the directory and keeps other experiments out of it until the returned file is dropped or the
    /// process ends.
    pub(crate) fn take(&self) -> Result<File, Error> {
        let problem =
            |text: String| Error::Usage(format!("output directory {}: {text}", self.shown.display()));
        fs::create_dir_all(&self.path).map_err(|error| problem(error.to_string()))?;
        let file = OpenOptions::new().create(true).append(true).open(self.path.join(ENVIRONMENT));
        let file = file.map_err(|error| problem(error.to_string()))?;
        match file.try_lock() {
            Err(TryLockError::WouldBlock) => Err(problem("another experiment is writing to it".to_owned())),
            // Some file systems have no locks.
            Ok(()) | Err(TryLockError::Error(_)) => Ok(file),
        }
    }

    /// Refuses a directory that holds the results of an experiment which `experiment` does not extend. `name`
    /// is the experiment's file.
    pub(crate) fn check(&self, name: &str, experiment: &Experiment, rows: &[Row]) -> Result<(), Error> {
        let shown = self.shown.display();
        let text = match self.records()?.last() {
            Some(last) => contradiction(&last.experiment, experiment).map(|text| {
                let hash = &last.registration;
                format!(
                    "{text}; {shown} holds results of what was registered as {hash}, which may only \
                     be extended by campaigns, bugs and arms"
                )
            }),
            // Even a torn line would be cut off before the first row.
            None if rows.is_empty() && !self.path.join(RESULTS).metadata().is_ok_and(|it| it.len() > 0) => {
                None
            }
            None => Some(format!("{shown} holds results, and nothing says of which experiment")),
        };
        text.map_or(Ok(()), |text| {
            Err(Error::Input(format!("{name}: {text}: name another directory with --out")))
        })
    }

    pub(crate) fn add_row(&self, row: &Row) -> Result<(), Error> {
        self.append(RESULTS, row)
    }

    pub(crate) fn add_record(&self, record: &Record) -> Result<(), Error> {
        self.append(ENVIRONMENT, record)
    }

    /// Parses the lines of a file, and returns them with their numbers. A last line without a newline is
    /// ignored: the program was killed while writing it.
    fn read<T: DeserializeOwned>(&self, name: &str) -> Result<Vec<(usize, T)>, Error> {
        let path = self.path.join(name);
        if path.metadata().is_ok_and(|file| file.len() > BYTES_MAX) {
            let file = self.shown.join(name);
            return Err(Error::Input(format!("{}: larger than {} MiB", file.display(), BYTES_MAX >> 20)));
        }
        let bytes = match fs::read(path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(Error::unreadable(&self.shown.join(name), &error)),
        };
        // The torn line may end inside a character.
        let end = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        let text = decode(&bytes[..end])
            .map_err(|error| Error::Input(format!("{}:{error}", self.shown.join(name).display())))?;
        let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
        lines
            .map(|(at, line)| {
                let place = || format!("{}: line {}", self.shown.join(name).display(), at + 1);
                let value = serde_json::from_str(line);
                value
                    .map(|value| (at + 1, value))
                    .map_err(|error| Error::Input(format!("{}, {error}", place())))
            })
            .collect()
    }

    fn append(&self, name: &str, value: &impl Serialize) -> Result<(), Error> {
        let path = self.path.join(name);
        let shown = self.shown.join(name);
        let problem =
            |error: std::io::Error| Error::Write(format!("cannot write {}: {error}", shown.display()));
        cut_torn_line(&path).map_err(problem)?;
        let mut line = serde_json::to_string(value).map_err(|error| Error::Internal(error.to_string()))?;
        line.push('\n');
        let file = OpenOptions::new().create(true).append(true).open(&path);
        file.and_then(|mut file| file.write_all(line.as_bytes())).map_err(problem)
    }
}

/// Removes a last line that has no newline. Only then is the whole file read.
fn cut_torn_line(path: &Path) -> std::io::Result<()> {
    let mut file = match OpenOptions::new().read(true).write(true).open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    let mut last = *b"\n";
    if file.metadata()?.len() > 0 {
        file.seek(SeekFrom::End(-1))?;
        file.read_exact(&mut last)?;
    }
    if last != *b"\n" {
        let bytes = fs::read(path)?;
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        file.set_len(whole as u64)?;
    }
    Ok(())
}

/// The reason why `new` does not extend `old`, if there is one. An extension may add campaigns, bugs and
/// arms, and must change nothing else.
fn contradiction(old: &Experiment, new: &Experiment) -> Option<String> {
    if new.campaigns < old.campaigns {
        return Some(format!("`campaigns` was {} and is {}", old.campaigns, new.campaigns));
    }
    let fixed = |of: &Experiment| (of.question.clone(), of.seed, of.against.clone());
    let before = fixed(old);
    let now = fixed(new);
    for (name, same) in
        [("question", before.0 == now.0), ("seed", before.1 == now.1), ("against", before.2 == now.2)]
    {
        if !same {
            return Some(format!("`{name}` has changed"));
        }
    }
    let bugs = old.bugs.iter().map(|bug| {
        let now = new.bugs.iter().find(|now| now.name == bug.name);
        ("bug", &bug.name, value(&bug.compared()), now.map(|now| value(&now.compared())))
    });
    let arms = old.arms.iter().map(|arm| {
        ("arm", &arm.name, value(arm), new.arms.iter().find(|now| now.name == arm.name).map(value))
    });
    bugs.chain(arms).find_map(|(what, name, before, now)| match now {
        None => Some(format!("{what} `{name}` is gone")),
        Some(now) => difference(&before, &now).map(|text| format!("{what} `{name}`: {text}")),
    })
}

fn value(of: &impl Serialize) -> Value {
    serde_json::to_value(of).unwrap_or_default()
}

/// The first field in which two objects differ. A missing field counts as null.
fn difference(before: &Value, now: &Value) -> Option<String> {
    let mut names = before.as_object()?.keys().chain(now.as_object()?.keys());
    let name = names.find(|name| before[name] != now[name])?;
    Some(format!("`{name}` was {} and is {}", before[name], now[name]))
}
