//! Lets `keep` do without the variables that a schedule records by name, if its failure does not need them.

use crate::exit::Error;
use crate::named;
use crate::schedules::{self, Verdict};
use crate::session::Session;
use misrule_world::programs::MAY_LACK_VARIABLES;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

/// `given` is the failure or the run to keep. If a variable is needed, `keep` gets the error that names it.
pub(super) fn allow_if_unneeded(session: &mut Session<'_>, given: &Path) -> Result<(), Error> {
    let mut all: Vec<PathBuf> = named::failures_of(session, given).map(|(_, path)| path).collect();
    all.extend(all.is_empty().then(|| given.to_owned()));
    all.retain(|given| {
        named::schedule(session, given).is_ok_and(|path| schedules::starts_programs(session, &path))
            && schedules::load(session, given, None).is_err()
    });
    let fails_as_recorded = |given: &PathBuf| {
        let checked = schedules::load(session, given, None)
            .and_then(|mut loaded| loaded.replay(false, &mut |_, _| {}).evaluated());
        checked.is_ok_and(|checked| checked.verdict() == Verdict::Fail)
    };
    if all.is_empty() {
        return Ok(());
    }
    MAY_LACK_VARIABLES.store(true, Ordering::Relaxed);
    if !all.iter().all(fails_as_recorded) {
        MAY_LACK_VARIABLES.store(false, Ordering::Relaxed);
        return Ok(());
    }
    session
        .warn("a variable that `env` names is not set; the failure shows without it, but `regress` needs it")
}
