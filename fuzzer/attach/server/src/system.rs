//! Implements [`System`] for servers.

use crate::config::{Action, Config};
use crate::execution::{Execution, TICK};
use crate::inner_choices;
use crate::inspector::ClusterInspector;
use crate::load::Load;
use crate::node::{Message, Node, NodeStep, PACKETS, Role};
use crate::patterns::{Unmatched, datum, report_operator, shape};
use crate::snapshot::ClusterCopy;
use crate::waits;
use misrule_kernel::State;
use misrule_kernel::net::{Body, KINDS, Packet};
use misrule_launch::{field_text, masked, own_call};
use misrule_models::stable_hash;
use misrule_tracer::{Inexact, Series};
use misrule_workloads::Counts;
use misrule_world::inspect::Inspector;
use misrule_world::observe::{self, Datum};
use misrule_world::{
    BootError, Call, Choice, Cluster, Context, DiskImage, Enabled, Fields, Input, Messages, NodeId,
    ServerCounts, ServerFault, System, Timing, Violation, Vocabulary, bits, machine, mix,
};
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::fmt::Display;
use std::mem::take;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The disk of each node after `prepare`.
pub(crate) type Prepared = Result<Arc<[DiskImage]>, Violation>;

pub(crate) struct Servers {
    pub(crate) config: Rc<Config>,
    pub(crate) execution: Rc<RefCell<Execution>>,
    /// The world's numbers for the kinds of packets.
    kinds: [u8; KINDS.len()],
    prepare: Option<Box<dyn Fn() -> Prepared>>,
    /// Set while inner choices run.
    series: Cell<Option<Series>>,
    last_snapshot: RefCell<Result<u64, String>>,
}

/// The fields that the setting `view` has found.
#[derive(Clone, Default)]
pub(crate) struct View {
    /// Each name begins with the node's name, since one step changes the views of all nodes.
    names: Vec<String>,
    pub(crate) values: Vec<String>,
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for (name, value) in self.names.iter().zip(&self.values) {
            let value = field_text(value);
            visit(name, if value.is_empty() { &"-" } else { &value });
        }
    }
}

impl Servers {
    pub(crate) fn new(config: Config, prepare: Option<Box<dyn Fn() -> Prepared>>) -> Self {
        let execution =
            Rc::new(RefCell::new(Execution::new(&config, Counts::default(), ServerCounts::default())));
        Self {
            kinds: KINDS.map(|name| config.vocabulary.kind(name).unwrap_or_default()),
            config: config.into(),
            execution,
            prepare,
            series: Cell::default(),
            last_snapshot: RefCell::new(Ok(0)),
        }
    }

    /// Fills a node's disk before its first start.
    fn fill_disk(&self, step: &mut NodeStep<'_>) -> Result<(), Violation> {
        if let Some(prepare) = &self.prepare {
            step.cx.disk().load_image(&prepare()?[usize::from(step.node.me)]);
        } else {
            step.install_files().map_err(observe::unsupported)?;
            step.start_preparing();
        }
        Ok(())
    }
}

