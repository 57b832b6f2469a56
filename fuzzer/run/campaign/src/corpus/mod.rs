//! The directories of schedules that campaigns and commands replay.
//!
//! | directory | holds | module |
//! | --- | --- | --- |
//! | `corpus/TARGET` | the regression corpus: kept failures and guards | `kept`, [`regress`] |
//! | `misrule-regressions/TARGET` | the failures that a `#[test]` has saved | `saved` |
//! | `--corpus DIR` | a coverage corpus: passing schedules that a campaign starts from | [`coverage`] |
//!
//! Each reads its files through `file`. `job` says how work on a file gets to a worker process.

pub mod coverage;
mod file;
pub(crate) mod job;
mod kept;
pub mod regress;
pub(crate) mod saved;

pub(crate) use file::CorpusFile;
pub(crate) use kept::{Corpus, entries, hash};
