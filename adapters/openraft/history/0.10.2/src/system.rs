//! openraft as a system of the world.

use crate::bugs::Bug;
use crate::image::{Image, lock};
use crate::machine::Machine;
use crate::message::{KINDS, Wire};
use crate::network::Client;
use crate::node::{Node, Outcomes, Raft, TICK};
use crate::rpc::SharedEndpoint;
use crate::runtime::READINGS;
use crate::storage::{Paced, StorageOptions};
use crate::store::Store;
use crate::types::number;
use crate::view::View;
use crate::workload::{PICK, SEED, vocabulary, workload};
use misrule_executor::{EventId, EventKind, Executor, sleep, spawn_named};
use misrule_models::NodeId;
use misrule_world::{
    Argument, BootError, Context, Input, Operation, Settings, Setup, SetupError, System, Vocabulary,
};
use openraft::{Config, SnapshotPolicy};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Bounds of election timeouts in milliseconds. The upper one is a leader's lease too.
const ELECTION_MS: (u64, u64) = (110, 140);

/// The library yields by sleeping for a nanosecond. Such timers need no tick.
const YIELD: Duration = Duration::from_micros(10);

/// The local steps.
const FLUSH: u8 = 0;
const WORK: u8 = 1;

/// A cluster of openraft nodes.
pub(crate) struct Openraft {
    pub(crate) vocabulary: Vocabulary,
    /// How many nodes start as voters.
    voters: NodeId,
    draws_tasks: bool,
    flushes_late: bool,
    pipelines: bool,
    storage: StorageOptions,
    bug: Bug,
    config: Arc<Config>,
}

fn config(settings: &Settings) -> Config {
    let on = |name| Some(settings.is_on(name));
    let small = settings.is_on("small-channels").then_some(1);
    Config {
        heartbeat_interval: TICK.as_millis() as u64,
        election_timeout_min: ELECTION_MS.0,
        election_timeout_max: ELECTION_MS.1,
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: 0,
        max_payload_entries: 2,
        enable_pre_vote: on("pre-vote"),
        enable_relaxed_read: on("relaxed-reads"),
        enable_leader_restore: on("leader-restore"),
        broadcast_submitted_on_append: on("early-broadcast"),
        quorum_loss_probe_interval: settings.is_on("quorum-probe").then_some(2 * ELECTION_MS.1),
        api_channel_size: small,
        notification_channel_size: small,
        state_machine_channel_size: small,
        ..Config::default()
    }
}

/// The slow reads and calls that have not ended.
fn work(executor: &Executor) -> Vec<EventId> {
    let events = executor.events().into_iter();
    events.filter(|event| matches!(event.kind, EventKind::Completion(_))).map(|event| event.id).collect()
}

impl Openraft {
    pub(crate) fn new(setup: &Setup) -> Result<Self, SetupError> {
        let settings = &setup.settings;
        let mut operations = workload(settings);
        if settings.is_on("transfer") {
            let nodes = settings.integer("nodes") + settings.integer("learners");
            operations.push(Operation {
                name: "transfer",
                argument: Argument::Below(nodes as u32),
                weight: 1,
            });
        }
        Ok(Self {
            vocabulary: Vocabulary {
                kinds: KINDS.to_vec(),
                timers: vec!["tick"],
                locals: vec!["flush", "work"],
                ..vocabulary(settings, operations)
            },
            voters: settings.integer("nodes") as NodeId,
            draws_tasks: settings.word("tasks") == "any",
            flushes_late: settings.word("flush") == "late",
            pipelines: settings.is_on("pipeline"),
            storage: StorageOptions {
                is_slow: settings.word("work") == "slow",
                saves_committed: settings.is_on("save-committed"),
            },
            bug: Bug::named(settings.word("bug")),
            config: Arc::new(config(settings).validate().map_err(|error| SetupError(error.to_string()))?),
        })
    }

