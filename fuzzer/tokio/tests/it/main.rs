//! The integration tests of this package, in one binary.

mod http;
mod labels;
mod node;
mod spec;
