//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod brute;
mod common;
mod format;
mod growth;
mod jepsen;
mod large;
mod online;
mod online_cost;
mod operations;
mod published;
mod transactions;
mod workloads;
