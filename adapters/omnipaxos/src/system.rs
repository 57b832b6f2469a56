//! omnipaxos as a system of the world: the public interface, driven as a user would.

use crate::bugs::Bug;
use crate::election::Election;
use crate::image::{BallotWrite, Image, SharedImage};
use crate::message::{KINDS, Kind, Wire};
use crate::store::{Store, successor};
use crate::value::{SNAPSHOTS, Value};
use misrule_goals::always;
use misrule_models::{Fields, NodeId};
use misrule_world::{Argument, Batches, BootError, Context, Input, Operation, Setup, System, Vocabulary};
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::util::FlexibleQuorum;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use std::fmt::{self, Display};
use std::rc::Rc;

/// Ticks after which an incomplete batch is flushed. The crate's default is 200. A small number lets short
/// schedules reach a flush.
pub(crate) const FLUSH_TICKS: u64 = 3;
/// First size of the buffers of outgoing messages; the crate's default of 100,000 makes a start slow.
const BUFFER_SIZE: usize = 64;

/// The timer that drives elections, resending and flushing.
const TICK: u8 = 0;
/// Ticks of simulated time in one tick of the crate. A heartbeat's round trip fits if a message takes up to
/// 4.
const TICK_TICKS: u32 = 10;

/// The servers that decide an entry, with flexible quorums.
pub(crate) const WRITE_QUORUM: u32 = 2;

pub(crate) const APPEND: u8 = 0;
pub(crate) const RECONNECTED: u8 = 1;

/// A cluster of omnipaxos servers.
#[derive(Debug)]
pub struct Omnipaxos {
    vocabulary: Vocabulary,
    batches: Batches,
    bug: Bug,
    checks_reads: bool,
    snapshots: bool,
    flexible: Option<FlexibleQuorum>,
    batch: usize,
    /// Ticks after which unanswered messages are sent again.
    resend: u16,
    /// Each node's image. All executions reuse its memory, and each start empties it.
    images: Vec<SharedImage>,
}

impl Omnipaxos {
    /// The cluster that the settings describe.
    pub(crate) fn new(setup: &Setup) -> Self {
        let nodes = setup.settings.integer("nodes") as NodeId;
        let mut operations = vec![
            Operation { name: "append", argument: Argument::Fresh, weight: 8 },
            Operation { name: "reconnected", argument: Argument::Peer, weight: 2 },
        ];
        let snapshots = setup.settings.is_on("snapshots");
        let optional = [
            // A snapshot would lack the trimmed entries.
            (setup.settings.is_on("trim") && !snapshots, "trim", Argument::None),
            (snapshots, "snapshot", Argument::Below(2)),
            (setup.settings.is_on("reconfigure"), "reconfigure", Argument::Fresh),
            (setup.settings.is_on("takeovers"), "take-over", Argument::None),
        ];
        for (is_on, name, argument) in optional {
            operations.extend(is_on.then_some(Operation { name, argument, weight: 1 }));
        }
        let flexible = FlexibleQuorum {
            read_quorum_size: usize::from(nodes) - 1,
            write_quorum_size: WRITE_QUORUM as usize,
        };
        let mut vocabulary = Vocabulary {
            nodes,
            kinds: KINDS.to_vec(),
            timers: vec!["tick"],
            timer_ticks: vec![TICK_TICKS],
            operations,
            ..Vocabulary::default()
        };
        Self {
            batches: Batches::new(setup, &mut vocabulary),
            vocabulary,
            bug: Bug::named(setup.settings.word("bug")),
            checks_reads: setup.settings.is_on("reads"),
            snapshots,
            flexible: setup.settings.is_on("flexible-quorums").then_some(flexible),
            batch: setup.settings.integer("batch") as usize,
            resend: setup.settings.integer("resend") as u16,
            images: (0..nodes).map(|_| SharedImage::default()).collect(),
        }
    }

    fn config(&self, node: NodeId) -> OmniPaxosConfig {
        let server = ServerConfig {
            pid: pid(node),
            election_tick_timeout: 1,
            resend_message_tick_timeout: u64::from(self.resend),
            buffer_size: BUFFER_SIZE,
            batch_size: self.batch,
            flush_batch_tick_timeout: FLUSH_TICKS,
            custom_logger: Some(crate::logger::shared()),
            ..ServerConfig::default()
        };
        OmniPaxosConfig {
            cluster_config: ClusterConfig {
                configuration_id: 1,
                nodes: (1..=u64::from(self.vocabulary.nodes)).collect(),
                flexible_quorum: self.flexible,
            },
            server_config: server,
        }
    }
}

