//! The implementation as a system of the world, and as a replicated log.

use crate::bugs::Bug;
use crate::disk::{Options, StoreError};
use crate::entry::{Op, Value};
use crate::machine::Machine;
use crate::message::Message;
use crate::node::{self, Node, Role, TIMEOUT_BELOW};
use crate::view::View;
use misrule_checks::{Applied, Durable, Entry, Facts, Promise, Replica, Replicated};
use misrule_world::{
    Argument, BootError, Call, Completion, Context, DrawName, Input, Keyed, KeyedValues, NodeId, Operation,
    Setup, SetupError, System, Vocabulary,
};

misrule_goals::goals_for!("kv", env!("CARGO_CRATE_NAME"));

/// A replicated key-value service.
pub struct Kv {
    vocabulary: Vocabulary,
    options: Options,
    snapshot_every: u64,
    /// How many keys there are.
    keys: u8,
    /// Whether they are a ring, which clients rearrange.
    pub(crate) is_ring: bool,
    /// Whether all that is written is durable at once.
    writes_are_durable: bool,
    /// Whether the model checks match indexes, and how far followers commit.
    pub(crate) checks_indexes: bool,
}

/// A running node, or the storage error that has stopped it. A stopped node stays up and refuses everything
/// until it is restarted.
#[derive(Clone, Debug)]
pub struct Server(Result<Node, StoreError>);

/// The periods of the election and heartbeat timers, if the contract has a clock. They are those of the
/// liveness phase at ten ticks a round, so that a message with a delay of a few ticks arrives within a round.
const TIMER_TICKS: [u32; 2] = [50, 30];

/// The smallest ring that can break. With three elements, every transaction writes all of them.
const RING_MIN: u8 = 4;

impl Kv {
    /// The service that the settings describe.
    pub(crate) fn new(setup: &Setup) -> Result<Self, SetupError> {
        let (settings, disk) = (&setup.settings, &setup.contract.disk);
        let (keys, is_ring) = (settings.integer("keys") as u8, settings.word("workload") == "cycle");
        if is_ring && keys < RING_MIN {
            let text = format!("workload=cycle needs keys={RING_MIN} or more: a smaller ring never breaks");
            return Err(SetupError::of_setting("keys", text));
        }
        Ok(Self {
            vocabulary: Vocabulary {
                nodes: settings.integer("nodes") as NodeId,
                kinds: Message::KINDS.to_vec(),
                timers: vec!["election", "heartbeat"],
                timer_ticks: TIMER_TICKS.to_vec(),
                locals: vec!["flush", "snapshot"],
                operations: operations(keys, is_ring),
                draws: vec![DrawName { name: "patience", below: TIMEOUT_BELOW }],
                clients: settings.integer("clients") as u8,
                ..Vocabulary::default()
            },
            options: Options {
                block: disk.tear.unit as usize,
                value: settings.integer("value") as usize,
                bug: Bug::named(settings.word("bug")),
            },
            snapshot_every: settings.integer("snapshot-every"),
            keys,
            is_ring,
            writes_are_durable: disk.completion == Completion::Sync,
            checks_indexes: settings.is_on("indexes"),
        })
    }

    /// Decodes a request.
    fn op(&self, operation: u8, argument: u32) -> Option<Op> {
        let Keyed { key, from, value } = Keyed::of(argument);
        let (from, value) = (Value(u32::from(from)), Value(u32::from(value)));
        match (self.is_ring, operation) {
            (false, 0) => Some(Op::Put(key, value)),
            (false, 1) => Some(Op::Get(key)),
            (false, 2) => Some(Op::Cas(key, from, value)),
            // The leader fills in the read set when it proposes the entry.
            (true, 0) => Some(Op::Rotate(argument as u8, [argument as u8; 3])),
            (true, 1) => Some(Op::Ring),
            _ => None,
        }
    }
}

/// What clients ask for, with weights. The first operation changes something.
fn operations(keys: u8, is_ring: bool) -> Vec<Operation> {
    let operation = |name, argument, weight| Operation { name, argument, weight };
    let keyed = |values| Argument::Keyed { keys, values };
    if is_ring {
        return vec![
            operation("rotate", Argument::Below(u32::from(keys)), 2),
            operation("ring", Argument::None, 1),
        ];
    }
    vec![
        operation("put", keyed(KeyedValues::Fresh), 4),
        operation("get", keyed(KeyedValues::None), 4),
        operation("cas", keyed(KeyedValues::FromTo), 2),
    ]
}

impl System for Kv {
    type Node = Server;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    /// A node whose disk is unreadable still starts, and refuses everything. The checker decides whether the
    /// contract allows such a disk.
    fn boot(&self, cx: &mut Context<Message>) -> Result<Server, BootError> {
        let first = if self.is_ring { Machine::ring(self.keys) } else { Machine::default() };
        Ok(Server(Node::boot(self.options, self.snapshot_every, &first, cx)))
    }

