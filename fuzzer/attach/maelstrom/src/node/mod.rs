//! Implements [`System`] for Maelstrom programs.

mod boot;
mod exchanges;
mod routing;
mod timing;
mod wait;

use crate::execution::{Execution, Stamp};
use crate::goals;
use crate::launcher::Launcher;
use crate::log::Reader;
use crate::observation;
use crate::process::{NodeError, Process};
use crate::protocol::{Address, Directory};
use crate::repeats::IoHash;
use crate::services::STATES;
use exchanges::Exchanges;
use misrule_launch::{WithoutSecrets, field_text, is_notice_of_java, own_call};
use misrule_workloads::Entry;
use misrule_world::machine::own_code;
use misrule_world::observe::{self, Datum};
use misrule_world::{
    BootError, Context, DrawName, Fields, Input, NodeId, Settings, System, Timing, Vocabulary, log,
};
use serde_json::Value;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fmt::{self, Display};
use std::rc::{Rc, Weak};
use std::time::Duration;

/// The timer of nodes that wait for time to pass.
pub(crate) const WAIT: u8 = 0;

/// Nodes that are processes.
pub(crate) struct Nodes {
    pub(crate) vocabulary: Vocabulary,
    pub(crate) directory: Directory,
    pub(crate) launcher: Launcher,
    pub(crate) entry: &'static Entry,
    /// Whether messages to and from services may change their order.
    pub(crate) may_overtake: bool,
    pub(crate) settings: Settings,
    pub(crate) execution: Rc<RefCell<Execution>>,
    pub(crate) goals: goals::Names,
    /// The processes of the nodes that run. Time passes for all of them.
    pub(crate) running: RefCell<BTreeMap<NodeId, Weak<RefCell<Process>>>>,
}

/// A message between nodes.
#[derive(Clone)]
pub(crate) struct Message {
    /// The sender in the message's `src`.
    from: Address,
    /// The body as it was written, and parsed. The parsed body is null if parsing failed.
    text: Rc<str>,
    body: Rc<Value>,
    kind: u8,
    pub(crate) stamp: Stamp,
}

impl fmt::Debug for Message {
    /// The body, as JSON with its fields in order.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let body: &dyn Display = if self.body.is_null() { &self.text } else { &self.body };
        write!(f, "{}", WithoutSecrets(body))
    }
}

impl PartialEq for Message {
    fn eq(&self, other: &Self) -> bool {
        (self.from, &self.text) == (other.from, &other.text)
    }
}

impl Eq for Message {}

/// A running node.
pub(crate) struct Node {
    process: Rc<RefCell<Process>>,
    log: Reader,
    started: Duration,
    /// The requests that the node must answer before clients may send any, starting with `init`. The first
    /// has been sent.
    setup_requests: VecDeque<Value>,
    /// Whether the node has sent a message to a node or a service.
    has_sent: bool,
    exchanges: Exchanges,
    io_hash: IoHash,
    /// The last reply to a client, and the last exchange with a service.
    replied: String,
    served: String,
    /// When its next timer expires.
    due: Option<Duration>,
    /// Whether the node wrote nothing when real time last passed, and has had no input since.
    is_silent: bool,
    error: Option<NodeError>,
}

impl Drop for Node {
    fn drop(&mut self) {
        if observe::is_followed() {
            own_code(|| self.log.end(&self.process.borrow_mut().kill()));
        }
    }
}

/// The state of a node that checkers and reports see.
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    /// What the node has logged since one of its threads died.
    pub(crate) death: Option<Rc<Vec<String>>>,
    pub(crate) replied: String,
    served: String,
    /// The view that the node has logged for a specification.
    shown: Option<Rc<Datum>>,
    /// Bit set of the local steps that are enabled.
    pub(crate) services: u16,
    /// The local step that a recovery takes next, and when.
    pub(crate) next_local: Option<(Duration, u8)>,
    /// When the oldest message in flight between the node and a service was sent.
    pub(crate) oldest: Option<Duration>,
    /// When its next timer expires.
    pub(crate) due: Option<Duration>,
    /// Whether it has yet to answer `init`.
    pub(crate) is_starting: bool,
    pub(crate) error: Option<NodeError>,
}

