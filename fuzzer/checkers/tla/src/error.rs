//! Positions, and the one error type.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A byte range in one file of [`Sources`](crate::Sources).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span {
    /// The index in [`Sources::files`](crate::Sources::files).
    pub file: u32,
    /// The first byte.
    pub start: u32,
    /// The byte after the last.
    pub end: u32,
}

impl Span {
    /// From the start of this span to the end of `last`.
    #[must_use]
    pub fn to(self, last: Self) -> Self {
        Self { end: last.end, ..self }
    }
}

/// A source position as file, line and column.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// The file's name, without its directory.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// The column, in characters from 1.
    pub column: u32,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

/// The category of an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ErrorKind {
    /// A module or a configuration does not parse.
    Syntax,
    /// A module is missing, or a name is unknown, defined twice or given the wrong number of arguments.
    Name,
    /// The configuration does not fit the module.
    Config,
    /// Valid TLA+ that misrule cannot evaluate.
    Unsupported,
    /// An expression has no value, as when TLC stops with an error.
    Evaluation,
    /// The evaluation needs more work or a larger set than misrule allows.
    Limit,
    /// An `Assert` fails. [`Spec::explore`](crate::Spec::explore) makes a counterexample of it.
    Assertion,
}

/// Why a specification cannot be read or evaluated. It is never a finding about the system under test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Error {
    /// The category of the error.
    pub kind: ErrorKind,
    /// The location of the error.
    pub place: Place,
    /// One sentence, without the place.
    pub message: String,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.place, self.message)
    }
}

impl std::error::Error for Error {}

/// An [`Error`] before [`Sources::locate`](crate::Sources::locate) has looked up its line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The category of the error.
    pub kind: ErrorKind,
    /// The location of the error.
    pub span: Span,
    /// One sentence, without the place.
    pub message: String,
}

/// A result whose error is boxed, to keep the result small.
pub type Fallible<T> = Result<T, Box<Problem>>;

impl ErrorKind {
    /// A problem of this kind.
    #[cold]
    pub(crate) fn at(self, span: Span, message: impl Into<String>) -> Box<Problem> {
        Box::new(Problem { kind: self, span, message: message.into() })
    }
}
