//! Everything around the nodes: links, disks, clocks and clients, and the rules that they follow.
//!
//! Nothing here knows the target's types, so it is compiled once. [`World`](crate::World) owns the nodes and
//! messages, and calls in here in this order for each step:
//!
//! 1. [`Environment::begin_choice`] checks the choice, executes what it can, and says what is [`Next`].
//! 2. If a node runs: `begin_handling` or `begin_start`, the node's code, `end_call`, and `send` for each
//!    message.
//! 3. [`Environment::end_choice`], then the checker, then [`Environment::review`].
//!
//! Rare cases reach the target's values through the traits below. A delivery, timer or local step calls none
//! of them, unless it is traced, an observer follows it, it loses a message or it passes a crash point.

mod actors;
mod calls;
mod check;
mod choices;
mod clients;
mod connections;
mod disks;
mod goals;
mod inner;
mod messages;
mod observing;
mod recover;
mod review;
mod scenario;
mod servers;
mod snapshot;
mod threads;
mod time;
mod timed_rounds;
mod violations;

use crate::adapter::context::CallState;
use crate::adapter::observe::Datum;
use crate::adapter::system::Input;
use crate::report::counts::Tally;
use crate::report::{Report, Watch, log, step_goals};
use crate::scenario::marks;
use crate::schedule::choice::ChoiceKind;
use crate::schedule::contract::Contract;
use crate::schedule::vocabulary::Vocabulary;
use crate::simulation::run::{About, FaultCount};
use crate::simulation::trace::Recorder;
use crate::state::clients::CLIENTS_MAX;
use crate::state::clock::Clock;
use crate::state::disk::Disk;
use crate::state::enabled::Enabled;
use crate::state::last_step::LastStep;
use crate::support::budget::Budget;
use crate::support::panics::{self, guard};
use crate::support::slab::Slab;
pub(crate) use actors::arm_next_timer;
pub(crate) use calls::guard_start;
pub(crate) use choices::Next;
use clients::Clients;
pub(crate) use messages::Outgoing;
use misrule_models::NodeId;
use misrule_models::predicates::Tracker;
pub(crate) use observing::Observing;
use recover::ActiveRecovery;
pub(crate) use recover::{Progress, duty, final_read, keeps_pace, owes, remaining};
pub(crate) use scenario::Watching;
pub(crate) use snapshot::SavedEnvironment;
use std::fmt::{Debug, Display};
pub(crate) use threads::Threads;
pub(crate) use timed_rounds::TimedRounds;
pub(crate) use violations::checker_failed;

/// The contents of the messages in flight, by number.
pub(crate) trait Contents {
    fn show(&self, number: u32) -> &dyn Debug;

    /// Clones a message, and returns the number of the clone.
    fn duplicate(&mut self, number: u32) -> u32;

    fn discard(&mut self, number: u32);
}

impl<M: Clone + Debug> Contents for Slab<M> {
    fn show(&self, number: u32) -> &dyn Debug {
        self.get(number)
    }

    fn duplicate(&mut self, number: u32) -> u32 {
        self.insert(self.get(number).clone())
    }

    fn discard(&mut self, number: u32) {
        self.take(number);
    }
}

/// The values of the running nodes.
pub(crate) trait Nodes {
    /// Drops the node's value, if it has one. This runs the target's code, so call it inside [`guard`].
    fn drop_node(&mut self, node: NodeId);
}

impl<N> Nodes for Vec<Option<N>> {
    fn drop_node(&mut self, node: NodeId) {
        drop(self[usize::from(node)].take());
    }
}

/// The target's values at the end of a step, for the observer and the trace.
pub(crate) trait StepData {
    /// The node's input, without the content of a message.
    fn input(&self) -> Option<Input<()>>;

    /// The number of messages that the step sent, lost ones included.
    fn sent(&self) -> usize;

    /// The receiver of the sent message at this index.
    fn receiver(&self, at: usize) -> NodeId;

    fn kind(&self, which: StepMessage) -> u8;

    fn message_datum(&self, which: StepMessage) -> Datum;

    fn view_datum(&self, node: NodeId) -> Datum;

