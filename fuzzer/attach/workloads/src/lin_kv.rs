//! `lin-kv`: a key-value store that behaves like one copy. Histories are checked by `misrule-history`.

use crate::{Entry, Invocation, Subject, WELL_FORMED, Workload, malformed, violated};
use misrule_world::{Answer, Argument, Keyed, KeyedValues, Operation, Violation};
use serde_json::{Value, json};

const GET: u8 = 0;
const CAS: u8 = 2;

/// Maelstrom's error code for a key that does not exist.
pub const KEY_DOES_NOT_EXIST: u64 = 20;
/// Maelstrom's error code for a compare-and-set that has found another value.
pub const PRECONDITION_FAILED: u64 = 22;

const COMPARES: (&str, &str) =
    ("cas-compares", "A compare-and-set from a value that nobody has written fails.");

const fn operation(name: &'static str, values: KeyedValues) -> Operation {
    Operation { name, argument: Argument::Keyed { keys: 2, values }, weight: 1 }
}

pub(crate) const ENTRY: Entry = Entry {
    name: "lin-kv",
    guarantee: "Each read, write and compare-and-set takes effect at one moment between request and reply.",
    operations: &[
        operation("get", KeyedValues::None),
        operation("put", KeyedValues::Fresh),
        operation("cas", KeyedValues::FromTo),
    ],
    properties: &[COMPARES, WELL_FORMED],
    make: |_| Box::new(LinKv),
    settings: Vec::new,
    subject: Subject::Registers,
    converges: None,
};

#[derive(Clone)]
struct LinKv;

/// Whether the request is a `cas` from 0, which nobody writes. In the history 0 means an absent key, and the
/// protocol cannot compare with that.
fn must_fail(invocation: Invocation) -> bool {
    invocation.operation == CAS && Keyed::of(invocation.argument).from == 0
}

impl Workload for LinKv {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        let Keyed { key, from, value } = Keyed::of(invocation.argument);
        match invocation.operation {
            GET => Some(json!({ "type": "read", "key": key })),
            CAS => Some(json!({ "type": "cas", "key": key, "from": from, "to": value })),
            _ => Some(json!({ "type": "write", "key": key, "value": value })),
        }
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        match (invocation.operation, &reply["value"]) {
            (GET, Value::Null) => Ok(Answer::Nothing),
            (GET, value) => {
                let number = value.as_u64().and_then(|value| u32::try_from(value).ok());
                number
                    .map(Answer::Number)
                    .ok_or_else(|| malformed(invocation, reply, "a number that was written"))
            }
            (CAS, _) if must_fail(invocation) => {
                let node = invocation.node_name();
                let key = Keyed::of(invocation.argument).key;
                Err(violated(
                    COMPARES.0,
                    format!("{node} replied cas_ok to a cas of key {key} from 0, which nobody wrote"),
                ))
            }
            (CAS, _) => Ok(Answer::Bool(true)),
            _ => Ok(Answer::Nothing),
        }
    }

    fn on_definite_error(&mut self, invocation: Invocation, code: u64) -> Answer {
        match (invocation.operation, code) {
            (GET, KEY_DOES_NOT_EXIST) => Answer::Nothing,
            (CAS, KEY_DOES_NOT_EXIST | PRECONDITION_FAILED) if !must_fail(invocation) => Answer::Bool(false),
            _ => Answer::Failed,
        }
    }
}
