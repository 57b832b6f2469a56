//! Lists the schedule files in directories.

use crate::folder::INCONCLUSIVE;
use misrule_host::exit::{Error, is_shortage};
use misrule_host::session::Session;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The schedules directly in a directory, in the order of names; none if it does not exist.
pub fn schedules_in(session: &Session<'_>, directory: &Path) -> Result<Vec<PathBuf>, Error> {
    let unreadable = |error| Error::unreadable(directory, &error);
    let entries = match std::fs::read_dir(session.at(directory)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(unreadable)?,
    };
    let paths = entries.map(|entry| Ok(directory.join(entry?.file_name())));
    let mut paths = paths.collect::<Result<Vec<_>, _>>().map_err(unreadable)?;
    paths.retain(|path| path.extension().is_some_and(|ending| ending == "schedule"));
    paths.sort();
    Ok(paths)
}

/// All schedules in these directories, at any depth, in the order of names.
pub fn any_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let mut found = Vec::new();
    let mut open = folders.to_vec();
    while let Some(folder) = open.pop() {
        let entries = match std::fs::read_dir(session.at(&folder)) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) if is_shortage(&error) => return Err(Error::unreadable(&folder, &error)),
            // The user named a file, or the directory is unreadable. The replay reports the latter.
            Err(_) => {
                found.push(folder);
                continue;
            }
        };
        for entry in entries {
            let entry = entry.map_err(|error| Error::unreadable(&folder, &error))?;
            let path = folder.join(entry.file_name());
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                open.push(path);
            } else if path.extension().is_some_and(|ending| ending == "schedule")
                && !is_special(&entry.path())
                && !is_example_of_run(&entry.path())
            {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// A run directory keeps an inconclusive execution only to look at. It records no verdict to compare.
fn is_example_of_run(path: &Path) -> bool {
    path.ends_with(INCONCLUSIVE) && path.with_file_name("manifest.json").exists()
}

/// Whether it is a pipe or a device, which may never be read to its end.
fn is_special(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| !file.is_file() && !file.is_dir())
}