impl NodeStep<'_> {
    /// Calls a function on a node's kernel. `None` if the node is down.
    pub(crate) fn with_kernel<R>(&self, node: NodeId, ask: impl FnOnce(&mut State) -> R) -> Option<R> {
        Some(self.execution.records[usize::from(node)].machine.upgrade()?.with(ask))
    }

    /// Resets the connections on which peers still send to the node as it was before its power loss.
    fn reset_connections(&mut self) {
        let me = self.node.me;
        let now = self.execution.now;
        for other in 0..self.cx.nodes() {
            let learn = |state: &mut State| (state.peer_restarted(me, now), state.deadline());
            let (resets, deadline) = self.with_kernel(other, learn).unwrap_or_default();
            let due = &mut self.execution.record(other).due;
            *due = due.take().into_iter().chain(deadline).min();
            for reset in resets {
                self.transmit(other, reset);
            }
        }
    }

    fn operate(&mut self, operation: u8, argument: u32, call: Option<Call>) {
        let now = self.execution.now;
        let me = self.node.me;
        let name = self.config.name_of(operation);
        match self.config.action(operation) {
            Action::Workload | Action::Own(_) => match call {
                Some(call) => self.request(call, operation, argument),
                None => self.execution.abort("a request to a server needs `client=`".to_owned()),
            },
            Action::Command(_) => self.start_command(operation, argument),
            Action::Load => {
                let requests_max = self.config.settings.integer("load") as u32;
                self.execution.record(me).load = Some(Load::new(requests_max, argument, now));
            }
            Action::Upgrade => {
                self.execution.add_fault(name, Some(me));
                self.upgrade();
            }
            Action::Operate => {
                let patience = self.config.patience;
                if self.program(Role::Command).as_ref().is_none_or(|last| last.started + patience < now) {
                    self.kill(Role::Command);
                    self.launch(Role::Command, &self.config.node(me).operators[name]);
                    self.execution.add_fault(name, Some(me));
                    self.node.operator = name;
                    self.execution.excuses.has_been_operated |=
                        !self.config.harmless.iter().any(|it| it == name);
                }
            }
        }
    }

    fn transmit(&mut self, to: NodeId, mut packet: Packet) {
        self.record_sent(&packet);
        self.count_sent(&packet);
        let me = self.node.me;
        let execution = &mut *self.execution;
        match &packet.body {
            Body::Connect => execution.coverage.labels.forget(packet.from, packet.to),
            Body::Data(bytes) => {
                packet.label = execution.coverage.labels.see(packet.from, packet.to, &masked(bytes));
            }
            _ => {}
        }
        let bytes = if let Body::Data(bytes) | Body::Datagram { bytes, .. } = &packet.body {
            &bytes[..]
        } else {
            &[]
        };
        execution.note((me, to, packet.kind(), bytes));
        let port = packet.from.port().min(packet.to.port());
        let kind = (packet.kind(), port, packet.label.as_deref().map(shape), bytes.len().checked_ilog(4));
        execution.coverage.shapes.insert((PACKETS, stable_hash(&kind)));
        execution.record(me).sent += u32::from(!bytes.is_empty());
        execution.counts.sent(true);
        execution.server_counts.packets += u64::from(to != me);
        execution.suite.has_sent |= to != me && !bytes.is_empty() && self.config.node(me).has_suite();
        let message = Message { packet, due: execution.now + self.latency(to) };
        if self.config.logs_packets {
            self.execution.log(me, format_args!("sends n{} {message:?}", to + 1));
        }
        self.cx.send(to, message);
    }

    /// Each link has its latency for the whole execution, so packets keep their order.
    fn latency(&self, to: NodeId) -> Duration {
        let seed = self.cx.seed();
        let is_wide = Cluster::has_slow_links(seed);
        let ticks = 1 + mix(seed ^ u64::from(self.node.me) << 8 ^ u64::from(to)) % 2;
        TICK * ticks as u32 * if is_wide { 10 } else { 1 }
    }

    /// Puts the node's outgoing packets on the links, and reports its timers to the world.
    fn end(&mut self) {
        self.record_end();
        self.count_accepted();
        let (sent, mut given_up) =
            self.node.machine.with(|state| (state.sent().collect::<Vec<_>>(), state.take_timed_out()));
        // The peer of a connection that has timed out gets a reset only if it probes.
        given_up
            .retain(|(node, reset)| self.with_kernel(*node, |state| state.would_get(reset)) == Some(true));
        for (to, packet) in sent.into_iter().chain(given_up) {
            self.transmit(to, packet);
        }
        self.execution.record(self.node.me).due = self.due();
        self.execution.record(self.node.me).last_due =
            self.program(Role::Server).as_ref().and_then(|server| server.last.last_due);
        self.execution.record(self.node.me).is_operated = self.program(Role::Command).is_some();
        self.set_timers();
        let Execution { now, digest, ref records, .. } = *self.execution;
        let busiest = (0..).zip(records).max_by_key(|(_, record)| record.sent).map_or(0, |(node, _)| node);
        let cluster = Some(Cluster {
            digest,
            work: self.execution.work,
            busiest,
            is_parallel: Cluster::has_two_processors(self.cx.seed()),
            read: self.config.read_operation(),
            jump_max: self.config.jump_max,
            load: bits(self.config.operations_with(|action| matches!(action, Action::Load))).next(),
            commands: self.config.operations_with(|action| matches!(action, Action::Command(_))),
            exclusions: self.execution.exclusions(self.config),
        });
        self.cx.tell_functions(self.execution.coverage.reach.clone());
        let inexact = self.execution.diagnostics.inexact.map(Inexact::text);
        self.cx.tell_timing(Timing { now: now.as_micros() as u64, inexact, cluster, ..Timing::default() });
    }

    fn set_timers(&mut self) {
        (0..Cluster::WAITS.len() as u8).for_each(|timer| self.cx.set_timer(timer));
    }

    fn begin_wait(&mut self, timer: u8) {
        let execution = &mut *self.execution;
        if let Some(skip) = execution.skip.take() {
            execution.log(
                self.node.me,
                format_args!("all clocks skip {} s, so that timers expire", skip.as_secs()),
            );
            execution.now += skip;
            execution.skipped += skip;
        }
        let time = waits::length(timer);
        execution.wait =
            Some(waits::Wait { timer, until: execution.now + time, active: execution.now, writes: 0 });
        for record in &mut execution.records {
            record.sent = record.sent.unbounded_shr(time.as_millis() as u32 / 500);
        }
    }

    fn handle_fault(&mut self, fault: Choice) {
        self.inject(fault);
        // The other faults take effect when time passes.
        if fault.server_fault().is_some_and(ServerFault::restarts) {
            self.settle();
        }
        self.end();
    }

    fn handle_input(&mut self, input: Input<Message>) {
        let is_inner = take(&mut self.execution.is_inner);
        let me = self.node.me;
        match input {
            Input::Message { from, message } => {
                self.with_kernel(from, |state| state.acknowledge(&message.packet));
                self.node.machine.with(|state| state.arrive(from, message.packet));
                self.record_io();
                if is_inner {
                    // Run the node once, after all packets for this time have arrived.
                    self.execution.record(me).due = Some(self.execution.now);
                    return;
                }
            }
            Input::Timer(_) if is_inner => {
                let is_silent = |node| {
                    self.cx.is_cut_off(node)
                        || self.execution.records[usize::from(node)].machine.strong_count() == 0
                };
                self.node.machine.with(|state| state.set_silent_peers(is_silent));
            }
            Input::Timer(timer) => {
                self.begin_wait(timer);
                return self.set_timers();
            }
            Input::Request { operation, argument, call, .. } => self.operate(operation, argument, call),
            Input::Local(_) => {}
        }
        self.settle();
        self.end();
    }
}

