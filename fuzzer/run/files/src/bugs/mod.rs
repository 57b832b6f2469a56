//! The files of known bugs: `corpus/TARGET/NAME.bug.toml`.
//!
//! People edit these files, so each change here replaces one value or appends a rule, and keeps the rest.

mod read;

use crate::listing::{all_below, entries_in};
use crate::migrate;
use crate::schedules::Loaded;
use misrule_engine::bugs::{Bug, NEIGHBORS, Need, Rule};
use misrule_host::exit::Error;
use misrule_host::files::{lock, read_text, rewrite, write_new};
use misrule_host::session::Session;
use misrule_world::Target;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fmt::Write as _;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// What follows a bug's name in the name of its file.
const ENDING: &str = ".bug.toml";

/// The number of the format.
const FORMAT: i64 = 2;

/// Whether a bug is still in the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// It excuses its failures.
    Open,
    /// It excuses nothing, and its schedules are guards.
    Fixed,
}

impl State {
    /// Its word in the file.
    pub fn word(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Fixed => "fixed",
        }
    }
}

/// A bug's file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BugFile {
    /// Its path as it is shown.
    pub path: PathBuf,
    /// The bug's name.
    pub name: String,
    /// Whether it is fixed.
    pub state: State,
    /// The day on which it was first seen. It may be empty.
    pub since: String,
    /// Its place in a tracker. It may be empty.
    pub link: String,
    /// The files of its failures, by their names in the same directory.
    pub schedules: Vec<String>,
    /// How many neighbors of its first schedule failed when it was kept.
    pub failing_neighbors: Option<u32>,
    /// What it excuses.
    pub rules: Vec<Rule>,
    text: String,
    /// Where the text has the values of the keys above the first rule.
    spans: Vec<(String, Range<usize>)>,
}

/// The bugs in a directory, in the order of their names.
pub fn in_directory(session: &Session<'_>, directory: &Path) -> Result<Vec<BugFile>, Error> {
    let paths = entries_in(session, directory)?.into_iter().filter(|path| name_in(path).is_some());
    paths.map(|path| read::parse(&path, read_text(session, &path)?)).collect()
}

/// Changes the bugs of a directory, and writes those that differ afterward, in the order in which `change`
/// leaves them. It reads the files anew under a lock, so it keeps what another command or the user has
/// changed during an experiment. Other commands wait, so `change` must not run the target.
pub fn edit<T>(
    session: &Session<'_>,
    directory: &Path,
    change: impl FnOnce(&mut Vec<BugFile>) -> Result<T, Error>,
) -> Result<T, Error> {
    let _lock = lock(&session.at(directory));
    let before = in_directory(session, directory)?;
    let mut all = before.clone();
    let result = change(&mut all)?;
    for BugFile { path, text, .. } in &all {
        match before.iter().find(|old| old.path == *path) {
            Some(old) if old.text == *text => {}
            Some(_) => rewrite(&session.at(path), text)?,
            None => write_new(&session.at(path), text)?,
        }
    }
    Ok(result)
}

/// The schedules that the bugs in these directories list, at any depth, and that do not exist.
pub fn missing_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let mut missing = Vec::new();
    for path in all_below(session, folders)?.into_iter().filter(|path| name_in(path).is_some()) {
        let bug = read::parse(&path, read_text(session, &path)?)?;
        missing.extend(bug.schedule_paths().filter(|path| !session.at(path).exists()));
    }
    Ok(missing)
}

/// The name of the bug whose file this is.
fn name_in(path: &Path) -> Option<&str> {
    let file = path.file_name()?.to_str().filter(|file| !file.starts_with('.'))?;
    let (name, ending) = file.split_at_checked(file.len().checked_sub(ENDING.len())?)?;
    ending.eq_ignore_ascii_case(ENDING).then_some(name)
}

/// The path of a bug's file.
pub fn path_of(directory: &Path, name: &str) -> PathBuf {
    directory.join(format!("{name}{ENDING}"))
}

/// A string of TOML. JSON has the same escapes, but leaves DEL as it is.
fn string(text: &str) -> String {
    json!(text).to_string().replace('\u{7f}', "\\u007f")
}

fn list<T: ToString>(items: &[T]) -> String {
    format!("[{}]", items.iter().map(|item| string(&item.to_string())).collect::<Vec<_>>().join(", "))
}

impl BugFile {
    /// An open bug without schedules and rules. It is not written yet.
    pub fn new(directory: &Path, name: &str, since: &str) -> Result<Self, Error> {
        let since = string(since);
        let text = format!(
            "# Each [[excuse]] describes failures of this bug: they break one of its properties, cannot\n\
             # happen without each of its needs, and show in no step that its `fails-in` rules out.\n\
             # Any other failure is new.\n\
             format = {FORMAT}\nstate = \"open\"\nsince = {since}\nlink = \"\"\nschedules = []\n"
        );
        read::parse(&path_of(directory, name), text)
    }

