//! TLA+ without Java: a front end, and an evaluator with TLC's semantics.

pub mod config;
mod error;
mod library;
mod sources;
pub mod syntax;

pub use error::{Error, ErrorKind, Fallible, Place, Problem, Span};
pub use sources::{File, Sources};
