//! Looks for what remains of a bug among the neighbors of its schedule.

use super::{bench, with_heartbeat};
use misrule_engine::bugs::{BUDGET, Bug, NEIGHBORS};
use misrule_files::bugs::BugFile;
use misrule_files::schedules;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::{Choice, Violation};
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::path::Path;
use std::slice::from_ref;

/// What the neighbors of a schedule show after a fix.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Near {
    /// How many still break one of the bug's properties, as the end of a sentence.
    pub(crate) told: String,
    /// One of those that no other bug excuses.
    pub(crate) unexcused: Option<(Violation, Vec<Choice>)>,
}

/// The search, as a job for a worker.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SearchNear {
    pub(super) schedule: OsString,
    pub(super) bug: BugFile,
    /// The other open bugs of its directory.
    pub(super) others: Vec<BugFile>,
}

impl SearchNear {
    pub(crate) fn run(self, session: &Session<'_>) -> Result<Near, Error> {
        let Self { schedule, bug, others } = self;
        let path = Path::new(&schedule);
        let mut loaded = with_heartbeat(schedules::load_with(session, path, None, None)?);
        let others: Vec<Bug> =
            others.iter().map(|other| other.as_bug(loaded.target, from_ref(&loaded))).collect();
        let choices = loaded.file.schedule.choices.clone();
        let mut bench = bench(&mut loaded);
        let Some(near) = bench.neighborhood(&choices) else { return Ok(Near::default()) };
        let (count, examples) = near.covered_by(&bug.rules);
        let is_first = bug.schedules.first().is_some_and(|first| path.ends_with(first));
        let before = bug.failing_neighbors.filter(|_| is_first);
        let before = before.map_or(String::new(), |count| format!(", and {count} did before"));
        let unexcused = examples.into_iter().find_map(|case| {
            let case = bench.shortened(case, BUDGET, &mut |_| true);
            bench.excuse(&others, &case).bug().is_none().then_some((case.violation, case.choices))
        });
        let whose =
            if count > 0 && unexcused.is_none() { "; other bugs excuse those that were tested" } else { "" };
        Ok(Near { told: format!("; {count} of {NEIGHBORS} neighbors fail{before}{whose}"), unexcused })
    }
}
