//! The text form of histories: one JSON object per line. `docs/guides/histories.md` describes it.

use crate::sort::sort_by_number;
use crate::{History, Operation, Outcome, Value};
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value as Json};
use std::borrow::Cow;
use std::fmt;
use thiserror::Error;

/// [`read`] refuses larger texts. [`jepsen::Recorded`](crate::jepsen::Recorded) reads them.
pub const BYTES_MAX: usize = 64 << 20;

/// An error in the text of a history. No partial history is returned.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("line {line}, column {column}: {text}")]
pub struct ReadError {
    /// The line, from 1.
    pub line: usize,
    /// The column, in characters from 1.
    pub column: usize,
    /// What was expected, and what was found.
    pub text: String,
}

/// The fields of one line, in order and still unparsed.
pub(crate) struct Fields<'a>(pub(crate) Vec<(Cow<'a, str>, &'a RawValue)>);

impl<'de> Deserialize<'de> for Fields<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Collect;
        impl<'de> Visitor<'de> for Collect {
            type Value = Fields<'de>;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }
            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut fields = Vec::with_capacity(6);
                while let Some(name) = map.next_key::<Name<'de>>()? {
                    fields.push((name.0, map.next_value()?));
                }
                Ok(Fields(fields))
            }
        }
        deserializer.deserialize_map(Collect)
    }
}

/// A field's name; borrowed where it holds no escape.
#[derive(Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

/// One line, with its number for error messages.
struct Line<'a> {
    number: usize,
    text: &'a str,
    fields: Fields<'a>,
}

impl<'a> Line<'a> {
    fn read(number: usize, text: &'a str) -> Result<Self, ReadError> {
        let fields = serde_json::from_str(text).map_err(|error| {
            let at = error.column().saturating_sub(1);
            let before = text.char_indices().take_while(|(offset, _)| *offset < at).count();
            let text = format!("expected a JSON object: {}", reason(&error));
            ReadError { line: number, column: before + 1, text }
        })?;
        let line = Self { number, text, fields };
        for (at, (name, raw)) in line.fields.0.iter().enumerate() {
            if !["process", "type", "f", "key", "value", "error"].contains(&name.as_ref()) {
                let known = "process, type, f, key, value, error";
                return Err(line.error(raw, format!("unknown field `{name}`; expected {known}")));
            }
            if line.fields.0[..at].iter().any(|(other, _)| other == name) {
                return Err(line.error(raw, format!("field `{name}` occurs twice")));
            }
        }
        Ok(line)
    }

    fn find(&self, name: &str) -> Option<&'a RawValue> {
        self.fields.0.iter().find(|(known, _)| known == name).map(|(_, raw)| *raw)
    }

    /// The column of a field's value.
    fn column(&self, raw: &RawValue) -> usize {
        let offset = (raw.get().as_ptr() as usize).saturating_sub(self.text.as_ptr() as usize);
        self.text.char_indices().take_while(|(at, _)| *at < offset).count() + 1
    }

    fn error(&self, raw: &RawValue, text: String) -> ReadError {
        ReadError { line: self.number, column: self.column(raw), text }
    }

    /// A field's value of some type.
    fn get<T: Deserialize<'a>>(&self, name: &str, expected: &str) -> Result<Option<T>, ReadError> {
        let Some(raw) = self.find(name) else { return Ok(None) };
        serde_json::from_str(raw.get())
            .map(Some)
            .map_err(|_| self.error(raw, format!("expected {expected}, found {}", short(raw.get()))))
    }

    fn needed<T: Deserialize<'a>>(&self, name: &str, expected: &str) -> Result<T, ReadError> {
        let missing = || ReadError {
            line: self.number,
            column: self.text.chars().count().max(1),
            text: format!("expected a field `{name}`: {expected}"),
        };
        self.get(name, expected)?.ok_or_else(missing)
    }

    fn value(&self, name: &str) -> Result<Option<Value>, ReadError> {
        let expected = "null, a whole number, a text, true, false or a list of them";
        let Some(json) = self.get::<Json>(name, expected)? else { return Ok(None) };
        let wrong = |found: &str| {
            let text = format!("expected {expected}, found {found}");
            self.find(name).map(|raw| self.error(raw, text))
        };
        Value::from_json(json).map(Some).or_else(|found| wrong(found).map_or(Ok(None), Err))
    }
}

/// The error's message, without its position.
pub(crate) fn reason(error: &serde_json::Error) -> String {
    let reason = error.to_string();
    reason.rsplit_once(" at line ").map_or(reason.as_str(), |(reason, _)| reason).to_owned()
}

/// An operation's name. Common names need no allocation.
pub(crate) fn function_name(name: &str) -> Cow<'static, str> {
    let common =
        ["read", "write", "cas", "txn", "get", "put", "append", "enqueue", "dequeue", "acquire", "release"];
    common.into_iter().find(|common| *common == name).map_or_else(|| name.to_owned().into(), Cow::Borrowed)
}

/// The beginning of a text, for messages.
pub(crate) fn short(text: &str) -> String {
    if text.chars().nth(40).is_none() {
        text.to_owned()
    } else {
        text.chars().take(37).chain("...".chars()).collect()
    }
}

