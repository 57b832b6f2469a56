//! Sends the workload's requests through a node's client, and handles the replies.

use super::client::error;
use super::node::{Role, Turn};
use super::plan::{Client, STATUS};
use super::probes::is_served;
use super::session::{Open, Purpose};
use crate::workloads::{Asked, Reply, WELL_FORMED, wrong_type};
use misrule_world::{Answer, Call, Numbering};
use serde_json::{Value, json};
use std::time::Duration;

const STATUS_EVERY: Duration = Duration::from_millis(500);

impl Turn<'_> {
    pub(super) fn ask(&mut self, call: Call, operation: u8, argument: u32) {
        let client = call.client();
        let asked = Asked {
            call: call.number(),
            client,
            node: self.node.me,
            operation,
            argument,
            names: Numbering::FromOne,
        };
        let Some(request) = self.session.workload.ask(asked) else {
            return self.cx.answer(call, Answer::Failed);
        };
        self.session.counts.asked(operation);
        self.send(
            Purpose::Workload(call, asked),
            self.plan.entry.operations[usize::from(operation)].name,
            request,
        );
        self.session.asked.insert(client, self.session.last_id);
    }

    pub(super) fn send(&mut self, purpose: Purpose, operation: &str, mut request: Value) {
        let node = self.node.me;
        self.session.last_id += 1;
        let id = self.session.last_id;
        let kind = request["type"].as_str().unwrap_or_default().to_owned();
        self.session
            .open
            .insert(id, Open { purpose, node, kind, until: self.session.now + self.plan.timeout });
        match &self.plan.client {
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
                    self.hear(id, error(true, why));
                }
            }
        }
    }

    /// Handles replies, times out late requests, and polls the server's status.
    pub(super) fn tend_requests(&mut self) {
        let now = self.session.now;
        if let Client::BuiltIn { protocol, .. } = self.plan.client {
            for (id, reply) in self.node.machine.with(|state| self.node.connections.replies(state, protocol))
            {
                self.hear(id, reply);
            }
        }
        let late =
            self.session.open.iter().filter(|(_, open)| open.node == self.node.me && open.until <= now);
        for id in late.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.hear(id, error(false, "no reply in time"));
        }
        self.node
            .machine
            .with(|state| self.node.connections.retain(state, |id| self.session.open.contains_key(&id)));
        if self.node.status_at.is_some_and(|time| time <= now) {
            self.node.status_at = Some(now + STATUS_EVERY);
            self.send(Purpose::Status, STATUS, json!({ "type": STATUS }));
        }
    }

    /// Handles a line of output of a client program.
    pub(super) fn hear_line(&mut self, line: &str) {
        let reply: Value = serde_json::from_str(line).unwrap_or_default();
        match reply["in_reply_to"].as_u64() {
            Some(id) => self.hear(id, reply),
            None => self.session.give_up(format!(
                "the client wrote a line that is no JSON object with `in_reply_to`: {line:.200}"
            )),
        }
    }

    fn hear(&mut self, id: u64, mut reply: Value) {
        let Some(Open { purpose, node, kind, .. }) = self.session.open.remove(&id) else { return };
        let text = reply["text"].as_str().map_or_else(|| reply.to_string(), str::to_owned);
        let class = Reply::of(&kind, &reply);
        let is_served = is_served(class);
        let (call, asked) = match purpose {
            Purpose::Status => return text.lines().for_each(|line| self.read(line)),
            Purpose::Probe => return self.probed(class, &reply["value"], &text),
            Purpose::Workload(call, asked) => (call, asked),
        };
        self.session.log(node, format_args!("{call} got {text:.400}"));
        self.session.note((id, reply["value"].to_string()));
        self.session.seat(node).error = (!is_served).then_some(text);
        self.session.failing |= u64::from(!is_served) << node;
        if is_served {
            self.session.counts.succeeded(asked.operation, self.session.is_disturbed);
        }
        // Servers keep no counter before its first change.
        if self.plan.entry.name.ends_with("counter") && reply.get("value") == Some(&Value::Null) {
            reply["value"] = 0.into();
        }
        let heard = match class {
            Reply::Ok => self.session.workload.hear(asked, &reply),
            Reply::Definite(code) => Ok(self.session.workload.refuse(asked, code)),
            Reply::Indefinite if kind == "read" => Ok(Answer::Failed),
            // The client abandons the request.
            Reply::Indefinite => return,
            Reply::Malformed => Err(wrong_type(asked, &kind, &reply)),
        };
        let is_read = class == Reply::Ok && kind == "read";
        self.session.has_read |= is_read && matches!(heard, Ok(Answer::Number(1..)));
        let is_servers_work = is_read && self.session.has_read;
        match heard {
            Ok(answer) => self.cx.answer_in_time(call, answer),
            Err(violation) if violation.property == WELL_FORMED.0 && !is_servers_work => {
                self.session.give_up(format!("the client on {}", violation.message));
            }
            Err(violation) => _ = self.session.violation.get_or_insert(violation),
        }
    }
}
