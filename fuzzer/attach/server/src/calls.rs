//! Sends the workload's requests through a node's client, and handles the replies.

use crate::client::error;
use crate::config::{Client, STATUS};
use crate::execution::{Open, Purpose};
use crate::node::{NodeStep, Role};
use crate::probes::is_served;
use misrule_workloads::{Invocation, Reply, WELL_FORMED, wrong_type};
use misrule_world::{Answer, Call, Numbering};
use serde_json::{Value, json};
use std::time::Duration;

const STATUS_EVERY: Duration = Duration::from_millis(500);

impl NodeStep<'_> {
    pub(crate) fn request(&mut self, call: Call, operation: u8, argument: u32) {
        let client = call.client();
        let invocation = Invocation {
            call: call.number(),
            client,
            node: self.node.me,
            operation,
            argument,
            names: Numbering::FromOne,
        };
        let Some(request) = self.execution.workload.request(invocation) else {
            return self.cx.answer(call, Answer::Failed);
        };
        self.execution.counts.requested(operation);
        self.send(
            Purpose::Workload(call, invocation),
            self.config.entry.operations[usize::from(operation)].name,
            request,
        );
        self.execution.last_requests.insert(client, self.execution.last_id);
    }

    pub(crate) fn send(&mut self, purpose: Purpose, operation: &str, mut request: Value) {
        let node = self.node.me;
        self.execution.last_id += 1;
        let id = self.execution.last_id;
        let kind = request["type"].as_str().unwrap_or_default().to_owned();
        self.execution
            .open
            .insert(id, Open { purpose, node, kind, until: self.execution.now + self.config.timeout });
        match &self.config.client {
            Client::Program(programs) => {
                if self.program(Role::Client).is_none() {
                    self.launch(Role::Client, programs);
                }
                request["msg_id"] = id.into();
                self.program(Role::Client)
                    .iter_mut()
                    .for_each(|client| client.input.extend(format!("{request}\n").bytes()));
            }
            Client::BuiltIn { protocol, port, templates } => {
                // The protocol has only `add`, with a negative delta.
                if let Some(delta) = request["delta"].as_i64() {
                    request["delta"] = delta.abs().into();
                }
                let sent = templates.get(operation).ok_or_else(|| "no such request".to_owned()).and_then(
                    |template| {
                        let bytes = template.encode(*protocol, &request, node)?;
                        let sent = self.node.machine.with(|state| {
                            self.node.connections.send(state, *port, id, &bytes, template, request)
                        });
                        sent.map_err(|error| format!("port {port}: {}", error.kind()))
                    },
                );
                if let Err(why) = sent {
                    self.handle_reply(id, error(true, why));
                }
            }
        }
    }

    /// Handles replies, times out late requests, and polls the server's status.
    pub(crate) fn poll_requests(&mut self) {
        let now = self.execution.now;
        if let Client::BuiltIn { protocol, .. } = self.config.client {
            for (id, reply) in self.node.machine.with(|state| self.node.connections.replies(state, protocol))
            {
                self.handle_reply(id, reply);
            }
        }
        let late =
            self.execution.open.iter().filter(|(_, open)| open.node == self.node.me && open.until <= now);
        for id in late.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.handle_reply(id, error(false, "no reply in time"));
        }
        self.node
            .machine
            .with(|state| self.node.connections.retain(state, |id| self.execution.open.contains_key(&id)));
        if self.node.status_at.is_some_and(|time| time <= now) {
            self.node.status_at = Some(now + STATUS_EVERY);
            self.send(Purpose::Status, STATUS, json!({ "type": STATUS }));
        }
    }

    /// Handles a line of output of a client program.
    pub(crate) fn handle_client_line(&mut self, line: &str) {
        let reply: Value = serde_json::from_str(line).unwrap_or_default();
        match reply["in_reply_to"].as_u64() {
            Some(id) => self.handle_reply(id, reply),
            None => self.execution.abort(format!(
                "the client wrote a line that is no JSON object with `in_reply_to`: {line:.200}"
            )),
        }
    }

    fn handle_reply(&mut self, id: u64, mut reply: Value) {
        let Some(Open { purpose, node, kind, .. }) = self.execution.open.remove(&id) else { return };
        let text = reply["text"].as_str().map_or_else(|| reply.to_string(), str::to_owned);
        let class = Reply::of(&kind, &reply);
        let is_served = is_served(class);
        let (call, invocation) = match purpose {
            Purpose::Status => return text.lines().for_each(|line| self.read(line)),
            Purpose::Probe => return self.probed(class, &reply["value"], &text),
            Purpose::Workload(call, invocation) => (call, invocation),
        };
        self.execution.log(node, format_args!("{call} got {text:.400}"));
        self.execution.note((id, reply["value"].to_string()));
        self.execution.record(node).error = (!is_served).then_some(text);
        self.execution.failing |= u64::from(!is_served) << node;
        if is_served {
            self.execution.counts.succeeded(invocation.operation, self.execution.has_had_fault);
        }
        // Servers keep no counter before its first change.
        if self.config.entry.name.ends_with("counter") && reply.get("value") == Some(&Value::Null) {
            reply["value"] = 0.into();
        }
        let checked = match class {
            Reply::Ok => self.execution.workload.check_reply(invocation, &reply),
            Reply::Definite(code) => Ok(self.execution.workload.on_definite_error(invocation, code)),
            Reply::Indefinite if kind == "read" => Ok(Answer::Failed),
            // The client abandons the request.
            Reply::Indefinite => return,
            Reply::Malformed => Err(wrong_type(invocation, &kind, &reply)),
        };
        let is_read = class == Reply::Ok && kind == "read";
        self.execution.has_read |= is_read && matches!(checked, Ok(Answer::Number(1..)));
        let is_server_at_fault = is_read && self.execution.has_read;
        match checked {
            Ok(answer) => self.cx.answer_in_time(call, answer),
            Err(violation) if violation.property == WELL_FORMED.0 && !is_server_at_fault => {
                self.execution.abort(format!("the client on {}", violation.message));
            }
            Err(violation) => _ = self.execution.violation.get_or_insert(violation),
        }
    }
}
