//! The integration tests of the target.

#![allow(clippy::unwrap_used, reason = "tests")]

mod model;
mod target;
