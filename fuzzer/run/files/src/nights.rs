//! The earlier runs of a campaign: when each of their failures was first seen, and which runs can be deleted.
//!
//! Each failure's record inherits its date from the runs before, so no other file has to outlive them.

use crate::described::Tie;
use crate::failures::Record;
use crate::folder::{Folder, MINIMIZED, directories, is_run_name};
use crate::migrate::Layout;
use crate::progress::{read, read_status};
use crate::run_contents::Contents;
use misrule_host::clock::day_of;
use misrule_host::exit::Error;
use misrule_host::files::lock;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The ending of a run that is being deleted. If that is cut short, the next pruning finishes it.
const PRUNED: &str = "pruned";
/// The keys of a manifest that tell campaigns without a name apart.
const SUBJECT: [&str; 4] = ["settings", "contract", "faults", "goal"];
/// A run without a status may be starting for this long. Servers take minutes at most.
const START_MAX: Duration = Duration::from_hours(1);

/// A run directory below `runs/TARGET`.
struct Night {
    path: PathBuf,
    /// When it began, as its manifest has it.
    start: String,
    /// The manifest's values of [`SUBJECT`].
    subject: [Value; 4],
    has_ended: bool,
    /// The record and the directory of each failure.
    failures: Vec<(Record, PathBuf)>,
    /// Whether a failure has no record, as when the run was killed before it had minimized that.
    has_unknown_failure: bool,
}

impl Night {
    /// `None` for a directory that no campaign has made.
    fn read(path: PathBuf) -> Option<Self> {
        let manifest: Value = serde_json::from_slice(&read(&path.join("manifest.json")).ok()?).ok()?;
        let parent = path.join(Layout::of(&path).failures);
        let names = directories(&parent);
        let paths = names.iter().map(|name| parent.join(name));
        let failures: Vec<_> = paths.filter_map(|path| Some((Record::read(&path)?, path))).collect();
        Some(Self {
            start: manifest["start"].as_str()?.to_owned(),
            subject: SUBJECT.map(|key| manifest[key].clone()),
            has_ended: !manifest["end"].is_null(),
            has_unknown_failure: failures.len() < names.len(),
            failures,
            path,
        })
    }

    fn is_running(&self) -> bool {
        // A paused campaign writes no status, but holds this lock.
        let lock = File::open(self.path.join("state/.lock")).map(|file| file.try_lock_shared());
        let age = || self.path.join("manifest.json").metadata().ok()?.modified().ok()?.elapsed().ok();
        let is_starting = || !self.has_ended && age().is_none_or(|age| age < START_MAX);
        matches!(lock, Ok(Err(TryLockError::WouldBlock)))
            || read_status(&self.path).map_or_else(|_| is_starting(), |(status, age)| status.is_running(age))
    }

    fn holds(&self, real_path: &Path) -> bool {
        self.path.canonicalize().is_ok_and(|own| real_path.starts_with(own))
    }

    /// Whether nothing of its failures is lost with it, because each belongs to a known bug, or has its
    /// [`evidence`] in a later run.
    fn is_repeated(&self, later: &BTreeSet<u64>) -> bool {
        let is_safe = |failure: &(Record, PathBuf)| {
            failure.0.known && failure.0.bug.is_some()
                || evidence(failure).is_some_and(|hash| later.contains(&hash))
        };
        !self.has_unknown_failure && self.failures.iter().all(is_safe)
    }
}

/// A hash of what a report shows: its message, its schedule and the nodes' log. Two bugs may share any one of
/// those, and a fingerprint too. Each night has another seed, so that is left out.
fn evidence((record, directory): &(Record, PathBuf)) -> Option<u64> {
    let schedule = read(&directory.join(MINIMIZED)).ok()?;
    let lines = schedule.split(|byte| *byte == b'\n').filter(|line| !line.starts_with(b"seed "));
    let log = read(&directory.join("log.txt")).ok();
    let Record { checker, property, detail, message, .. } = record;
    Some(stable_hash(&([checker, property, detail, message], lines.collect::<Vec<_>>(), log)))
}

/// Whether two reports are probably of one bug. This only dates them, and decides nothing else.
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
    /// The present run, if it is in the same directory. One elsewhere takes the place of none.
    own: Option<PathBuf>,
    is_named: bool,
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
        let own = own.filter(|own| own.parent() == runs.canonicalize().ok().as_deref());
        Self { all, own, is_named: name.is_some() }
    }

    /// The day on which one of these runs first had a failure like this one.
    pub fn first_seen(&self, record: &Record) -> Option<String> {
        let days = |night: &Night| {
            let alike = night.failures.iter().map(|it| &it.0).filter(|earlier| is_alike(earlier, record));
            alike.filter_map(|earlier| earlier.first_seen.clone().or_else(|| day_of(&night.start))).min()
        };
        self.all.iter().filter_map(days).min()
    }

    /// Deletes all but the newest runs that misrule has named, so that `count` remain with the present one,
    /// whose failures are `own`. Returns how many it deleted. A run keeps its reports if the user has put a
    /// file into it, or if one of its failures would be lost. A run stays whole if it holds the campaign's
    /// `corpus`, which is a canonical path.
    pub fn prune(&self, count: usize, own: &[&Record], corpus: Option<&Path>) -> Result<usize, Error> {
        let Some(runs) = self.own.as_deref().and_then(Path::parent) else { return Ok(0) };
        // Two campaigns must not each delete a failure because the other's run has it.
        let _lock = lock(runs);
        let Some(present) = self.own.clone().and_then(Night::read) else { return Ok(0) };
        let is_own = |(record, _): &&(Record, PathBuf)| own.iter().any(|it| it.id == record.id);
        let mut later: BTreeSet<u64> = present.failures.iter().filter(is_own).filter_map(evidence).collect();
        let is_earlier = |night: &&Night| {
            night.path.file_name().is_some_and(|name| is_run_name(&name.to_string_lossy()))
                && (self.is_named || night.subject == present.subject)
        };
        let mut deleted = 0;
        for (newer, night) in (1..).zip(self.all.iter().filter(is_earlier)) {
            if newer >= count && !night.is_running() && !corpus.is_some_and(|corpus| night.holds(corpus)) {
                let contents = Contents::of(&night.path);
                if !contents.has_others && night.is_repeated(&later) {
                    removed(&night.path, fs::rename(&night.path, night.path.with_extension(PRUNED)))?;
                    deleted += 1;
                    continue;
                }
                removed(&night.path, contents.remove_bulk())?;
            }
            later.extend(night.failures.iter().filter_map(evidence));
        }
        for name in directories(runs) {
            if name.split_once('.').is_some_and(|(run, ending)| is_run_name(run) && ending == PRUNED) {
                let run = runs.join(name);
                removed(&run, Contents::of(&run).remove_all())?;
            }
        }
        Ok(deleted)
    }
}

fn removed(run: &Path, result: io::Result<()>) -> Result<(), Error> {
    match result {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Error::Write(format!("cannot prune {}: {error}", run.display())))
        }
        _ => Ok(()),
    }
}
