//! How each bug of the regression corpus stands in a campaign.

use misrule_engine::bugs::Bug;
use misrule_engine::{Failure, Source};
use misrule_files::bugs::BugFile;
use misrule_files::status::{BugStatus, Stage};
use std::collections::BTreeSet;

/// The status of each bug, after these failures. `open` has those that excuse failures, and `gone` the
/// schedules that no longer fail.
pub(crate) fn standing(
    files: &[BugFile],
    open: &[Bug],
    failures: &[Failure],
    gone: &BTreeSet<String>,
) -> Vec<BugStatus> {
    let one = |file: &BugFile| {
        let name = file.name.clone();
        let is_of_entry = |failure: &Failure| {
            Source::of(&failure.violation) == Some(Source::Regression)
                && file.lists(&failure.violation.detail)
        };
        let has_changed = failures.iter().any(is_of_entry) || gone.iter().any(|path| file.lists(path));
        let state = match (open.iter().any(|bug| bug.name == name), has_changed) {
            (true, false) => Stage::Ongoing,
            (true, true) => Stage::Changed,
            (false, false) => Stage::Fixed,
            (false, true) => Stage::Back,
        };
        let excused = failures.iter().filter(|failure| failure.excuse.bug() == Some(&name));
        let count = excused.map(|failure| failure.count).sum();
        BugStatus { name, state, count, since: file.since.clone(), link: file.link.clone() }
    };
    files.iter().map(one).collect()
}
