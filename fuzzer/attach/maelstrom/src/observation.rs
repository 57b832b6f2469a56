//! The data that a node shows to a specification: JSON values, and the lines `misrule: {"view":…}` and
//! `misrule: {"event":…}`.

use misrule_launch::{LINE_MAX, json_of};
use misrule_workloads::datum;
use misrule_world::observe::Datum;
use serde_json::{Map, Value};

/// The content of one such line.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Observation {
    /// The node's view from now on.
    pub(crate) view: Option<Datum>,
    /// An event's name and arguments.
    pub(crate) event: Option<(String, Vec<Datum>)>,
}

impl Observation {
    /// Reads a line of a log, with its `\n`. `None` for an ordinary line; an error says what is wrong with
    /// it.
    pub(crate) fn parse(line: &[u8]) -> Option<Result<Self, String>> {
        let json = json_of(line)?;
        if !json.ends_with(b"\n") {
            return Some(Err(format!("is longer than {LINE_MAX} bytes")));
        }
        let fields = serde_json::from_slice(json.trim_ascii_end());
        Some(fields.map_err(|error| format!("is not JSON ({error})")).and_then(Self::of))
    }

    fn of(mut fields: Map<String, Value>) -> Result<Self, String> {
        let [view, event, args] = ["view", "event", "args"].map(|name| fields.remove(name));
        if let Some(name) = fields.keys().next() {
            return Err(format!("has the field {name:?}; the fields are \"view\", \"event\" and \"args\""));
        }
        let event = match (event, args) {
            (None, None) if view.is_some() => None,
            (None, None) => return Err("has neither \"view\" nor \"event\"".to_owned()),
            (Some(Value::String(name)), None) => Some((name, Vec::new())),
            (Some(Value::String(name)), Some(Value::Array(args))) => {
                Some((name, args.iter().map(datum).collect()))
            }
            (Some(Value::String(_)), Some(_)) => return Err("needs an array as \"args\"".to_owned()),
            _ => return Err("needs a string as \"event\"".to_owned()),
        };
        Ok(Self { view: view.as_ref().map(datum), event })
    }
}

/// A message's body, with its `type` as `tag`. The world knows only a hash of the type, which two types may
/// share.
pub(crate) fn message(body: &Value) -> Datum {
    let Datum::Record(mut fields) = datum(body) else { return datum(body) };
    for (name, _) in fields.iter_mut().filter(|(name, _)| name == "tag") {
        *name = "tag_".into();
    }
    fields.push(("tag".into(), body["type"].as_str().unwrap_or_default().to_owned().into()));
    Datum::Record(fields)
}

#[cfg(test)]
mod tests {
    use super::{Datum, Observation};

    fn parse(line: &str) -> Option<Result<Observation, String>> {
        Observation::parse(format!("{line}\n").as_bytes())
    }

    #[test]
    fn the_tag_of_a_message_is_its_type() {
        let fields = [("tag_", 7.into()), ("type", "a|b c".into()), ("tag", "a|b c".into())];
        assert_eq!(super::message(&serde_json::json!({"tag": 7, "type": "a|b c"})), Datum::record(fields));
    }

    #[test]
    fn a_line_has_a_view_or_an_event_or_both() {
        let view = Datum::record([("a", Datum::Sequence(vec![Datum::None, true.into(), "0.5".into()]))]);
        let event = Some(("Add".to_owned(), vec![Datum::Int(-2), "n1".into()]));
        let both =
            "\u{feff} misrule:{\"view\":{\"a\":[null,true,0.5]},\"event\":\"Add\",\"args\":[-2,\"n1\"]}\r";
        assert_eq!(parse(both), Some(Ok(Observation { view: Some(view), event })));
        let event = Some(("Tick".to_owned(), Vec::new()));
        assert_eq!(parse(r#"misrule: {"event":"Tick"}"#), Some(Ok(Observation { view: None, event })));
    }

    #[test]
    fn other_lines_are_the_log_and_damaged_ones_errors() {
        for line in ["", "misrule:", "misrule: always a true", r#"got misrule: {"view":1}"#] {
            assert_eq!(parse(line), None, "{line}");
        }
        let deep = format!("{{\"view\":{}", "[".repeat(100_000));
        for (json, words) in [
            ("{'event': 'Add'}", "is not JSON"),
            (r#"{"event":"Add"} and more"#, "is not JSON"),
            (&deep, "is not JSON"),
            ("{}", "has neither"),
            (r#"{"event":"Add","arg":[1]}"#, r#"has the field "arg""#),
            (r#"{"event":"Add","args":1}"#, "needs an array"),
            (r#"{"event":1}"#, "needs a string"),
            (r#"{"view":1,"args":[]}"#, "needs a string"),
        ] {
            let error = parse(&format!("misrule: {json}")).unwrap().unwrap_err();
            assert!(error.starts_with(words), "{error}");
        }
        assert!(Observation::parse(b"misrule: {\"view\":\"\xff\"}\n").unwrap().is_err());
        assert!(Observation::parse(b"misrule: {\"view\":1}").unwrap().unwrap_err().starts_with("is longer"));
    }
}
