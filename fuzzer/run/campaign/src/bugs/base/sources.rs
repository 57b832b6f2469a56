//! The real files that the nodes of a build have run, and whether the base has run code of its own.
//!
//! Equal contents do not tell: a change need not touch the server. Nor does any file of the base's own: its
//! start script, its configuration or its client may lead to the very server that the change has replaced.

use crate::plan::programs::{has_ending, is_code};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Endings of code that nobody edits, or that a command seldom names.
const OTHER_CODE: [&str; 12] =
    ["beam", "cjs", "cljc", "ez", "node", "phar", "pyc", "pyz", "so", "war", "wasm", "zip"];
/// How many of the common files an error names.
const NAMED_MAX: usize = 3;

/// The device and the inode, which links do not change.
type FileId = (u64, u64);

/// The code that each group of nodes has run. The group without a name has that of all other programs.
#[derive(Default)]
pub(super) struct Sources(BTreeMap<Vec<u8>, BTreeMap<FileId, PathBuf>>);

fn id_of(path: &Path) -> Option<FileId> {
    path.metadata().ok().filter(std::fs::Metadata::is_file).map(|file| (file.dev(), file.ino()))
}

/// Whether both paths lead to one file.
pub(super) fn are_same(one: &Path, other: &Path) -> bool {
    id_of(one).is_some_and(|id| Some(id) == id_of(other))
}

impl Sources {
    /// Reads the file that [`SOURCES_FILE`](misrule_world::programs::SOURCES_FILE) has named.
    pub(super) fn parse(report: &[u8]) -> Self {
        let mut counts = BTreeMap::<&[u8], i64>::new();
        for entry in report.split(|byte| *byte == 0) {
            // A sign cancels the entry of a program that has turned out to be a helper.
            let (entry, count) = entry.strip_prefix(b"-").map_or((entry, 1), |entry| (entry, -1));
            *counts.entry(entry).or_default() += count;
        }
        let mut sources = Self::default();
        for (entry, count) in counts {
            let (group, path) = entry.split_at(entry.iter().position(|byte| *byte == b'/').unwrap_or(0));
            let path = Path::new(OsStr::from_bytes(path));
            if let Some(id) = id_of(path).filter(|_| is_code(path) || has_ending(path, &OTHER_CODE)) {
                let files = sources.0.entry(group.to_owned()).or_default();
                files.extend((count > 0).then(|| (id, path.to_owned())));
            }
        }
        // The other programs are the code under test only if there is no service, as with a library.
        if sources.0.len() > 1 {
            sources.0.remove(&Vec::new());
        }
        sources
    }

    /// Says why these sources of the base are not its own. `directories` are its project and the changed one.
    pub(super) fn check_apart(&self, changed: &Self, directories: [&Path; 2]) -> Result<(), String> {
        let [own, other] = directories;
        let mut groups =
            self.0.iter().filter_map(|(name, ours)| Some((ours, changed.0.get(name)?))).peekable();
        if groups.peek().is_none() || self.0.values().any(BTreeMap::is_empty) {
            return Err("misrule cannot tell which files its nodes ran".to_owned());
        }
        for (ours, theirs) in groups {
            // One build may only have got further, and loaded more of the same library.
            let differs = ours.keys().any(|id| !theirs.contains_key(id))
                && theirs.keys().any(|id| !ours.contains_key(id));
            if !differs {
                return Err(format!("its nodes ran the same files as this build: {}", programs_among(ours)));
            }
            let has_own_copy = |path: &&PathBuf| {
                let copy = path.strip_prefix(other).map(|rest| own.join(rest));
                !path.starts_with(own) && copy.is_ok_and(|copy| copy.exists() && !are_same(&copy, path))
            };
            if let Some(path) = ours.values().find(has_own_copy) {
                return Err(format!("its nodes ran {} in place of their own copy", path.display()));
            }
        }
        Ok(())
    }
}

/// A list of a few files, without libraries if possible.
fn programs_among(files: &BTreeMap<FileId, PathBuf>) -> String {
    let is_library = |path: &Path| path.iter().any(|part| part == "lib" || part == "lib64");
    let has_others = files.values().any(|path| !is_library(path));
    let paths: BTreeSet<_> = files.values().filter(|path| !has_others || !is_library(path)).collect();
    paths.iter().take(NAMED_MAX).map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
}