impl Servers {
    fn call(&self, node: &mut Node, cx: &mut Context<Message>, act: impl FnOnce(&mut NodeStep<'_>)) {
        let mut step =
            NodeStep { node, config: &self.config, execution: &mut self.execution.borrow_mut(), cx };
        own_call(|| {
            // If the call unwinds, that ends the series.
            let series = self.series.take();
            step.begin();
            let view = observe::is_followed().then(|| step.node.fields.clone());
            act(&mut step);
            step.cx.tell_new_view(view.is_some_and(|view| view != step.node.fields));
            self.series.set(series);
        });
    }
}

impl System for Servers {
    type Node = Node;
    type Message = Message;
    type View = View;

    const IS_SAVED_WHOLE: bool = true;

    fn vocabulary(&self) -> &Vocabulary {
        &self.config.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        let config = &*self.config;
        let execution = &mut *self.execution.borrow_mut();
        let me = cx.me();
        if me == 0 && !cx.restarts() {
            machine::own_code(|| {
                let capture = execution.diagnostics.capture.take();
                let crashes = take(&mut execution.diagnostics.crashes);
                *execution =
                    Execution::new(config, take(&mut execution.counts), take(&mut execution.server_counts));
                execution.diagnostics.capture = capture;
                execution.diagnostics.crashes = crashes;
                execution.diagnostics.unmatched =
                    Unmatched::begin(&config.patterns, &mut execution.server_counts);
                config.patterns.declare();
                crate::applications::begin(config, &mut execution.server_counts);
                execution.server_counts.to_check += u64::from(config.relies_on_own_checks());
                for fault in config.faults_of_roles() {
                    *execution.server_counts.allowed.entry(fault).or_default() += 1;
                }
                for operation in
                    bits(config.operations_with(|it| matches!(it, Action::Operate | Action::Command(_))))
                {
                    report_operator(config.name_of(operation), false);
                }
            });
        }
        Ok(own_call(|| {
            let mut node = Node::new(config, execution.now, cx);
            node.shift_date(execution.record(me).jumped);
            execution.record(me).stops_by = None;
            execution.record(me).stalled_until = Duration::ZERO;
            execution.record(me).machine = Arc::downgrade(&node.machine);
            if execution.diagnostics.capture.is_some() {
                node.machine.with(State::start_tap);
            }
            let mut step = NodeStep { node: &mut node, config, execution, cx };
            if step.cx.restarts() {
                step.execution.up |= 1 << me;
                step.execution.add_fault("restart", Some(me));
                step.reset_connections();
                step.begin();
                step.settle();
            } else if step.execution.violation.is_none() {
                step.execution.violation = self.fill_disk(&mut step).err();
            }
            step.end();
            node
        }))
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        self.call(node, cx, |step| step.handle_input(input));
    }

