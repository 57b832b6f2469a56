//! Nodes as the world knows them: messages, requests and services become lines, and lines become messages and answers.

use crate::log::Reader;
use crate::process::{Fault, Process};
use crate::repeats::{Repeated, Situation};
use crate::services::{SERVICES, STATES, Services};
use crate::starter::Starter;
use crate::workloads::{Asked, Entry, Reply, Workload, wrong_type};
use crate::{goals, shown};
use misrule_world::observe::{self, Datum};
use misrule_world::{
    Answer, BootError, Call, Context, DrawName, Fields, Input, NodeId, Settings, System, Violation,
    Vocabulary, log, outside,
};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fmt::{self, Display, Write};
use std::rc::Rc;
use std::time::Duration;

/// The timer of nodes that wait for real time to pass.
pub(crate) const WAIT: u8 = 0;

/// How long a node may take for its first reply.
const START_MAX: Duration = Duration::from_secs(10);

/// Requests of misrule itself: `init`, and what a workload sends to each node at the start. Those of clients have numbers from
/// 1 on.
const STARTER: &str = "c0";

/// Nodes that are processes.
pub(crate) struct Nodes {
    pub(crate) vocabulary: Vocabulary,
    pub(crate) starter: Starter,
    pub(crate) entry: &'static Entry,
    pub(crate) settings: Settings,
    /// How long a node may wait at most for real time to pass, in one step.
    pub(crate) longest: Duration,
    pub(crate) play: Rc<RefCell<Play>>,
    pub(crate) goals: goals::Names,
}

/// What nodes and checkers share in one execution.
pub(crate) struct Play {
    pub(crate) workload: Box<dyn Workload>,
    services: Services,
    /// Requests without a reply, by the number of the call, each with the type of its message.
    pub(crate) asked: BTreeMap<u32, (Asked, Value)>,
    /// The first promise that a reply broke.
    pub(crate) violation: Option<Violation>,
    pub(crate) repeated: Repeated,
    /// Whether faults have stopped.
    pub(crate) is_recovering: bool,
}

impl Play {
    pub(crate) fn new(entry: &Entry, settings: &Settings) -> Self {
        Self {
            workload: (entry.make)(settings),
            services: Services::new(settings),
            asked: BTreeMap::new(),
            violation: None,
            repeated: Repeated::default(),
            is_recovering: false,
        }
    }

    /// A new execution.
    fn reset(&mut self, entry: &Entry, settings: &Settings) {
        let repeated = std::mem::take(&mut self.repeated);
        *self = Self { repeated, ..Self::new(entry, settings) };
    }
}

/// The body of a message.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Body(Rc<Value>);

impl fmt::Debug for Body {
    /// As JSON.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}

/// A running node.
pub(crate) struct Node {
    process: Process,
    log: Reader,
    /// For each service, requests that it has not got, and replies that have not arrived here.
    services: [(VecDeque<Value>, VecDeque<Value>); SERVICES.len()],
    situation: Situation,
    /// The last reply to a client, and the last exchange with a service.
    replied: String,
    served: String,
    /// Whether it sleeps until a time that it has set itself.
    has_timer: bool,
    /// Whether it said nothing when real time passed last, and got no input since.
    is_silent: bool,
    fault: Option<Fault>,
}

impl Drop for Node {
    fn drop(&mut self) {
        if observe::is_followed() {
            self.log.end(&self.process.kill());
        }
    }
}

/// What is seen of a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    replied: String,
    served: String,
    /// What the node has shown to a specification.
    shown: Option<Rc<Datum>>,
    /// Bit set of what is on its way: for each service requests, then replies.
    pub(crate) services: u8,
    /// Whether it will do nothing more unless it gets a message or a request.
    pub(crate) is_idle: bool,
    pub(crate) fault: Option<Fault>,
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("replied", &self.replied);
        visit("served", &self.served);
    }
}

