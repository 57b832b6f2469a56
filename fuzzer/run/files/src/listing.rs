//! Lists the schedule files in directories.

use crate::folder::INCONCLUSIVE;
use misrule_host::exit::{Error, is_shortage};
use misrule_host::session::Session;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};

/// Everything directly in a directory, in the order of names; nothing if it does not exist.
pub(crate) fn entries_in(session: &Session<'_>, directory: &Path) -> Result<Vec<PathBuf>, Error> {
    let unreadable = |error| Error::unreadable(directory, &error);
    let entries = match std::fs::read_dir(session.at(directory)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(unreadable)?,
    };
    let paths = entries.map(|entry| Ok(directory.join(entry?.file_name())));
    let mut paths = paths.collect::<Result<Vec<_>, _>>().map_err(unreadable)?;
    paths.sort();
    Ok(paths)
}

/// The schedules directly in a directory, in the order of names; none if it does not exist.
pub fn schedules_in(session: &Session<'_>, directory: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut paths = entries_in(session, directory)?;
    paths.retain(|path| has_ending(path));
    Ok(paths)
}

/// Whether the name is that of a schedule. Issue trackers and some editors append `.txt`.
fn has_ending(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    name.strip_suffix(".txt").unwrap_or(&name).strip_suffix(".schedule").is_some_and(|stem| !stem.is_empty())
}

/// All schedules in these directories, at any depth, in the order of names.
pub fn any_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let (mut found, files) = files_below(session, folders)?;
    found.extend(files.into_iter().filter(|path| has_ending(path) && !is_example_of_run(&session.at(path))));
    found.sort();
    Ok(found)
}

/// The ordinary files in these directories, at any depth.
pub(crate) fn all_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    Ok(files_below(session, folders)?.1)
}

/// The files in these directories that begin like a schedule, but are not named like one.
pub fn misnamed_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let begins_like_one = |path: &Path| {
        let mut start = Vec::new();
        let read =
            std::fs::File::open(session.at(path)).and_then(|file| file.take(256).read_to_end(&mut start));
        // This passes over byte order marks, and the zeros of UTF-16.
        start.retain(u8::is_ascii_graphic);
        read.is_ok() && start.starts_with(b"misruleschedule")
    };
    let (_, mut files) = files_below(session, folders)?;
    files.retain(|path| !has_ending(path) && begins_like_one(path));
    files.sort();
    Ok(files)
}

/// The paths that are no readable directories, and the ordinary files below the others.
fn files_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<(Vec<PathBuf>, Vec<PathBuf>), Error> {
    let mut unlisted = Vec::new();
    let mut files = Vec::new();
    let mut open = folders.to_vec();
    // Links come last, so that a directory with several paths is listed by its own.
    let mut links = BTreeSet::new();
    let mut listed = BTreeSet::new();
    while let Some(folder) = open.pop().or_else(|| links.pop_first()) {
        let entries = match std::fs::read_dir(session.at(&folder)) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) if is_shortage(&error) => return Err(Error::unreadable(&folder, &error)),
            // The user named a file, or the directory is unreadable. The replay reports the latter.
            Err(_) => {
                unlisted.push(folder);
                continue;
            }
        };
        if session.at(&folder).canonicalize().is_ok_and(|whole| !listed.insert(whole)) {
            continue;
        }
        for entry in entries {
            let entry = entry.map_err(|error| Error::unreadable(&folder, &error))?;
            let path = folder.join(entry.file_name());
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                open.push(path);
            } else if entry.path().is_dir() {
                links.insert(path);
            } else if !is_special(&entry.path()) {
                files.push(path);
            }
        }
    }
    Ok((unlisted, files))
}

/// A run directory keeps an inconclusive execution only to look at. It records no verdict to compare.
fn is_example_of_run(path: &Path) -> bool {
    path.ends_with(INCONCLUSIVE) && path.with_file_name("manifest.json").exists()
}

/// Whether it is a pipe or a device, which may never be read to its end.
fn is_special(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| !file.is_file() && !file.is_dir())
}

/// Whether a file is named as a coverage corpus names its schedules: by a hash of the content.
pub fn is_named_by_content(path: &Path) -> bool {
    let stem = path.file_stem().map_or_default(OsStr::as_encoded_bytes);
    stem.len() == 16 && stem.iter().all(u8::is_ascii_hexdigit)
}
