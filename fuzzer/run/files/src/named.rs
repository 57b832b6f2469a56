//! Finds a failure by its ID, or by a few digits of its fingerprint.

use crate::folder::{AS_FOUND, MINIMIZED, Name, directories};
use crate::migrate::Layout;
use crate::progress;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::until::fingerprint_in_id;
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

/// All failures below `runs/`, the newest run first, with the name of each one's run and its directory.
fn all_failures(session: &Session<'_>) -> Vec<(String, Name, PathBuf)> {
    let mut all = Vec::new();
    let root = misrule_host::project::directory(session, "runs");
    for target in directories(&session.at(&root)) {
        let runs = root.join(target);
        for run in directories(&session.at(&runs)) {
            all.extend(failures_of(session, &runs.join(&run)).map(|(name, path)| (run.clone(), name, path)));
        }
    }
    // Runs are named after the time when they began.
    all.sort_by_cached_key(|(run, name, _)| (Reverse(run.clone()), name.is_pending(), name.number));
    all
}

/// The ID in a failure's record. Those of earlier releases have none.
fn id_in(directory: &Path) -> Option<String> {
    let bytes = Layout::ALL.iter().find_map(|layout| progress::read(&directory.join(layout.json)).ok())?;
    Some(serde_json::from_slice::<serde_json::Value>(&bytes).ok()?["id"].as_str()?.to_owned())
}

/// The directories of the failures of a run.
pub fn failures_of(session: &Session<'_>, run: &Path) -> impl Iterator<Item = (Name, PathBuf)> + use<> {
    let failures = run.join(Layout::of(&session.at(run)).failures);
    let names = directories(&session.at(&failures));
    names.into_iter().filter_map(move |name| Some((Name::parse(&name)?, failures.join(name))))
}

/// The directory of the failure with the ID `wanted`. The name of a directory, or the first digits of a
/// fingerprint, stand for the first such failure in the newest run that has one.
fn find(session: &Session<'_>, wanted: &str) -> Result<PathBuf, Error> {
    let all = all_failures(session);
    if let Some(digits) = fingerprint_in_id(wanted) {
        let has_id = |path: &Path| id_in(&session.at(path)).is_some_and(|id| id == wanted);
        let found = all.into_iter().find(|(_, name, path)| name.id == digits && has_id(path));
        return found.map(|(.., path)| path).ok_or_else(|| {
            Error::Usage(format!("unknown failure `{wanted}`; its run is not below runs/TARGET/"))
        });
    }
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
