//! Work on single files that runs in worker processes, because the target may abort or hang.

use crate::options::Limits;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::Violation;

/// How the target has ended a job's worker.
pub(crate) struct Death {
    pub(crate) violation: Violation,
    /// Whether the worker was killed because a step took too long.
    pub(crate) was_silent: bool,
}

/// A callback that gets a job's index, its outcome, and its duration in seconds.
pub(crate) type Take<'a, T> = dyn FnMut(usize, Result<T, Death>, f64) -> Result<(), Error> + 'a;

/// A kind of job. The pool of workers implements this for each kind that its protocol carries.
pub(crate) trait Job: Sized {
    type Outcome;

    /// Does one job for each entry of `starts_programs`, in any order; fewer after Ctrl-C.
    fn run_all(
        session: &Session<'_>,
        limits: Limits,
        starts_programs: &[bool],
        job: &dyn Fn(usize) -> Self,
        take: &mut Take<'_, Self::Outcome>,
    ) -> Result<(), Error>;
}
