//! The nodes of a service in a world.

use crate::clients::Asked;
use crate::clock;
use crate::host;
use crate::node::Node;
use crate::park::Run;
use crate::parts::Parts;
use crate::running::{self, Execution, Running};
use crate::view::View;
use crate::workers;
use misrule_interpose::kernel::points::{self, Unpreempted};
use misrule_interpose::runtime::{Globals, Runtime, reset_counters};
use misrule_kernel::files::Shared;
use misrule_kernel::net::{Body, KINDS, Packet};
use misrule_kernel::{Disorder, State};
use misrule_protocols::Labels;
use misrule_world::{
    BootError, Context, DrawName, Hosts, Input, NodeId, Recovery, ServiceCounts, Settings, Setup, Vocabulary,
    caught_panic, first_caught_panic, has_caught_panic, log,
};
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;

/// The timer that advances a node's clock.
const CLOCK: u8 = 0;
/// The local step that makes delayed data readable, and resumes held threads and work that was cut short.
const LATE: u8 = 0;
/// The local step that completes the oldest pending sync.
const SYNC: u8 = 1;
const SEED: u8 = 0;
const DISORDER: u8 = 1;

/// How far a clock runs in a step of a recovery, and under a contract that orders timers: all clocks must run
/// equally fast there.
const TICK: Duration = Duration::from_millis(10);

/// How often the jump of an idle clock doubles, from one second. An `interval` fires once for each tick that
/// it has missed, so the clock jumps about a minute at most.
const IDLE_DOUBLINGS: u32 = 6;

/// The lens over what services report.
pub(crate) const REPORTED: &str = "reported@impl";

/// All nodes of a service.
pub(crate) struct Cluster {
    pub(crate) vocabulary: Vocabulary,
    pub(crate) parts: Parts,
    pub(crate) hosts: Hosts,
    /// The number of the draw that preempts threads, if this build can.
    preempt: Option<u8>,
    settings: Arc<Settings>,
    shared: Arc<Shared>,
    /// The position of the lens over the nodes' reported values, if it is used.
    pub(crate) lens: Option<u8>,
    /// Whether the liveness phase checks eventual properties. It then counts each tick as the same time.
    pub(crate) has_even_ticks: Cell<bool>,
    execution: RefCell<Arc<Execution>>,
    /// Whether the contract has a clock.
    has_clock: bool,
    /// The nodes that take part in a recovery, while one goes on.
    pub(crate) recovers: Rc<Cell<Option<u32>>>,
    /// What nodes have done in any execution.
    pub(crate) counts: Rc<RefCell<ServiceCounts>>,
    labels: RefCell<Labels>,
    /// The latest time that a clock has shown in this execution.
    latest: Cell<Duration>,
}

/// A running node.
pub struct Server {
    /// `None` once the service has ended.
    runtime: Option<Runtime>,
    running: Arc<Running>,
    /// The number of consecutive clock steps in which nothing ran.
    idle: u32,
    /// Steps of its clock in a recovery.
    ticks: u32,
    pub(crate) view: View,
    /// The last result of [`Parts::look`].
    pub(crate) seen: Option<Rc<dyn Any>>,
}

impl Cluster {
    pub(crate) fn new(parts: Parts, shared: Arc<Shared>, setup: &Setup) -> Self {
        clock::prepare();
        // A host is the sign that nodes may use the AWS SDK.
        if !parts.hosts.is_empty() {
            Globals::separate_budgets();
        }
        if parts.takes_log {
            crate::log::take_records();
        }
        let nodes = parts.nodes;
        let mut vocabulary = Vocabulary {
            nodes,
            kinds: KINDS.to_vec(),
            timers: vec!["clock"],
            timer_ticks: vec![TICK.as_millis() as u32],
            locals: vec!["late", "sync"],
            draws: vec![
                DrawName { name: "seed", below: u32::MAX },
                DrawName { name: "disorder", below: Disorder::BELOW },
            ],
            ..Vocabulary::default()
        };
        if let Some(clients) = &parts.clients {
            clients.describe(&mut vocabulary);
        }
        let hosts = host::describe(&parts.hosts, &mut vocabulary);
        let preempt = points::is_instrumented().then_some(vocabulary.draws.len() as u8);
        vocabulary.draws.extend(preempt.map(|_| DrawName::PREEMPT));
        Self {
            hosts,
            preempt,
            vocabulary,
            parts,
            settings: Arc::new(setup.settings.clone()),
            shared,
            lens: setup.lenses.iter().position(|lens| lens == REPORTED).map(|lens| lens as u8),
            has_even_ticks: Cell::default(),
            execution: RefCell::default(),
            labels: RefCell::default(),
            has_clock: setup.contract.clock.within.is_some(),
            recovers: Rc::default(),
            counts: Rc::default(),
            latest: Cell::default(),
        }
    }

