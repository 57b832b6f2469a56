//! Turns the schedule of a fixed bug into a guard.

use super::Outcome;
use super::comments::replace_steps;
use super::states::{States, record_states};
use misrule_files::schedules::{BeforeFix, Checked, Loaded};
use misrule_host::session::Session;
use misrule_report::terminal::counted;
use misrule_world::Expectation;
use std::path::Path;

/// Records that a schedule passes: it guards a fixed bug from now on.
pub(super) fn guard(
    session: &Session<'_>,
    path: &Path,
    loaded: &mut Loaded<'_>,
    checked: &Checked,
) -> (Outcome, String) {
    loaded.record_trace(&checked.replay);
    record_states(loaded, &checked.replay.choices);
    let header = &mut loaded.file.header;
    header.expect = Expectation::Pass;
    loaded.target.version.clone_into(&mut header.version);
    match loaded.rewrite(session, path) {
        Ok(()) => (Outcome::Updated, format!("{}: passes now, and is rewritten as a guard", loaded.path)),
        Err(error) => (Outcome::Unwritten, format!("{}: passes now, but {error}", loaded.path)),
    }
}

/// Like [`guard`], for a schedule that no longer fails, and whose fix may have made steps impossible. Those
/// are left out, and the file keeps all the failing steps as comments.
pub(crate) fn make_guard(session: &Session<'_>, path: &Path, loaded: &mut Loaded<'_>) -> (Outcome, String) {
    let checked = loaded.replay(false, &mut |_, _| {});
    let impossible = checked.replay.drift.len();
    if impossible == 0 {
        return guard(session, path, loaded, &checked);
    }
    let failing = BeforeFix::of(&loaded.file, loaded.run.vocabulary());
    replace_steps(loaded, None, &checked.replay.choices);
    failing.put(&mut loaded.file, loaded.run.vocabulary());
    let checked = loaded.replay(false, &mut |_, _| {});
    let (outcome, text) = guard(session, path, loaded, &checked);
    (outcome, format!("{text}, without {} that cannot happen any more", counted(impossible as u64, "step")))
}

/// Removes the record of the states that a guard reaches.
pub(crate) fn drop_states(loaded: &mut Loaded<'_>) {
    States::take(&mut loaded.file);
}
