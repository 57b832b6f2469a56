//! A linearizable key-value store for Maelstrom: n1 has the data, and other nodes hand requests on to it.
//!
//! With `--bug`, those nodes remember what n1 answered and reply to reads from that: after a write by way of
//! another node the value is old.

use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, BufRead, Write};

/// The node that has the data.
const PRIMARY: &str = "n1";

#[derive(Default)]
struct Node {
    name: String,
    has_bug: bool,
    /// All data at the primary; with the bug, what others remember of it.
    values: BTreeMap<String, Value>,
}

impl Node {
    /// What the node sends after a message: receivers and bodies.
    fn handle(&mut self, from: &str, body: &Value) -> Option<(String, Value)> {
        let is_primary = self.name == PRIMARY;
        match body["type"].as_str()? {
            "init" => {
                body["node_id"].as_str()?.clone_into(&mut self.name);
                Some((from.to_owned(), answer(body, json!({ "type": "init_ok" }))))
            }
            "ask" => {
                let reply = self.execute(&body["request"]);
                let response = json!({
                    "type": "tell", "client": body["client"], "request": body["request"], "reply": reply
                });
                Some((from.to_owned(), response))
            }
            "tell" => {
                self.remember(&body["request"], &body["reply"]);
                Some((body["client"].as_str()?.to_owned(), body["reply"].clone()))
            }
            "read" if !is_primary && self.values.contains_key(&key(body)) => {
                Some((from.to_owned(), self.execute(body)))
            }
            _ if is_primary => Some((from.to_owned(), self.execute(body))),
            _ => Some((PRIMARY.to_owned(), json!({ "type": "ask", "client": from, "request": body }))),
        }
    }

    /// Does what a client asks for and makes the reply.
    fn execute(&mut self, request: &Value) -> Value {
        let key = key(request);
        let current = self.values.get(&key);
        let reply = match (request["type"].as_str(), current) {
            (Some("read"), Some(value)) => json!({ "type": "read_ok", "value": value }),
            (Some("write"), _) => {
                self.values.insert(key, request["value"].clone());
                json!({ "type": "write_ok" })
            }
            (_, None) => json!({ "type": "error", "code": 20, "text": "no such key" }),
            (_, Some(value)) if *value == request["from"] => {
                self.values.insert(key, request["to"].clone());
                json!({ "type": "cas_ok" })
            }
            _ => json!({ "type": "error", "code": 22, "text": "another value" }),
        };
        answer(request, reply)
    }

    fn remember(&mut self, request: &Value, reply: &Value) {
        if self.has_bug && reply["type"] == "read_ok" {
            self.values.insert(key(request), reply["value"].clone());
        }
    }
}

fn key(request: &Value) -> String {
    request["key"].to_string()
}

fn answer(request: &Value, mut reply: Value) -> Value {
    reply["in_reply_to"] = request["msg_id"].clone();
    reply
}

fn main() -> io::Result<()> {
    let mut node = Node { has_bug: std::env::args().any(|argument| argument == "--bug"), ..Node::default() };
    let mut output = io::stdout().lock();
    for line in io::stdin().lock().lines() {
        let message: Value = serde_json::from_str(&line?)?;
        let from = message["src"].as_str().unwrap_or_default();
        if let Some((to, body)) = node.handle(from, &message["body"]) {
            writeln!(output, "{}", json!({ "src": node.name, "dest": to, "body": body }))?;
            output.flush()?;
        }
    }
    Ok(())
}
