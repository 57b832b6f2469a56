//! Finds the specification that a schedule or a run records. The recorded path is relative to the working
//! directory at that time, which is usually an ancestor of the schedule or the run directory.

use super::{COPY, Location, Names, Spec};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use std::path::{Component, Path, PathBuf};

/// Looks in `near`, its ancestors, and the working directory. Among several matches, prefers the one with the
/// recorded hash, then the first. The copy in a run directory is the last resort, so that a replay shows the
/// effect of editing the original.
pub(super) fn find(
    session: &Session<'_>,
    names: &Names,
    only: bool,
    hash: Option<u64>,
    near: &Path,
) -> Result<Spec, Error> {
    let near = session.at(near).join(".").canonicalize().unwrap_or_default();
    let exists = |found: &Names| session.at(Path::new(&found.module)).is_file();
    let below = |base: &Path| names.map(|path| relative(session, &base.join(path)));
    let mut originals: Vec<Names> =
        near.ancestors().chain([Path::new("")]).map(below).filter(exists).collect();
    originals.dedup();
    let read = |found: Names, location: fn(Names) -> Location| {
        let spec = Spec::read(session, found.clone(), only)?;
        Ok(Spec { names: names.clone(), location: location(found), ..spec })
    };
    let mut all: Vec<Result<Spec, Error>> =
        originals.into_iter().map(|found| read(found, Location::Elsewhere)).collect();
    if !all.is_empty() {
        let same = all.iter().position(|spec| spec.as_ref().is_ok_and(|spec| Some(spec.hash()) == hash));
        return all.swap_remove(same.unwrap_or(0));
    }
    let copy = |run: &Path| names.all_in(Path::new(&relative(session, &run.join(COPY))));
    match near.ancestors().map(copy).find(exists) {
        Some(found) => read(found, Location::Copy),
        None => Err(Error::Input(format!(
            "the specification {} is missing: restore it, or name it with --spec",
            names.module
        ))),
    }
}

/// Makes a path relative to the working directory, if it is below that. Such a path stays valid when the
/// checkout moves.
pub(super) fn relative(session: &Session<'_>, path: &Path) -> String {
    let here = session.at(Path::new(".")).canonicalize();
    let path = here.ok().and_then(|here| path.strip_prefix(here).ok()).unwrap_or(path);
    let plain: PathBuf = path.components().filter(|part| *part != Component::CurDir).collect();
    if plain.as_os_str().is_empty() { ".".to_owned() } else { plain.display().to_string() }
}