    /// A node that is up.
    fn running(&self, node: NodeId) -> Option<Arc<Running>> {
        self.execution.borrow().running(node)
    }

    /// When a node starts, resets the connections on which other nodes are still sending to its previous
    /// incarnation. An idle connection with keepalives is reset at once too, since a liveness phase does not
    /// last for the two hours that its next keepalive may take.
    fn reset_stale_connections(&self, cx: &mut Context<Packet>) {
        for node in 0..cx.nodes() {
            let Some(running) = self.running(node) else { continue };
            for packet in running.machine.with(|state| state.resets_from(cx.me())) {
                cx.send(node, packet);
            }
        }
    }

    /// Whether a node is down, or left out of a recovery.
    fn is_gone(&self, node: NodeId) -> bool {
        let is_left_out = |core: u32| core.checked_shr(node.into()).is_some_and(|rest| rest & 1 == 0);
        self.running(node).is_none() || self.recovers.get().is_some_and(is_left_out)
    }

    /// What the tasks of a node wait for, besides clients and each other.
    pub(crate) fn waits(&self, node: NodeId) -> String {
        let Some(running) = self.running(node) else {
            return "a start".to_owned();
        };
        let (sockets, has_syncs) = running.machine.with(|state| (state.socket_waits(), state.has_syncs()));
        let mut waits: Vec<String> =
            sockets.into_iter().map(|(what, times)| format!("{what} ({times} times)")).collect();
        if has_syncs {
            waits.push("a sync".to_owned());
        }
        let waits =
            if waits.is_empty() { "clients, timers or its own tasks".to_owned() } else { waits.join(", ") };
        match &running.process().client_error {
            Some(error) => format!("{waits}; its last client got: {error}"),
            None => waits,
        }
    }

    /// Whether the node's latest call has ended with an error.
    pub(crate) fn has_erred(&self, node: NodeId) -> bool {
        self.running(node).is_some_and(|running| {
            let process = running.process();
            process.erred_call == Some(process.calls)
        })
    }

    /// Does one step of a node.
    fn step(&self, server: &mut Server, run: Run, cx: &mut Context<Packet>, act: impl FnOnce(&Running)) {
        // Destructors that panicked when a process died say nothing about this step.
        let _ = caught_panic();
        let running = &server.running;
        running.machine.check_remains();
        let disorder = cx.draw(DISORDER);
        running.machine.with(|state| state.begin(disorder));
        running.machine.plan_preemptions(self.preempt.and_then(|name| cx.fixed_draw(name)));
        self.arm_faults(running, cx);
        running.enter(|| {
            reset_counters();
            match &server.runtime {
                Some(runtime) => clock::run(running, runtime, run, || act(running)),
                // The service has ended. Its machine still refuses connections.
                None => act(running),
            }
        });
        if let Some((look, runtime)) = self.parts.look.as_ref().zip(server.runtime.as_ref())
            && cx.me() < self.parts.nodes
            && !has_caught_panic()
            && !running.machine.with(|state| state.is_dead())
        {
            points::stop_at(None);
            // A view that may block needs time slices, since it may spin for a thread.
            let _unpreempted = (!self.parts.look_may_block).then(Unpreempted::begin);
            let waits = running.machine.with(|state| state.main_waits());
            server.seen = running.enter(|| runtime.block_on(async { look() })).or(server.seen.take());
            // Threads and syncs have gone on meanwhile, so no crash would find them halfway.
            if running.machine.with(|state| state.main_waits()) != waits && !self.parts.look_may_block {
                running.machine.refuse(
                    "a blocking lock in its view, while a thread holds it: use `try_lock`".to_owned(),
                );
            }
        }
        // Stores to mapped files are in the page cache before anything leaves the node.
        running.machine.with(State::write_back);
        if let Some(trouble) = running.machine.with(State::take_shortage) {
            misrule_world::machine::fails(trouble);
        }
        let caught = first_caught_panic();
        let panic = running.machine.with(State::take_panic).or(caught);
        let has_returned = running.process().ended.is_some();
        let ends = panic.is_some() || has_returned;
        server.view.update(running, panic);
        if ends && server.runtime.is_some() {
            running.enter(|| {
                running.machine.finish();
                // This wakes tasks, and their runtime then writes to a descriptor that only this node has.
                running.machine.with(State::close_sockets);
            });
            server.kill();
        }
        server.running.process().answers.drain(..).for_each(|(call, answer)| cx.answer(call, answer));
        let is_unfinished = server.runtime.is_some() && server.running.process().park.is_unfinished;
        server.running.machine.with(|state| {
            state.sent().for_each(|(to, packet)| cx.send(to, self.labelled(packet)));
            for (step, is_enabled) in [(LATE, state.has_late() || is_unfinished), (SYNC, state.has_syncs())] {
                if is_enabled { cx.enable_local(step) } else { cx.disable_local(step) }
            }
            self.latest.set(self.latest.get().max(state.now()));
        });
        self.count(&server.running);
        self.answer_probes(&server.running, cx);
    }

