//! Sends the workload's requests through a node's client, and handles the replies.

use crate::antithesis::NOTICE;
use crate::client::{Connections, Ended, Surroundings, error};
use crate::config::{Action, Client, STATUS, is_write};
use crate::events;
use crate::execution::{ClientHealth, Open, Purpose, TICK};
use crate::history::{Entry, EntryType};
use crate::node::{NodeStep, Role};
use crate::probes::is_served;
use crate::running::Running;
use misrule_kernel::State;
use misrule_launch::WithoutSecrets;
use misrule_workloads::{Invocation, Reply, Subject, WELL_FORMED, wrong_type};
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
        let request = match self.config.action(operation) {
            Action::Own(own) => Some(own.request(argument, call.number())),
            _ => self.execution.workload.request(invocation),
        };
        let Some(request) = request else {
            return self.cx.answer(call, Answer::Failed);
        };
        self.record_event(|| events::asked(call, &request));
        let name = self.config.name_of(operation);
        self.execution
            .add_entry(|| Entry::new(EntryType::Invoke, name, Some(invocation.node), &request).of_call(call));
        self.send(Purpose::Workload(call, invocation), name, request);
        self.execution.requests.last_of_client.insert(client, self.execution.requests.last_id);
        self.execution.server_counts.overlapping += self.execution.requests.count_overlaps();
    }

    /// Hands a request to the node's client.
    pub(crate) fn send(&mut self, purpose: Purpose, operation: &'static str, mut request: Value) {
        self.execution.requests.last_id += 1;
        let id = self.execution.requests.last_id;
        let is_of_workload = self.config.entry.operations.iter().any(|it| it.name == operation);
        let is_write = is_of_workload && is_write(&request);
        let is_counted = !(is_write && self.execution.commands.have_faults_stopped);
        if is_counted && let Purpose::Workload(_, invocation) = purpose {
            self.execution.counts.requested(invocation.operation);
        }
        let mut open = Open {
            purpose,
            node: self.node.me,
            operation,
            kind: request["type"].as_str().unwrap_or_default().to_owned(),
            is_write,
            is_counted,
            has_overlapped: false,
            until: self.execution.now + self.config.timeout,
            unsent: None,
            to_repeat: None,
            repeats: 0,
        };
        if let Some(Client::Program(program)) = &self.config.node(self.node.me).client {
            self.replace_silent_client();
            if self.program(Role::Client).is_none() {
                self.launch(Role::Client, program);
            }
            request["msg_id"] = id.into();
            let client = self.program(Role::Client).as_mut().expect("a launch succeeds or unwinds");
            client.input.extend(format!("{request}\n").bytes());
        } else {
            // The protocol has only `add`, with a negative delta.
            if let Some(delta) = request["delta"].as_i64().filter(|_| is_of_workload) {
                request["delta"] = delta.abs().into();
            }
            let is_repeated = self.config.templates.get(operation).is_some_and(|it| it.retries.0 > 0);
            open.to_repeat = is_repeated.then(|| request.clone());
            open.unsent = Some(request);
        }
        let replaced = self.execution.requests.open.insert(id, open);
        debug_assert!(replaced.is_none(), "each request has its own ID");
        if matches!(purpose, Purpose::Status) {
            self.transmit_request(id);
        } else {
            self.node.client_acts_at.get_or_insert(self.execution.now + LATENCY);
        }
    }

    /// Ends the node's client. The next request starts a new one.
    pub(crate) fn kill_client(&mut self) {
        self.kill(Role::Client);
        self.execution.lose_requests(|node| node == self.node.me);
    }

    fn replace_silent_client(&mut self) {
        let me = self.node.me;
        if self.execution.record(me).client_health == ClientHealth::ToReplace {
            let log = self.program(Role::Client).as_ref().map_or_default(Running::last_lines);
            self.execution.record(me).client_health = ClientHealth::Replaced(log);
            self.execution.log(me, "the client has not replied, so misrule tries a new one");
            self.kill_client();
        }
    }

    /// Lets the client act, if its latency has passed. Returns whether it did.
    pub(crate) fn run_client(&mut self) -> bool {
        let now = self.execution.now;
        if self.is_held(Role::Client) {
            return false;
        }
        if self.node.client_acts_at.take_if(|time| *time <= now).is_none() {
            if self.program(Role::Client).as_ref().is_some_and(|client| client.can_run(now)) {
                self.node.client_acts_at.get_or_insert(now + LATENCY);
            }
            return false;
        }
        let own = self.execution.requests.open.iter().filter(|(_, open)| open.node == self.node.me);
        for id in own.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.transmit_request(id);
        }
        self.run(Role::Client);
        true
    }

    /// Lets a built-in client send a request, unless it has done so.
    fn transmit_request(&mut self, id: u64) {
        let unsent = self
            .execution
            .requests
            .open
            .get_mut(&id)
            .and_then(|open| Some((open.operation, open.unsent.take()?)));
        let Some((operation, request)) = unsent else { return };
        let sent = self.with_connections(|connections, state, around| {
            connections.send(state, around, id, operation, request)
        });
        if let Some(Err(why)) = sent {
            self.handle_broken(id, error(true, why));
        }
    }

    /// A request has got no reply, and will get none. If it is to be repeated, that waits for its timeout.
    fn handle_broken(&mut self, id: u64, reply: Value) {
        if self.execution.requests.open.get(&id).is_some_and(|open| open.to_repeat.is_none()) {
            self.handle_reply(id, reply);
        }
    }

    /// Sends a request again that has timed out, if its template says so. Returns whether it did.
    fn repeat_request(&mut self, id: u64) -> bool {
        let Some(open) = self.execution.requests.open.get_mut(&id).filter(|it| it.to_repeat.is_some()) else {
            return false;
        };
        open.repeats += 1;
        open.until = self.execution.now + self.config.timeout;
        open.unsent.clone_from(&open.to_repeat);
        open.to_repeat.take_if(|_| open.repeats == self.config.templates[open.operation].retries.0);
        let operation = open.operation;
        self.execution.log(self.node.me, format_args!("the client repeats its `{operation}`"));
        self.transmit_request(id);
        true
    }

    /// `None` if the client is a program, or paused.
    fn with_connections<R>(
        &mut self,
        act: impl FnOnce(&mut Connections, &mut State, &Surroundings<'_>) -> R,
    ) -> Option<R> {
        let own = self.config.node(self.node.me);
        let client = own.client.as_ref().filter(|_| !self.is_held(Role::Client))?;
        let Client::BuiltIn { protocol, ref servers, port } = *client else { return None };
        let around = Surroundings {
            protocol,
            port,
            servers,
            templates: &self.config.templates,
            hosts: &own.site.hosts,
            me: self.node.me,
            ends_of: &|node| {
                let record = &self.execution.records[usize::from(node)];
                record.stops_by.is_none().then_some(record.ends)
            },
        };
        Some(self.node.machine.with(|state| act(&mut self.node.connections, state, &around)))
    }

    /// Handles replies, times out late requests, and polls the server's status.
    pub(crate) fn poll_requests(&mut self) {
        let now = self.execution.now;
        for Ended { id, reply, is_broken } in self.with_connections(Connections::replies).unwrap_or_default()
        {
            if is_broken { self.handle_broken(id, reply) } else { self.handle_reply(id, reply) }
        }
        let late = self
            .execution
            .requests
            .open
            .iter()
            .filter(|(_, open)| open.node == self.node.me && open.until <= now);
        for id in late.map(|(id, _)| *id).collect::<Vec<_>>() {
            if self.repeat_request(id) {
                continue;
            }
            self.handle_reply(id, error(false, "no reply in time"));
            let has_program = self.program(Role::Client).is_some();
            if let health @ ClientHealth::Replies = &mut self.execution.record(self.node.me).client_health
                && has_program
            {
                *health = ClientHealth::Silent;
            }
        }
        self.node.machine.with(|state| {
            self.node.connections.retain(state, |id| self.execution.requests.open.contains_key(&id));
        });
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
            None if let Some(name) = reply["event"].as_str() => {
                let me = self.node.me;
                self.execution.log(me, format_args!("the client reports {:.400}", WithoutSecrets(line)));
                self.execution.note(line);
                self.record_event(|| events::reported(name, &reply));
                misrule_world::scenario::marks::line(line, me);
                self.execution.add_entry(|| Entry::new(EntryType::Event, name, Some(me), &reply));
            }
            None if line.starts_with(NOTICE) => {}
            None => self.execution.abort(format!(
                "the client wrote a line that is no JSON object with `in_reply_to` or `event`: {:.200}",
                WithoutSecrets(line)
            )),
        }
    }

    fn handle_reply(&mut self, id: u64, mut reply: Value) {
        let Some(Open { purpose, node, operation, kind, is_write, is_counted, repeats, .. }) =
            self.execution.requests.open.remove(&id)
        else {
            return;
        };
        let text = reply["text"].as_str().map_or_else(|| reply.to_string(), str::to_owned);
        // An earlier try may have taken effect.
        if repeats > 0 && matches!(Reply::of(&kind, &reply), Reply::Definite(_)) {
            reply = error(false, &text);
        }
        let class = Reply::of(&kind, &reply);
        let is_served = is_served(class);
        // A sound server refuses a lock that is held.
        let may_refuse = is_write && self.config.entry.subject == Subject::Lock;
        self.execution.requests.writes +=
            u32::from(is_write && class == Reply::Ok || may_refuse && is_served);
        if class == Reply::Ok && kind == "read" {
            self.execution.requests.has_found_value |= !reply["value"].is_null();
            self.execution.requests.last_read.clone_from(&text);
        }
        let (call, invocation) = match purpose {
            Purpose::Survey => return self.surveyed(class, &reply["value"]),
            Purpose::Status => return text.lines().for_each(|line| self.read(Role::Server, line)),
            Purpose::Probe => return self.probed(class, &reply["value"], &text),
            Purpose::Workload(call, invocation) => (call, invocation),
        };
        self.execution.log(node, format_args!("{call} got {:.400}", WithoutSecrets(&text)));
        self.execution.note((id, reply["value"].to_string()));
        self.execution.record(node).error = (!is_served).then_some(text);
        self.execution.requests.failing |= u64::from(!is_served) << node;
        if is_served && is_counted {
            self.execution.counts.succeeded(invocation.operation, self.execution.has_had_fault);
        }
        // A node that did not serve at the start, such as a follower, may be right to refuse.
        if class == Reply::Indefinite && self.execution.startup.served >> node & 1 != 0 {
            self.execution.count_if_calm(format_args!("`{operation}` got no reply or an unexpected error"));
        }
        self.note_client_health(is_served);
        self.add_reply_to_history(call, invocation, class, &reply);
        match self.config.action(invocation.operation) {
            Action::Own(_) => self.answer_own(call, invocation, &kind, &reply),
            _ => self.answer_workload(call, invocation, &kind, reply),
        }
    }

    fn note_client_health(&mut self, is_served: bool) {
        let me = self.node.me;
        match &mut self.execution.record(me).client_health {
            health @ ClientHealth::Silent => *health = ClientHealth::Replies,
            ClientHealth::Replaced(log) if is_served => {
                let text = format!("the client on n{} hangs, while a new one gets replies{log}", me + 1);
                self.execution.abort(text);
            }
            _ => {}
        }
    }

    fn add_reply_to_history(&mut self, call: Call, invocation: Invocation, class: Reply, reply: &Value) {
        let Invocation { node, operation, .. } = invocation;
        let Some(history) = &mut self.execution.history else { return };
        let kind = match class {
            Reply::Ok => EntryType::Ok,
            Reply::Definite(_) => EntryType::Fail,
            Reply::Indefinite | Reply::Malformed => EntryType::Info,
        };
        history.has_success |= class == Reply::Ok && self.config.final_operations() >> operation & 1 == 0;
        let name = self.config.name_of(operation);
        self.execution.add_entry(|| Entry::new(kind, name, Some(node), reply).of_call(call));
    }

    /// Ends a call for one of the user's own operations, which only the user's checker judges.
    fn answer_own(&mut self, call: Call, invocation: Invocation, kind: &str, reply: &Value) {
        self.record_event(|| events::own_ended(call, kind, reply));
        let number = reply["value"].as_u64().and_then(|number| number.try_into().ok());
        let answer = match Reply::of(kind, reply) {
            Reply::Ok => number.map(Answer::Number).or(reply["value"].as_bool().map(Answer::Bool)),
            Reply::Definite(_) => Some(Answer::Failed),
            Reply::Indefinite => return,
            Reply::Malformed => {
                let why = wrong_type(invocation, kind, reply).message;
                return self.execution.abort(format!("the client on {why}"));
            }
        };
        self.cx.answer_in_time(call, answer.unwrap_or(Answer::Nothing));
    }

    /// Lets the built-in workload check a reply, and ends the call.
    fn answer_workload(&mut self, call: Call, invocation: Invocation, kind: &str, mut reply: Value) {
        let class = Reply::of(kind, &reply);
        // Servers keep no counter before its first change.
        if self.config.is_counter() && reply.get("value") == Some(&Value::Null) {
            reply["value"] = 0.into();
        }
        self.record_event(|| events::ended(call, kind, &reply));
        let checked = match class {
            Reply::Ok => self.execution.workload.check_reply(invocation, &reply),
            Reply::Definite(code) => Ok(self.execution.workload.on_definite_error(invocation, code)),
            Reply::Indefinite if kind == "read" => Ok(Answer::Failed),
            // The client abandons the request.
            Reply::Indefinite => return,
            Reply::Malformed => Err(wrong_type(invocation, kind, &reply)),
        };
        let is_read = class == Reply::Ok && matches!(kind, "read" | "dequeue");
        self.execution.requests.has_read |= is_read && matches!(checked, Ok(Answer::Number(1..)));
        let is_server_at_fault = is_read && self.execution.requests.has_read;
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
