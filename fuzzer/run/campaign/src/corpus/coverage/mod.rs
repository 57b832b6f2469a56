//! The coverage corpus: a directory of passing schedules that campaigns start from and add to, whatever build
//! wrote them.
//!
//! Each file stands alone and is named by its content. So directories merge by copying, and a kill loses at
//! most the file that was being written. Each file records its own points, so no index must survive a merge
//! or a kill.
//!
//! Files hold choices, not recipes: a recipe means nothing to another build's sampler.
//!
//! This module reads and writes single files. [`directory`] measures and minimizes all of them.

pub mod directory;
pub(super) mod file;
mod liveness;
mod measure;
mod seeds;
mod writer;

pub use file::renamed;
pub(crate) use liveness::Liveness;
pub use measure::Group;
pub(crate) use measure::{MeasureJob, Measured, Opened};
pub(crate) use seeds::{Seeds, is_valid_request};
pub(crate) use writer::CorpusWriter;
pub use writer::Growth;

/// Where a campaign without `--corpus` keeps its finds, in its run directory.
pub(crate) const OWN: &str = "corpus";

/// The most warnings about the files of one corpus.
const WARNINGS_MAX: usize = 20;

/// The first of these problems, and how many more there are.
pub fn abridged(problems: &[String]) -> Vec<String> {
    let more = problems.len().checked_sub(WARNINGS_MAX).filter(|more| *more > 0);
    let more = more.map(|more| format!("{more} more files; --json names all"));
    problems.iter().take(WARNINGS_MAX).cloned().chain(more).collect()
}