    /// Adds what a step has done to the counts.
    fn count(&self, running: &Running) {
        let mut counts = self.counts.borrow_mut();
        for fault in running.process().struck.drain(..) {
            *counts.host_faults.entry(fault.to_owned()).or_default() += 1;
        }
        let can_preempt = self.preempt.is_some();
        counts.add(&running.machine.with(|state| ServiceCounts {
            has_file_write: state.has_written(),
            has_threads: if can_preempt { state.has_own_threads() } else { state.has_spawned() },
            has_preemption: can_preempt && state.has_points_on_threads(),
            datagrams: state.take_disturbed_datagrams(),
            ..ServiceCounts::default()
        }));
    }

    /// Arms the own faults of a host that the schedule has chosen. A liveness phase has none.
    fn arm_faults(&self, running: &Running, cx: &mut Context<Packet>) {
        let armed = &mut running.process().armed;
        for (draw, _) in &self.hosts.draws {
            armed.extend(
                cx.fixed_draw(*draw).map(|skips| (self.vocabulary.draws[usize::from(*draw)].name, skips)),
            );
        }
        if self.recovers.get().is_some() {
            armed.clear();
        }
    }

    /// A node that abandons a connection sends nothing. Its peer finds out only if it probes the connection,
    /// so the reset that answers the probe is queued on the link until the partition ends.
    fn answer_probes(&self, running: &Running, cx: &mut Context<Packet>) {
        for (node, reset) in running.machine.with(State::take_timed_out) {
            let probes = |peer: Arc<Running>| peer.machine.with(|state| state.would_get(&reset));
            if self.running(node).is_some_and(probes) {
                cx.send(node, reset);
            }
        }
    }

    /// Names the request or reply in a packet, while a trace is recorded.
    fn labelled(&self, mut packet: Packet) -> Packet {
        if log::wanted() {
            let mut labels = self.labels.borrow_mut();
            match &packet.body {
                Body::Connect => labels.forget(packet.from, packet.to),
                Body::Data(bytes) => packet.label = labels.see(packet.from, packet.to, bytes),
                _ => {}
            }
        }
        packet
    }
}

impl Server {
    /// Ends the process: its tasks are dropped, and its threads end.
    fn kill(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            let kept = std::mem::take(&mut self.running.process().kept);
            self.running.enter(|| {
                let drop_tasks = move || {
                    runtime.shutdown_background();
                    drop(kept);
                };
                self.running.machine.kill(drop_tasks, Globals::end_pool);
                if Globals::has_budgets() {
                    count_leaked_budgets();
                }
            });
        }
    }
}

/// Lets a worker be replaced before the small leaks of many crashes add up.
fn count_leaked_budgets() {
    /// So many take about as much memory as a thread that is left behind.
    const PER_THREAD: u32 = 128;
    static LEAKED: AtomicU32 = AtomicU32::new(1);
    if LEAKED.fetch_add(1, Relaxed).is_multiple_of(PER_THREAD) {
        misrule_world::machine::count_left_behind();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.running.process().has_crashed = true;
        self.kill();
    }
}

