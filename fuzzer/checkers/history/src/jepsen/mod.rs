//! Histories as Jepsen and its tools write them; `docs/guides/histories.md` describes the formats.
//!
//! ```
//! use misrule_history::jepsen::{Format, Recorded};
//!
//! let text = "{:type :invoke, :process 0, :f :write, :value 7, :time 100}
//!             {:type :info, :process :nemesis, :f :kill, :value #{\"n1\"}}
//!             {:type :ok, :process 0, :f :write, :value 7, :time 200}";
//! let recorded = Recorded::read(text, None).unwrap();
//! assert_eq!(recorded.format, Format::Edn);
//! assert_eq!(recorded.history.operations()[0].to_string(), "process 0: write 7 -> ok");
//! ```

mod builder;
mod conventions;
mod edn;
mod event;
mod json;
mod skipped;
mod text;
mod write;

pub use conventions::{find_pair, ignore_nil_reads, split_pairs, swap_failed_cas};
pub use skipped::Skipped;
pub use write::{Exported, to_edn};

use crate::{History, ReadError, Value, read};
use builder::Builder;
use event::{Event, Field};

/// [`Recorded::read`] refuses larger texts.
pub const BYTES_MAX: usize = 1 << 30;

/// The format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Format {
    /// misrule's JSON lines. A `cas` that fails without an `error` found another value. If this format is
    /// given and not detected, the file may also have a nemesis and the fields `time`, `index`, `node` and
    /// `exception`.
    Misrule,
    /// Jepsen's events in JSON: one array, or one object after another.
    Json,
    /// Jepsen's `history.edn`: one map after another, or one vector or list of them.
    Edn,
    /// Jepsen's `history.txt`.
    Text,
}

/// How to represent maps and sets, which [`Value`] lacks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Collections {
    Texts,
    Lists,
}

/// A history with the text that it was read from.
#[derive(Debug)]
pub struct Recorded<'a> {
    /// The history. Its events are numbered by their lines or, if some share a line, from 1 in their order.
    pub history: History,
    /// The format, as given or as detected.
    pub format: Format,
    /// Whether the events are numbered by their lines.
    pub is_by_line: bool,
    /// Whether the text is JSON lines and no format was given. A failed `cas` may then have misrule's meaning
    /// or Jepsen's; see [`swap_failed_cas`].
    pub is_ambiguous: bool,
    text: &'a str,
}

impl<'a> Recorded<'a> {
    /// Reads a history; detects the format if none is given. JSON lines are misrule's, unless they have
    /// further fields or events of a nemesis.
    ///
    /// # Errors
    /// Returns the first error, with its position. An unknown field is an error if it looks like a misspelled
    /// `value` (in JSON also `key` or `error`), or if it is in the `ok` of a read that has no `value`.
    pub fn read(text: &'a str, given: Option<Format>) -> Result<Self, ReadError> {
        Self::read_with(text, given, Collections::Texts)
    }

    /// Like [`read`](Self::read), for checkers that look into maps and sets, as
    /// [`workloads`](crate::workloads) do. A set becomes a sorted list, and a map a sorted list of pairs.
    /// `read` makes each a text, which equals no list.
    ///
    /// # Errors
    /// As for `read`.
    pub fn read_collections(text: &'a str, given: Option<Format>) -> Result<Self, ReadError> {
        Self::read_with(text, given, Collections::Lists)
    }

    fn read_with(text: &'a str, given: Option<Format>, collections: Collections) -> Result<Self, ReadError> {
        if text.len() > BYTES_MAX {
            let text = format!("expected at most {BYTES_MAX} bytes, found {}", text.len());
            return Err(ReadError { line: 1, column: 1, text });
        }
        let mut format = given.unwrap_or_else(|| detect(text));
        let is_ambiguous = given.is_none() && format == Format::Misrule;
        if format == Format::Misrule {
            let is_foreign = |line| {
                json::is_foreign(line) || (collections == Collections::Lists && json::has_object(line))
            };
            match read::of_any_size(text) {
                Ok(history) => return Ok(Self { history, format, is_by_line: true, is_ambiguous, text }),
                Err(error) if text.lines().nth(error.line - 1).is_some_and(is_foreign) => {
                    format = given.unwrap_or(Format::Json);
                }
                Err(error) => return Err(error),
            }
        }
        let mut builder = Builder::new(text, format, collections);
        each_event(text, format, &mut |event| builder.add(event)).map_err(|problem| {
            let (line, column) = position(text, problem.at);
            ReadError { line, column, text: problem.text }
        })?;
        let (history, is_by_line) = builder.finish();
        Ok(Self { history, format, is_by_line, is_ambiguous, text })
    }

    /// The line and column of an event's field, for example to locate a [`Misfit`](crate::Misfit). If the
    /// event lacks the field, returns the position of the event.
    pub fn position(&self, number: u64, field: &str) -> (usize, usize) {
        if self.is_ambiguous && self.format == Format::Misrule {
            return (number as usize, read::column(self.text, number, field));
        }
        let mut found = self.text;
        self.reread(|count, _, event| {
            if count == number {
                found = Field::find(field).and_then(|field| event.get(field)).unwrap_or(event.start);
            }
        });
        position(self.text, found)
    }

