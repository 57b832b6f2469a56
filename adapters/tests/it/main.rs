//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod campaigns;
mod checkers;
mod common;
mod crash_points;
mod experiment;
mod explore;
mod hostile;
mod kv;
mod process;
mod program;
mod regress;
mod sessions;
mod strategies;
mod tidy;
