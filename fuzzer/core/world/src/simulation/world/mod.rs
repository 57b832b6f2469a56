//! The world: one system and its checker, stepped one choice at a time.
//!
//! This module is compiled again for every target, so it holds only the code that touches the target's types.
//! The rules of the simulation are in [`Environment`], which is compiled once.

mod erased;
mod model;
mod run;
mod snapshot;

use crate::adapter::actor_state::ActorState;
use crate::adapter::context::{CallState, Context};
use crate::adapter::observe::{INVARIANT, REFUSAL};
use crate::adapter::system::{Input, System};
use crate::checker::{Checker, Seen};
use crate::report::Report;
use crate::schedule::choice::Choice;
use crate::schedule::contract::Contract;
use crate::simulation::environment::{self, Environment, Next, Observing, Outgoing, Threads, Watching};
use crate::state::capabilities::Capabilities;
use crate::state::links::Messages;
use crate::support::panics::{Unwound, guard};
use crate::support::slab::Slab;
use erased::FinishedStep;
use misrule_interpose::CHECKER;
use misrule_models::NodeId;
pub(crate) use model::ModelFollower;

/// Copies a node for a snapshot, where the system does not [fork](System::fork) it.
pub(crate) type CloneNode<S> = fn(&<S as System>::Node) -> Option<<S as System>::Node>;

/// A system and its checker in a simulation. Nothing happens until you step it through [`Run`](crate::Run).
pub struct World<S: System, J> {
    system: S,
    checker: J,
    model: Option<ModelFollower<S>>,
    clone_node: Option<CloneNode<S>>,
    /// `None` for a node that is down.
    nodes: Vec<Option<S::Node>>,
    views: Vec<S::View>,
    cx: Context<S::Message>,
    /// Copies of this step's input and of the messages that it sent. Made only if something reads them.
    input: Option<Input<S::Message>>,
    sends: Vec<(NodeId, S::Message)>,
    /// Must be the last field: it keeps the threads alive that the target's values may point into.
    env: Environment,
}

impl<S: System, J: Checker<S>> World<S, J> {
    /// Makes a world. Call [`Run::reset`](crate::Run::reset) before the first step.
    ///
    /// # Panics
    /// If the vocabulary has no nodes, more than 64 nodes, or more than 64 clients.
    pub fn new(system: S, checker: J, contract: Contract) -> Self {
        let mut env = Environment::new(system.vocabulary(), contract, system.has_long_calls());
        env.enabled.hosts = system.hosts();
        env.checker_reads_io = checker.reads_io();
        let mut nodes = Vec::new();
        let mut views = Vec::new();
        for _ in 0..env.nodes() {
            nodes.push(None);
            views.push(S::View::default());
        }
        let mut call_state = CallState::new(&env.vocabulary, &contract);
        call_state.actors = system.actor_options().map(|it| Box::new(ActorState::new(it, env.nodes())));
        let cx = Context { contents: Slab::new(), call_state };
        Self {
            system,
            checker,
            model: None,
            clone_node: None,
            nodes,
            views,
            cx,
            input: None,
            sends: Vec::new(),
            env,
        }
    }

    /// Adds the parts that a [`Target`](crate::Target) has opened beside the system and its checker.
    pub(crate) fn attach(
        &mut self,
        model: Option<ModelFollower<S>>,
        clone_node: Option<CloneNode<S>>,
        observing: Option<Box<Observing>>,
        built: Threads,
        capabilities: Capabilities,
    ) {
        self.model = model;
        self.clone_node = clone_node;
        self.env.enabled.capabilities = capabilities;
        self.env.attach(observing, built);
    }

    pub(crate) fn watch(&mut self, watching: Option<Box<Watching>>) {
        self.env.watching = watching;
    }

    /// Whether the nodes are actors with clocks, connections or membership.
    #[inline]
    fn tends_actors(&self) -> bool {
        S::HAS_ACTORS && !self.cx.call_state.actors().is_plain()
    }

    #[inline]
    fn end_actor_step(&mut self, choice: Choice) {
        if self.tends_actors() {
            self.env.end_actor_step(choice, self.cx.call_state.actors_mut(), &mut self.cx.contents);
        }
    }

    /// Drops the copies that the last step made.
    #[inline]
    fn forget_copies(&mut self) {
        // Most steps make none, and this test is cheaper than dropping nothing.
        if self.input.is_some() || !self.sends.is_empty() {
            self.drop_copies();
        }
    }