/// The names that schedules of a workload use.
pub(crate) fn vocabulary(entry: &Entry, nodes: NodeId, clients: u8) -> Vocabulary {
    Vocabulary {
        nodes,
        open_kinds: true,
        timers: vec!["wait"],
        // What happens to requests at services: first those arrive there, then the replies here.
        locals: vec![
            "lin-kv",
            "lin-kv-reply",
            "seq-kv",
            "seq-kv-reply",
            "lww-kv",
            "lww-kv-reply",
            "lin-tso",
            "lin-tso-reply",
        ],
        operations: entry.operations.to_vec(),
        draws: vec![DrawName { name: "state", below: STATES }],
        clients,
        asks_once: true,
        ..Vocabulary::default()
    }
}

fn name(node: NodeId) -> String {
    format!("n{}", u16::from(node) + 1)
}

/// A line of the protocol.
fn line(from: &str, to: &str, body: &Value) -> String {
    format!("{}\n", json!({ "src": from, "dest": to, "body": body }))
}

impl Nodes {
    /// Starts a node and waits until it is ready.
    fn start(&self, cx: &mut Context<Body>) -> Result<Node, BootError> {
        if cx.me() == 0 && !cx.restarts() {
            self.play.borrow_mut().reset(self.entry, &self.settings);
        }
        let process = self.starter.start(cx.me(), cx.restarts());
        let process = process.map_err(|error| BootError(error.to_string()))?;
        let (services, situation) = (Default::default(), Situation::new(cx.me()));
        let mut node = Node {
            process,
            log: Reader::default(),
            services,
            situation,
            replied: String::new(),
            served: String::new(),
            has_timer: false,
            is_silent: false,
            fault: None,
        };
        let all: Vec<String> = (0..cx.nodes()).map(name).collect();
        let init = json!({ "type": "init", "node_id": name(cx.me()), "node_ids": all });
        let greeting = self.play.borrow().workload.greeting(cx.nodes());
        for (body, number) in [Some(init), greeting].into_iter().flatten().zip(1..) {
            node.start_with(number, body, cx, self).map_err(|fault| BootError(fault.text))?;
        }
        node.process.limit_memory();
        self.starter.learn(&node.process);
        node.tell_log(cx.me(), self);
        node.set_timer(cx, self);
        Ok(node)
    }
}

impl System for Nodes {
    type Node = Node;
    type Message = Body;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Body>) -> Result<Node, BootError> {
        // Processes are started, and live in real time.
        outside(|| self.start(cx))
    }

    fn handle(&self, node: &mut Node, input: Input<Body>, cx: &mut Context<Body>) {
        let handled = outside(|| node.take_in(input, cx, self).and_then(|()| node.hear(cx, self)));
        if let Err(fault) = handled {
            node.fault.get_or_insert(fault);
        }
        node.tell_log(cx.me(), self);
        node.set_timer(cx, self);
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.replied.clone_from(&node.replied);
        out.served.clone_from(&node.served);
        out.shown.clone_from(&node.log.view);
        let queues = node.services.iter().flat_map(|(requests, replies)| [requests, replies]);
        out.services = queues.zip(0..).map(|(queue, bit)| u8::from(!queue.is_empty()) << bit).sum();
        out.is_idle = !node.has_timer && out.services == 0;
        out.fault.clone_from(&node.fault);
    }

    fn message_datum(&self, message: &Body) -> Datum {
        shown::message(&message.0)
    }

    fn view_datum(&self, view: &View) -> Datum {
        view.shown.as_deref().cloned().unwrap_or(Datum::Record(Vec::new()))
    }

    fn kind(&self, message: &Body) -> u8 {
        let name = message.0["type"].as_str().unwrap_or("untyped");
        self.vocabulary.kind(name).unwrap_or_default()
    }
}

