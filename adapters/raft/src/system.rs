//! The crate as a system of the world: the public interface, driven as a user would.

use crate::bugs::Bug;
use crate::image::Image;
use crate::machine::Machine;
use crate::message::{KINDS, Wire};
use crate::node::{APPLY, Flush, Node, Options, REPORT};
use crate::store::Store;
use crate::view::View;
use crate::workload::{OPERATIONS, workload};
use crate::{compat, datum, extras};
use misrule_models::NodeId;
use misrule_models::raft::Configuration;
use misrule_world::observe::Datum;
use misrule_world::{
    Batches, BootError, Context, DrawName, Input, Settings, Setup, SetupError, System, Vocabulary,
    with_any_entropy,
};
use raft::{Config, ReadOnlyOption};
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// The timer that drives elections and heartbeats.
const TICK: u8 = 0;
/// Ticks of simulated time in one tick of the crate. A heartbeat's round trip fits if a message takes up to
/// 4.
const TICK_TICKS: u32 = 10;
/// The bound of the crate's own election timeouts. It is huge, so that `Node::draw_timeout` recognizes them.
const LONGEST_TIMEOUT: usize = 1 << 40;

/// A cluster of nodes of the crate.
pub(crate) struct Raft {
    vocabulary: Vocabulary,
    options: Options,
    batches: Batches,
    pub(crate) settings: Settings,
    /// Makes the configuration of a node; in old releases it cannot be copied.
    config: Box<dyn Fn() -> Config>,
    /// How often each node has restarted. A real node would draw an id when it starts.
    restarts: Vec<Cell<u32>>,
}

impl Raft {
    /// The cluster that the settings describe.
    ///
    /// # Errors
    /// A node set or a configuration that is refused.
    pub(crate) fn new(setup: &Setup) -> Result<Self, SetupError> {
        let settings = &setup.settings;
        let nodes = settings.integer("nodes") as NodeId;
        let election_ticks = settings.integer("election-ticks") as usize;
        if nodes.is_multiple_of(2) {
            return Err(SetupError::of_setting("nodes", "raft runs with 3, 5 or 7"));
        }
        if extras::is_on(settings, "ask-snapshots") && !extras::is_on(settings, "fresh-snapshots") {
            return Err(SetupError::of_setting("ask-snapshots", "it needs fresh-snapshots=on"));
        }
        let is_lease = settings.word("reads") == "lease";
        let in_flight = settings.integer("in-flight") as usize;
        let check_quorum = settings.is_on("check-quorum");
        if is_lease && !check_quorum {
            return Err(SetupError::of_setting("reads", "raft refuses `lease` without check-quorum=on"));
        }
        let pre_vote = settings.is_on("pre-vote");
        let config = move || Config {
            id: 1,
            election_tick: election_ticks,
            heartbeat_tick: 1,
            max_size_per_msg: u64::MAX,
            max_inflight_msgs: in_flight,
            check_quorum,
            pre_vote,
            min_election_tick: election_ticks,
            max_election_tick: LONGEST_TIMEOUT,
            read_only_option: if is_lease { ReadOnlyOption::LeaseBased } else { ReadOnlyOption::Safe },
            ..Config::default()
        };
        config().validate().map_err(|error| SetupError(format!("raft refuses this: {error}")))?;
        let operations = workload(settings);
        let mut vocabulary = Vocabulary {
            nodes,
            kinds: KINDS.split(' ').collect(),
            timers: vec!["tick"],
            timer_ticks: vec![TICK_TICKS],
            locals: vec!["report-snapshot", "apply", "flush"],
            operators: (1 << operations.len()) - (1 << OPERATIONS),
            operations,
            draws: vec![DrawName { name: "timeout", below: election_ticks as u32 }],
            clients: settings.integer("clients") as u8,
            ..Vocabulary::default()
        };
        let options = Options {
            election_ticks,
            applies_later: settings.word("apply") == "later",
            flush: match settings.word("flush") {
                "later" => Flush::Later,
                "always-later" => Flush::AlwaysLater,
                _ => Flush::AtOnce,
            },
            syncs_all: settings.word("sync") == "always",
            leaver_steps_down: settings.is_on("leaver-steps-down"),
            bug: Bug::named(settings.word("bug")),
        };
        let batches = Batches::new(setup, &mut vocabulary);
        let restarts = vec![Cell::new(0); usize::from(nodes)];
        Ok(Self {
            vocabulary,
            batches,
            settings: settings.clone(),
            options,
            config: Box::new(config),
            restarts,
        })
    }
}

