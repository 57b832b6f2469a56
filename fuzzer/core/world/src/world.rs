//! The world: the passive step machine over one system and its checker.

mod check;
mod clients;
mod disks;
mod finish;
mod messages;
mod model;
mod observing;
mod recover;
mod run;
mod snapshot;
mod threads;
mod time;
mod violations;

use crate::checker::Checker;
use crate::choice::{Choice, ChoiceKind};
use crate::clients::{CLIENTS_MAX, Clients};
use crate::clock::Clock;
use crate::contract::Contract;
use crate::disk::{self, Disk};
use crate::enabled::Enabled;
use crate::last_step::LastStep;
use crate::log;
use crate::panics::{self, Unwound, guard};
use crate::report::{Effect, Report, Watch};
use crate::run::FaultCount;
use crate::slab::Slab;
use crate::system::{BootError, Context, Draws, Input, System};
use crate::trace::Recorder;
use crate::vocabulary::Vocabulary;
use misrule_models::NodeId;
pub(crate) use model::Beside;
pub(crate) use observing::Observing;
use recover::Ongoing;
use threads::Threads;
use violations::violation;

/// One system with its checker, simulated. It does nothing by itself.
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
pub struct World<S: System, J> {
    system: S,
    checker: J,
    model: Option<Beside<S>>,
    observing: Option<Box<Observing>>,
    /// Whether a model or an observer reads `input` and `sends` in this execution.
    keeps_messages: bool,
    /// Whether the checker is left out for the rest of this execution.
    is_silenced: bool,
    vocabulary: Vocabulary,
    nodes: Vec<Option<S::Node>>,
    disks: Vec<Option<Box<Disk>>>,
    views: Vec<S::View>,
    cx: Context<S::Message>,
    clients: Clients,
    enabled: Enabled,
    /// Simulated time, where the contract has a clock.
    clock: Option<Box<Clock>>,
    watch: Watch,
    input: Option<Input<S::Message>>,
    sends: Vec<(NodeId, S::Message)>,
    touched: u64,
    /// Whether the step has passed a crash point.
    died: bool,
    /// What the step has done so far.
    doing: LastStep,
    faults: [FaultCount; ChoiceKind::COUNT],
    overflow: u64,
    recorder: Recorder,
    goals: crate::goals::Counts,
    /// Whether a full disk has ended this execution, and how many executions ended that way.
    is_full: bool,
    ended_full: u64,
    /// The recovery that ends the execution.
    recovery: Option<Box<Ongoing>>,
    /// The last field, so that it is dropped after all values of the target.
    threads: Threads,
}

impl<S: System, J: Checker<S>> World<S, J> {
    /// A world for a system, its checker and a contract; [`Run::reset`](crate::Run::reset) comes first.
    ///
    /// # Panics
    /// When the vocabulary has no nodes, more than 64, or more than 64 clients: an error of the adapter.
    pub fn new(system: S, checker: J, contract: Contract) -> Self {
        panics::install();
        let vocabulary = system.vocabulary().clone();
        assert!((1..=64).contains(&vocabulary.nodes), "a world has 1 to 64 nodes");
        assert!(vocabulary.clients <= CLIENTS_MAX, "a world has at most 64 clients");
        let nodes = usize::from(vocabulary.nodes);
        let bounds: Vec<u32> = vocabulary.draws.iter().map(|draw| draw.below).collect();
        let draws = Draws {
            seed: 0,
            counts: vec![0; nodes * bounds.len()],
            fixed: vec![None; nodes * bounds.len()],
            bounds,
            made: Vec::new(),
        };
        let mut enabled = Enabled::new(&vocabulary, contract);
        enabled.links.has_long_calls = system.has_long_calls();
        Self {
            nodes: (0..nodes).map(|_| None).collect(),
            disks: (0..nodes).map(|_| Some(Box::new(Disk::new(contract.disk)))).collect(),
            views: (0..nodes).map(|_| S::View::default()).collect(),
            cx: Context {
                me: 0,
                nodes: vocabulary.nodes,
                contents: Slab::new(),
                outbox: Vec::new(),
                timers: 0,
                locals: 0,
                answers: Vec::new(),
                armed: 0,
                ticks: contract.clock.within.map(|_| vocabulary.timer_ticks.clone()),
                timed: Vec::new(),
                draws,
                has_crash_point: false,
                restarts: false,
            },
            clients: Clients::new(&vocabulary),
            enabled,
            clock: Clock::new(vocabulary.nodes, contract.clock),
            watch: Watch::default(),
            input: None,
            sends: Vec::new(),
            touched: 0,
            died: false,
            doing: LastStep::default(),
            faults: [FaultCount::default(); ChoiceKind::COUNT],
            overflow: 0,
            recorder: Recorder::default(),
            goals: crate::goals::Counts::new(),
            is_full: false,
            ended_full: 0,
            recovery: None,
            threads: Threads::default(),
            system,
            checker,
            model: None,
            observing: None,
            keeps_messages: false,
            is_silenced: false,
            vocabulary,
        }
    }

