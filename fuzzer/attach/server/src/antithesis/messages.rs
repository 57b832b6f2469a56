//! Reads the JSON messages of Antithesis's SDKs.

use misrule_launch::WithoutSecrets;
use misrule_models::stable_hash;
use misrule_world::goals::{self, Kind, Line};
use misrule_world::{NodeId, Violation, quantity_level};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// The SDK for Python prints a line with this start to standard output.
pub(crate) const NOTICE: &str = "Assertion output will be sent to";
/// Leaves room for a few words in the 100 bytes of a goal's name.
const NAME_MAX: usize = 88;

#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
enum AssertType {
    Always,
    Sometimes,
    Reachability,
}

#[derive(Deserialize)]
pub(crate) struct Assertion {
    message: String,
    assert_type: AssertType,
    /// False in the catalog, which only declares the assertion.
    hit: bool,
    must_hit: bool,
    #[serde(deserialize_with = "truthy")]
    condition: bool,
    #[serde(default)]
    details: Value,
    #[serde(default)]
    location: Value,
}

/// The SDK for Python passes on any value as a condition, and goes by Python's rules.
fn truthy<'de, D: Deserializer<'de>>(from: D) -> Result<bool, D::Error> {
    Ok(match Value::deserialize(from)? {
        Value::Null => false,
        Value::Bool(value) => value,
        Value::Number(number) => number.as_f64() != Some(0.0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
    })
}

pub(crate) enum Message {
    Assertion(Assertion),
    /// The coverage code of a quantity: its ID in the upper half, and its level in the lower.
    Guidance(u64),
    SetupComplete,
    /// An event of the program's own.
    Event(Value),
    /// The SDK's version, or guidance without a value.
    Other,
}

impl Message {
    pub(crate) fn of(value: Value) -> serde_json::Result<Self> {
        Ok(
            match value.as_object().and_then(|all| all.iter().next()).map(|(key, body)| (key.as_str(), body))
            {
                Some(("antithesis_assert", body)) => Self::Assertion(Assertion::deserialize(body)?),
                Some(("antithesis_guidance", body)) => quantity(body).map_or(Self::Other, Self::Guidance),
                Some(("antithesis_setup", body)) if body["status"] == "complete" => Self::SetupComplete,
                Some(("antithesis_sdk", _)) => Self::Other,
                _ => Self::Event(value),
            },
        )
    }
}

fn quantity(guidance: &Value) -> Option<u64> {
    let data = guidance.get("guidance_data").filter(|_| guidance["hit"] == true)?;
    let value: i64 = match guidance["guidance_type"].as_str()? {
        "numeric" => (data["left"].as_f64()? - data["right"].as_f64()?).round() as i64,
        "boolean" => data.as_object()?.values().map(|value| i64::from(*value == true)).sum(),
        _ => return None,
    };
    let wanted = if guidance["maximize"].as_bool()? { value } else { value.saturating_neg() };
    Some(stable_hash(&guidance["id"].as_str()?) << 32 | quantity_level(wanted))
}

impl Assertion {
    fn name(&self) -> String {
        let name = self.message.replace(char::is_control, " ");
        let name = name[..name.floor_char_boundary(NAME_MAX)].trim();
        if name.is_empty() { "assertion" } else { name }.to_owned()
    }

    /// Whether the program has evaluated a condition that could have failed.
    pub(crate) fn has_checked(&self) -> bool {
        self.hit && self.assert_type == AssertType::Always
    }

    /// Reports what must happen at some time in a campaign as a goal.
    pub(crate) fn tell_goal(&self, node: NodeId) {
        let (name, holds) = match self.assert_type {
            AssertType::Sometimes => (self.name(), self.hit && self.condition),
            _ if !self.must_hit => return,
            AssertType::Reachability => (self.name(), self.hit),
            AssertType::Always => (format!("{} is checked", self.name()), self.hit),
        };
        Line { kind: Kind::Sometimes, name: &name, holds }.tell(node);
    }

    pub(crate) fn violation(&self, node: NodeId) -> Option<Violation> {
        let what = match self.assert_type {
            AssertType::Always if self.hit && !self.condition => "is false",
            AssertType::Reachability if self.hit && !self.must_hit => "was reached",
            _ => return None,
        };
        let file = self.location["file"].as_str().and_then(|path| path.rsplit('/').next());
        let place = file.map_or_default(|file| format!(", in {file}:{}", self.location["begin_line"]));
        let details = if self.details.is_null() {
            String::new()
        } else {
            format!(": {}", WithoutSecrets(&self.details))
        };
        let text = format!("`{}` {what} at n{}{place}{details:.500}", self.name(), node + 1);
        // A property that began with a dash would read as a flag.
        let dashed = goals::property(&self.name());
        let words: Vec<_> = dashed.split('-').filter(|word| !word.is_empty()).collect();
        let property = if words.is_empty() { "assertion".to_owned() } else { words.join("-") };
        Some(Violation::new(goals::ALWAYS, property, text))
    }
}

#[cfg(test)]
mod tests {
    use super::quantity;
    use serde_json::json;

    #[test]
    fn guidance_rises_in_the_direction_that_it_asks_for() {
        let code = |id, maximize, left| {
            let data = json!({ "left": left, "right": 5 });
            let guidance = json!({
                "id": id, "hit": true, "maximize": maximize,
                "guidance_type": "numeric", "guidance_data": data,
            });
            quantity(&guidance).unwrap()
        };
        assert_eq!(code("a", true, 4) + 2, code("a", true, 6));
        assert_eq!(code("a", false, 4) - 2, code("a", false, 6));
        assert_ne!(code("a", true, 4) >> 32, code("b", true, 4) >> 32);
    }
}
