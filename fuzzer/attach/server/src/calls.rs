//! Sends the workload's requests through a node's client, and handles the replies.

use crate::client::{Connections, Surroundings, error};
use crate::config::{Client, STATUS, is_write};
use crate::events;
use crate::execution::{Open, Purpose, TICK};
use crate::node::{NodeStep, Role};
use crate::probes::is_served;
use misrule_kernel::State;
use misrule_workloads::{Invocation, Reply, WELL_FORMED, wrong_type};
use misrule_world::inspect::EventKind;
use misrule_world::{Answer, Call, Numbering};
use serde_json::{Value, json};
use std::time::Duration;

const STATUS_EVERY: Duration = Duration::from_millis(500);
/// A client acts this long after it gets a request or a reply, as if it were on another machine. Otherwise a
/// whole transaction would end before the next one begins.
const LATENCY: Duration = TICK;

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
        self.record_event(|| events::asked(call, &request));
        self.send(
            Purpose::Workload(call, invocation),
            self.config.entry.operations[usize::from(operation)].name,
            request,
        );
        self.execution.last_requests.insert(client, self.execution.last_id);
        self.count_overlaps();
    }

    /// Hands a request to the node's client.
    pub(crate) fn send(&mut self, purpose: Purpose, operation: &'static str, mut request: Value) {
        self.execution.last_id += 1;
        let id = self.execution.last_id;
        let mut open = Open {
            purpose,
            node: self.node.me,
            kind: request["type"].as_str().unwrap_or_default().to_owned(),
            is_write: is_write(&request),
            has_overlapped: false,
            until: self.execution.now + self.config.timeout,
            unsent: None,
        };
        if let Client::Program(programs) = &self.config.client {
            if self.program(Role::Client).is_none() {
                self.launch(Role::Client, programs);
            }
            request["msg_id"] = id.into();
            self.program(Role::Client)
                .iter_mut()
                .for_each(|client| client.input.extend(format!("{request}\n").bytes()));
        } else {
            // The protocol has only `add`, with a negative delta.
            if let Some(delta) = request["delta"].as_i64() {
                request["delta"] = delta.abs().into();
            }
            open.unsent = Some((operation, request));
        }
        self.execution.open.insert(id, open);
        if self.config.has_v3_rules || matches!(purpose, Purpose::Status) {
            self.transmit_request(id);
        } else {
            self.node.client_acts_at.get_or_insert(self.execution.now + LATENCY);
        }
    }

    /// Lets the client act, if its latency has passed. Returns whether it did.
    pub(crate) fn run_client(&mut self) -> bool {
        let now = self.execution.now;
        if self.config.has_v3_rules {
            return self.run(Role::Client);
        }
        if self.node.client_acts_at.take_if(|time| *time <= now).is_none() {
            if self.program(Role::Client).as_ref().is_some_and(|client| client.can_run(now)) {
                self.node.client_acts_at.get_or_insert(now + LATENCY);
            }
            return false;
        }
        let own = self.execution.open.iter().filter(|(_, open)| open.node == self.node.me);
        for id in own.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.transmit_request(id);
        }
        self.run(Role::Client);
        true
    }

    /// Lets a built-in client send a request, unless it has done so.
    fn transmit_request(&mut self, id: u64) {
        let Client::BuiltIn { templates, .. } = &self.config.client else { return };
        let unsent = self.execution.open.get_mut(&id).and_then(|open| open.unsent.take());
        let Some((operation, request)) = unsent else { return };
        let sent = self.with_connections(|connections, state, around| {
            connections.send(state, around, id, templates.get(operation).ok_or("no such request")?, request)
        });
        if let Some(Err(why)) = sent {
            self.handle_reply(id, error(true, why));
        }
    }

    /// `None` if the client is a program.
    fn with_connections<R>(
        &mut self,
        act: impl FnOnce(&mut Connections, &mut State, &Surroundings<'_>) -> R,
    ) -> Option<R> {
        let Client::BuiltIn { protocol, port, .. } = self.config.client else { return None };
        let around = Surroundings {
            protocol,
            port,
            me: self.node.me,
            follows_redirects: !self.config.has_v3_rules,
            ends_of: &|node| {
                let record = &self.execution.records[usize::from(node)];
                record.stops_by.is_none().then_some(record.ends)
            },
        };
        Some(self.node.machine.with(|state| act(&mut self.node.connections, state, &around)))
    }

    fn count_overlaps(&mut self) {
        let is_of_workload = |open: &Open| matches!(open.purpose, Purpose::Workload(..));
        if self.execution.open.values().filter(|open| is_of_workload(open)).count() < 2 {
            return;
        }
        for open in self.execution.open.values_mut().filter(|open| is_of_workload(open)) {
            self.execution.server_counts.overlapping += u64::from(!open.has_overlapped);
            open.has_overlapped = true;
        }
    }

    /// Handles replies, times out late requests, and polls the server's status.
    pub(crate) fn poll_requests(&mut self) {
        let now = self.execution.now;
        for (id, reply) in self.with_connections(Connections::replies).unwrap_or_default() {
            self.handle_reply(id, reply);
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
        let Some(Open { purpose, node, kind, is_write, .. }) = self.execution.open.remove(&id) else {
            return;
        };
        let text = reply["text"].as_str().map_or_else(|| reply.to_string(), str::to_owned);
        let class = Reply::of(&kind, &reply);
        let is_served = is_served(class);
        self.execution.writes += u32::from(is_write && class == Reply::Ok);
        if class == Reply::Ok && kind == "read" {
            self.execution.has_found_value |= !reply["value"].is_null();
            self.execution.last_read.clone_from(&text);
        }
        let (call, invocation) = match purpose {
            Purpose::Survey => return self.surveyed(is_served),
            Purpose::Status => return text.lines().for_each(|line| self.read(Role::Server, line)),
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
        if self.config.is_counter() && reply.get("value") == Some(&Value::Null) {
            reply["value"] = 0.into();
        }
        self.record_event(|| events::ended(call, &kind, &reply));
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
            Err(violation) => {
                self.record_event(|| EventKind::Rejected(call));
                self.execution.violation.get_or_insert(violation);
            }
        }
    }
}
