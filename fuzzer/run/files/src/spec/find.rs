//! Finds a specification again. A recorded path is relative to the working directory of that time, which is mostly above the
//! schedule or the run directory.

use super::{COPY, Home, Names, Spec};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use std::path::{Component, Path, PathBuf};

/// Looks in `near`, the directories above it, and the working directory. Of several it takes the one with the recorded hash, else
/// the first. The copy in a run directory comes last, so that a replay shows what an edit of the original does.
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
    let read = |found: Names, home: fn(Names) -> Home| {
        let spec = Spec::read(session, found.clone(), only)?;
        Ok(Spec { names: names.clone(), home: home(found), ..spec })
    };
    let mut all: Vec<Result<Spec, Error>> =
        originals.into_iter().map(|found| read(found, Home::Elsewhere)).collect();
    if !all.is_empty() {
        let same = all.iter().position(|spec| spec.as_ref().is_ok_and(|spec| Some(spec.hash()) == hash));
        return all.swap_remove(same.unwrap_or(0));
    }
    let copy = |run: &Path| names.all_in(Path::new(&relative(session, &run.join(COPY))));
    match near.ancestors().map(copy).find(exists) {
        Some(found) => read(found, Home::Copy),
        None => Err(Error::Input(format!(
            "the specification {} is missing: restore it, or name it with --spec",
            names.module
        ))),
    }
}

/// A path from the working directory, if it leads to a file below that. Such a path still holds in a moved checkout.
pub(super) fn relative(session: &Session<'_>, path: &Path) -> String {
    let here = session.at(Path::new(".")).canonicalize();
    let path = here.ok().and_then(|here| path.strip_prefix(here).ok()).unwrap_or(path);
    let plain: PathBuf = path.components().filter(|part| *part != Component::CurDir).collect();
    if plain.as_os_str().is_empty() { ".".to_owned() } else { plain.display().to_string() }
}
