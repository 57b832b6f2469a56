//! Tells the files that a campaign writes into its run directory from those that the user has put there.

use crate::folder::{AS_FOUND, INCONCLUSIVE, MINIMIZED, Name, ORIGIN};
use crate::listing::is_named_by_content;
use crate::migrate::Layout;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The directories that only a resumed campaign needs, and that take most of a run's space.
const BULK: [&str; 2] = ["state", "corpus"];

/// The files at the top of a run directory. A run with any other is never deleted.
const OF_RUN: [&str; 13] = [
    ORIGIN,
    INCONCLUSIVE,
    "campaign.toml",
    "counterexample-copy",
    "functions.json",
    "furthest.schedule",
    "goal.schedule",
    "instead.schedule",
    "lenses.jsonl",
    "manifest.json",
    "report.html",
    "stats.jsonl",
    "status.json",
];

/// The files of a failure, apart from those of its [`Layout`].
const OF_FAILURE: [&str; 7] =
    [AS_FOUND, MINIMIZED, "checker-input.jsonl", "found-log.txt", "history.jsonl", "log.txt", "trace.jsonl"];

/// What a run directory holds.
pub(crate) struct Contents {
    run: PathBuf,
    /// What the campaign has written, from the run directory. Each directory follows its entries.
    own: Vec<PathBuf>,
    /// Whether there is anything else, or something that cannot be listed.
    pub(crate) has_others: bool,
}

impl Contents {
    pub(crate) fn of(run: &Path) -> Self {
        let mut contents = Self { run: run.to_owned(), own: Vec::new(), has_others: false };
        contents.has_others |= contents.list(Path::new(""), Layout::of(run)).is_err();
        contents
    }

    fn list(&mut self, directory: &Path, layout: Layout) -> io::Result<()> {
        for entry in fs::read_dir(self.run.join(directory))? {
            let entry = entry?;
            let kind = entry.file_type()?;
            let path = directory.join(entry.file_name());
            let names: Vec<&str> = path.iter().map(|name| name.to_str().unwrap_or_default()).collect();
            if kind.is_dir() && is_own_directory(&names, layout) {
                self.list(&path, layout)?;
            } else if !kind.is_file() || !is_own_file(&names, layout) {
                self.has_others = true;
                continue;
            }
            self.own.push(path);
        }
        Ok(())
    }

    /// Removes the campaign's checkpoints and its own coverage corpus.
    pub(crate) fn remove_bulk(&self) -> io::Result<()> {
        let is_bulk = |path: &&PathBuf| BULK.iter().any(|name| path.starts_with(name));
        self.own.iter().filter(is_bulk).try_for_each(|path| remove(&self.run.join(path)))
    }

    /// Removes all that the campaign has written, and the directory if that empties it.
    pub(crate) fn remove_all(&self) -> io::Result<()> {
        self.own.iter().try_for_each(|path| remove(&self.run.join(path)))?;
        remove(&self.run)
    }
}

fn remove(path: &Path) -> io::Result<()> {
    match if path.is_dir() { fs::remove_dir(path) } else { fs::remove_file(path) } {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::DirectoryNotEmpty) => Ok(()),
        result => result,
    }
}

fn is_own_directory(names: &[&str], layout: Layout) -> bool {
    match names {
        ["state", ..] | ["corpus" | "spec-copy"] => true,
        [name] => *name == layout.failures || is_part(name),
        [failures, name] => *failures == layout.failures && Name::parse(name).is_some(),
        _ => false,
    }
}

/// Whether the campaign writes this file, in one of its own directories.
fn is_own_file(names: &[&str], layout: Layout) -> bool {
    match names {
        [.., name] if is_part(name) => true,
        [name] => OF_RUN.contains(name) || name.starts_with("worker-") && ending(name) == Some("journal"),
        ["state", .., name] => ending(name).is_none_or(|ending| ending.starts_with("damaged-")),
        ["corpus", name] => ending(name) == Some("schedule") && is_named_by_content(Path::new(name)),
        ["spec-copy", name] => matches!(ending(name), Some("tla" | "cfg")),
        [failures, _] if *failures == layout.failures => false,
        [.., name] => OF_FAILURE.contains(name) || [layout.json, layout.page].contains(name),
        [] => false,
    }
}

/// Whether it is a temporary name, which a killed campaign may leave behind.
fn is_part(name: &str) -> bool {
    ending(name) == Some("part")
}

fn ending(name: &str) -> Option<&str> {
    Path::new(name).extension()?.to_str()
}
