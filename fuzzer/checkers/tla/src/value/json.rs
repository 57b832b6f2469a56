//! Values from and to JSON, as TLC's module `Json` has them.

use super::{Shape, Value, Words};
use rustc_hash::FxHashMap;
use serde_json::Value as Json;

/// A JSON syntax error.
pub(crate) struct NotJson {
    line: usize,
    column: usize,
    is_cut: bool,
}

impl NotJson {
    pub(crate) fn in_file(&self, path: &str) -> String {
        let why = if self.is_cut { "the JSON is cut off" } else { "this is not JSON, or nests too deeply" };
        format!("{path}:{}:{}: {why}", self.line, self.column)
    }
}

/// Makes values that share their strings and the names of their fields.
pub(crate) struct Reader<'a> {
    words: &'a Words,
    strings: FxHashMap<String, Value>,
    shapes: FxHashMap<String, Shape>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(words: &'a Words) -> Self {
        Self { words, strings: FxHashMap::default(), shapes: FxHashMap::default() }
    }

    /// `line` is where the text starts in its file.
    pub(crate) fn value(&mut self, text: &str, line: u32) -> Result<Value, NotJson> {
        let json = serde_json::from_str(text).map_err(|error| NotJson {
            line: line as usize + error.line().saturating_sub(1),
            column: error.column().max(1),
            is_cut: error.is_eof(),
        })?;
        Ok(self.converted(json))
    }

    fn string(&mut self, text: String) -> Value {
        self.strings.entry(text).or_insert_with_key(|text| Value::Str(self.words.text(text))).clone()
    }

    fn converted(&mut self, json: Json) -> Value {
        match json {
            Json::Null => Value::Model(self.words.text("None")),
            Json::Bool(truth) => Value::Bool(truth),
            Json::Number(number) => match (number.as_i64(), number.as_u64(), number.as_f64()) {
                (Some(whole), ..) => Value::Int(whole),
                // A large number, such as a hash. Wrapping keeps such numbers distinct.
                (_, Some(large), _) => Value::Int(large.cast_signed()),
                // TLC drops the fraction too.
                (.., decimal) => Value::Int(decimal.unwrap_or_default() as i64),
            },
            Json::String(text) => self.string(text),
            Json::Array(items) => Value::sequence(items.into_iter().map(|item| self.converted(item))),
            Json::Object(fields) => {
                let key =
                    fields.keys().flat_map(|name| [name.len().to_string(), format!(":{name}")]).collect();
                let words = self.words;
                let shape = self.shapes.entry(key).or_insert_with(|| {
                    Shape::new(&fields.keys().map(|name| Value::Str(words.text(name))).collect::<Vec<_>>())
                });
                shape.clone().record(fields.into_iter().map(|(_, field)| self.converted(field)))
            }
        }
    }
}

/// Formats a value as JSON. A set becomes an array, and a model value a string.
pub(crate) fn written(value: &Value) -> String {
    let quoted = |text: &str| Json::from(text).to_string();
    match value {
        Value::Model(text) | Value::Str(text) => quoted(text.as_str()),
        Value::Bool(truth) => truth.to_string(),
        Value::Int(number) => number.to_string(),
        Value::Set(items) | Value::Seq(items) => {
            format!("[{}]", items.iter().map(written).collect::<Vec<_>>().join(","))
        }
        Value::Fun(function) => {
            let field = |(key, value): (&Value, &Value)| {
                let name = key.as_str().map_or_else(|| key.to_string(), str::to_owned);
                format!("{}:{}", quoted(&name), written(value))
            };
            let fields: Vec<_> = function.domain().iter().zip(function.values()).map(field).collect();
            format!("{{{}}}", fields.join(","))
        }
    }
}