    /// Visits each event of the text, with its number in the history and its line.
    fn reread(&self, mut visit: impl FnMut(u64, u64, &Event<'a>)) {
        let mut lines = Lines::new(self.text);
        let mut count = 0;
        // The text was read before, so there is no error.
        let _ = each_event(self.text, self.format, &mut |event| {
            let line = lines.number(event.start);
            count += 1;
            visit(if self.is_by_line { line } else { count }, line, event);
            Ok(())
        });
    }
}

/// A value in JSON or EDN: `0`, `"a"`, `:a`, `nil`, `[1, 2]`. None if the text is neither.
pub fn value(text: &str) -> Option<Value> {
    json::value(text, Collections::Texts).or_else(|_| edn::value(text, Collections::Texts)).ok()
}

/// A parse error, located at the start of the slice `at`.
struct Problem<'a> {
    at: &'a str,
    text: String,
}

impl<'a> Problem<'a> {
    fn expected(what: &str, at: &'a str) -> Self {
        let found =
            at.lines().next().map_or_else(|| "the end".to_owned(), |line| format!("`{}`", read::short(line)));
        Self { at, text: format!("expected {what}, found {found}") }
    }
}

type Visit<'v, 'a> = &'v mut dyn FnMut(&Event<'a>) -> Result<(), Problem<'a>>;

fn each_event<'a>(text: &'a str, format: Format, visit: Visit<'_, 'a>) -> Result<(), Problem<'a>> {
    let event = match format {
        Format::Text => return text::each_event(text, visit),
        Format::Edn => edn::event,
        Format::Json | Format::Misrule => json::event,
    };
    // The opening bracket of the collection that the events are in.
    let mut open: Option<&str> = None;
    let between = |rest, is_inside: bool| match format {
        Format::Edn if is_inside => edn::blank(rest),
        // Any other `#` starts a form, and events may follow it on its line.
        Format::Edn => skip_comments(rest, |rest| {
            rest.starts_with("//")
                || rest.strip_prefix('#').is_some_and(|it| it.chars().next().is_none_or(char::is_whitespace))
        }),
        _ => between_events(rest),
    };
    let mut rest = between(text, false);
    while let Some(next) = rest.chars().next() {
        match (open.and_then(|open| open.chars().next()), next) {
            (None, '[' | '(') => (open, rest) = (Some(rest), &rest[1..]),
            (Some('['), ']') | (Some('('), ')') => (open, rest) = (None, &rest[1..]),
            _ if rest.starts_with("#_") => rest = edn::skip(&rest[2..])?,
            _ => visit(&event(&mut rest)?)?,
        }
        rest = between(rest, open.is_some());
    }
    open.map_or(Ok(()), |at| {
        Err(Problem { at, text: "this bracket is never closed; is the file cut off?".to_owned() })
    })
}

/// Skips white space, commas and comments.
fn between_events(rest: &str) -> &str {
    skip_comments(rest, is_comment)
}

fn skip_comments(mut rest: &str, is_comment: fn(&str) -> bool) -> &str {
    loop {
        rest = edn::blank(rest);
        if !is_comment(rest) {
            return rest;
        }
        rest = rest.split_once('\n').map_or(&rest[rest.len()..], |(_, rest)| rest);
    }
}

/// Whether a comment starts here that EDN does not know. `#` also starts the tag of a record.
fn is_comment(rest: &str) -> bool {
    rest.starts_with("//")
        || (rest.starts_with('#') && !rest.starts_with("#_") && edn::untagged(rest).is_none())
}

fn detect(text: &str) -> Format {
    let start = between_events(text);
    let inside = start.strip_prefix(['[', '(']).map(between_events);
    let first = inside.unwrap_or(start);
    let is_map = first.strip_prefix('{').is_some_and(|fields| edn::blank(fields).starts_with(':'));
    if is_map || first.starts_with('#') || start.starts_with('(') {
        Format::Edn
    } else if inside.is_some() {
        Format::Json
    } else if text::is_event(start.lines().next().unwrap_or_default()) {
        Format::Text
    } else {
        Format::Misrule
    }
}

/// Where `part` starts in `text`, of which it is a slice.
fn offset(text: &str, part: &str) -> usize {
    (part.as_ptr() as usize).saturating_sub(text.as_ptr() as usize).min(text.len())
}

/// Line and column of a slice of the text.
fn position(text: &str, part: &str) -> (usize, usize) {
    let before = &text[..offset(text, part)];
    let line = before.rsplit('\n').next().unwrap_or_default();
    (Lines::new(text).number(part) as usize, line.chars().count() + 1)
}

/// Counts lines, forward only.
struct Lines<'a> {
    text: &'a str,
    counted: usize,
    number: u64,
}

impl<'a> Lines<'a> {
    fn new(text: &'a str) -> Self {
        Self { text, counted: 0, number: 1 }
    }

    /// The line on which a slice of the text starts.
    fn number(&mut self, part: &str) -> u64 {
        let end = offset(self.text, part);
        self.number += self.text[self.counted..end].matches('\n').count() as u64;
        self.counted = end;
        self.number
    }
}
