//! The integration tests of this crate.
#![allow(clippy::unwrap_used, reason = "a helper of tests that panics fails the test")]

mod campaigns;
mod gossip;
mod steps;
