//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod allocation;
mod campaign;
mod common;
mod cycle;
mod history;
mod matrix;
mod storage;