    fn handle(&self, server: &mut Server, input: Input<Message>, cx: &mut Context<Message>) {
        let Ok(node) = &mut server.0 else { return };
        if let Err(error) = self.dispatch(node, &input, cx) {
            for timer in [node::ELECTION, node::HEARTBEAT] {
                cx.cancel_timer(timer);
            }
            for step in [node::FLUSH, node::SNAPSHOT] {
                cx.disable_local(step);
            }
            server.0 = Err(error);
        }
    }

    fn view(&self, server: &Server, out: &mut View) {
        match &server.0 {
            Ok(node) => out.show(node, self.keys),
            Err(error) => (out.role, out.error) = (Role::Stopped, Some(error.clone())),
        }
    }

    fn fork(&self, server: &Server) -> Option<Server> {
        Some(server.clone())
    }

    fn kind(&self, message: &Message) -> u8 {
        message.kind()
    }
}

impl Kv {
    fn dispatch(
        &self,
        node: &mut Node,
        input: &Input<Message>,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        match input {
            Input::Timer(node::ELECTION) => node.election_timer(cx),
            Input::Timer(_) => {
                node.heartbeat_timer(cx);
                Ok(())
            }
            Input::Local(node::FLUSH) => node.flush(cx),
            Input::Local(_) => node.snapshot(cx),
            Input::Request { operation, argument, call, .. } => match self.op(*operation, *argument) {
                Some(op) => node.request(*call, op, false, cx),
                None => Ok(()),
            },
            Input::Message { from, message } => deliver(node, *from, message, cx),
        }
    }
}

fn deliver(
    node: &mut Node,
    from: NodeId,
    message: &Message,
    cx: &mut Context<Message>,
) -> Result<(), StoreError> {
    match *message {
        Message::RequestVote { term, last, last_term } => {
            node.request_vote(from, (term, last, last_term), cx)
        }
        Message::Vote { term, granted } => node.vote(from, term, granted, cx),
        Message::Append { term, prev, prev_term, ref entries, commit } => {
            node.append(from, (term, prev, prev_term, commit), entries, cx)
        }
        Message::Appended { term, matched } => node.appended(from, term, matched, cx),
        Message::Rejected { term, hint } => node.rejected(from, term, hint, cx),
        Message::Install { term, ref machine } => node.take_install(from, term, machine, cx),
        Message::Forward { call, op } => node.request(call, op, true, cx),
    }
}

impl Replicated for Kv {
    fn replica(&self, view: &View) -> Replica {
        let length = view.log.last();
        let base = view.log.base().index;
        let synced = if self.writes_are_durable { view.promise } else { view.synced };
        let durable = if self.writes_are_durable { length } else { view.durable };
        Replica {
            role: view.role as u8,
            leads: view.role == Role::Leader,
            term: view.promise.term.into(),
            vote: view.promise.vote,
            log_term: view.log.last_term().into(),
            length,
            commit: view.commit,
            electable: true,
            halted: view.role == Role::Stopped,
            // What a snapshot holds is committed.
            durable: Durable { term: synced.term.into(), vote: synced.vote, length: durable, commit: base },
            ..Replica::default()
        }
    }

    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        Some(Entry { term: view.log.term(index)?.into(), hash: view.log.digest(index)? })
    }

    fn applied_state(&self, view: &View) -> Option<Applied> {
        view.hashed
    }

    fn stored_snapshot(&self, view: &View) -> Option<Applied> {
        view.stored
    }

    fn has_applied(&self, view: &View, call: Call, operation: u8) -> Option<bool> {
        let is_write = matches!(self.vocabulary.operations[usize::from(operation)].name, "put" | "cas");
        is_write.then(|| view.machine.answered(call).is_some())
    }

    fn facts(&self, message: &Message) -> Facts {
        let (term, index, promise) = match *message {
            Message::RequestVote { term, last, .. } => (term, Some(last), Promise::Term),
            Message::Vote { term, granted: true } => (term, None, Promise::Vote),
            Message::Vote { term, granted: false } => (term, None, Promise::Nothing),
            Message::Append { term, prev, ref entries, .. } => {
                (term, Some(prev + entries.entries().len() as u64), Promise::Nothing)
            }
            Message::Appended { term, matched } => (term, Some(matched), Promise::Stored(matched)),
            Message::Rejected { term, hint } => (term, Some(hint), Promise::Nothing),
            Message::Install { term, ref machine } => (term, Some(machine.at.index), Promise::Nothing),
            Message::Forward { .. } => return Facts::default(),
        };
        let heartbeat = message.kind() == Message::HEARTBEAT;
        Facts { term: Some(term.into()), index, heartbeat, promise }
    }
}
