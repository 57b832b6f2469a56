//! The verdict of a campaign, as a word and as an exit code.

use misrule_files::failures::Saved;
use misrule_host::exit;
use misrule_search::Outcome;

/// The verdict of a campaign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Nothing was found, or only known failures that the campaign allows.
    Pass,
    /// Something was found.
    Fail,
    /// Nothing was found, but a strict campaign missed something, the goal was not reached, the
    /// specification took no action, nothing was decided, or results are missing.
    Unknown,
    /// A signal ended it.
    Interrupted,
}

impl Verdict {
    /// Its word in output, and its exit code.
    pub const fn word_and_code(self) -> (&'static str, u8) {
        match self {
            Self::Pass => ("pass", exit::OK),
            Self::Fail => ("fail", exit::FOUND),
            Self::Unknown => ("unknown", exit::UNKNOWN),
            Self::Interrupted => ("interrupted", exit::INTERRUPTED),
        }
    }
}

/// The number of failures that the corpus does not have. Either list may lack some: a write can fail, and a
/// resumed campaign can end before a failure that it saved earlier.
pub(crate) fn new_failures(outcome: &Outcome, saved: &[Saved]) -> usize {
    let found = outcome.failures.iter().filter(|failure| !failure.known).count();
    found.max(saved.iter().filter(|saved| !saved.record.known).count())
}
