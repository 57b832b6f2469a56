//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod check;
mod clients;
mod common;
mod disk;
mod early_send;
mod explain;
mod jumps;
mod limits;
mod minimize;
mod network;
mod recovery;
mod threads;
#[path = "../../../world/tests/it/toy.rs"]
mod toy;
