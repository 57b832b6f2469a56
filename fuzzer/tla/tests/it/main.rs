//! The integration tests of `misrule-tla`.

mod config;
mod corpus;
mod library;
mod mutations;
mod shape;
mod sources;
mod support;
mod syntax;
