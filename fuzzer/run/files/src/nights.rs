//! The earlier runs of a campaign: when each of their failures was first seen, and which runs can be deleted.
//!
//! Each failure's record inherits its date from the runs before, so no other file has to outlive them.

use crate::described::Tie;
use crate::failures::Record;
use crate::folder::{Folder, directories};
use crate::migrate::Layout;
use crate::progress::{read, read_status};
use misrule_host::clock::day_of;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use serde_json::Value;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The parts of a run directory that only a resumed campaign needs, and that take most of its space.
const BULK: [&str; 2] = ["state", "corpus"];

/// A run directory below `runs/TARGET`.
struct Night {
    path: PathBuf,
    /// When it began, as its manifest has it.
    start: String,
    records: Vec<Record>,
    /// Whether a failure has no record, as when the run was killed before it had minimized that.
    has_unknown_failure: bool,
}

impl Night {
    /// `None` for a directory that no campaign has made.
    fn read(path: PathBuf) -> Option<Self> {
        let manifest: Value = serde_json::from_slice(&read(&path.join("manifest.json")).ok()?).ok()?;
        let failures = path.join(Layout::of(&path).failures);
        let names = directories(&failures);
        let records: Vec<Record> =
            names.iter().filter_map(|name| Record::read(&failures.join(name))).collect();
        let has_unknown_failure = records.len() < names.len();
        Some(Self { start: manifest["start"].as_str()?.to_owned(), records, has_unknown_failure, path })
    }

    fn is_running(&self) -> bool {
        read_status(&self.path).is_ok_and(|(status, age)| status.is_running(age))
    }

    fn holds(&self, real_path: &Path) -> bool {
        self.path.canonicalize().is_ok_and(|own| real_path.starts_with(own))
    }
}

/// Whether two reports are probably of one bug. This only dates them, and never decides an exit code.
fn is_alike(one: &Record, other: &Record) -> bool {
    let are_minimal = one.minimal && other.minimal;
    // An open bug or the base may excuse one failure of a property, and not another.
    let has_same_excuse = (&one.bug, one.on_base) == (&other.bug, other.on_base);
    one.fingerprint == other.fingerprint && has_same_excuse && (!are_minimal || one.faults == other.faults)
}

/// The other runs of a campaign, the newest first.
#[derive(Default)]
pub struct Nights {
    all: Vec<Night>,
    /// Whether the present run is in the same directory. One elsewhere takes the place of none.
    is_beside: bool,
}

impl Nights {
    /// Reads the runs of a target other than `own`. Named campaigns may test different servers with one
    /// target, so only those with the same name count.
    pub fn read(session: &Session<'_>, target: &str, name: Option<&str>, own: &Folder) -> Self {
        let runs = session.at(&Path::new("runs").join(target));
        let own = own.path.canonicalize().ok();
        let is_other = |path: &PathBuf| {
            path.canonicalize().ok() != own && Tie::of_run(path).as_ref().map(|tie| &*tie.name) == name
        };
        let paths = directories(&runs).into_iter().map(|run| runs.join(run)).filter(is_other);
        let mut all: Vec<Night> = paths.filter_map(Night::read).collect();
        all.sort_by(|one, other| other.start.cmp(&one.start));
        Self { all, is_beside: own.as_deref().and_then(Path::parent) == runs.canonicalize().ok().as_deref() }
    }

    /// The day on which one of these runs first had a failure like this one.
    pub fn first_seen(&self, record: &Record) -> Option<String> {
        let days = |night: &Night| {
            let alike = night.records.iter().filter(|earlier| is_alike(earlier, record));
            alike.filter_map(|earlier| earlier.first_seen.clone().or_else(|| day_of(&night.start))).min()
        };
        self.all.iter().filter_map(days).min()
    }

    /// Deletes all but the newest runs, so that `count` remain with the present one, whose failures are
    /// `own`. Returns how many it deleted. A run keeps its reports while one of its new failures is in no
    /// later run. A run stays whole if it holds the campaign's `corpus`, which is a canonical path.
    pub fn prune(&self, count: usize, own: &[&Record], corpus: Option<&Path>) -> Result<usize, Error> {
        let mut kept: Vec<&Night> = Vec::new();
        let mut deleted = 0;
        for (newer, night) in (1..).zip(&self.all).filter(|_| self.is_beside) {
            let is_repeated = |record: &Record| {
                let mut later = own.iter().copied().chain(kept.iter().flat_map(|later| &later.records));
                later.any(|it| is_alike(it, record))
            };
            if newer < count || night.is_running() || corpus.is_some_and(|corpus| night.holds(corpus)) {
                kept.push(night);
            } else if !night.has_unknown_failure && night.records.iter().all(|it| it.known || is_repeated(it))
            {
                remove(&night.path)?;
                deleted += 1;
            } else {
                BULK.iter().try_for_each(|name| remove(&night.path.join(name)))?;
                kept.push(night);
            }
        }
        Ok(deleted)
    }
}

fn remove(directory: &Path) -> Result<(), Error> {
    match fs::remove_dir_all(directory) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Error::Write(format!("cannot remove {}: {error}", directory.display())))
        }
        _ => Ok(()),
    }
}
