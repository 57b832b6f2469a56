//! The integration tests of `misrule-tla`.

mod config;
mod corpus;
mod shape;
mod sources;
mod support;
mod syntax;
