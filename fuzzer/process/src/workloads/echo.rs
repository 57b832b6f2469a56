//! `echo`: a node replies with the value that it was sent.

use super::{Asked, Entry, WELL_FORMED, Workload, broken, field};
use misrule_world::{Answer, Argument, Operation, Violation};
use serde_json::{Value, json};

pub(super) const ENTRY: Entry = Entry {
    name: "echo",
    promise: "A node replies with the very value that the client has sent.",
    operations: &[Operation { name: "echo", argument: Argument::Fresh, weight: 1 }],
    properties: &[
        ("echo-is-exact", "A node replies with the very value that the client has sent."),
        WELL_FORMED,
    ],
    make: |_| Box::new(Echo),
    settings: Vec::new,
    linearizable: false,
    converges: None,
};

struct Echo;

fn said(asked: Asked) -> Value {
    format!("Please echo {}", asked.argument).into()
}

impl Workload for Echo {
    fn ask(&mut self, asked: Asked) -> Option<Value> {
        Some(json!({ "type": "echo", "echo": said(asked) }))
    }

    fn hear(&mut self, asked: Asked, reply: &Value) -> Result<Answer, Violation> {
        let sent = said(asked);
        let heard = field(asked, reply, "echo", Some)?;
        if sent == *heard {
            return Ok(Answer::Nothing);
        }
        let text = format!("{} sent {sent} to {} and got {heard}", asked.client_name(), asked.node_name());
        Err(broken("echo-is-exact", text))
    }
}