    /// Readies a node's context and disk for a call; a start sees what the last crash kept.
    #[inline]
    fn begin_call(&mut self, node: NodeId, start: bool) {
        let at = usize::from(node);
        self.cx.me = node;
        self.cx.timers = self.timers_of(node);
        self.cx.locals = self.enabled.locals[at];
        self.begin_disk(node, start);
    }

    /// Starts a node inside the guard and refreshes its view.
    fn start(&mut self, node: NodeId, report: &mut Report) {
        let at = usize::from(node);
        self.begin_call(node, true);
        self.listen_for_events();
        let (system, cx) = (&self.system, &mut self.cx);
        let (slot, view) = (&mut self.nodes[at], &mut self.views[at]);
        let result = disk::enter(&mut self.disks[at], || {
            guard(node, || {
                let running = slot.insert(system.boot(cx)?);
                if !cx.has_crashed() {
                    system.view(running, view);
                }
                Ok::<(), BootError>(())
            })
        });
        // A refusal comes out as a thrown value does.
        let result = result.and_then(|started| started.map_err(Unwound::thrown));
        self.end_call(node, result, report);
    }

    /// Hands an input, a message by its number, to a node inside the guard and refreshes its view.
    #[inline]
    fn give(&mut self, node: NodeId, input: Input<u32>, report: &mut Report) {
        if self.keeps_messages || (self.watch.keys && self.checker.reads_input()) {
            self.input = Some(input.with(|number| self.cx.contents.get(number).clone()));
            self.listen_for_events();
        }
        let at = usize::from(node);
        self.begin_call(node, false);
        // What fires or runs is no longer set; `enabled` learns of it after the call.
        match input {
            Input::Timer(timer) => self.cx.timers &= !(1 << timer),
            Input::Local(step) => self.cx.locals &= !(1 << step),
            _ => {}
        }
        let (system, cx) = (&self.system, &mut self.cx);
        let (slot, view) = (&mut self.nodes[at], &mut self.views[at]);
        let result = disk::enter(&mut self.disks[at], || {
            guard(node, || {
                let Some(running) = slot else { return };
                // A message is moved once, from where it waited to the node.
                let input = input.with(|number| cx.contents.take(number));
                system.handle(running, input, cx);
                if !cx.has_crashed() {
                    system.view(running, view);
                }
            })
        });
        self.end_call(node, result, report);
    }

    /// Takes note of what a call has done: to the disk, to timers, and what it sent.
    #[inline]
    fn end_call(&mut self, node: NodeId, result: Result<(), Box<Unwound>>, report: &mut Report) {
        let crash = self.after_disk(node);
        // What a node does or says beyond its crash point is nothing.
        if let Err(unwound) = result
            && crash.is_none()
        {
            report.violation = Some(violation(*unwound, &self.vocabulary.numbering().name(node)));
        }
        self.take_timers(node);
        self.enabled.set_timers(node, self.cx.timers, self.cx.locals);
        self.touched |= 1 << node;
        if !self.cx.draws.made.is_empty() {
            self.count_draws();
        }
        if !self.cx.outbox.is_empty() {
            self.flush(node, report);
        }
        if !self.cx.answers.is_empty() {
            self.take_answers();
        }
        if let Some(keep) = crash {
            self.faults[ChoiceKind::Crash as usize].applied += 1;
            self.died = true;
            self.stop(node, keep);
        }
    }

    fn count_draws(&mut self) {
        for at in 0..self.cx.draws.made.len() {
            let (name, value, fixed) = self.cx.draws.made[at];
            self.faults[ChoiceKind::Draw as usize].applied += u64::from(fixed);
            if self.watch.trace {
                let name = self.vocabulary.draws[usize::from(name)].name;
                self.recorder.effect(format!("draw {name} = {value}"));
            }
        }
        self.cx.draws.made.clear();
    }

    fn set_up(&mut self, node: NodeId, up: bool) {
        let bit = 1 << node;
        self.enabled.up = if up { self.enabled.up | bit } else { self.enabled.up & !bit };
        for from in 0..self.vocabulary.nodes {
            self.refresh(from, node);
        }
    }

