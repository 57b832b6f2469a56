//! Starts a node, and takes it through `init`.

use super::{Message, Node, Nodes};
use crate::clock::Clock;
use crate::log::Reader;
use crate::process::{NodeError, Race, STARTS};
use crate::protocol::{Address, summarize};
use crate::repeats::IoHash;
use misrule_launch::lacks_a_program;
use misrule_world::{BootError, Context, cancel, machine};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

/// How long a node may take for its first replies, as in Maelstrom.
const START_MAX: Duration = Duration::from_secs(10);
/// The time that passes before a restart, and before a first start. Programs derive IDs and seeds from their
/// start time.
const RESTART: Duration = Duration::from_secs(1);
const STAGGER: Duration = Duration::from_millis(1);
/// At most this many messages to and from services are delivered while a node starts.
const EXCHANGES_MAX: usize = 200;

/// Whether a node's log says that it has run out of descriptors, memory, threads or processes.
fn names_a_shortage(log: &str) -> bool {
    const WORDS: [&str; 9] = [
        "too many open files",
        "cannot allocate memory",
        "out of memory",
        "memoryerror",
        "java.lang.outofmemoryerror",
        "can't start new thread",
        "failed to create new os thread",
        "failed to spawn thread",
        "cannot fork",
    ];
    let log = log.to_ascii_lowercase();
    let begins_a_word = |(at, _): (usize, &str)| !log[..at].ends_with(char::is_alphabetic);
    WORDS.iter().any(|words| log.match_indices(words).any(begins_a_word))
}

impl Nodes {
    /// Starts a node and waits until it is ready. A node that needs its peers for that gets ready in later
    /// steps.
    pub(super) fn start(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        if cancel::requested() {
            return Err(BootError("the execution was called off".to_owned()));
        }
        if cx.me() == 0 && !cx.restarts() {
            let is_wanted = self.settings.word("time") == "simulated";
            let is_simulated =
                if is_wanted { machine::own_code(misrule_tracer::is_available) } else { Ok(false) };
            let clock = is_simulated.and_then(|is_simulated| Clock::new(is_simulated, cx.seed()));
            let clock =
                clock.unwrap_or_else(|error| machine::fails(format_args!("no clock for the nodes: {error}")));
            let mut execution = self.execution.borrow_mut();
            if is_wanted && !clock.is_simulated() {
                execution.counts.real_time();
            }
            execution.reset(self.entry, &self.settings, clock);
        }
        let clock = self.execution.borrow().clock.clone();
        clock.advance_to(clock.now() + if cx.restarts() { RESTART } else { STAGGER });
        let setup_requests = self.setup_requests(cx);
        let init = self.line_of(&setup_requests[0], cx);
        // None of the node's code has run yet, so an error here is not its fault.
        let process =
            machine::own_code(|| self.launcher.start(cx.me(), cx.restarts(), &clock, cx.seed(), &init))
                .unwrap_or_else(|error| machine::fails(error));
        let process = Rc::new(RefCell::new(process));
        self.running.borrow_mut().insert(cx.me(), Rc::downgrade(&process));
        let mut node = Node {
            process,
            log: Reader::default(),
            started: clock.now(),
            setup_requests,
            has_sent: false,
            exchanges: super::Exchanges::default(),
            io_hash: IoHash::new(cx.me(), clock.is_simulated().then(|| cx.seed())),
            replied: String::new(),
            served: String::new(),
            due: None,
            is_silent: false,
            error: None,
        };
        node.error = node.get_ready(&init, cx, self).err();
        let failed = node.error.clone();
        node.end_step(cx, self);
        if let Some(NodeError::Violated { text, detail, .. }) = failed {
            // No fault has happened before a first start, and the node has had no time to leak anything.
            let lacks = node
                .process
                .borrow_mut()
                .status()
                .is_some_and(|status| lacks_a_program(status) || names_a_shortage(&text));
            if lacks && !cx.restarts() {
                machine::fails(format_args!("this machine cannot start a node: it {text}"));
            }
            if !cx.restarts() {
                return Err(BootError(format!("it {text}")));
            }
            // The checker reports it, since the error of a boot has no detail.
            node.error = Some(NodeError::Violated {
                property: STARTS,
                text: format!("did not start: it {text}"),
                detail,
            });
            return Ok(node);
        }
        node.process.borrow_mut().limit_memory();
        Ok(node)
    }

