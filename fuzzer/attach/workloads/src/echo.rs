//! `echo`: a node replies with the value that it was sent.

use crate::{Entry, Invocation, Subject, WELL_FORMED, Workload, field, violated};
use misrule_world::{Answer, Argument, Operation, Violation};
use serde_json::{Value, json};

pub(crate) const ENTRY: Entry = Entry {
    name: "echo",
    guarantee: "A node replies with the very value that the client has sent.",
    operations: &[Operation { name: "echo", argument: Argument::Fresh, weight: 1 }],
    properties: &[
        ("echo-is-exact", "A node replies with the very value that the client has sent."),
        WELL_FORMED,
    ],
    make: |_| Box::new(Echo),
    settings: Vec::new,
    subject: Subject::Other,
    converges: None,
};

#[derive(Clone)]
struct Echo;

fn payload(invocation: Invocation) -> Value {
    format!("Please echo {}", invocation.argument).into()
}

impl Workload for Echo {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        Some(json!({ "type": "echo", "echo": payload(invocation) }))
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        let sent = payload(invocation);
        let received = field(invocation, reply, "echo", Some)?;
        if sent == *received {
            return Ok(Answer::Nothing);
        }
        let text = format!(
            "{} sent {sent} to {} and got {received}",
            invocation.client_name(),
            invocation.node_name()
        );
        Err(violated("echo-is-exact", text))
    }
}
