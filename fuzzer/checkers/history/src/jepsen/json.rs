//! Jepsen's events in JSON, as elle-cli reads them.

use super::event::{Event, Field, HARMLESS, resembles};
use super::{Collections, Problem};
use crate::Value;
use crate::read::{Fields, reason};
use serde_json::{Deserializer, Value as Json};

/// Reads the event at the start of `rest`, and moves past it.
pub(super) fn event<'a>(rest: &mut &'a str) -> Result<Event<'a>, Problem<'a>> {
    let start = *rest;
    let mut objects = Deserializer::from_str(start).into_iter::<Fields<'a>>();
    let fields =
        objects.next().ok_or_else(|| Problem::expected("a JSON object", start))?.map_err(|error| {
            let line = start.split('\n').nth(error.line().saturating_sub(1)).unwrap_or(start);
            let at = &line[line.floor_char_boundary(error.column().saturating_sub(1))..];
            Problem { at, text: format!("expected a JSON object: {}", reason(&error)) }
        })?;
    *rest = &start[objects.byte_offset()..];
    let mut event = Event::new(start);
    for (name, value) in fields.0 {
        event.set(&name, value.get())?;
    }
    Ok(event)
}

/// Parses a JSON value. A fraction becomes a canonical string. So does an object, unless `collections` asks
/// for lists.
pub(super) fn value(text: &str, collections: Collections) -> Result<Value, Problem<'_>> {
    fn convert(mut json: Json, collections: Collections) -> Value {
        match json {
            Json::Array(values) => {
                values.into_iter().map(|it| convert(it, collections)).collect::<Vec<_>>().into()
            }
            Json::Object(mut fields) if collections == Collections::Lists => {
                fields.sort_keys();
                let pair = |(name, json)| Value::List(vec![Value::Text(name), convert(json, collections)]);
                Value::List(fields.into_iter().map(pair).collect())
            }
            Json::Object(_) => {
                json.sort_all_objects();
                json.to_string().into()
            }
            Json::Number(number) => number.as_i64().map_or_else(|| number.to_string().into(), Value::Integer),
            Json::String(text) => text.into(),
            Json::Bool(value) => Value::Bool(value),
            Json::Null => Value::Nil,
        }
    }
    let json = serde_json::from_str(text).map_err(|error| Problem { at: text, text: reason(&error) })?;
    Ok(convert(json, collections))
}

/// Whether the `value` of a line has an object, which misrule's own format refuses.
pub(super) fn has_object(line: &str) -> bool {
    let Ok(Fields(fields)) = serde_json::from_str(line) else { return false };
    fields.iter().any(|(name, value)| name == "value" && value.get().contains('{'))
}

/// Whether a line that misrule's own format refuses comes from another tool. A misspelled field must stay an
/// error: without its `value` or `key`, the event would mean something else.
pub(super) fn is_foreign(line: &str) -> bool {
    let line = line.trim();
    let Ok(Fields(fields)) = serde_json::from_str(line.trim_end_matches(',')) else { return line == "{" };
    let has = |wanted: &str| fields.iter().any(|(name, _)| name == wanted);
    let is_extra = |name: &str| {
        let is_typo = |known: &str| resembles(name, known);
        Field::find(name).is_none() && !["process", "type", "key", "error"].into_iter().any(is_typo)
    };
    let is_transaction = |value: &str| !has("f") && value.starts_with('[');
    fields.iter().any(|(name, value)| match &**name {
        "time" | "index" => true,
        "process" => value.get() == "\"nemesis\"",
        "value" => is_transaction(value.get()),
        name => is_extra(name) && (has("value") || HARMLESS.contains(&name)),
    })
}
