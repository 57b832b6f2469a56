//! Runs the experiments on a kept failure in a worker, and tries fewer of them if the target ends that
//! process. They try executions that no campaign has met, and any of those may abort or hang.

use super::filing::{Depth, Examined, Filed, Filing};
use super::with_heartbeat;
use crate::corpus::job::Job;
use crate::options::Limits;
use misrule_files::schedules::{self, Loaded};
use misrule_files::spec::Spec;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::Violation;
use serde::{Deserialize, Serialize};

/// A filing as a job for a worker.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct FileBug {
    filing: Filing,
    spec: Option<Spec>,
    depth: Depth,
}

impl FileBug {
    pub(crate) fn run(self, session: &Session<'_>) -> Result<Option<Examined>, Error> {
        let loaded = schedules::load_with(session, self.filing.schedule(), None, self.spec.as_ref())?;
        self.filing.examine(session, &mut with_heartbeat(loaded), self.depth)
    }
}

/// Adds a schedule to its bug, with new rules unless the bug excuses it already. Returns `None` if the
/// schedule no longer shows its failure, since a rule could then only be guessed.
///
/// # Errors
/// The file of a bug has a mistake, or cannot be written.
pub fn file(
    session: &Session<'_>,
    filing: &Filing,
    loaded: &mut Loaded<'_>,
    limits: Limits,
) -> Result<Option<Filed>, Error> {
    let record = |examined: Option<Examined>, death| {
        examined.map(|examined| filing.record(session, &examined, death)).transpose()
    };
    if loaded.ends_process() {
        return record(filing.examine(session, loaded, Depth::Text)?, None);
    }
    // Nodes that are processes cannot end this one.
    if loaded.target.capabilities().starts_programs {
        return record(filing.examine(session, loaded, Depth::Symptoms)?, None);
    }
    let mut death = None;
    for depth in [Depth::Symptoms, Depth::Needs] {
        let job = FileBug { filing: filing.clone(), spec: loaded.spec.clone(), depth };
        match run_apart(session, &job, limits)? {
            Ok(examined) => return record(examined, death),
            Err(violation) => death = Some(violation.message),
        }
    }
    record(filing.examine(session, loaded, Depth::Text)?, death)
}

/// Does the job in a worker. The inner error says how the target has ended that process.
pub(super) fn run_apart<J: Job + Clone>(
    session: &Session<'_>,
    job: &J,
    limits: Limits,
) -> Result<Result<J::Outcome, Violation>, Error> {
    let mut result = None;
    J::run_all(session, limits, &[false], &|_| job.clone(), &mut |_, outcome, _| {
        result = Some(outcome.map_err(|death| death.violation));
        Ok(())
    })?;
    result.ok_or_else(|| Error::Write("interrupted, so the file of the bug is not up to date".to_owned()))
}
