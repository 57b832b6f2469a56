//! How each bug of the regression corpus stands in a campaign.

use misrule_engine::bugs::Bug;
use misrule_engine::{Failure, Source};
use misrule_files::bugs::BugFile;
use misrule_files::status::{BugStatus, Stage};
use misrule_search::Summary;
use std::collections::BTreeSet;

/// What the replays of the corpus have shown, besides failures.
#[derive(Default)]
pub(crate) struct Replayed {
    gone: BTreeSet<String>,
    passed_guards: BTreeSet<String>,
}

impl Replayed {
    pub(crate) fn of(summary: &Summary) -> Self {
        Self { gone: summary.gone.clone(), passed_guards: summary.passed_guards.clone() }
    }
}

/// The status of each bug, after these failures. `open` has those that excuse failures. A bug does not count
/// as fixed before all its guards have passed, so it is left out until then.
pub(crate) fn standing(
    files: &[BugFile],
    open: &[Bug],
    failures: &[Failure],
    replayed: &Replayed,
) -> Vec<BugStatus> {
    let Replayed { gone, passed_guards } = replayed;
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
        let passed = passed_guards.iter().filter(|path| file.lists(path)).count();
        let is_unproven = state == Stage::Fixed && passed < file.schedules.len();
        (!is_unproven).then(|| BugStatus {
            name,
            state,
            count,
            since: file.since.clone(),
            link: file.link.clone(),
        })
    };
    files.iter().filter_map(one).collect()
}
