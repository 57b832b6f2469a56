//! One step of a node: messages and requests become lines, and lines become messages and answers.

use super::exchanges::{Arrival, Exchange};
use super::timing::race;
use super::{Message, Node, Nodes};
use crate::process::Fault;
use crate::protocol::{Address, Caller, Said, shown};
use crate::services::SERVICES;
use crate::workloads::Asked;
use misrule_world::{Answer, Call, Context, Input, Timing, Violation};
use serde_json::Value;
use std::time::Duration;

/// The simulated time that an input takes, so that no two steps see the same microsecond.
const STEP: Duration = Duration::from_micros(5);

impl Node {
    /// Hands an input to the process and waits until it has nothing to do any more.
    pub(super) fn take_in(
        &mut self,
        input: Input<Message>,
        cx: &mut Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), Fault> {
        match input {
            Input::Message { message, .. } => {
                self.give(message.stamp.id, message.from, &message.text, cx, nodes)
            }
            Input::Timer(_) => self.wait(race(cx), nodes),
            Input::Local(step) => self.exchange(step, |cx| cx.draw(0), cx, nodes),
            Input::Request { operation, argument, call, .. } => {
                let Some(call) = call else { return Ok(()) };
                let client = call.client();
                let names = nodes.directory.names;
                let asked = Asked { call: call.number(), client, node: cx.me(), operation, argument, names };
                let mut play = nodes.play.borrow_mut();
                let Some(body) = play.ask(asked, self.greetings.is_empty()) else {
                    cx.answer(call, Answer::Failed);
                    return Ok(());
                };
                let id = play.stamp(false).id;
                let caller = play.caller(asked);
                drop(play);
                self.give(id, Address::Client(caller), &body, cx, nodes)
            }
        }
    }

    fn give(
        &mut self,
        id: u64,
        from: Address,
        body: &str,
        cx: &mut Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), Fault> {
        let mut play = nodes.play.borrow_mut();
        self.is_silent = false;
        play.clock.advance_to(play.clock.now() + STEP);
        let mut process = self.process.borrow_mut();
        let race = race(cx);
        let given = (from, body, race, process.fired(), play.clock.state());
        process.give(&nodes.directory.line(id, from, cx.me(), body), race)?;
        play.repeated.note(&mut self.situation, given, process.written());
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
    ) -> Result<(), Fault> {
        let older = cx.fixed_draw(Timing::OVERTAKE).filter(|_| nodes.may_overtake).unwrap_or(0);
        match self.exchanges.take(step, older as usize) {
            Some(Arrival::Request { service, request }) => {
                let draw = if matches!(SERVICES[service], "seq-kv" | "lww-kv") { draw(cx) } else { 0 };
                let mut play = nodes.play.borrow_mut();
                let mut body = play.services.answer(service, cx.me(), &request.body, draw);
                self.served = format!("{} {} -> {}", SERVICES[service], shown(&request.body), shown(&body));
                body["in_reply_to"] = request.body["msg_id"].clone();
                let stamp = play.stamp(!matches!(request.asker, Address::Client(_)));
                self.exchanges.reply(service, Exchange { asker: request.asker, body, stamp });
                Ok(())
            }
            // The node forwarded a client's request unchanged, so the reply goes to the client.
            Some(Arrival::Reply { reply: Exchange { asker: Address::Client(client), body, .. }, .. }) => {
                self.reply(client, &body, cx, nodes);
                Ok(())
            }
            Some(Arrival::Reply { service, reply }) => {
                self.give(reply.stamp.id, Address::Service(service), &reply.body.to_string(), cx, nodes)
            }
            Some(Arrival::Resume) => {
                let mut process = self.process.borrow_mut();
                let race = race(cx);
                let mut play = nodes.play.borrow_mut();
                let given = (step, race, process.fired(), play.clock.state());
                process.release(race)?;
                play.repeated.note(&mut self.situation, given, process.written());
                Ok(())
            }
            None => Ok(()),
        }
    }

    /// Routes all messages that the process has written.
    pub(super) fn hear(&mut self, cx: &mut Context<Message>, nodes: &Nodes) -> Result<(), Fault> {
        loop {
            // An answer to `init` is followed by more input.
            let lines = self.process.borrow_mut().take_lines();
            if lines.is_empty() {
                return Ok(());
            }
            for line in lines {
                self.say(nodes.directory.parse(&line, cx.me())?, cx, nodes)?;
            }
        }
    }

    /// Routes one message of the process to its receiver.
    fn say(&mut self, said: Said, cx: &mut Context<Message>, nodes: &Nodes) -> Result<(), Fault> {
        let Said { from, to, body, text } = said;
        let is_server = |address: &Address| matches!(address, Address::Node(_) | Address::Service(_));
        self.has_spoken |= to.as_ref().is_ok_and(is_server);
        let stamp = nodes.play.borrow_mut().stamp(is_server(&from) && to.as_ref().is_ok_and(is_server));
        let kind = || nodes.vocabulary.kind(body["type"].as_str().unwrap_or("untyped")).unwrap_or_default();
        match to {
            Ok(Address::Node(to)) => {
                cx.send(to, Message { from, text: text.into(), kind: kind(), body: body.into(), stamp });
            }
            Ok(Address::Service(service)) => {
                self.exchanges.request(service, Exchange { asker: from, body, stamp });
            }
            Ok(Address::Client(client)) => self.reply(client, &body, cx, nodes),
            Ok(Address::Starter) => return self.answers_greeting(&body, cx, nodes),
            Err(name) => {
                let me = nodes.directory.names.name(cx.me());
                let kind = nodes.vocabulary.kind_name(kind()).unwrap_or("message");
                let text = format!("{me} sent {kind} to {}", nodes.directory.explain_unknown(&name));
                let violation = Violation::new("unknown-receiver", "receiver-exists", text);
                nodes
                    .play
                    .borrow_mut()
                    .violation
                    .get_or_insert(Violation { detail: kind.to_owned(), ..violation });
            }
        }
        Ok(())
    }

    fn reply(&mut self, caller: Caller, body: &Value, cx: &mut Context<Message>, nodes: &Nodes) {
        let mut play = nodes.play.borrow_mut();
        let Some(open) = play.take_call(caller, body) else { return };
        self.replied = shown(body);
        if let Some((call, answer)) = Call::new(caller.client, open.asked.call).zip(play.hear(&open, body)) {
            cx.answer(call, answer);
        }
    }
}
