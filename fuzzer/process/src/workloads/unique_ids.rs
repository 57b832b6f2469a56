//! `unique-ids`: nodes make identifiers.

use super::{Asked, Entry, WELL_FORMED, Workload, broken, field};
use misrule_world::{Answer, Argument, NodeId, Operation, Violation};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const PROMISE: &str = "No two requests get the same identifier, from whichever nodes.";

pub(super) const ENTRY: Entry = Entry {
    name: "unique-ids",
    promise: PROMISE,
    operations: &[Operation { name: "generate", argument: Argument::None, weight: 1 }],
    properties: &[("ids-are-unique", PROMISE), WELL_FORMED],
    make: |_| Box::new(UniqueIds::default()),
    settings: Vec::new,
    linearizable: false,
    converges: None,
};

#[derive(Default)]
struct UniqueIds {
    /// Identifiers as JSON, and the node that made each.
    makers: BTreeMap<String, NodeId>,
    is_undecided: bool,
}

/// Whether the ID contains a number beyond 64 bits. Parsing the reply has rounded such numbers.
fn is_rounded(id: &Value) -> bool {
    match id {
        Value::Array(parts) => parts.iter().any(is_rounded),
        Value::Object(parts) => parts.values().any(is_rounded),
        _ => id.is_f64() && id.as_f64().is_some_and(|number| number.abs() >= 2_f64.powi(63)),
    }
}

impl Workload for UniqueIds {
    fn ask(&mut self, _asked: Asked) -> Option<Value> {
        Some(json!({ "type": "generate" }))
    }

    fn hear(&mut self, asked: Asked, reply: &Value) -> Result<Answer, Violation> {
        let mut id = field(asked, reply, "id", Some)?.clone();
        id.sort_all_objects();
        match self.makers.insert(id.to_string(), asked.node) {
            Some(_) if is_rounded(&id) => self.is_undecided = true,
            Some(first) => {
                let first = asked.names.name(first);
                let second = asked.node_name();
                return Err(broken(
                    "ids-are-unique",
                    format!("{first} and then {second} made the identifier {id}"),
                ));
            }
            None => {}
        }
        Ok(id.as_i64().map_or(Answer::Nothing, super::number))
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}
