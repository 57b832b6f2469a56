//! Failures by name: a few digits of the fingerprint are enough.

use crate::folder::{AS_FOUND, Layout, MINIMIZED, Name, directories};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The schedule that a path, a failure's directory, or the first digits of its fingerprint name.
pub fn schedule(session: &Session<'_>, given: &Path) -> Result<PathBuf, Error> {
    let is_name = given.components().count() == 1 && given.extension().is_none();
    let directory = match session.at(given).metadata() {
        Ok(found) if found.is_dir() => given.to_owned(),
        Err(_) if is_name => find(session, &given.to_string_lossy())?,
        Err(_) => return Ok(numbered(session, given).unwrap_or_else(|| given.to_owned())),
        Ok(_) => return Ok(given.to_owned()),
    };
    // A campaign that was killed may not have minimized it.
    let mut files = [MINIMIZED, AS_FOUND].into_iter().map(|name| directory.join(name));
    files.find(|file| session.at(file).exists()).ok_or_else(|| {
        let advice = "name a schedule, or a directory in a run's failures/";
        Error::Input(format!("{}: this directory has no {AS_FOUND}; {advice}", directory.display()))
    })
}

/// Where the file of a pending failure is, now that the failure has its number.
fn numbered(session: &Session<'_>, file: &Path) -> Option<PathBuf> {
    let failures = file.parent()?.parent()?;
    let pending = Name::parse(file.parent()?.file_name()?.to_str()?).filter(Name::is_pending)?;
    let names = directories(&session.at(failures));
    let name = names.iter().find(|name| Name::parse(name).is_some_and(|name| name.id == pending.id))?;
    Some(failures.join(name).join(file.file_name()?))
}

/// The directory of the failure whose name is `wanted`, or whose fingerprint starts with it, in the newest
/// run that has one. If several failures of that run share the fingerprint, returns the first.
fn find(session: &Session<'_>, wanted: &str) -> Result<PathBuf, Error> {
    let mut all = Vec::new();
    let root = misrule_host::project::directory(session, "runs");
    for target in directories(&session.at(&root)) {
        let runs = root.join(target);
        for run in directories(&session.at(&runs)) {
            let failures = runs.join(&run).join(Layout::of(&session.at(&runs.join(&run))).failures);
            let names = directories(&session.at(&failures));
            all.extend(
                names.iter().filter_map(|name| Some((run.clone(), Name::parse(name)?, failures.join(name)))),
            );
        }
    }
    // Runs are named after the time when they began.
    all.sort_by_cached_key(|(run, name, _)| (Reverse(run.clone()), name.is_pending(), name.number));
    let digits = wanted.to_ascii_lowercase();
    let is_wanted = |name: &Name| {
        name.to_string() == wanted
            || (!digits.is_empty() && name.id.starts_with(&digits))
            || digits.starts_with(&name.id)
    };
    let mut ids = BTreeSet::new();
    let matching = all.iter().filter(|(_, name, _)| is_wanted(name) && ids.insert(&name.id));
    match matching.map(|(.., path)| path).collect::<Vec<_>>()[..] {
        [path] => Ok(path.clone()),
        [] if all.is_empty() => Err(Error::Usage(format!(
            "unknown failure `{wanted}`; no run in runs/TARGET/ has a failure, so give the path of a schedule"
        ))),
        [] => {
            let known: BTreeSet<String> = all.iter().map(|(_, name, _)| name.to_string()).collect();
            Err(Error::unknown("failure", wanted, known.iter().map(String::as_str)))
        }
        ref paths => {
            let paths: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
            Err(Error::Usage(format!(
                "`{wanted}` may be any of these; name one by its path: {}",
                paths.join(", ")
            )))
        }
    }
}