impl View {
    /// Whether the node will do nothing more unless it gets a message or a request.
    pub(crate) fn is_idle(&self) -> bool {
        self.due.is_none() && self.services == 0
    }
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("replied", &field_text(&self.replied));
        visit("served", &field_text(&self.served));
    }
}

/// The names that schedules of a workload use.
pub(crate) fn vocabulary(entry: &Entry, directory: Directory, settings: &Settings) -> Vocabulary {
    // In the order of `Timing`'s constants.
    let draws = vec![
        DrawName { name: "state", below: STATES },
        DrawName { name: "hold", below: 64 },
        DrawName { name: "order", below: 1 << 12 },
        DrawName { name: "overtake", below: 8 },
    ];
    Vocabulary {
        nodes: directory.nodes,
        open_kinds: true,
        numbering: directory.names,
        timers: vec!["wait"],
        locals: exchanges::STEPS.to_vec(),
        operations: entry.operations.to_vec(),
        draws,
        clients: settings.integer("clients") as u8,
        asks_once: true,
        ..Vocabulary::default()
    }
}

impl System for Nodes {
    type Node = Node;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        own_call(|| self.start(cx))
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        own_call(|| {
            if node.error.is_none() {
                node.error =
                    node.handle_input(input, cx, self).and_then(|()| node.route_output(cx, self)).err();
            }
            node.end_step(cx, self);
        });
    }

    fn view(&self, node: &Node, out: &mut View) {
        own_code(|| {
            out.replied.clone_from(&node.replied);
            out.served.clone_from(&node.served);
            out.shown.clone_from(&node.log.view);
            out.death.clone_from(&node.log.death);
            out.services = node.exchanges.heads().map(|(step, _)| 1 << step).sum();
            out.next_local = node.exchanges.heads().map(|(step, stamp)| (stamp.due, step)).min();
            out.oldest = node.exchanges.heads().map(|(_, stamp)| stamp.sent).min();
            out.due = node.due;
            out.is_starting = !node.setup_requests.is_empty();
            out.error.clone_from(&node.error);
        });
    }

    fn message_datum(&self, message: &Message) -> Datum {
        own_code(|| observation::message(&message.body))
    }

    fn view_datum(&self, view: &View) -> Datum {
        view.shown.as_deref().cloned().unwrap_or(Datum::Record(Vec::new()))
    }

    fn kind(&self, message: &Message) -> u8 {
        message.kind
    }
}

impl Node {
    /// Forwards the log of the process, and enables the node's next timer and local steps.
    fn end_step(&mut self, cx: &mut Context<Message>, nodes: &Nodes) {
        let text = self.process.borrow_mut().take_log(self.error.is_none());
        if log::wanted() {
            for line in String::from_utf8_lossy(&text).lines().filter(|line| !is_notice_of_java(line)) {
                log::line(format_args!("{}", WithoutSecrets(line)));
            }
        }
        for call in self.process.borrow_mut().take_calls() {
            log::line(format_args!("{}{}", Timing::CALL, WithoutSecrets(call)));
        }
        if let Err(error) = self.log.read(&text, &nodes.directory.names.name(cx.me()), &nodes.goals) {
            self.error.get_or_insert(error);
        }
        // A node that cannot write its log or its files may end, through no fault of its own.
        if matches!(self.error, Some(NodeError::Violated { .. }))
            && let Err(error) = nodes.launcher.probe()
        {
            misrule_world::machine::fails(error);
        }
        nodes.execution.borrow_mut().is_unwatched |= self.error == Some(NodeError::Unwatched);
        nodes.tell_timing(nodes.may_overtake && self.exchanges.can_reorder(), cx);
        let mut process = self.process.borrow_mut();
        if process.is_held() {
            self.exchanges.held.get_or_insert_with(|| nodes.execution.borrow().stamp_of_thread());
        }
        // A failure in a timer is still pending after a step that has only moved a service's messages.
        self.due = process.pending_since().or_else(|| process.due());
        if self.due.is_some() {
            cx.set_timer(WAIT);
        } else {
            cx.cancel_timer(WAIT);
        }
        (0..exchanges::STEPS.len() as u8).for_each(|step| cx.disable_local(step));
        self.exchanges.heads().for_each(|(step, _)| cx.enable_local(step));
    }
}
