//! Parses a value of TLC's JSON, or of the Informal Trace Format.

use super::printed;
use super::term::{DEPTH_MAX, Kind, Malformed, Term};
use serde_json::{Map, Number, Value as Json, json};

/// The text is known to be JSON, so only its depth or a huge number can fail.
fn json(text: &str) -> Result<Json, Malformed> {
    serde_json::from_str(text).map_err(|_| Malformed::new(0, "this value is too large, or nests too deeply"))
}

fn integer(number: &Number) -> Result<Term, Malformed> {
    number
        .as_i64()
        .map(Term::Int)
        .ok_or_else(|| Malformed::new(0, format!("{number} is no integer of 64 bits")))
}

/// Parses what TLC has flattened: sets are arrays, functions are objects, and model values are strings.
pub(super) fn parse_flattened(text: &str) -> Result<Term, Malformed> {
    flattened(&json(text)?, 0)
}

fn flattened(value: &Json, depth: usize) -> Result<Term, Malformed> {
    let inner = |value| flattened(value, depth + 1);
    match value {
        _ if depth > DEPTH_MAX => Err(Malformed::too_deep(0)),
        Json::Null => Err(Malformed::new(0, "TLA+ has no `null`")),
        Json::Bool(truth) => Ok(Term::Bool(*truth)),
        Json::Number(number) => integer(number),
        Json::String(text) => Ok(Term::Name(Kind::Either, text.clone())),
        Json::Array(items) => items.iter().map(inner).collect::<Result<_, _>>().map(Term::List),
        Json::Object(fields) => {
            let pairs = fields.iter().map(|(name, value)| Ok((key(name), inner(value)?)));
            pairs.collect::<Result<_, _>>().map(Term::Function)
        }
    }
}

/// TLC prints a key that is no string as TLA+.
fn key(text: &str) -> Term {
    match printed::parse(text) {
        Ok(Term::Name(..)) | Err(_) => Term::Name(Kind::Either, text.to_owned()),
        Ok(term) => term,
    }
}

/// Parses a value of ITF. `is_known` tells whether the specification itself has a string.
pub(super) fn parse_itf(text: &str, is_known: &dyn Fn(&str) -> bool) -> Result<Term, Malformed> {
    Itf { is_known }.term(&json(text)?, 0)
}

/// The value of `UNIT` in the module `Variants`.
const UNIT: &str = "U_OF_UNIT";

/// Whether this is the content of a variant that has none, as `quint run` or `quint verify` writes it.
fn is_unit(value: &Json) -> bool {
    *value == json!({ "#tup": [] }) || *value == json!({ "tag": "UNIT" })
}

struct Itf<'a> {
    is_known: &'a dyn Fn(&str) -> bool,
}

impl Itf<'_> {
    fn term(&self, value: &Json, depth: usize) -> Result<Term, Malformed> {
        match value {
            _ if depth > DEPTH_MAX => Err(Malformed::too_deep(0)),
            Json::Null => Err(Malformed::new(0, "ITF has no `null`")),
            Json::Bool(truth) => Ok(Term::Bool(*truth)),
            Json::Number(number) => integer(number),
            Json::String(text) => Ok(self.name(text)),
            Json::Array(items) => self.terms(items, depth).map(Term::Sequence),
            Json::Object(_) if is_unit(value) => Ok(self.unit()),
            Json::Object(fields) => self.object(fields, depth),
        }
    }

    fn terms(&self, items: &[Json], depth: usize) -> Result<Vec<Term>, Malformed> {
        items.iter().map(|item| self.term(item, depth + 1)).collect()
    }

    /// Quint compiles the unit value to `[tag |-> "UNIT"]`, and people write `UNIT` or `<<>>`.
    fn unit(&self) -> Term {
        let string = |text: &str| Term::Name(Kind::String, text.to_owned());
        match ["UNIT", "tag", UNIT].map(self.is_known) {
            [true, true, _] => Term::Function(vec![(string("tag"), string("UNIT"))]),
            [true, ..] | [.., true] => string(UNIT),
            _ => Term::Sequence(Vec::new()),
        }
    }

    /// Apalache writes the model value `n1` as `n1_OF_NODE`, or as `ModelValue_n1` if a configuration has it.
    fn name(&self, text: &str) -> Term {
        let typed = || text.rsplit_once("_OF_").map(|(name, _)| name);
        match text.strip_prefix("ModelValue_").or_else(typed) {
            _ if text == UNIT => Term::Name(Kind::String, text.to_owned()),
            Some(name) if !(self.is_known)(text) => Term::Name(Kind::ModelValue, name.to_owned()),
            _ => Term::Name(Kind::Either, text.to_owned()),
        }
    }

    fn object(&self, fields: &Map<String, Json>, depth: usize) -> Result<Term, Malformed> {
        let Some((tag, content)) = fields.iter().find(|(name, _)| name.starts_with('#')) else {
            let field = |(name, value): (&String, _)| {
                Ok((Term::Name(Kind::String, name.clone()), self.term(value, depth + 1)?))
            };
            return fields.iter().map(field).collect::<Result<_, _>>().map(Term::Function);
        };
        match (tag.as_str(), content) {
            ("#bigint", Json::String(digits)) => digits
                .parse()
                .map(Term::Int)
                .map_err(|_| Malformed::new(0, "a #bigint is no integer of 64 bits")),
            ("#set", Json::Array(items)) => self.terms(items, depth).map(Term::Set),
            ("#tup", Json::Array(items)) => self.terms(items, depth).map(Term::Sequence),
            ("#map", Json::Array(pairs)) => {
                pairs.iter().map(|pair| self.pair(pair, depth)).collect::<Result<_, _>>().map(Term::Function)
            }
            ("#unserializable", _) => Err(Malformed::new(0, "the model checker could not write this value")),
            _ => Err(Malformed::new(0, format!("this `{}` is no value of ITF", tag.escape_debug()))),
        }
    }

    fn pair(&self, pair: &Json, depth: usize) -> Result<(Term, Term), Malformed> {
        match pair.as_array().map(Vec::as_slice) {
            Some([key, value]) => Ok((self.term(key, depth + 1)?, self.term(value, depth + 1)?)),
            _ => Err(Malformed::new(0, "each item of a #map is an array of a key and a value")),
        }
    }
}
