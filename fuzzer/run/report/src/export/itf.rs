//! The Informal Trace Format of Apalache and Quint
//! ([ADR 015](https://apalache-mc.org/docs/adr/015adr-trace.html)), which the ITF Trace Viewer shows as a
//! table.

use super::{Trace, array};
use crate::terminal::clean;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The fields of a node, or of the model, with their values.
type Fields = BTreeMap<String, String>;

/// One state a step. Its variables are the choice, the model and the nodes. Nodes and model are maps from
/// fields to values: names of fields need not be identifiers there. All values are strings, as in other
/// reports.
pub fn itf(trace: &Trace<'_>) -> String {
    let nodes = (0..trace.nodes).map(|node| trace.place(Some(node)));
    let has_model = trace.steps.iter().any(|step| !step.model.is_empty());
    let mut state: BTreeMap<String, Fields> = nodes.map(|node| (node, Fields::new())).collect();
    if has_model {
        state.insert("model".to_owned(), Fields::new());
    }
    let variables: Vec<&str> = std::iter::once("choice").chain(state.keys().map(String::as_str)).collect();
    let description = match trace.violation {
        Some(violation) => format!("{}: the last step violates {violation}", trace.target),
        None => format!("{}: no violation", trace.target),
    };
    let meta = json!({
        "format": "ITF",
        "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html",
        "description": plain(&description),
    });
    let variables = json!(variables);
    let states = trace.steps.iter().map(|step| {
        for field in &step.changes {
            if let Some((node, name)) = field.name.split_once('.')
                && let Some(fields) = state.get_mut(node)
            {
                fields.insert(plain(name), plain(&field.after));
            }
        }
        if let Some(model) = state.get_mut("model") {
            model.extend(step.model.iter().map(|field| (plain(&field.name), plain(&field.after))));
        }
        let mut shown = Map::new();
        shown.insert("#meta".to_owned(), json!({ "index": step.number }));
        shown.insert("choice".to_owned(), plain(&step.shown_choice()).into());
        for (name, fields) in &state {
            shown.insert(name.clone(), json!({ "#map": fields.iter().collect::<Vec<_>>() }));
        }
        Value::Object(shown)
    });
    format!("{{\"#meta\":{meta},\n\"vars\":{variables},\n\"states\":{}}}\n", array(states))
}

/// Text without control characters and tags: the ITF Trace Viewer puts it into its page as it is.
fn plain(text: &str) -> String {
    clean(text).replace('<', "‹")
}

#[cfg(test)]
mod tests {
    use super::itf;
    use crate::export::tests::{HOSTILE, steps, trace};
    use serde_json::{Value, json};

    #[test]
    fn each_state_has_every_variable() {
        let steps = steps("Count");
        let value: Value = serde_json::from_str(&itf(&trace(&steps, "safe: no"))).unwrap();
        assert_eq!(value["vars"], json!(["choice", "model", "n1", "n2"]));
        let states = value["states"].as_array().unwrap();
        assert_eq!(states.len(), steps.len());
        for (at, state) in states.iter().enumerate() {
            assert_eq!(state["#meta"]["index"], at);
            assert_eq!(state.as_object().unwrap().len(), 5, "{state}");
        }
        assert_eq!(states[0]["n2"], json!({ "#map": [["count", "0"]] }));
        assert_eq!(states[0]["model"], json!({ "#map": [] }));
        let last = &states[6];
        assert_eq!(
            last["n2"],
            json!({ "#map": [["Count", "Count"], ["count", "1"]] }),
            "a crashed node keeps its view"
        );
        assert_eq!((&last["n1"], &last["choice"]), (&json!({ "#map": [["count", "0"]] }), &json!("crash 2")));
    }

    #[test]
    fn the_viewer_finds_no_tag() {
        let steps = steps(HOSTILE);
        assert!(!itf(&trace(&steps, HOSTILE)).contains('<'));
    }
}
