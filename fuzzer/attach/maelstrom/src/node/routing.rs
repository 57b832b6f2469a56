//! One step of a node: messages and requests become lines, and lines become messages and answers.

use super::exchanges::{Arrival, Exchange};
use super::timing::race;
use super::{Message, Node, Nodes};
use crate::process::NodeError;
use crate::protocol::{Address, Caller, Outgoing, summarize};
use crate::services::SERVICES;
use misrule_workloads::Invocation;
use misrule_world::{Answer, Call, Context, Input, Timing, Violation};
use serde_json::Value;
use std::time::Duration;

/// The simulated time that an input takes, so that no two steps see the same microsecond.
const STEP: Duration = Duration::from_micros(5);

impl Node {
    /// Hands an input to the process and waits until it has nothing to do any more.
    pub(super) fn handle_input(
        &mut self,
        input: Input<Message>,
        cx: &mut Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), NodeError> {
        match input {
            Input::Message { message, .. } => {
                self.send_input(message.stamp.id, message.from, &message.text, cx, nodes)
            }
            Input::Timer(_) => self.wait(race(cx), nodes),
            Input::Local(step) => self.exchange(step, |cx| cx.draw(0), cx, nodes),
            Input::Request { operation, argument, call, .. } => {
                let Some(call) = call else { return Ok(()) };
                let client = call.client();
                let names = nodes.directory.names;
                let invocation =
                    Invocation { call: call.number(), client, node: cx.me(), operation, argument, names };
                let mut execution = nodes.execution.borrow_mut();
                let Some(body) = execution.request(invocation, self.setup_requests.is_empty()) else {
                    cx.answer(call, Answer::Failed);
                    return Ok(());
                };
                let id = execution.stamp(false).id;
                drop(execution);
                self.send_input(id, Address::Client(Caller::of(invocation)), &body, cx, nodes)
            }
        }
    }

    fn send_input(
        &mut self,
        id: u64,
        from: Address,
        body: &str,
        cx: &mut Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), NodeError> {
        let mut execution = nodes.execution.borrow_mut();
        self.is_silent = false;
        execution.clock.advance_to(execution.clock.now() + STEP);
        let mut process = self.process.borrow_mut();
        let race = race(cx);
        let input = (from, body, race, process.fired(), execution.clock.state());
        process.send_input(&nodes.directory.line(id, from, cx.me(), body), race)?;
        execution.repeated.note(&mut self.io_hash, input, process.written());
        Ok(())
    }

    /// Delivers a request of this node to a service, or a reply to the node: the oldest one, unless a draw
    /// picks another. `draw` picks the state from which the service answers.
    pub(super) fn exchange(
        &mut self,
        step: u8,
        draw: impl FnOnce(&mut Context<Message>) -> u32,
        cx: &mut Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), NodeError> {
        let older = cx.fixed_draw(Timing::OVERTAKE).filter(|_| nodes.may_overtake).unwrap_or(0);
        match self.exchanges.take(step, older as usize) {
            Some(Arrival::Request { service, request }) => {
                let draw = if matches!(SERVICES[service], "seq-kv" | "lww-kv") { draw(cx) } else { 0 };
                let mut execution = nodes.execution.borrow_mut();
                let mut body = execution.services.answer(service, cx.me(), &request.body, draw);
                self.served =
                    format!("{} {} -> {}", SERVICES[service], summarize(&request.body), summarize(&body));
                body["in_reply_to"] = request.body["msg_id"].clone();
                let stamp = execution.stamp(!matches!(request.sender, Address::Client(_)));
                self.exchanges.reply(service, Exchange { sender: request.sender, body, stamp });
                Ok(())
            }
            // The node forwarded a client's request unchanged, so the reply goes to the client.
            Some(Arrival::Reply {
                reply: Exchange { sender: Address::Client(client), body, .. }, ..
            }) => {
                self.reply(client, &body, cx, nodes);
                Ok(())
            }
            Some(Arrival::Reply { service, reply }) => {
                self.send_input(reply.stamp.id, Address::Service(service), &reply.body.to_string(), cx, nodes)
            }
            Some(Arrival::Resume) => {
                let mut process = self.process.borrow_mut();
                let race = race(cx);
                let mut execution = nodes.execution.borrow_mut();
                let input = (step, race, process.fired(), execution.clock.state());
                process.release(race)?;
                execution.repeated.note(&mut self.io_hash, input, process.written());
                Ok(())
            }
            None => Ok(()),
        }
    }

    /// Routes all messages that the process has written.
    pub(super) fn route_output(&mut self, cx: &mut Context<Message>, nodes: &Nodes) -> Result<(), NodeError> {
        loop {
            // An answer to `init` is followed by more input.
            let lines = self.process.borrow_mut().take_lines();
            if lines.is_empty() {
                return Ok(());
            }
            for line in lines {
                self.route(nodes.directory.parse(&line, cx.me())?, cx, nodes)?;
            }
        }
    }

    /// Routes one message of the process to its receiver.
    fn route(
        &mut self,
        outgoing: Outgoing,
        cx: &mut Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), NodeError> {
        let Outgoing { from, to, body, text } = outgoing;
        let is_server = |address: &Address| matches!(address, Address::Node(_) | Address::Service(_));
        self.has_sent |= to.as_ref().is_ok_and(is_server);
        let stamp = nodes.execution.borrow_mut().stamp(is_server(&from) && to.as_ref().is_ok_and(is_server));
        let kind = || nodes.vocabulary.kind(body["type"].as_str().unwrap_or("untyped")).unwrap_or_default();
        match to {
            Ok(Address::Node(to)) => {
                cx.send(to, Message { from, text: text.into(), kind: kind(), body: body.into(), stamp });
            }
            Ok(Address::Service(service)) => {
                self.exchanges.request(service, Exchange { sender: from, body, stamp });
            }
            Ok(Address::Client(client)) => self.reply(client, &body, cx, nodes),
            Ok(Address::Setup) => return self.handle_setup_reply(&body, cx, nodes),
            Err(name) => {
                let me = nodes.directory.names.name(cx.me());
                let kind = nodes.vocabulary.kind_name(kind()).unwrap_or("message");
                let text = format!("{me} sent {kind} to {}", nodes.directory.explain_unknown(&name));
                let violation = Violation::new("unknown-receiver", "receiver-exists", text);
                nodes
                    .execution
                    .borrow_mut()
                    .violation
                    .get_or_insert(Violation { detail: kind.to_owned(), ..violation });
            }
        }
        Ok(())
    }

    fn reply(&mut self, caller: Caller, body: &Value, cx: &mut Context<Message>, nodes: &Nodes) {
        let mut execution = nodes.execution.borrow_mut();
        let Some(open) = execution.take_call(caller, body) else { return };
        self.replied = summarize(body);
        if let Some((call, answer)) =
            Call::new(caller.client, open.invocation.call).zip(execution.check_reply(&open, body))
        {
            cx.answer(call, answer);
        }
    }
}
