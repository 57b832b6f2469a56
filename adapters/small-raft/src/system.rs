//! The servers as a system of the world, and as a replicated log.

use crate::bugs::Bug;
use crate::message::Message;
use crate::server::{NODES_MAX, Role, Server};
use crate::view::View;
use crate::{client, datum};
use misrule_checks::{Durable, Entry, Facts, Members, Promise, Replica, Replicated};
use misrule_models::KeyWriter;
use misrule_world::observe::Datum;
use misrule_world::{Argument, BootError, Context, Input, NodeId, Operation, Setup, System, Vocabulary};
use std::cell::RefCell;
use std::rc::Rc;

misrule_goals::goals_for!("small-raft", env!("CARGO_CRATE_NAME"));

/// Ticks of an election timeout and of a heartbeat, where the contract has a clock.
const TICKS: [u32; 2] = [20, 10];

/// Servers that stopped, by node: their memory is used again.
type Stopped = Rc<RefCell<[Vec<Server>; NODES_MAX]>>;

/// A running server. When it stops, its buffers go back to the system for reuse.
#[derive(Debug)]
pub struct Node {
    server: Server,
    stopped: Stopped,
}

impl Node {
    /// The server.
    pub fn server(&self) -> &Server {
        &self.server
    }
}

impl Node {
    /// A node in the memory of one that stopped, if there is one.
    fn recycled(me: NodeId, stopped: &Stopped) -> Self {
        let server = stopped.borrow_mut()[usize::from(me)].pop().unwrap_or_default();
        Self { server, stopped: Rc::clone(stopped) }
    }
}

impl Clone for Node {
    fn clone(&self) -> Self {
        let mut node = Self::recycled(self.server.me, &self.stopped);
        node.server.copy(&self.server);
        node
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let server = std::mem::take(&mut self.server);
        self.stopped.borrow_mut()[usize::from(server.me)].push(server);
    }
}

/// A cluster.
#[derive(Debug)]
pub struct SmallRaft {
    vocabulary: Vocabulary,
    bug: Bug,
    stopped: Stopped,
}

impl SmallRaft {
    /// The cluster that the settings describe.
    pub(crate) fn new(setup: &Setup) -> Self {
        let settings = &setup.settings;
        let nodes = settings.integer("nodes") as NodeId;
        let operation = |name, argument, weight| Operation { name, argument, weight };
        let mut operations = vec![operation("append", Argument::None, 6)];
        operations.push(operation("read", Argument::None, if settings.is_on("reads") { 2 } else { 0 }));
        if settings.is_on("membership") {
            operations.push(operation("add-server", Argument::Below(u32::from(nodes)), 2));
            operations.push(operation("remove-server", Argument::Below(u32::from(nodes)), 2));
        }
        Self {
            vocabulary: Vocabulary {
                nodes,
                kinds: Message::KINDS.to_vec(),
                timers: vec!["election", "heartbeat"],
                timer_ticks: TICKS.to_vec(),
                locals: vec!["sync"],
                operations,
                operators: 1 << client::ADD | 1 << client::REMOVE,
                clients: settings.integer("clients") as u8,
                ..Vocabulary::default()
            },
            bug: Bug::named(settings.word("bug")),
            stopped: Stopped::default(),
        }
    }
}

impl SmallRaft {
    pub(crate) fn clients(&self) -> usize {
        self.vocabulary.clients.into()
    }
}

impl System for SmallRaft {
    type Node = Node;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        let mut node = Node::recycled(cx.me(), &self.stopped);
        if !node.server.start(self.vocabulary.nodes, self.bug, cx)? {
            return Err(BootError("a disk record cannot be read".to_owned()));
        }
        Ok(node)
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        let server = &mut node.server;
        if !server.halted {
            server.halted = server.handle(&input, cx).is_err();
        }
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.refresh(&node.server);
    }

    fn fork(&self, node: &Node) -> Option<Node> {
        Some(node.clone())
    }

    fn message_datum(&self, message: &Message) -> Datum {
        datum::message(message)
    }

    fn view_datum(&self, view: &View) -> Datum {
        datum::view(view)
    }

    fn kind(&self, message: &Message) -> u8 {
        message.kind()
    }
}

impl Replicated for SmallRaft {
    fn replica(&self, view: &View) -> Replica {
        let seen = view.state();
        let (term, vote) = seen.synced;
        Replica {
            role: match seen.role {
                Role::Follower => u8::from(seen.vote.is_some()),
                Role::Candidate => 2,
                Role::Leader => 3,
            },
            leads: seen.role == Role::Leader,
            term: seen.term.into(),
            vote: seen.vote,
            log_term: seen.last_term.into(),
            length: seen.len.into(),
            commit: seen.commit.into(),
            members: Members { voters: seen.members.into(), ..Members::default() },
            electable: seen.may_campaign,
            halted: seen.halted,
            durable: Durable { term: term.into(), vote, length: seen.durable.into(), commit: 0 },
            ..Replica::default()
        }
    }

    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        let slot = view.log().get(index as usize - 1)?;
        Some(Entry { term: slot.entry.term.into(), hash: slot.hash })
    }

    fn timers_and_buffers(&self, view: &View) -> u64 {
        let seen = view.state();
        let votes = if seen.role == Role::Candidate { seen.votes } else { 0 };
        let mut key = KeyWriter::default();
        key.put(seen.quiet.into(), 2).put(seen.held.into(), 2).put(seen.reads.into(), 2);
        key.put(votes.into(), 8).code()
    }

    fn facts(&self, message: &Message) -> Facts {
        Facts {
            term: Some(message.term().into()),
            index: message.index().map(u64::from),
            heartbeat: message.kind() == Message::HEARTBEAT,
            promise: match *message {
                Message::RequestVote { .. } => Promise::Term,
                Message::Vote { granted: true, .. } => Promise::Vote,
                Message::Appended { index, .. } => Promise::Stored(index.into()),
                _ => Promise::Nothing,
            },
        }
    }
}
