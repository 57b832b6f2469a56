//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod actions;
mod allocations;
mod campaign;
mod common;
mod contract;
mod exhaustive;
mod minimizing;
mod needs;
mod network;
mod random;
mod reach;
mod recovery;
mod returning;
mod rounds;
mod snapshots;
mod tasks;
#[path = "../../../world/tests/it/toy.rs"]
mod toy;