impl Cluster {
    pub(crate) fn boot(&self, restarts: bool, cx: &mut Context<Packet>) -> Result<Server, BootError> {
        let number = cx.me();
        let nodes = cx.nodes();
        self.reset_stale_connections(cx);
        // A clock does not go back because its node starts again.
        let now = if restarts { self.latest.get() } else { self.parts.first };
        self.latest.set(now);
        if number == 0 && !restarts {
            self.labels.take();
            self.execution.take();
        }
        let seed = cx.draw(SEED);
        let shared = Arc::clone(&self.shared);
        let hides_crashes = self.parts.hides_crashes;
        let disk = cx.disk();
        let setup = misrule_kernel::Setup { me: number, nodes, hides_crashes, disk, shared, seed, now };
        let running = Running::new(setup, self.execution.borrow().clone(), clock::on_poll);
        for (node, host) in (self.parts.nodes..).zip(&self.parts.hosts) {
            running.machine.with(|state| state.add_host_name(host.name, node));
        }
        let host = number.checked_sub(self.parts.nodes).map(|at| &self.parts.hosts[usize::from(at)]);
        running.process().reported.extend(host.map(|host| ("host", host.name.to_owned())));
        // Tokio reads the clock when it makes a runtime.
        misrule_world::set_time(now);
        let runtime = running.enter(|| clock::runtime(&running, seed));
        let runtime = runtime.map_err(|error| BootError(format!("no tokio runtime: {error}")))?;
        let mut server =
            Server { runtime: Some(runtime), running, idle: 0, ticks: 0, view: View::default(), seen: None };
        let main = Arc::clone(host.map_or(&self.parts.main, |host| &host.main));
        let workers = if host.is_some() { 0 } else { self.parts.workers };
        let node = self.node(number);
        server.running.process().node = Some(node.clone());
        cx.set_timer(CLOCK);
        self.step(&mut server, Run::Still, cx, |_| {
            crate::task::spawn_local(async move {
                let error = workers::run(workers, move || main(node)).await;
                running::with(|process| process.ended = Some(error.map_or(Ok(()), Err)));
            });
        });
        Ok(server)
    }

    fn node(&self, number: NodeId) -> Node {
        Node { number, nodes: self.parts.nodes, settings: Arc::clone(&self.settings) }
    }

    /// Whether the service has given up after a disk fault, and a supervisor would now start it again.
    fn awaits_restart(&self, server: &Server) -> bool {
        self.recovers.get().is_some()
            && server.runtime.is_none()
            && server.running.machine.with(|state| state.has_disk_failed())
    }

    pub(crate) fn handle(&self, server: &mut Server, input: Input<Packet>, cx: &mut Context<Packet>) {
        match input {
            Input::Message { from, message } => {
                if let Some(sender) = self.running(from) {
                    sender.machine.with(|state| state.acknowledge(&message));
                }
                self.step(server, Run::Still, cx, |running| {
                    running.machine.with(|state| state.arrive(from, message));
                });
            }
            Input::Timer(_) if self.awaits_restart(server) => {
                server.running.process().has_crashed = true;
                match self.boot(true, cx) {
                    Ok(restarted) => *server = restarted,
                    Err(BootError(why)) => misrule_world::machine::fails(why),
                }
            }
            Input::Timer(_) => {
                cx.set_timer(CLOCK);
                let is_silent = |node| self.is_gone(node) || cx.is_cut_off(node);
                server.running.machine.with(|state| state.set_silent_peers(is_silent));
                let run = if self.recovers.get().is_some() && self.has_even_ticks.get() {
                    // The phase adds up to a millisecond to each tick, and a node must not get less time.
                    Run::For(TICK + Duration::from_millis(1))
                } else if self.recovers.get().is_some() {
                    // In the liveness phase, a timer takes more rounds the more often it has fired. The tick
                    // grows too, so that the time per round does not shrink.
                    server.ticks += 1;
                    Run::For(TICK * (1 + server.ticks / Recovery::FIRED_TO_GROW))
                } else if self.has_clock {
                    Run::For(TICK)
                } else {
                    Run::ToTimer(Duration::from_secs(1 << server.idle))
                };
                self.step(server, run, cx, |_| {});
                let has_run = server.running.process().park.has_run;
                server.idle = if has_run { 0 } else { (server.idle + 1).min(IDLE_DOUBLINGS) };
            }
            Input::Local(SYNC) => {
                self.step(server, Run::Still, cx, |running| _ = running.machine.with(State::sync_next));
            }
            Input::Local(_) => {
                self.step(server, Run::Still, cx, |running| running.machine.with(State::catch_up));
            }
            Input::Request { operation, argument, call, .. } => {
                let node = self.node(cx.me());
                let is_recovering = self.recovers.get().is_some();
                let clients = self.parts.clients.as_ref().filter(|_| server.runtime.is_some());
                self.step(server, Run::Still, cx, |_| {
                    if let Some(clients) = clients {
                        clients.spawn(
                            Asked { node, operation, argument, call },
                            is_recovering,
                            self.parts.workers,
                        );
                    }
                });
            }
        }
    }
}