    fn view_fields(&self, node: NodeId, visit: &mut dyn FnMut(&str, &dyn Display));

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display));

    fn tracker(&self) -> Option<&Tracker>;

    /// The counts of the checker.
    fn tally(&self) -> Tally;
}

/// A message of the step.
#[derive(Clone, Copy)]
pub(crate) enum StepMessage {
    /// The input, which must be a message.
    Got,
    /// The sent message at this index.
    Sent(usize),
}

/// The state of a world, apart from the target's own values.
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
pub(crate) struct Environment {
    pub(crate) vocabulary: Vocabulary,
    pub(crate) enabled: Enabled,
    /// A node's disk is `None` only during its call, when a thread-local holds it.
    disks: Vec<Option<Box<Disk>>>,
    pub(crate) clients: Clients,
    /// `None` if the contract has no clock.
    clock: Option<Box<Clock>>,
    observing: Option<Box<Observing>>,
    pub(crate) watching: Option<Box<Watching>>,
    recorder: Recorder,
    /// Whether the checker reads inputs, sent messages and disk operations in every execution.
    pub(crate) checker_reads_io: bool,

    // About this execution.
    pub(crate) watch: Watch,
    /// Whether the checker, a model or an observer reads each step's input and sent messages.
    pub(crate) keeps_messages: bool,
    /// Whether the checker is skipped from here on.
    pub(crate) skips_checker: bool,
    /// Whether a full disk has ended the execution.
    has_ended_early: bool,
    pub(crate) recovery: Option<Box<ActiveRecovery>>,
    pub(crate) timed_rounds: TimedRounds,

    // About this step.
    /// Bit set of the nodes whose state or waiting messages changed.
    pub(crate) touched: u64,
    /// Whether the node passed a crash point.
    pub(crate) died: bool,
    /// Whether the choice that runs is an [`inner`] one.
    is_inner: bool,
    /// Becomes [`Enabled::last`] when the step ends.
    current_step: LastStep,

    // Counted over all executions.
    faults: [FaultCount; ChoiceKind::COUNT],
    /// Messages that a full link lost.
    overflow: u64,
    /// Executions that a full disk ended.
    ended_full: u64,
    goals: goals::Counts,

    /// Must be the last field, so that it is dropped after every value that may point into a thread.
    threads: Threads,
}

impl Environment {
    pub(crate) fn new(vocabulary: &Vocabulary, contract: Contract, has_long_calls: bool) -> Self {
        panics::install();
        // Sets of nodes and of clients are bits of a `u64`.
        assert!((1..=64).contains(&vocabulary.nodes), "a world has 1 to 64 nodes");
        assert!(vocabulary.clients <= CLIENTS_MAX, "a world has at most 64 clients");
        let mut enabled = Enabled::new(vocabulary, contract);
        enabled.has_long_calls = has_long_calls;
        Self {
            vocabulary: vocabulary.clone(),
            enabled,
            disks: (0..vocabulary.nodes).map(|_| Some(Box::new(Disk::new(contract.disk)))).collect(),
            clients: Clients::new(vocabulary),
            clock: Clock::new(vocabulary.nodes, contract.clock),
            observing: None,
            watching: None,
            recorder: Recorder::default(),
            checker_reads_io: false,
            watch: Watch::default(),
            keeps_messages: false,
            skips_checker: false,
            has_ended_early: false,
            recovery: None,
            timed_rounds: TimedRounds::default(),
            touched: 0,
            died: false,
            is_inner: false,
            current_step: LastStep::default(),
            faults: [FaultCount::default(); ChoiceKind::COUNT],
            overflow: 0,
            ended_full: 0,
            goals: goals::Counts::new(),
            threads: Threads::default(),
        }
    }

    pub(crate) fn attach(&mut self, observing: Option<Box<Observing>>, built: Threads) {
        self.observing = observing;
        self.threads = built;
    }

    pub(crate) fn nodes(&self) -> NodeId {
        self.vocabulary.nodes
    }