impl Node {
    /// Sends a request that a node must answer before the execution goes on.
    fn start_with(
        &mut self,
        number: u32,
        mut body: Value,
        cx: &mut Context<Body>,
        nodes: &Nodes,
    ) -> Result<(), Fault> {
        let request = body["type"].as_str().unwrap_or_default().to_owned();
        body["msg_id"] = number.into();
        self.process.give(&line(STARTER, &name(cx.me()), &body))?;
        let mut waited = Duration::ZERO;
        loop {
            let mut is_answered = false;
            for line in self.process.take_lines() {
                let (to, body) = parse(&line, cx.me())?;
                if to == STARTER {
                    is_answered |= body["type"] == format!("{request}_ok");
                } else {
                    self.say(&to, body, cx, nodes);
                }
            }
            if is_answered {
                return Ok(());
            }
            if waited >= START_MAX {
                let text = format!("it has not answered `{request}`{}", self.process.last_words());
                return Err(Fault::new("node-starts", text));
            }
            // It may need some time: all its threads slept, but one may wait for a timer.
            waited += self.process.wait(Duration::from_millis(100))?;
        }
    }

    /// Hands an input to the process and waits until it has nothing to do any more.
    fn take_in(&mut self, input: Input<Body>, cx: &mut Context<Body>, nodes: &Nodes) -> Result<(), Fault> {
        let me = name(cx.me());
        self.is_silent = false;
        let line = match input {
            Input::Message { from, message } => line(&name(from), &me, &message.0),
            Input::Timer(_) => {
                self.process.wait(nodes.longest)?;
                self.is_silent = self.process.written().is_empty();
                self.note("wait", nodes);
                return Ok(());
            }
            Input::Local(step) => {
                let service = usize::from(step / 2);
                if step % 2 == 0 {
                    self.serve(service, cx, nodes);
                    return Ok(());
                }
                let Some(reply) = self.services[service].1.pop_front() else { return Ok(()) };
                self.offer(service, cx);
                line(SERVICES[service], &me, &reply)
            }
            Input::Request { operation, argument, call, .. } => {
                let Some(call) = call else { return Ok(()) };
                let (number, client) = (call.number(), call.client());
                let names = crate::names::Names::of(&nodes.settings);
                let asked = Asked { call: number, client, node: cx.me(), operation, argument, names };
                let mut play = nodes.play.borrow_mut();
                let Some(mut body) = play.workload.ask(asked) else {
                    cx.answer(call, Answer::Failed);
                    return Ok(());
                };
                play.asked.insert(call.number(), (asked, body["type"].clone()));
                body["msg_id"] = call.number().into();
                line(&format!("c{}", call.client() + 1), &me, &body)
            }
        };
        self.process.give(&line)?;
        self.note(&line, nodes);
        Ok(())
    }

    /// Takes note of what the process said to what it was given, and before by itself.
    fn note(&mut self, given: &str, nodes: &Nodes) {
        nodes.play.borrow_mut().repeated.note(&mut self.situation, given, self.process.written());
    }

    /// A service gets the oldest request of this node.
    fn serve(&mut self, service: usize, cx: &mut Context<Body>, nodes: &Nodes) {
        if let Some(request) = self.services[service].0.pop_front() {
            let draw = if matches!(SERVICES[service], "seq-kv" | "lww-kv") { cx.draw(0) } else { 0 };
            let mut reply = nodes.play.borrow_mut().services.answer(service, cx.me(), &request, draw);
            self.served = format!("{} {} -> {}", SERVICES[service], shown(&request), shown(&reply));
            reply["in_reply_to"] = request["msg_id"].clone();
            self.services[service].1.push_back(reply);
        }
        self.offer(service, cx);
    }

    /// Enables what can happen next between this node and a service.
    fn offer(&self, service: usize, cx: &mut Context<Body>) {
        let (requests, replies) = &self.services[service];
        for (queue, step) in [(requests, 2 * service), (replies, 2 * service + 1)] {
            if !queue.is_empty() {
                cx.enable_local(step as u8);
            }
        }
    }

    /// Takes what the process has said.
    fn hear(&mut self, cx: &mut Context<Body>, nodes: &Nodes) -> Result<(), Fault> {
        for line in self.process.take_lines() {
            let (to, body) = parse(&line, cx.me())?;
            self.say(&to, body, cx, nodes);
        }
        Ok(())
    }