    fn inject(&self, node: &mut Node, fault: Choice, cx: &mut Context<Message>) {
        self.call(node, cx, |step| step.handle_fault(fault));
    }

    fn inner_choice(&self, enabled: &Enabled, links: &Messages<'_, Message>) -> Option<Choice> {
        let execution = &mut *self.execution.borrow_mut();
        let choice = inner_choices::next(&self.config, execution, enabled, links);
        self.series.set(choice.map(|_| self.series.take().unwrap_or_else(Series::begin)));
        choice
    }

    fn view(&self, node: &Node, out: &mut View) {
        if out.names.is_empty() {
            out.names
                .extend(self.config.patterns.view.iter().map(|(name, _)| format!("n{}.{name}", node.me + 1)));
        }
        out.values.clone_from(&node.fields);
    }

    fn view_datum(&self, view: &View) -> Datum {
        let names = self.config.patterns.view.iter().map(|(name, _)| name.clone());
        let values =
            view.values.iter().map(|value| if value.is_empty() { Datum::None } else { datum(value) });
        machine::own_code(|| Datum::record(names.zip(values)))
    }

    fn save_whole(&self, nodes: &[Option<Node>]) -> Option<Box<dyn Any>> {
        let execution = self.execution.borrow();
        if execution.is_over() {
            return None;
        }
        let copy = ClusterCopy::of(&execution, nodes);
        *self.last_snapshot.borrow_mut() = copy.as_ref().map(|copy| copy.bytes).map_err(String::clone);
        Some(Box::new(copy.ok()?))
    }

    fn load_whole(&self, saved: &dyn Any) -> Option<Vec<Option<Node>>> {
        let saved: &ClusterCopy = saved.downcast_ref()?;
        // Without a copy, the caller executes the steps again.
        let copy = ClusterCopy::of(&saved.execution, &saved.nodes).ok()?;
        self.execution.replace(copy.execution);
        Some(copy.nodes)
    }

    fn inspector<'a>(&'a self, nodes: &'a [Option<Node>]) -> Option<Box<dyn Inspector + 'a>> {
        Some(Box::new(ClusterInspector {
            config: &self.config,
            execution: &self.execution,
            last_snapshot: &self.last_snapshot,
            nodes,
        }))
    }

    fn has_long_calls(&self) -> bool {
        true
    }

    fn kind(&self, message: &Message) -> u8 {
        self.kinds[usize::from(message.packet.kind())]
    }
}