    /// Ends the current execution, if there is one. `watch` is for the next.
    pub(crate) fn end_execution(&mut self, watch: Watch, call_state: &mut CallState, nodes: &mut dyn Nodes) {
        // Counting everything again is too slow for each step. An error in a count lasts until here.
        #[cfg(debug_assertions)]
        self.enabled.assert_counts();
        self.watch = self.narrowed(watch);
        self.has_ended_early = false;
        self.begin_observing();
        // The cuts and restarts of a recovery are not faults that the search drew.
        if let Some(recovery) = self.recovery.take() {
            self.faults = recovery.faults;
            self.overflow = recovery.overflow;
        }
        call_state.outbox.clear();
        call_state.answers.clear();
        call_state.started_over = None;
        call_state.draws.made.clear();
        self.drop_nodes(nodes);
        if let Some(actors) = &mut call_state.actors {
            actors.clear();
        }
        self.threads.next_execution();
        panics::begin_execution();
    }

    pub(crate) fn drop_nodes(&self, nodes: &mut dyn Nodes) {
        for node in 0..self.nodes() {
            // A node that panicked may panic again when it is dropped. That is not a new failure.
            let _ = guard(node, || nodes.drop_node(node));
        }
    }

    /// Empties links and disks, and begins step 0, in which all nodes start.
    pub(crate) fn begin_execution(&mut self, seed: u64, call_state: &mut CallState, report: &mut Report) {
        misrule_interpose::seed(seed);
        self.begin_step(report);
        self.enabled.clear();
        if let Some(clock) = &mut self.clock {
            clock.clear();
            call_state.timed.clear();
        }
        self.clients.clear();
        call_state.restarts = false;
        call_state.draws.reset(seed);
        if self.watch.trace {
            self.recorder.reset(self.vocabulary.nodes);
        }
        for disk in self.disks.iter_mut().flatten() {
            disk.clear();
        }
    }

    /// `sent` counts the messages of all first starts so far.
    pub(crate) fn after_first_start(&mut self, node: NodeId, is_up: bool, sent: usize) {
        self.note_start(sent);
        self.set_up(node, is_up);
    }

    pub(crate) fn after_first_starts(&mut self) {
        self.enable_due_timers();
        self.touched = self.enabled.all_nodes();
        self.current_step = LastStep::default();
        self.goals.reached.clear();
    }

    /// Forgets the last step. The report keeps its buffers, so a step allocates nothing.
    #[inline]
    fn begin_step(&mut self, report: &mut Report) {
        self.threads.step();
        step_goals::begin();
        if self.watching.is_some() || marks::is_on() {
            self.begin_marks();
        }
        report.keys.clear();
        report.sent.clear();
        report.sent_at = None;
        report.model_property = None;
        // Most steps leave neither, and this test is cheaper than dropping nothing.
        if report.violation.is_some() || report.trace.is_some() || self.watch.trace {
            self.forget_text(report);
        }
        self.clients.events.clear();
        self.touched = 0;
        self.died = false;
        self.enabled.links.start_step();
    }

    #[inline(never)]
    fn forget_text(&self, report: &mut Report) {
        report.violation = None;
        report.trace = None;
        if self.watch.trace {
            log::start();
        }
    }

    /// Adds a line to the step's trace.
    fn trace_effect(&mut self, line: String) {
        debug_assert!(self.watch.trace, "a step formats nothing unless it is traced");
        self.recorder.effect(line);
    }

    /// Adds the world's own counts to those of the checker and the model.
    pub(crate) fn about(&self, mut tally: Tally) -> About<'_> {
        self.goals.add_to(&mut tally.sometimes);
        self.clients.add_to(&mut tally, &self.vocabulary);
        if self.ended_full > 0 {
            tally.undecided.push((Budget::DiskBytes.property(), self.ended_full));
        }
        if let Some(observer) = self.observing.as_ref().and_then(|observing| observing.observer.as_ref()) {
            tally.add_spec(&observer.counts());
        }
        let recovery = self.recovery.as_deref();
        About {
            vocabulary: &self.vocabulary,
            tally,
            faults: recovery.map_or(self.faults, |recovery| recovery.faults),
            overflow: recovery.map_or(self.overflow, |recovery| recovery.overflow),
            calls: self.clients.counts,
        }
    }
}
