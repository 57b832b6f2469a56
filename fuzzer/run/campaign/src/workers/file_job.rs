//! File jobs as the protocol carries them: work on one file each, outside a campaign.

use crate::bugs::{Examined, FileBug, Near, SearchNear};
use crate::corpus::coverage::{MeasureJob, Measured, Opened};
use crate::corpus::regress::{RegressJob, Tested};
use misrule_host::session::Session;
use serde::{Deserialize, Serialize};

/// A kind of job, and its variants of [`FileJob`] and [`Outcome`].
pub(crate) trait Carried {
    type Outcome;

    fn wrap(self) -> FileJob;

    /// `None` if the outcome is of another kind of job.
    fn unwrap(outcome: Outcome) -> Option<Self::Outcome>;
}

macro_rules! jobs {
    ($($variant:ident($job:ty) -> $outcome:ty,)*) => {
        #[derive(Serialize, Deserialize)]
        pub(crate) enum FileJob {
            $($variant($job),)*
        }

        /// The result of a file job.
        #[derive(Serialize, Deserialize)]
        pub(crate) enum Outcome {
            $($variant($outcome),)*
        }

        $(impl Carried for $job {
            type Outcome = $outcome;

            fn wrap(self) -> FileJob {
                FileJob::$variant(self)
            }

            fn unwrap(outcome: Outcome) -> Option<$outcome> {
                if let Outcome::$variant(outcome) = outcome { Some(outcome) } else { None }
            }
        })*
    };
}

jobs! {
    Regress(RegressJob) -> Tested,
    Measure(MeasureJob) -> Result<Measured, String>,
    FileBug(FileBug) -> Option<Examined>,
    SearchNear(SearchNear) -> Near,
}

impl FileJob {
    /// Runs the job. An error describes a failure of the machine. `opened` caches the world between jobs, and
    /// `alive` is called after each step or execution.
    pub(super) fn run(
        self,
        session: &Session<'_>,
        opened: &mut Option<Opened>,
        alive: &mut dyn FnMut(),
    ) -> Result<Outcome, String> {
        let outcome = match self {
            Self::Regress(job) => job.run(session, alive).map(Outcome::Regress),
            Self::Measure(job) => job.run(session, opened, alive).map(Outcome::Measure),
            Self::FileBug(job) => job.run(session).map(Outcome::FileBug),
            Self::SearchNear(job) => job.run(session).map(Outcome::SearchNear),
        };
        outcome.map_err(|error| error.to_string())
    }
}