/// Reads a history. Skips blank lines, and lines that begin with `#` or `//`.
///
/// # Errors
/// The first error, with its position: invalid JSON, a field that is missing, unknown or of the wrong type, a
/// response without an invocation or to another one, or an invocation by a client that is still waiting.
pub fn read(text: &str) -> Result<History, ReadError> {
    if text.len() > BYTES_MAX {
        let text = format!("expected at most {BYTES_MAX} bytes, found {}", text.len());
        return Err(ReadError { line: 1, column: 1, text });
    }
    of_any_size(text)
}

/// [`read`] without its limit.
pub(crate) fn of_any_size(text: &str) -> Result<History, ReadError> {
    let mut history = History::new();
    for (at, text) in text.lines().enumerate() {
        let content = text.trim();
        if !(content.is_empty() || content.starts_with('#') || content.starts_with("//")) {
            history.skip_to(at as u64 + 1);
            event(&mut history, &Line::read(at + 1, text)?)?;
        }
    }
    Ok(history)
}

fn event(history: &mut History, line: &Line<'_>) -> Result<(), ReadError> {
    let process: u64 = line.needed("process", "the client, a whole number from 0")?;
    let Name(kind) = line.needed("type", "`invoke`, `ok`, `fail` or `info`")?;
    let Name(function) = line.needed("f", "the operation's name")?;
    let key = line.value("key")?;
    let value = line.value("value")?;
    let error: Option<Json> = line.get("error", "why it failed")?;
    let at = |name: &str, text: String| ReadError {
        line: line.number,
        column: line.find(name).map_or(1, |raw| line.column(raw)),
        text,
    };
    if kind == "invoke" {
        return history
            .invoke(process, function_name(&function), key, value.unwrap_or_default())
            .map(|_| ())
            .map_err(|error| at("process", error.to_string().replace("event", "line")));
    }
    let outcome = match &*kind {
        "ok" => Outcome::Ok(value.unwrap_or_default()),
        "fail" => Outcome::Failed {
            error: error.map(|error| error.as_str().map_or_else(|| error.to_string(), str::to_owned)),
        },
        "info" => Outcome::Unknown,
        other => {
            return Err(at(
                "type",
                format!("expected `invoke`, `ok`, `fail` or `info`, found {}", short(other)),
            ));
        }
    };
    if let Some(open) = history.open(process) {
        let asked = |what: &str| format!("expected the answer to {what} of line {}", open.invoked);
        if open.function != function {
            return Err(at(
                "f",
                format!("{}, found `{}`", asked(&format!("`{}`", open.function)), short(&function)),
            ));
        }
        if key.is_some() && key != open.key {
            return Err(at("key", format!("{}, which asked of another key", asked("the operation"))));
        }
    }
    history.complete(process, outcome).map(|_| ()).map_err(|error| at("process", error.to_string()))
}

/// The column of a field's value in a line of a text that [`read`] accepts; 1 where the field is missing. For
/// errors that a specification finds later ([`Misfit`](crate::Misfit)).
pub fn column(text: &str, line: u64, field: &str) -> usize {
    let number = usize::try_from(line).unwrap_or(usize::MAX);
    let text = text.lines().nth(number.saturating_sub(1));
    let line = text.and_then(|text| Line::read(number, text).ok());
    line.and_then(|line| line.find(field).map(|raw| line.column(raw))).unwrap_or(1)
}

/// Writes a history; [`read`] gives the same operations again, with events numbered from 1.
///
/// An abandoned operation gets only its invocation, unless its process goes on to another operation.
pub fn print(history: &History) -> String {
    let mut events: Vec<(u64, String)> = Vec::new();
    let mut abandoned = std::collections::BTreeMap::new();
    for operation in history.operations() {
        let end_of_last: String = abandoned.remove(&operation.process).unwrap_or_default();
        events.push((operation.invoked, end_of_last + &line(operation, "invoke", &operation.argument, None)));
        match (&operation.outcome, operation.returned) {
            (Outcome::Ok(result), Some(event)) => events.push((event, line(operation, "ok", result, None))),
            (Outcome::Failed { error }, Some(event)) => {
                events.push((event, line(operation, "fail", &operation.argument, error.as_deref())));
            }
            _ => {
                abandoned
                    .insert(operation.process, line(operation, "info", &operation.argument, None) + "\n");
            }
        }
    }
    sort_by_number(&mut events, |(event, _)| *event);
    events.into_iter().map(|(_, line)| line + "\n").collect()
}

fn line(operation: &Operation, kind: &str, value: &Value, error: Option<&str>) -> String {
    let mut fields = Map::new();
    fields.insert("process".to_owned(), operation.process.into());
    fields.insert("type".to_owned(), kind.into());
    fields.insert("f".to_owned(), (*operation.function).into());
    if let Some(key) = &operation.key {
        fields.insert("key".to_owned(), key.to_json());
    }
    if *value != Value::Nil || kind == "ok" {
        fields.insert("value".to_owned(), value.to_json());
    }
    if let Some(error) = error {
        fields.insert("error".to_owned(), error.into());
    }
    Json::Object(fields).to_string()
}
