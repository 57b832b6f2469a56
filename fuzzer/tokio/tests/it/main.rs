//! The integration tests of this package, in one binary.

mod http;
mod node;
mod spec;