    fn line_of(&self, setup_request: &Value, cx: &Context<Message>) -> String {
        let id = self.execution.borrow_mut().stamp(false).id;
        self.directory.line(id, Address::Setup, cx.me(), &setup_request.to_string())
    }

    fn setup_requests(&self, cx: &Context<Message>) -> VecDeque<Value> {
        let name = |node| self.directory.names.name(node);
        let all: Vec<String> = (0..cx.nodes()).map(name).collect();
        let init = json!({ "type": "init", "node_id": name(cx.me()), "node_ids": all });
        let bodies =
            [Some(init), self.execution.borrow().workload.setup_request(cx.nodes())].into_iter().flatten();
        let numbered = bodies.zip(1..).map(|(mut body, number)| {
            body["msg_id"] = Value::from(number);
            body
        });
        numbered.collect()
    }
}

impl Node {
    fn get_ready(&mut self, init: &str, cx: &mut Context<Message>, nodes: &Nodes) -> Result<(), NodeError> {
        self.process.borrow_mut().send_input(init, Race::default())?;
        if !cx.restarts() {
            nodes.launcher.save_image(cx.me(), &mut self.process.borrow_mut());
        }
        let mut exchanges = 0..EXCHANGES_MAX;
        loop {
            self.route_output(cx, nodes)?;
            if self.setup_requests.is_empty() {
                return Ok(());
            }
            let next = self.exchanges.heads().next().filter(|_| exchanges.next().is_some());
            if let Some((step, _)) = next {
                // 0 is the newest state.
                self.exchange(step, |_| 0, cx, nodes)?;
                continue;
            }
            if self.has_sent {
                return Ok(());
            }
            let clock = nodes.execution.borrow().clock.clone();
            let deadline = self.started + START_MAX;
            let due = self.process.borrow_mut().due();
            match due {
                Some(due) if due <= deadline && clock.now() <= deadline => {
                    self.process.borrow_mut().pass(deadline)?;
                }
                // The node may be waiting for something outside the simulation.
                None if !clock.is_simulated() && clock.now() < deadline => {
                    self.process.borrow_mut().wait(START_MAX / 100)?;
                }
                _ => return Err(self.not_started()),
            }
        }
    }

    /// Sends the request that the node must answer next, if there is one.
    fn send_setup_request(&mut self, cx: &Context<Message>, nodes: &Nodes) -> Result<(), NodeError> {
        let Some(setup_request) = self.setup_requests.front() else { return Ok(()) };
        self.process.borrow_mut().send_input(&nodes.line_of(setup_request, cx), Race::default())
    }

    /// Handles a message from the node to `c0`, the sender of the setup requests.
    pub(super) fn handle_setup_reply(
        &mut self,
        body: &Value,
        cx: &Context<Message>,
        nodes: &Nodes,
    ) -> Result<(), NodeError> {
        let Some(request) = self.setup_requests.front() else { return Ok(()) };
        let kind = request["type"].as_str().unwrap_or_default();
        let is_reply = body["in_reply_to"] == request["msg_id"];
        if body["type"] == format!("{kind}_ok") && is_reply {
            self.setup_requests.pop_front();
            return self.send_setup_request(cx, nodes);
        }
        let how = match body["type"].as_str() {
            Some("error") if is_reply => format!("with {}", summarize(body)),
            Some(reply) if reply == format!("{kind}_ok") => {
                "without its `msg_id` as `in_reply_to`".to_owned()
            }
            _ => return Ok(()),
        };
        Err(self.process.borrow_mut().error_with_log("node-starts", &format!("has answered `{kind}` {how}")))
    }

    /// Fails if the node is still not ready at a `time` long after its start.
    pub(super) fn must_be_ready(&mut self, time: Duration) -> Result<(), NodeError> {
        if self.setup_requests.is_empty() || time < self.started + START_MAX {
            Ok(())
        } else {
            Err(self.not_started())
        }
    }

    fn not_started(&mut self) -> NodeError {
        let kind =
            self.setup_requests.front().and_then(|request| request["type"].as_str()).unwrap_or_default();
        let text = format!("has not answered `{kind}` (does the program flush its standard output?)");
        self.process.borrow_mut().error_with_log("node-starts", &text)
    }
}