impl System for Raft {
    type Node = Node;
    type Message = Wire;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Wire>) -> Result<Node, BootError> {
        let restarts = &self.restarts[usize::from(cx.me())];
        restarts.set(if cx.restarts() { restarts.get() + 1 } else { 0 });
        let mut image = Image::new(Configuration::of_voters(cx.nodes()), self.options.bug);
        let mut readable = Some(());
        cx.disk().read(|record| readable = readable.and_then(|()| image.replay(record)))?;
        readable.ok_or_else(|| BootError("a disk record cannot be read".to_owned()))?;
        self.options.bug.after_replay(image.last(), &mut image.hard);
        image.synced();
        let mut machine = Machine::read(&image.base.data).unwrap_or_default();
        let mut applied = image.base();
        if extras::is_on(&self.settings, "keeps-applied") {
            for entry in image.applicable() {
                machine.apply(entry);
                applied = entry.index;
            }
        }
        let config = Config { id: u64::from(cx.me()) + 1, applied, ..(self.config)() };
        #[cfg(feature = "since-0-6")]
        let config = extras::configure(config, &self.settings);
        let lacks_snapshot = extras::is_on(&self.settings, "fresh-snapshots").then(Cell::default);
        let fetches = extras::is_on(&self.settings, "fetch-later").then(RefCell::default);
        let shown = self.batches.is_on().then(|| Rc::new(RefCell::new(image.clone())));
        let store =
            Store { image: Rc::new(RefCell::new(image)), shown, disk: cx.disk(), lacks_snapshot, fetches };
        let image = Rc::clone(store.shown.as_ref().unwrap_or(&store.image));
        // The crate draws timeouts here and in `handle`; `Node::draw_timeout` puts others in their place.
        let raft = with_any_entropy(|| compat::open(&config, store, u64::from(cx.nodes())));
        let raft = raft.map_err(BootError)?;
        let mut node = Node::new(raft, image, machine, self.options);
        node.incarnation = if self.settings.is_on("unique-reads") { restarts.get() } else { 0 };
        #[cfg(feature = "since-0-6")]
        node.raft.raft.enable_group_commit(extras::is_on(&self.settings, "group-commit"));
        node.audit_start(applied);
        with_any_entropy(|| node.settle(cx));
        cx.set_timer(TICK);
        Ok(node)
    }

    fn handle(&self, node: &mut Node, input: Input<Wire>, cx: &mut Context<Wire>) {
        node.image.borrow_mut().step.begin();
        if node.halted {
            return;
        }
        if self.batches.ends(&input) {
            return with_any_entropy(|| node.settle(cx));
        }
        with_any_entropy(|| match input {
            Input::Message { message, .. } => node.step(Rc::unwrap_or_clone(message.0)),
            Input::Timer(_) => {
                node.tick();
                cx.set_timer(TICK);
            }
            Input::Request { operation, argument, call, .. } => {
                node.request(self.vocabulary.operations[usize::from(operation)].name, argument, call, cx);
            }
            Input::Local(REPORT) => node.report_snapshots(),
            Input::Local(APPLY) => node.apply_later(cx),
            Input::Local(_) => node.flush(cx),
        });
        if !node.defers(self.batches, cx) {
            with_any_entropy(|| node.settle(cx));
        }
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.image.clone_from(&node.image);
        out.state = node.state();
        let machine = node.served();
        if out.hashed.is_none() || out.machine != machine {
            out.machine = machine;
            out.hashed = Some(machine.applied());
        }
    }

    fn message_datum(&self, message: &Wire) -> Datum {
        datum::message(message)
    }

    fn view_datum(&self, view: &View) -> Datum {
        datum::view(view)
    }

    fn kind(&self, message: &Wire) -> u8 {
        message.msg_type as u8
    }
}