    /// The process sends a message.
    fn say(&mut self, to: &str, body: Value, cx: &mut Context<Body>, nodes: &Nodes) {
        if let Some(service) = SERVICES.iter().position(|service| *service == to) {
            self.services[service].0.push_back(body);
            self.offer(service, cx);
            return;
        }
        let number = |letter| to.strip_prefix(letter)?.parse::<u8>().ok()?.checked_sub(1);
        if let Some(client) = number('c') {
            self.reply(client, &body, cx, nodes);
        } else if to != STARTER {
            cx.send(number('n').unwrap_or(Context::<Body>::NOBODY), Body(Rc::new(body)));
        }
    }

    /// The process replies to a client.
    fn reply(&mut self, client: u8, body: &Value, cx: &mut Context<Body>, nodes: &Nodes) {
        let mut play = nodes.play.borrow_mut();
        let number = body["in_reply_to"].as_u64().and_then(|number| u32::try_from(number).ok());
        let call = number.and_then(|number| Call::new(client, number));
        let asked = call.and_then(|call| play.asked.remove(&call.number()));
        // Nobody waits for a second reply.
        let Some((call, (asked, request))) = call.zip(asked) else { return };
        self.replied = shown(body);
        let request = request.as_str().unwrap_or_default();
        let answer = match Reply::of(request, body) {
            Reply::Ok => play.workload.hear(asked, body),
            Reply::Definite(code) => Ok(play.workload.refuse(asked, code)),
            // The client does not know more than before, and will give up.
            Reply::Indefinite => return,
            Reply::Malformed => Err(wrong_type(asked, request, body)),
        };
        match answer {
            Ok(answer) => cx.answer(call, answer),
            Err(violation) => {
                play.violation.get_or_insert(violation);
                cx.answer(call, Answer::Nothing);
            }
        }
    }

    /// Hands on what the process has written to standard error.
    fn tell_log(&mut self, me: NodeId, nodes: &Nodes) {
        let text = self.process.take_log(self.fault.is_none());
        if log::wanted() {
            String::from_utf8_lossy(&text).lines().for_each(|line| log::line(format_args!("{line}")));
        }
        if let Err(fault) = self.log.read(&text, me, &nodes.goals) {
            self.fault.get_or_insert(fault);
        }
    }

    /// Lets a choice say when real time passes, if the node waits for it. That is slow, so a node that had nothing to say waits
    /// again only after an input, or when it must make progress.
    fn set_timer(&mut self, cx: &mut Context<Body>, nodes: &Nodes) {
        self.has_timer = self.process.has_timer();
        if self.has_timer && (!self.is_silent || nodes.play.borrow().is_recovering) {
            cx.set_timer(WAIT);
        } else {
            cx.cancel_timer(WAIT);
        }
    }
}

/// A message as people read it: `read_ok value=3`.
fn shown(body: &Value) -> String {
    let mut text = body["type"].as_str().unwrap_or_default().to_owned();
    for (name, value) in body.as_object().into_iter().flatten() {
        if !matches!(name.as_str(), "type" | "msg_id" | "in_reply_to") {
            // Writing to a string cannot fail.
            let _ = write!(text, " {name}={value}");
        }
    }
    text
}

/// Receiver and body of a line that a node has written.
fn parse(line: &str, node: NodeId) -> Result<(String, Value), Fault> {
    let wrong = |what: &str| {
        let line: String = line.chars().take(200).collect();
        Fault::new("node-speaks-the-protocol", format!("wrote a line {what}: {line}"))
    };
    let mut message: Value =
        serde_json::from_str(line).map_err(|_| wrong("that is not JSON (logs belong on standard error)"))?;
    let Some(to) = message["dest"].as_str().map(str::to_owned) else { return Err(wrong("without `dest`")) };
    if !message["body"].is_object() {
        return Err(wrong("without a `body`"));
    }
    if message["src"] != name(node) {
        return Err(wrong(&format!("whose `src` is not {}", name(node))));
    }
    Ok((to, message["body"].take()))
}
