//! One of Jepsen's events, whatever its syntax.

use super::Problem;

/// The fields that matter; all others are skipped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Process,
    Type,
    Function,
    Key,
    Value,
    Error,
    Index,
    Time,
    /// On a failed `cas`: it found another value. Only misrule writes this.
    Compared,
}

impl Field {
    pub(super) fn find(name: &str) -> Option<Self> {
        Some(match name {
            "process" => Self::Process,
            "type" => Self::Type,
            "f" => Self::Function,
            "key" => Self::Key,
            "value" => Self::Value,
            "error" => Self::Error,
            "index" => Self::Index,
            "time" => Self::Time,
            "misrule/compared" => Self::Compared,
            _ => return None,
        })
    }
}

/// Fields of Jepsen's that do not affect an operation's meaning.
pub(super) const HARMLESS: [&str; 2] = ["node", "exception"];

/// Whether `name` equals `known`, or differs from it by one typo.
pub(super) fn resembles(name: &str, known: &str) -> bool {
    name.len().abs_diff(known.len()) <= 4 && strsim::osa_distance(&name.to_lowercase(), known) <= 1
}

/// One event, as slices of the text.
pub(super) struct Event<'a> {
    pub(super) start: &'a str,
    fields: [Option<&'a str>; 9],
    /// The names and values of unrecognized fields, except those in [`HARMLESS`].
    pub(super) unknown: Vec<(String, &'a str)>,
}

impl<'a> Event<'a> {
    pub(super) fn new(start: &'a str) -> Self {
        Self { start, fields: [None; 9], unknown: Vec::new() }
    }

    pub(super) fn set(&mut self, name: &str, value: &'a str) -> Result<(), Problem<'a>> {
        let Some(field) = Field::find(name) else {
            self.unknown.extend((!HARMLESS.contains(&name)).then(|| (name.to_owned(), value)));
            return Ok(());
        };
        match self.fields[field as usize].replace(value) {
            Some(_) => Err(Problem { at: value, text: format!("field `{name}` occurs twice") }),
            None => Ok(()),
        }
    }

    pub(super) fn get(&self, field: Field) -> Option<&'a str> {
        self.fields[field as usize]
    }

    /// The error for a field that is wrong or missing.
    pub(super) fn wrong(&self, field: Field, name: &str, expected: &str) -> Problem<'a> {
        let missing = || Problem { at: self.start, text: format!("expected a field `{name}`: {expected}") };
        self.get(field).map_or_else(missing, |value| Problem::expected(expected, value))
    }
}