    /// Lets tasks run, and fires the timers that are due within `time`, in their order.
    fn run(&self, node: &mut Node, time: Duration, cx: &mut Context<Wire>) {
        let end = node.executor.now() + time;
        loop {
            let pick = |ready| if self.draws_tasks { cx.draw(PICK) as usize % ready } else { 0 };
            if let Err(endless) = node.executor.settle(pick) {
                return lock(&node.store.image).note_violation(endless.to_string());
            }
            let is_due = |kind, _: &str| matches!(kind, EventKind::Timer(deadline) if deadline <= end);
            let Some(first) = node.executor.find_event(is_due) else { return };
            node.executor.fire(first);
        }
    }

    /// Runs tasks, sends their messages, and enables the timer and the local steps.
    fn settle(&self, node: &mut Node, cx: &mut Context<Wire>) {
        self.run(node, YIELD, cx);
        node.readings = READINGS.get();
        node.rpc.send_all(|to, wire| cx.send(to, wire));
        node.answer(cx);
        cx.set_timer(0);
        let has_work = self.storage.is_slow && !work(&node.executor).is_empty();
        for (local, is_due) in [(FLUSH, !lock(&node.store.image).waiters.is_empty()), (WORK, has_work)] {
            if is_due {
                cx.enable_local(local);
            } else {
                cx.disable_local(local);
            }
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
        READINGS.set(0);
        let mut executor = Executor::new(cx.draw(SEED).into());
        let image =
            Image::open(cx.disk(), (cx.me() < self.voters).then_some(self.voters)).map_err(BootError)?;
        let outcomes = Outcomes::new(&image, number(cx.me()), true);
        let image = Arc::new(Mutex::new(image));
        let rpc = SharedEndpoint::new(image.clone());
        let store = Store { image, flushes_late: self.flushes_late, purges_at_once: true, bug: self.bug };
        let log = Paced(store.clone(), self.storage);
        let machine = Paced(Machine::open(store.clone()).map_err(BootError)?, self.storage);
        let network = Client { rpc: rpc.clone(), pipelines: self.pipelines, to: 0 };
        let start = Raft::new(number(cx.me()), self.config.clone(), network, log, machine);
        let starting = executor.enter(|| spawn_named("start", start));
        // A start is one step, however slow the node is.
        let raft = loop {
            executor.settle(|_| 0).map_err(|endless| BootError(endless.to_string()))?;
            if let Some(started) = starting.take() {
                break started.map_err(|fatal| BootError(fatal.to_string()))?;
            }
            let next = work(&executor).first().copied();
            executor.fire(next.ok_or_else(|| BootError("the start does not end".to_owned()))?);
        };
        let mut node = Node { executor, raft, store, rpc, outcomes, readings: 0 };
        self.settle(&mut node, cx);
        Ok(node)
    }

    fn handle(&self, node: &mut Node, input: Input<Wire>, cx: &mut Context<Wire>) {
        READINGS.set(node.readings);
        lock(&node.store.image).begin();
        match input {
            Input::Message { from, message } => node.receive(from, message),
            Input::Timer(_) => {
                node.call("clock", async { sleep(TICK).await });
                self.run(node, TICK, cx);
            }
            Input::Local(FLUSH) => {
                let store = node.store.clone();
                // The waiters get the result.
                drop(node.executor.enter(|| store.flush()));
            }
            Input::Local(_) => {
                let work = work(&node.executor);
                let at = if work.len() > 1 { cx.draw(PICK) as usize % work.len() } else { 0 };
                node.executor.fire(work[at]);
            }
            Input::Request { operation, argument, call, .. } => {
                match self.vocabulary.operations[usize::from(operation)].name {
                    "transfer" => node.transfer(u64::from(argument) + 1),
                    name => node.request(name, argument, call),
                }
            }
        }
        self.settle(node, cx);
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.show(node);
    }

    fn kind(&self, message: &Wire) -> u8 {
        message.body.kind()
    }
}