/// The crate's number of a node: they count from 1.
pub(crate) fn pid(node: NodeId) -> u64 {
    u64::from(node) + 1
}

/// A running server.
pub struct Node {
    paxos: OmniPaxos<Value, Store>,
    image: SharedImage,
    outgoing: Vec<Message<Value>>,
    /// None with batches, where a message may be of an earlier round.
    election: Option<Election>,
    pid: u64,
    role: Role,
    tick: u16,
}

/// Role and phase of a server, as far as they can be seen from outside: by the ballots it stores and the
/// messages it sends. A leader that steps down without a word still counts as one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Role {
    /// Has promised nothing.
    #[default]
    New,
    /// Asked to be prepared again, after a restart or a lost message.
    Recovering,
    /// Has promised a leader and waits for its log.
    Preparing,
    /// Has taken over the leader's log.
    Following,
    /// Leads and waits for promises.
    Electing,
    /// Leads and has a majority of promises.
    Leading,
}

impl Role {
    /// The role in one word.
    pub fn name(self) -> &'static str {
        match self {
            Self::New => "new",
            Self::Recovering => "recovering",
            Self::Preparing => "preparing",
            Self::Following => "following",
            Self::Electing => "electing",
            Self::Leading => "leading",
        }
    }
}

impl Node {
    /// Reads the server's role from the ballots that it has stored.
    fn update_role(&mut self) {
        let write = self.image.borrow_mut().take_ballot_write();
        if let Some(write) = write {
            self.role = match (write, self.leader() == self.pid) {
                (BallotWrite::Promise, true) => Role::Electing,
                (BallotWrite::Promise, false) => Role::Preparing,
                (BallotWrite::AcceptedRound, true) => Role::Leading,
                (BallotWrite::AcceptedRound, false) => Role::Following,
            };
        }
    }

    /// Sends the server's outgoing messages, and updates its role.
    fn settle(&mut self, cx: &mut Context<Wire>) {
        self.paxos.take_outgoing_messages(&mut self.outgoing);
        self.update_role();
        if self.outgoing.is_empty() {
            return;
        }
        let leader = self.leader();
        for message in self.outgoing.drain(..) {
            let (to, message) = Wire::pack(message);
            if let Some(election) = &mut self.election {
                election.sends(&message);
            }
            if message.kind() == Kind::PrepareReq && to.map(pid) == Some(leader) {
                self.role = Role::Recovering;
            }
            cx.send(to.unwrap_or(Context::<Wire>::NOBODY), message);
        }
    }

    /// The server whose ballot is promised; 0 for none.
    fn leader(&self) -> u64 {
        self.image.borrow().promise().map_or(0, |ballot| ballot.pid)
    }
}

