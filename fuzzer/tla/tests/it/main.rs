//! The integration tests of `misrule-tla`.

mod config;
mod corpus;
mod evaluation;
mod follow;
mod library;
mod mutations;
mod recorded;
mod shape;
mod sources;
mod support;
mod syntax;
