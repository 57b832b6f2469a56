//! openraft as a system of the world.

use crate::bugs::Bug;
use crate::image::{Image, SharedImage, lock};
use crate::machine::Machine;
use crate::message::{Body, KINDS, Wire};
use crate::network::Network;
use crate::node::{HEARTBEAT_MS, Node, Outcomes};
use crate::rpc::SharedEndpoint;
use crate::store::Store;
use crate::types::number;
use crate::view::View;
use crate::workload::{PICK, SEED, vocabulary, workload};
use misrule_executor::{Executor, spawn_named};
use misrule_models::NodeId;
use misrule_world::{BootError, Context, Input, Setup, SetupError, System, Vocabulary};
use openraft::{Config, Raft, SnapshotPolicy};
use std::sync::{Arc, Mutex};

/// Bounds of election timeouts in milliseconds. The upper one is a leader's lease too: after two ticks
/// without a leader a node votes for another one.
const ELECTION_MS: (u64, u64) = (60, 90);

/// The size of a snapshot chunk in bytes. Each snapshot takes at least two chunks.
const SNAPSHOT_CHUNK: u64 = 31;

/// The tick of openraft's own clock.
pub(crate) const TICK: u8 = 0;
/// The timer for request timeouts and retry delays.
pub(crate) const TIMEOUT: u8 = 1;
/// An election that the operator asks for.
const ELECT: u8 = 2;

/// The sync of the disk.
const FLUSH: u8 = 0;
/// With `tasks=step`, the local step that polls one task.
const RUN: u8 = 1;

/// In which order tasks of a node run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tasks {
    /// In the order in which they are woken, until all are idle.
    Fifo,
    /// In a drawn order, until all are idle.
    Any,
    /// One poll in each local step.
    Step,
}

/// A cluster of openraft nodes.
#[allow(clippy::struct_excessive_bools, reason = "independent settings")]
pub(crate) struct Openraft {
    pub(crate) vocabulary: Vocabulary,
    /// How many nodes start as voters.
    voters: NodeId,
    tasks: Tasks,
    flushes_late: bool,
    /// Whether a leader that has started again answers reads as soon as the library lets it.
    reads_at_once: bool,
    drops_stale: bool,
    purges_at_once: bool,
    bug: Bug,
    config: Arc<Config>,
}

impl Openraft {
    /// The cluster that the settings describe.
    pub(crate) fn new(setup: &Setup) -> Result<Self, SetupError> {
        let settings = &setup.settings;
        let config = Config {
            cluster_name: "misrule".to_owned(),
            heartbeat_interval: HEARTBEAT_MS,
            election_timeout_min: ELECTION_MS.0,
            election_timeout_max: ELECTION_MS.1,
            enable_elect: settings.word("elections") == "ticks",
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: 0,
            snapshot_max_chunk_size: SNAPSHOT_CHUNK,
            max_payload_entries: 2,
            ..Config::default()
        };
        let config = config.validate().map_err(|error| SetupError(error.to_string()))?;
        Ok(Self {
            vocabulary: Vocabulary {
                kinds: KINDS.to_vec(),
                timers: vec!["tick", "timeout", "elect"],
                locals: vec!["flush", "run"],
                ..vocabulary(settings, workload(settings))
            },
            voters: settings.integer("nodes") as NodeId,
            tasks: match settings.word("tasks") {
                "fifo" => Tasks::Fifo,
                "step" => Tasks::Step,
                _ => Tasks::Any,
            },
            flushes_late: settings.word("flush") == "late",
            reads_at_once: settings.word("reads") == "at-once",
            drops_stale: settings.word("stale-appends") == "dropped",
            purges_at_once: settings.word("purges") == "at-once",
            bug: Bug::named(settings.word("bug")),
            config: Arc::new(config),
        })
    }

