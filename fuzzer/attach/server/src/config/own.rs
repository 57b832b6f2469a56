//! Reads the setting `operations`, and makes the requests of those operations.

use super::reader::{Reader, invalid, is_word, items, text_of};
use crate::template::check_name;
use misrule_world::{Argument, SetupError, Shape, kept};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const VALUES_MAX: usize = 1_000;
const WEIGHT_MAX: u16 = 100;

/// When an operation is requested.
#[derive(Clone, Copy, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(crate) enum When {
    #[default]
    Anytime,
    /// By each client, once the cluster has recovered.
    End,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `args`, `weight` or `when`")]
struct Described {
    #[serde(default)]
    args: BTreeMap<String, Value>,
    weight: Option<Value>,
    #[serde(default)]
    when: When,
}

/// An operation of the user's own.
pub(crate) struct OwnOperation {
    pub(crate) name: &'static str,
    pub(crate) when: When,
    pub(super) weight: u16,
    /// The arguments that a schedule chooses, each with its values.
    chosen: Vec<(String, Vec<Value>)>,
    /// These get the number of the call. If a schedule chose them, a mutation could repeat a value.
    unique: Vec<String>,
    shape: Shape,
}

/// The values of `0..3` or of `red, green`.
fn values(text: &str) -> Option<Vec<Value>> {
    // A word such as `007` stays text.
    let number = |word: &str| word.parse::<i64>().ok().filter(|number| number.to_string() == word);
    let value = |word: &str| is_word(word).then(|| number(word).map_or(word.into(), Value::from));
    let values: Vec<Value> = match text.split_once("..") {
        Some((first, last)) => {
            let range = first.trim().parse::<i64>().ok()?..=last.trim().parse().ok()?;
            let mut numbers: Vec<i64> = range.take(VALUES_MAX + 1).collect();
            // The first values are drawn most often, and the minimizer prefers them.
            numbers.sort_by_key(|number| (number.unsigned_abs(), *number < 0));
            numbers.into_iter().map(Value::from).collect()
        }
        None => items(text).map(value).collect::<Option<_>>()?,
    };
    // A single word is more likely a misspelled `unique` than a constant.
    let has_choice = values.len() > 1 || values.first().is_some_and(Value::is_number);
    let are_distinct = (0..values.len()).all(|at| !values[..at].contains(&values[at]));
    (has_choice && are_distinct && values.len() <= VALUES_MAX).then_some(values)
}

fn shape_of(values: &[Value]) -> Shape {
    match values.iter().map(Value::as_i64).collect::<Option<Vec<_>>>() {
        Some(numbers) => Shape::numbers(&numbers),
        None => Shape::one_of(values.iter().map(text_of)),
    }
}

impl OwnOperation {
    pub(super) fn all(reader: &Reader<'_>) -> Result<Vec<Self>, SetupError> {
        let read = |(name, described): (String, Described)| {
            Self::new(&name, described).map_err(|why| invalid(&format!("operations.{name}"), why))
        };
        reader.named("operations")?.into_iter().map(read).collect()
    }

    fn new(name: &str, Described { args, weight, when }: Described) -> Result<Self, String> {
        if when == When::End && (!args.is_empty() || weight.is_some()) {
            return Err("an operation for the end has no `args` and no `weight`".to_owned());
        }
        let weight = weight
            .map_or(Some((when == When::Anytime).into()), |weight| text_of(&weight).parse().ok())
            .filter(|weight| *weight <= WEIGHT_MAX)
            .ok_or_else(|| format!("`weight` must be from 0 to {WEIGHT_MAX}"))?;
        let mut chosen = Vec::new();
        let mut unique = Vec::new();
        for (field, text) in args {
            check_name(&field)?;
            if matches!(field.as_str(), "type" | "client" | "msg_id") {
                return Err(format!("the name `{field}` is taken by a field of each request"));
            }
            match values(&text_of(&text)) {
                _ if text == "unique" => unique.push(field),
                Some(values) => chosen.push((field, values)),
                None => {
                    return Err(format!(
                        "`{field}` must be `unique`, or up to {VALUES_MAX} different values, as in `0..3` or \
                         `red, green`"
                    ));
                }
            }
        }
        let shape = Shape::record(chosen.iter().map(|(field, values)| (field.as_str(), shape_of(values))))
            .ok_or("its arguments have over four billion combinations")?;
        Ok(Self { name: kept(name), when, weight, chosen, unique, shape })
    }

    pub(super) fn argument(&self) -> Argument {
        if self.chosen.is_empty() { Argument::None } else { Argument::Fields(self.shape.kept()) }
    }

    /// The body of a request.
    pub(crate) fn request(&self, argument: u32, call: u32) -> Value {
        let mut body = json!({ "type": self.name });
        for ((field, values), at) in self.chosen.iter().zip(self.shape.positions(argument)) {
            body[field] = values[at as usize].clone();
        }
        for field in &self.unique {
            body[field] = call.into();
        }
        body
    }
}