    #[inline(never)]
    fn drop_copies(&mut self) {
        self.input = None;
        self.sends.clear();
    }

    /// Starts a node. Returns whether it runs afterward.
    #[inline(never)]
    fn start(&mut self, node: NodeId, report: &mut Report) -> bool {
        let at = usize::from(node);
        // The start of a node outside its cluster must leave no trace.
        let is_absent = S::HAS_ACTORS && self.cx.call_state.actors().is_absent(node);
        let untouched = if is_absent { self.env.disk_after_idle_start(node) } else { None };
        self.env.begin_start(node, &mut self.cx.call_state);
        if self.tends_actors() {
            self.env.begin_actor_call(None, &mut self.cx.call_state);
        }
        let result = environment::guard_start(node, &mut || {
            let running = self.nodes[at].insert(self.system.boot(&mut self.cx)?);
            if !self.cx.call_state.has_crashed() {
                self.system.view(running, &mut self.views[at]);
            }
            Ok(())
        });
        self.end_call(node, result, report);
        if let Some(disk) = untouched {
            self.env.put_disk_back(node, disk);
        }
        self.nodes[at].is_some()
    }

    /// Hands an input to a node. A message comes as the number of its content.
    #[inline]
    fn handle_input(&mut self, node: NodeId, input: Input<u32>, report: &mut Report) {
        if self.env.keeps_messages || (self.env.watch.keys && self.checker.reads_input()) {
            self.input = Some(input.with(|number| self.cx.contents.get(number).clone()));
        }
        self.env.begin_handling(node, &input, &mut self.cx.call_state);
        if self.tends_actors() {
            self.env.begin_actor_call(Some(&input), &mut self.cx.call_state);
        }
        let at = usize::from(node);
        let slot = &mut self.nodes[at];
        let view = &mut self.views[at];
        let result = guard(node, || {
            let Some(running) = slot else { return };
            let input = input.with(|number| self.cx.contents.take(number));
            self.system.handle(running, input, &mut self.cx);
            // The state beyond a crash point never existed, so checkers must not see it.
            if !self.cx.call_state.has_crashed() {
                self.system.view(running, view);
            }
        });
        self.end_call(node, result, report);
    }

    /// Lets the system carry out a fault of a server.
    #[inline(never)]
    fn inject(&mut self, node: NodeId, fault: Choice, report: &mut Report) {
        self.env.begin_call(node, &mut self.cx.call_state);
        let at = usize::from(node);
        let result = guard(node, || {
            let running = self.nodes[at].as_mut().expect("only a running server has a fault");
            self.system.inject(running, fault, &mut self.cx);
            if !self.cx.call_state.has_crashed() {
                self.system.view(running, &mut self.views[at]);
            }
        });
        self.end_call(node, result, report);
    }

    /// Executes the system's [inner choices](System::inner_choice). For most systems this compiles to
    /// nothing.
    #[inline]
    fn run_inner_choices(&mut self, report: &mut Report) {
        let mut outer = None;
        while report.violation.is_none()
            && let Some(choice) = self.system.inner_choice(
                &self.env.enabled,
                &Messages { links: &self.env.enabled.links, contents: &self.cx.contents },
            )
        {
            outer.get_or_insert_with(|| self.env.begin_inner(report));
            match self.env.apply_inner(choice, &mut self.cx.call_state, &mut self.cx.contents, report) {
                Next::Handle(node, input) => {
                    self.handle_input(node, input, report);
                    self.observe_inner(node, report);
                }
                Next::Crash(node, keep) => {
                    self.env.crash_in_call(node, keep, &mut self.nodes, &mut self.cx.contents);
                }
                Next::Done => {}
                _ => unreachable!("an inner choice is enabled"),
            }
        }
        if let Some(outer) = outer {
            self.env.end_inner(&outer, &self.cx.contents, report);
        }
    }