    /// Executes a choice.
    #[inline]
    fn act(&mut self, choice: Choice, report: &mut Report) -> Result<Option<NodeId>, Effect> {
        if self.is_full {
            return Err(Effect::DISK_FULL);
        }
        let (node, input) = match choice {
            Choice::Deliver(id) => self.deliver(id, report)?,
            Choice::Timer { node, timer } => {
                self.check(choice).map_err(Effect::Skipped)?;
                if self.clock.is_some() {
                    self.fire(node, timer);
                }
                (node, Input::Timer(timer))
            }
            Choice::Local { node, step } => {
                self.check(choice).map_err(Effect::Skipped)?;
                (node, Input::Local(step))
            }
            other => return self.act_beside(other, report),
        };
        self.give(node, input, report);
        Ok(Some(node))
    }

    /// Executes a choice that is neither a delivery nor a timer nor a local step: those are most.
    #[inline(never)]
    fn act_beside(&mut self, choice: Choice, report: &mut Report) -> Result<Option<NodeId>, Effect> {
        self.check(choice).map_err(Effect::Skipped)?;
        match choice {
            Choice::Drop(id) => self.lose(id, report),
            Choice::Duplicate(id) => self.duplicate(id, report),
            Choice::Request { .. } | Choice::Retry { .. } | Choice::Abandon { .. } => {
                Ok(self.client(choice, report))
            }
            Choice::Crash { node, keep } => {
                self.crash(node, keep, report);
                Ok(Some(node))
            }
            Choice::CrashAt { .. } | Choice::Disk { .. } => self.arm(choice),
            Choice::Restart { node } => {
                // Who sent to it while it was down had no connection.
                self.disconnect(node);
                self.cx.restarts = true;
                self.start(node, report);
                self.set_up(node, self.nodes[usize::from(node)].is_some());
                Ok(Some(node))
            }
            Choice::Cut { from, to }
            | Choice::Heal { from, to }
            | Choice::Clog { from, to }
            | Choice::Unclog { from, to } => {
                self.block(choice.kind(), from, to);
                Ok(None)
            }
            Choice::Jump { node, ticks } => {
                let clock = self.clock.as_mut().ok_or(Effect::Skipped("timers are free"))?;
                clock.jump(node, ticks).map_err(Effect::Skipped)?;
                Ok(None)
            }
            Choice::Draw { node, name, value } => {
                let at = usize::from(node) * self.cx.draws.bounds.len() + usize::from(name);
                self.cx.draws.fixed[at] = Some(value);
                Ok(None)
            }
            // Given to nodes by others, or refused above.
            Choice::Deliver(_) | Choice::Timer { .. } | Choice::Local { .. } | Choice::Recover { .. } => {
                Ok(None)
            }
        }
    }

    /// Ends the execution that ran, if there was one: its nodes are gone.
    fn end_execution(&mut self, watch: Watch) {
        (self.watch, self.is_full) = (self.narrowed(watch), false);
        self.begin_observing();
        if let Some(recovery) = self.recovery.take() {
            (self.faults, self.overflow) = (recovery.faults, recovery.overflow);
        }
        self.cx.outbox.clear();
        self.cx.answers.clear();
        self.cx.draws.made.clear();
        self.drop_nodes();
        self.threads.next_execution();
        panics::begin_execution();
    }

    #[inline]
    fn begin_step(&mut self, report: &mut Report) {
        self.threads.step();
        crate::goals::step::begin();
        report.keys.clear();
        report.sent.clear();
        report.sent_at = None;
        report.model_property = None;
        // Dropping nothing costs as much as the rest of this: it is done where something is left.
        let left = report.violation.is_some() || report.trace.is_some() || !self.sends.is_empty();
        if left || self.input.is_some() || self.watch.trace {
            self.forget_step(report);
        }
        self.clients.events.clear();
        self.touched = 0;
        self.died = false;
        self.enabled.links.start_step();
    }

    #[inline(never)]
    fn forget_step(&mut self, report: &mut Report) {
        report.violation = None;
        report.trace = None;
        self.input = None;
        self.sends.clear();
        if self.watch.trace {
            log::start();
        }
    }
}

impl<S: System, J> World<S, J> {
    fn drop_nodes(&mut self) {
        for (node, running) in (0..).zip(&mut self.nodes) {
            let running = running.take();
            // A node that panicked may panic again when it is dropped; that tells nothing new.
            let _ = guard(node, || drop(running));
        }
    }
}

impl<S: System, J> Drop for World<S, J> {
    fn drop(&mut self) {
        self.drop_nodes();
    }
}