impl System for Omnipaxos {
    type Node = Node;
    type Message = Wire;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Self::Message>) -> Result<Node, BootError> {
        SNAPSHOTS.set(self.snapshots);
        let shared = &self.images[usize::from(cx.me())];
        let mut image = shared.borrow_mut();
        image.clear();
        let mut readable = Some(());
        cx.disk().read(|record| readable = readable.and(image.replay(record)))?;
        readable.ok_or_else(|| BootError("a disk record cannot be read".to_owned()))?;
        let role = if image.promise().is_some() { Role::Recovering } else { Role::New };
        drop(image);
        let paxos = self
            .config(cx.me())
            .build(Store::new(Rc::clone(shared), cx.disk(), self.bug))
            .map_err(|error| BootError(format!("{error:?}")))?;
        shared.borrow_mut().take_ballot_write();
        let image = Rc::clone(shared);
        let quorum = self.flexible.map_or(usize::from(cx.nodes()) / 2 + 1, |sizes| sizes.read_quorum_size);
        let write_quorum = self.flexible.map_or(quorum, |sizes| sizes.write_quorum_size);
        let election = (!self.batches.is_on()).then(|| Election::new(quorum, write_quorum));
        let mut node =
            Node { paxos, image, election, outgoing: Vec::new(), pid: pid(cx.me()), role, tick: 0 };
        node.settle(cx);
        cx.set_timer(TICK);
        Ok(node)
    }

    fn handle(&self, node: &mut Node, input: Input<Self::Message>, cx: &mut Context<Self::Message>) {
        SNAPSHOTS.set(self.snapshots);
        match input {
            Input::Message { message, .. } => {
                if let Some(election) = &mut node.election {
                    election.receives(&message);
                }
                node.paxos.handle_incoming(message.unpack());
            }
            Input::Timer(_) => {
                let before = node.paxos.get_promise();
                node.paxos.tick();
                if let Some(election) = &mut node.election {
                    election.ticked(Some(node.paxos.get_promise()).filter(|now| *now != before));
                }
                node.tick = (node.tick + 1) % (self.resend * FLUSH_TICKS as u16);
                cx.set_timer(TICK);
            }
            // A refused entry changes nothing, and the client gets no answer.
            Input::Request { operation: APPEND, argument, .. } => drop(node.paxos.append(Value(argument))),
            Input::Request { operation: RECONNECTED, argument, .. } => {
                node.paxos.reconnected(u64::from(argument) + 1);
            }
            Input::Request { operation, argument, .. } => match self.vocabulary.operations
                [usize::from(operation)]
            .name
            {
                "snapshot" => drop(node.paxos.snapshot(None, argument == 0)),
                "reconfigure" => drop(node.paxos.reconfigure(successor(argument.saturating_add(2)), None)),
                "take-over" => {
                    node.paxos.try_become_leader();
                    always!("takeover-begins", node.paxos.get_promise().pid == node.pid);
                }
                _ => drop(node.paxos.trim(None)),
            },
            Input::Local(_) => return node.settle(cx),
        }
        if self.checks_reads {
            crate::reads::check(&node.paxos, &node.image.borrow());
        }
        // The crate writes within each call, so a batch holds back only its messages.
        if self.batches.defers(cx) { node.update_role() } else { node.settle(cx) }
    }

    fn view(&self, node: &Node, out: &mut View) {
        if !Rc::ptr_eq(&node.image, &out.image) {
            out.image = Rc::clone(&node.image);
        }
        out.role = node.role;
        out.tick = node.tick;
        out.accepting = node.paxos.get_current_leader().is_some_and(|(_, accepting)| accepting);
    }

    fn kind(&self, message: &Self::Message) -> u8 {
        message.kind() as u8
    }
}

/// A server's view. It shares the server's image, to avoid a copy.
#[derive(Clone, Debug, Default)]
pub struct View {
    image: SharedImage,
    role: Role,
    tick: u16,
    accepting: bool,
}

impl View {
    /// Role and phase.
    pub fn role(&self) -> Role {
        self.role
    }

    /// Ticks since the start, modulo a common period of the resend and flush clocks.
    pub fn tick(&self) -> u16 {
        self.tick
    }

    /// Whether the server reports that it is in the accept phase.
    pub fn is_accepting(&self) -> bool {
        self.accepting
    }

    /// What the server keeps on its disk.
    pub fn image(&self) -> std::cell::Ref<'_, Image> {
        self.image.borrow()
    }
}

/// How many of a log's last entries a report shows.
const SHOWN: usize = 12;

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        let image = self.image.borrow();
        visit("role", &self.role.name());
        visit("promise", &ShownBallot(image.promise()));
        visit("leader", &image.promise().map_or(0, |ballot| ballot.pid));
        visit("accepted_round", &ShownBallot(image.accepted_round()));
        visit("length", &image.length());
        visit("log", &ShownLog(image.values()));
        visit("log_hash", &format_args!("{:016x}", image.prefix_hash(image.length())));
        visit("decided", &image.decided());
        visit("trimmed", &image.trimmed());
        if let Some(stop) = image.stop() {
            visit("stop_sign", &stop);
        }
    }
}

/// A ballot as people write it: number and server.
struct ShownBallot(Option<Ballot>);

impl Display for ShownBallot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(ballot) if ballot.n > 0 => write!(f, "{}.{}", ballot.n, ballot.pid),
            _ => f.write_str("none"),
        }
    }
}

/// The last entries of a log.
struct ShownLog<'a>(&'a [u32]);

impl Display for ShownLog<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hidden = self.0.len().saturating_sub(SHOWN);
        f.write_str(if hidden > 0 { "... " } else { "" })?;
        for (at, value) in self.0[hidden..].iter().enumerate() {
            f.write_str(if at > 0 { " " } else { "" })?;
            value.fmt(f)?;
        }
        Ok(())
    }
}