    /// Reads the file anew, and [edits](edit) it.
    pub fn update(
        &mut self,
        session: &Session<'_>,
        change: impl FnOnce(&mut Self) -> Result<(), Error>,
    ) -> Result<(), Error> {
        *self = edit(session, self.path.parent().unwrap_or(Path::new("")), |all| {
            let gone = || Error::Input(format!("{}: it was removed meanwhile", self.path.display()));
            let bug = all.iter_mut().find(|bug| bug.name == self.name).ok_or_else(gone)?;
            change(bug).map(|()| bug.clone())
        })?;
        Ok(())
    }

    /// The paths of its schedules.
    pub fn schedule_paths(&self) -> impl Iterator<Item = PathBuf> {
        self.schedules.iter().map(|name| self.path.with_file_name(name))
    }

    /// Whether it lists the schedule with this path, as it is shown.
    pub fn lists(&self, shown: &str) -> bool {
        self.schedule_paths().any(|path| path.display().to_string() == shown)
    }

    /// The bug as a search of `target` knows it. `opened` are schedules of the system under test.
    pub fn as_bug(&self, target: &Target, opened: &[Loaded<'_>]) -> Bug {
        // Without a schedule, the system's operations are unknown, so each name stays as it is.
        let exists = |need: &Need| {
            opened.is_empty() || opened.iter().any(|it| need.exists_in(target, it.run.vocabulary()))
        };
        let entries = self.schedule_paths().map(|path| path.display().to_string()).collect();
        let today = |rule: &Rule| Rule {
            needs: migrate::needs(target, &rule.needs, exists),
            unless: migrate::needs(target, &rule.unless, exists),
            ..rule.clone()
        };
        Bug { name: self.name.clone(), entries, rules: self.rules.iter().map(today).collect() }
    }

    /// Changes its state.
    pub fn set_state(&mut self, state: State) -> Result<(), Error> {
        self.set("state", &string(state.word()))
    }

    /// Changes its link.
    pub fn set_link(&mut self, link: &str) -> Result<(), Error> {
        self.set("link", &string(link))
    }

    /// Lists the schedule at this path, which is in its directory, or takes it off the list.
    pub fn set_listed(&mut self, schedule: &Path, is_listed: bool) -> Result<(), Error> {
        let name = schedule.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if self.schedules.contains(&name) == is_listed {
            return Ok(());
        }
        let others = self.schedules.iter().filter(|it| **it != name);
        self.set("schedules", &list(&others.chain(is_listed.then_some(&name)).collect::<Vec<_>>()))
    }

    /// Records how many neighbors of its first schedule fail.
    pub fn set_failing_neighbors(&mut self, count: u32) -> Result<(), Error> {
        let remark =
            if self.failing_neighbors.is_none() { format!("  # of {NEIGHBORS}") } else { String::new() };
        self.set("failing-neighbors", &format!("{count}{remark}"))
    }

    /// Appends a rule, unless it has that one.
    pub fn add_rule(&mut self, rule: &Rule) -> Result<(), Error> {
        if self.rules.contains(rule) {
            return Ok(());
        }
        // An earlier rule stays as it is written, and gets a copy if it meant something else.
        let earlier = self.rules.clone();
        self.set("format", &FORMAT.to_string())?;
        earlier.iter().try_for_each(|rule| self.add_rule(rule))?;
        let mut added = format!("\n\n[[excuse]]\nproperties = {}\n", list(&rule.properties));
        if !rule.details.is_empty() {
            let _ = writeln!(added, "details = {}", list(&rule.details));
        }
        let _ = writeln!(added, "needs = {}", list::<Need>(&rule.needs));
        if !rule.fails_in.is_empty() {
            let _ = writeln!(added, "fails-in = {}", list(&rule.fails_in));
        }
        if !rule.unless.is_empty() {
            let _ = writeln!(added, "unless = {}", list(&rule.unless));
        }
        self.replace(self.text.trim_end().len()..self.text.len(), &added)
    }

    fn set(&mut self, key: &str, value: &str) -> Result<(), Error> {
        if let Some((_, span)) = self.spans.iter().find(|(own, _)| own == key) {
            return self.replace(span.clone(), value);
        }
        let last = self.spans.iter().map(|(_, span)| span.end).max().unwrap_or(0);
        let end = self.text[last..].find(['\r', '\n']).map_or(self.text.len(), |length| last + length);
        self.replace(end..end, &format!("\n{key} = {value}"))
    }

    fn replace(&mut self, span: Range<usize>, new: &str) -> Result<(), Error> {
        let line_end = if self.text.contains("\r\n") { "\r\n" } else { "\n" };
        let mut text = self.text.clone();
        text.replace_range(span, &new.replace('\n', line_end));
        *self = read::parse(&self.path, text)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests;