    /// Starts a node from its disk; the library's random numbers begin with the seed.
    pub(crate) fn start(&self, cx: &mut Context<Wire>, seed: u64) -> Result<Node, BootError> {
        let voters = Some(self.voters).filter(|voters| cx.me() < *voters);
        let image = Image::open(cx.disk(), voters).map_err(BootError)?;
        let image: SharedImage = Arc::new(Mutex::new(image));
        let store = Store {
            image,
            flushes_late: self.flushes_late,
            purges_at_once: self.purges_at_once,
            bug: self.bug,
        };
        let machine = Machine::open(store.clone()).map_err(BootError)?;
        let rpc = SharedEndpoint::new(store.image.clone());
        let mut executor = Executor::new(seed);
        let id = number(cx.me());
        let config = self.config.clone();
        let network = Network { rpc: rpc.clone(), image: store.image.clone(), drops_stale: self.drops_stale };
        let log = store.clone();
        let starting = executor.enter(|| spawn_named("start", Raft::new(id, config, network, log, machine)));
        executor.settle(|_| 0).map_err(|endless| BootError(endless.to_string()))?;
        let raft = match starting.take() {
            Some(Ok(raft)) => raft,
            Some(Err(fatal)) => return Err(BootError(fatal.to_string())),
            None => {
                let tasks: Vec<String> = executor.tasks().map(|task| task.to_string()).collect();
                return Err(BootError(format!("the start waits: {}", tasks.join("; "))));
            }
        };
        let outcomes = Outcomes::new(&lock(&store.image), number(cx.me()), self.reads_at_once);
        let mut node = Node { executor, raft, store, rpc, outcomes, was_awaited: false, vote: None };
        self.expect_leader(cx);
        self.settle(&mut node, cx);
        Ok(node)
    }

    /// Runs tasks, sends their messages, and enables the timers and local steps.
    fn settle(&self, node: &mut Node, cx: &mut Context<Wire>) {
        let settled = match self.tasks {
            Tasks::Fifo => node.executor.settle(|_| 0),
            Tasks::Any => node.executor.settle(|ready| cx.draw(PICK) as usize % ready),
            Tasks::Step => Ok(0),
        };
        if let Err(endless) = settled {
            lock(&node.store.image).note_violation(endless.to_string());
        }
        node.rpc.send_all(|to, wire| cx.send(to, wire));
        node.answer(cx);
        // A node that votes for another one gives it time.
        let vote = lock(&node.store.image).vote;
        if vote != node.vote && vote.is_some_and(|vote| vote.leader_id.node_id != number(cx.me())) {
            self.expect_leader(cx);
        }
        node.vote = vote;
        self.offer(node, cx);
    }

    fn offer(&self, node: &Node, cx: &mut Context<Wire>) {
        if lock(&node.store.image).waiters.is_empty() {
            cx.disable_local(FLUSH);
        } else {
            cx.enable_local(FLUSH);
        }
        if self.tasks == Tasks::Step && !node.executor.is_idle() {
            cx.enable_local(RUN);
        }
        for (timer, is_tick) in [(TICK, true), (TIMEOUT, false)] {
            if node.find_timer(is_tick).is_some() {
                cx.set_timer(timer);
            } else {
                cx.cancel_timer(timer);
            }
        }
    }

    /// Restarts the operator's election timeout, as each message from a leader does.
    fn expect_leader(&self, cx: &mut Context<Wire>) {
        if !self.config.enable_elect {
            cx.set_timer(ELECT);
        }
    }

    fn timer(&self, node: &mut Node, timer: u8, cx: &mut Context<Wire>) {
        match timer {
            TICK => {
                if let Some(tick) = node.find_timer(true) {
                    node.executor.fire(tick);
                }
                if node.is_leader() {
                    self.expect_leader(cx);
                }
            }
            TIMEOUT => node.fire_timeout(cx),
            _ => {
                self.expect_leader(cx);
                node.request("elect", 0, None);
            }
        }
    }

    fn local(&self, node: &mut Node, step: u8, cx: &mut Context<Wire>) {
        if step == FLUSH {
            let store = node.store.clone();
            // The waiters get the result.
            drop(node.executor.enter(|| store.flush()));
        } else if self.tasks == Tasks::Step {
            let ready = node.executor.ready();
            let position = if ready < 2 { 0 } else { cx.draw(PICK) as usize % ready };
            node.executor.poll(position);
        }
    }
}

impl System for Openraft {
    type Node = Node;
    type Message = Wire;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Wire>) -> Result<Node, BootError> {
        let seed = u64::from(cx.draw(SEED));
        self.start(cx, seed)
    }

    fn handle(&self, node: &mut Node, input: Input<Wire>, cx: &mut Context<Wire>) {
        lock(&node.store.image).begin();
        match input {
            Input::Message { from, message } => {
                if matches!(message.body, Body::Append(_) | Body::Install(_)) {
                    self.expect_leader(cx);
                }
                node.receive(from, message);
            }
            Input::Timer(timer) => self.timer(node, timer, cx),
            Input::Local(step) => self.local(node, step, cx),
            Input::Request { operation, argument, call, .. } => {
                if let Some(asked) = self.vocabulary.operations.get(usize::from(operation)) {
                    node.request(asked.name, argument, call);
                }
            }
        }
        self.settle(node, cx);
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.show(node);
        out.was_awaited = node.was_awaited;
        out.deadlock = node.deadlock();
    }

    fn kind(&self, message: &Wire) -> u8 {
        message.body.kind()
    }
}
