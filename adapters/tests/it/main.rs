//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod campaigns;
mod checkers;
mod common;
mod compat;
mod compat_runs;
mod crash_points;
mod experiment;
mod explore;
mod failure_files;
mod goals;
mod granularities;
mod hostile;
mod identity;
mod installed;
mod kv;
mod limits;
mod models_page;
mod outages;
mod planted;
mod predicates;
mod process;
mod program;
mod regress;
mod sessions;
mod strategies;
mod tidy;
