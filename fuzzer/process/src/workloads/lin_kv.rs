//! `lin-kv`: a key-value store that behaves like one copy. Histories are checked by `misrule-history`.

use super::{Asked, Entry, WELL_FORMED, Workload, broken, malformed};
use crate::settings::has_former_rules;
use misrule_world::{Answer, Argument, Keyed, KeyedValues, Operation, Violation};
use serde_json::{Value, json};

const GET: u8 = 0;
const CAS: u8 = 2;

/// Maelstrom's error code for a key that does not exist.
pub(crate) const NO_KEY: u64 = 20;
/// Maelstrom's error code for a compare-and-set that has found another value.
pub(crate) const OTHER_VALUE: u64 = 22;

const COMPARES: (&str, &str) =
    ("cas-compares", "A compare-and-set from a value that nobody has written fails.");

const fn operation(name: &'static str, values: KeyedValues) -> Operation {
    Operation { name, argument: Argument::Keyed { keys: 2, values }, weight: 1 }
}

pub(super) const ENTRY: Entry = Entry {
    name: "lin-kv",
    promise: "Each read, write and compare-and-set takes effect at one moment between request and reply.",
    operations: &[
        operation("get", KeyedValues::None),
        operation("put", KeyedValues::Fresh),
        operation("cas", KeyedValues::FromTo),
    ],
    properties: &[COMPARES, WELL_FORMED],
    make: |settings| Box::new(LinKv { is_former: has_former_rules(settings) }),
    settings: Vec::new,
    linearizable: true,
    converges: None,
};

struct LinKv {
    is_former: bool,
}

/// Whether the request is a `cas` from 0, which nobody writes. In the history 0 means an absent key, and the
/// protocol cannot compare with that.
fn must_fail(asked: Asked) -> bool {
    asked.operation == CAS && Keyed::of(asked.argument).from == 0
}

impl Workload for LinKv {
    fn ask(&mut self, asked: Asked) -> Option<Value> {
        let Keyed { key, from, value } = Keyed::of(asked.argument);
        match asked.operation {
            GET => Some(json!({ "type": "read", "key": key })),
            CAS if from == 0 && self.is_former => None,
            CAS => Some(json!({ "type": "cas", "key": key, "from": from, "to": value })),
            _ => Some(json!({ "type": "write", "key": key, "value": value })),
        }
    }

    fn hear(&mut self, asked: Asked, reply: &Value) -> Result<Answer, Violation> {
        match (asked.operation, &reply["value"]) {
            (GET, Value::Null) => Ok(Answer::Nothing),
            (GET, value) => {
                let number = value.as_u64().and_then(|value| u32::try_from(value).ok());
                number.map(Answer::Number).ok_or_else(|| malformed(asked, reply, "a number that was written"))
            }
            (CAS, _) if must_fail(asked) => {
                let node = asked.node_name();
                let key = Keyed::of(asked.argument).key;
                Err(broken(
                    COMPARES.0,
                    format!("{node} replied cas_ok to a cas of key {key} from 0, which nobody wrote"),
                ))
            }
            (CAS, _) => Ok(Answer::Bool(true)),
            _ => Ok(Answer::Nothing),
        }
    }

    fn refuse(&mut self, asked: Asked, code: u64) -> Answer {
        match (asked.operation, code) {
            (GET, NO_KEY) => Answer::Nothing,
            (CAS, NO_KEY | OTHER_VALUE) if !must_fail(asked) => Answer::Bool(false),
            _ => Answer::Failed,
        }
    }
}
