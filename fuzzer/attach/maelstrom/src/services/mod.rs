//! Maelstrom's services for nodes: three key-value stores with different consistency models, and a source of
//! timestamps.

mod eventual;
mod sequential;

use eventual::Eventual;
use sequential::Sequential;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The services by the names that nodes send to.
pub(crate) const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// How many states `seq-kv` remembers. A draw below this number picks one, or what the replicas of `lww-kv`
/// do.
pub(crate) const STATES: u32 = 32;

/// All services of one execution.
#[derive(Default)]
pub(crate) struct Services {
    is_recovering: bool,
    linearizable: BTreeMap<String, Value>,
    sequential: Sequential,
    eventual: Eventual,
    timestamps: u64,
}

impl Services {
    /// Faults have stopped: from now on every store answers from its newest state.
    pub(crate) fn begin_recovery(&mut self) {
        self.is_recovering = true;
        self.eventual.converge();
    }

    /// Answers a request of a node. `draw` is a number below [`STATES`] that says which state answers, where
    /// the service leaves that open.
    pub(crate) fn answer(&mut self, service: usize, node: u8, request: &Value, draw: u32) -> Value {
        let draw = if self.is_recovering { 0 } else { draw as usize };
        // A key may be any JSON.
        let mut key = request["key"].clone();
        key.sort_all_objects();
        let request = Request { body: request, key: key.to_string() };
        match SERVICES[service] {
            "lin-kv" => {
                let (reply, written) = request.apply(self.linearizable.get(&request.key));
                self.linearizable.extend(written.map(|value| (request.key.clone(), value.clone())));
                reply
            }
            "seq-kv" => self.sequential.answer(node, &request, draw),
            "lww-kv" => self.eventual.answer(&request, draw),
            _ if request.body["type"] == "ts" => {
                self.timestamps += 1;
                json!({ "type": "ts_ok", "ts": self.timestamps - 1 })
            }
            _ => request.unsupported(),
        }
    }
}

/// A request to a key-value store.
struct Request<'a> {
    body: &'a Value,
    key: String,
}

impl<'a> Request<'a> {
    /// Returns the reply for a key with the value `current`, and the value to write, if any.
    fn apply(&self, current: Option<&Value>) -> (Value, Option<&'a Value>) {
        let body = self.body;
        let from = &self.body["from"];
        let creates = !matches!(body["create_if_not_exists"], Value::Null | Value::Bool(false));
        let error = |code: u8, text: &str| (json!({ "type": "error", "code": code, "text": text }), None);
        match (body["type"].as_str(), current) {
            (Some("read"), Some(value)) => (json!({ "type": "read_ok", "value": value }), None),
            (Some("write"), _) => (json!({ "type": "write_ok" }), Some(&body["value"])),
            (Some("cas"), _) if current.map_or(creates, |current| current == from) => {
                (json!({ "type": "cas_ok" }), Some(&body["to"]))
            }
            (Some("cas"), Some(current)) => error(22, &format!("current value {current} is not {from}")),
            (Some("read" | "cas"), None) => error(20, "key does not exist"),
            _ => (self.unsupported(), None),
        }
    }

    fn unsupported(&self) -> Value {
        json!({ "type": "error", "code": 10, "text": format!("unknown request {}", self.body["type"]) })
    }
}

#[cfg(test)]
mod tests;
