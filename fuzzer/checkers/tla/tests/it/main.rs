//! The integration tests of `misrule-tla`.

#![allow(clippy::unwrap_used, reason = "a helper of tests that panics fails the test")]

mod changes;
mod config;
mod corpus;
mod counters;
mod dead;
mod evaluation;
mod examples;
mod follow;
mod library;
mod liveness;
mod mutations;
mod outside;
mod overrides;
mod properties;
mod quantifiers;
mod recorded;
mod shape;
mod sources;
mod support;
mod syntax;
mod workers;
mod written;
