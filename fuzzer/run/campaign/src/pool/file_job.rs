//! File jobs: work on one file each, outside a campaign.

use crate::coverage::{Measure, Measured, Opened};
use crate::entry::{self, Repairing, Tested};
use misrule_files::spec::Spec;
use misrule_host::session::Session;
use misrule_search::Point;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

#[derive(Serialize, Deserialize)]
pub(crate) enum FileJob {
    /// Replay a file and compare it with its header; with `update`, record that it passes now. `spec` replaces its own.
    Replay { file: OsString, update: bool, spec: Option<Spec> },
    /// Repair a file whose replay has shown this.
    Repair { file: OsString, tested: Tested, how: Repairing },
    /// Execute a file of a coverage corpus.
    Measure { how: Measure, file: OsString, keep: Option<BTreeSet<Point>> },
}

/// What a job gives.
#[derive(Serialize, Deserialize)]
pub(crate) enum Outcome {
    Tested(Tested),
    Measured(Result<Measured, String>),
}

impl FileJob {
    /// The job to execute a file of a coverage corpus, and to make its text for `keep`.
    pub(crate) fn measure(how: &Measure, file: &Path, keep: Option<BTreeSet<Point>>) -> Self {
        Self::Measure { how: how.clone(), file: OsString::from(file), keep }
    }

    /// Does it. `opened` only saves time. `alive` is called after each step or execution.
    pub(super) fn run(
        self,
        session: &Session<'_>,
        opened: &mut Option<Opened>,
        alive: &mut dyn FnMut(),
    ) -> Outcome {
        match self {
            Self::Replay { file, update, spec } => {
                Outcome::Tested(entry::test(session, Path::new(&file), update, spec.as_ref(), alive))
            }
            Self::Repair { file, tested, how } => {
                Outcome::Tested(how.repair(session, Path::new(&file), &tested, alive))
            }
            Self::Measure { how, file, keep } => {
                let measured = how.run(session, Path::new(&file), keep.as_ref(), opened, alive);
                Outcome::Measured(measured.map_err(|error| error.to_string()))
            }
        }
    }
}