    /// Applies the effects of a call. They stand even if the node panicked or crashed afterward.
    #[inline]
    fn end_call(&mut self, node: NodeId, result: Result<(), Box<Unwound>>, report: &mut Report) {
        let tends_actors = self.tends_actors();
        if tends_actors {
            environment::arm_next_timer(&mut self.cx.call_state);
        }
        let crash = self.env.end_call(node, result, &mut self.cx.call_state, report);
        if !self.cx.call_state.outbox.is_empty() {
            self.flush(node, report);
        }
        if tends_actors {
            self.env.end_actor_call(node, self.cx.call_state.actors_mut(), &mut self.cx.contents);
        }
        if !self.cx.call_state.answers.is_empty() {
            self.env.take_answers(&mut self.cx.call_state);
        }
        if let Some(keep) = crash {
            self.env.crash_in_call(node, keep, &mut self.nodes, &mut self.cx.contents);
        }
    }

    /// Moves the messages of a call onto the links.
    fn flush(&mut self, from: NodeId, report: &mut Report) {
        for at in 0..self.cx.call_state.outbox.len() {
            let (to, number) = self.cx.call_state.outbox[at];
            let message = self.cx.contents.get(number);
            let kind = self.system.kind(message);
            if self.env.keeps_messages {
                self.sends.push((to, message.clone()));
            }
            let outgoing = Outgoing { from, to, kind, number };
            let Context { call_state, contents } = &mut self.cx;
            let has_connections = S::HAS_ACTORS && call_state.actors().options.has_connections;
            if !has_connections || self.env.connect(at, outgoing, call_state.actors_mut(), contents) {
                self.env.send(outgoing, contents, report);
            }
        }
        self.cx.call_state.outbox.clear();
    }

    /// Shows the step to the checker, the model, the observer and the trace. `is_first` marks the step in
    /// which all nodes start.
    #[inline]
    fn finish(&mut self, node: Option<NodeId>, is_first: bool, report: &mut Report) {
        // After a failure of the node itself, its view may be half written.
        let node_failed = report.violation.is_some();
        if !node_failed && !self.env.skips_checker {
            self.check(node, is_first, report);
        }
        if self.env.needs_review() {
            self.review(node, is_first, node_failed, report);
        }
        self.env.enabled.links.end_step();
    }

    #[inline]
    fn check(&mut self, node: Option<NodeId>, is_first: bool, report: &mut Report) {
        let env = &self.env;
        let is_watched = env.watch.model || env.watch.keys;
        let shows_io = env.shows_io();
        let seen = Seen {
            system: &self.system,
            watch: env.watch,
            choice: report.choice,
            node,
            input: if is_watched || shows_io { self.input.as_ref() } else { None },
            sends: if shows_io { &self.sends } else { &[] },
            clients: &env.clients.events,
            operations: if shows_io { env.disk_operations(node) } else { &[] },
            views: &self.views,
            up: env.enabled.up,
            died: env.died,
            touched: env.touched,
            links: Messages { links: &env.enabled.links, contents: &self.cx.contents },
            enabled: &env.enabled,
        };
        let result = guard(CHECKER, || {
            if is_first {
                self.checker.reset(&seen, report);
            } else {
                self.checker.after(&seen, report);
            }
            if is_watched && let Some(model) = &mut self.model {
                model.follow(&seen, is_first, report);
            }
        });
        if let Err(unwound) = result {
            environment::checker_failed(*unwound, report);
        }
    }

    #[inline(never)]
    fn review(&mut self, node: Option<NodeId>, is_first: bool, node_failed: bool, report: &mut Report) {
        let (env, step) = self.finished_step();
        env.review(&step, node, is_first, node_failed, report);
        self.excuse_specification(report);
    }

    fn excuse_specification(&self, report: &mut Report) {
        if let Some(violation) = report.violation.take_if(|it| [REFUSAL, INVARIANT].contains(&it.checker)) {
            report.violation = Some(self.checker.excuse_violation(violation));
        }
    }

    fn observe_inner(&mut self, node: NodeId, report: &mut Report) {
        let has_new_view = self.cx.call_state.has_new_view;
        let (env, step) = self.finished_step();
        env.observe_inner(&step, node, has_new_view, report);
    }

    fn finished_step(&mut self) -> (&mut Environment, FinishedStep<'_, S, J>) {
        let step = FinishedStep {
            system: &self.system,
            checker: &self.checker,
            model: self.model.as_ref(),
            views: &self.views,
            input: self.input.as_ref(),
            sends: &self.sends,
        };
        (&mut self.env, step)
    }
}

impl<S: System, J> Drop for World<S, J> {
    fn drop(&mut self) {
        self.env.drop_nodes(&mut self.nodes);
    }
}
