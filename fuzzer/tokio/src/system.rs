//! The nodes of a service in a world.

use crate::clients::{Asked, Clients};
use crate::clock;
use crate::host::{self, Execution, Host};
use crate::node::Node;
use crate::park::Run;
use crate::view::View;
use misrule_interpose::kernel::points::{self, Unpreempted};
use misrule_interpose::runtime::Runtime;
use misrule_kernel::files::Shared;
use misrule_kernel::net::{Body, KINDS, Packet};
use misrule_kernel::{Disorder, Rules, State};
use misrule_protocols::Labels;
use misrule_world::{
    BootError, Context, DrawName, ExtraCounts, Input, NodeId, Recovery, Settings, Setup, TOKIO_RULES,
    Vocabulary, caught_panic, first_caught_panic, has_caught_panic, log,
};
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The timer that advances a node's clock.
const CLOCK: u8 = 0;
/// The local step that makes delayed data readable, and resumes held threads and work that was cut short.
const LATE: u8 = 0;
/// The local step that completes the oldest pending sync.
const SYNC: u8 = 1;
const SEED: u8 = 0;
const DISORDER: u8 = 1;
const PREEMPT: u8 = 2;

/// How far a clock runs in a step of a recovery, and under a contract that orders timers: all clocks must run
/// equally fast there.
const TICK: Duration = Duration::from_millis(10);

/// The lens over what services report.
pub(crate) const REPORTED: &str = "reported@impl";

/// The service's `main`. Its future returns the error with which the service ends, if any.
pub(crate) type Main = Arc<dyn Fn(Node) -> Pin<Box<dyn Future<Output = Option<String>>>> + Send + Sync>;

/// The user's view of the running node, unless that would have to wait.
pub(crate) type Look = Arc<dyn Fn() -> Option<Rc<dyn Any>> + Send + Sync>;

/// What a [`Service`](crate::Service) says about its nodes.
#[derive(Clone)]
pub(crate) struct Parts {
    pub(crate) nodes: NodeId,
    pub(crate) main: Main,
    pub(crate) clients: Option<Clients>,
    pub(crate) look: Option<Look>,
    /// Whether the nodes can only use the standard library's files, and not this crate's.
    pub(crate) needs_libc: bool,
    pub(crate) may_stay_down: u8,
    pub(crate) disk_growth_max: Option<u64>,
    /// The time at the start of an execution, after the usual date.
    pub(crate) first: Duration,
}

/// All nodes of a service.
pub(crate) struct Cluster {
    pub(crate) vocabulary: Vocabulary,
    pub(crate) parts: Parts,
    settings: Arc<Settings>,
    shared: Arc<Shared>,
    pub(crate) rules: Rules,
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
    pub(crate) counts: Rc<RefCell<ExtraCounts>>,
    labels: RefCell<Labels>,
    /// The latest time that a clock has shown in this execution.
    latest: Cell<Duration>,
}

/// A running node.
pub struct Server {
    /// `None` once the service has ended.
    runtime: Option<Runtime>,
    host: Arc<Host>,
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
        let rules = match setup.settings.integer(TOKIO_RULES) {
            1 => Rules::V1,
            2 => Rules::V2,
            3 => Rules::V3,
            _ => Rules::V4,
        };
        if rules.preempts_threads && points::is_instrumented() {
            vocabulary.draws.push(DrawName::PREEMPT);
        }
        Self {
            vocabulary,
            parts,
            settings: Arc::new(setup.settings.clone()),
            shared,
            rules,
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

    /// The host of a node that is up.
    fn host(&self, node: NodeId) -> Option<Arc<Host>> {
        self.execution.borrow().host(node)
    }

    /// When a node starts, resets the connections on which other nodes are still sending to its previous
    /// incarnation.
    fn reset_stale_connections(&self, cx: &mut Context<Packet>) {
        for node in 0..cx.nodes() {
            let Some(host) = self.host(node) else { continue };
            for packet in host.machine.with(|state| state.resets_from(cx.me())) {
                cx.send(node, packet);
            }
        }
    }

    /// Whether a node is down, or left out of a recovery.
    fn is_gone(&self, node: NodeId) -> bool {
        let is_left_out = |core: u32| core.checked_shr(node.into()).is_some_and(|rest| rest & 1 == 0);
        self.host(node).is_none() || self.recovers.get().is_some_and(is_left_out)
    }

    /// What the tasks of a node wait for, besides clients and each other.
    pub(crate) fn waits(&self, node: NodeId) -> String {
        let Some(host) = self.host(node) else {
            return "a start".to_owned();
        };
        let (sockets, has_syncs) = host.machine.with(|state| (state.socket_waits(), state.has_syncs()));
        let mut waits: Vec<String> =
            sockets.into_iter().map(|(what, times)| format!("{what} ({times} times)")).collect();
        if has_syncs {
            waits.push("a sync".to_owned());
        }
        let waits =
            if waits.is_empty() { "clients, timers or its own tasks".to_owned() } else { waits.join(", ") };
        match host.process().client_error.as_ref().filter(|_| self.rules.reports_client_errors) {
            Some(error) => format!("{waits}; its last client got: {error}"),
            None => waits,
        }
    }

    /// Whether the node's latest call has ended with an error.
    pub(crate) fn has_erred(&self, node: NodeId) -> bool {
        self.host(node).is_some_and(|host| {
            let process = host.process();
            process.erred_call == Some(process.calls)
        })
    }

    /// Does one step of a node.
    fn step(&self, server: &mut Server, run: Run, cx: &mut Context<Packet>, act: impl FnOnce(&Host)) {
        // Destructors that panicked when a process died say nothing about this step.
        let _ = caught_panic();
        let host = &server.host;
        host.machine.check_remains();
        let disorder = cx.draw(DISORDER);
        host.machine.with(|state| state.begin(disorder));
        host.machine.plan_preemptions(cx.fixed_draw(PREEMPT));
        host.enter(|| match &server.runtime {
            Some(runtime) => clock::run(host, runtime, run, || act(host)),
            // The service has ended. Its machine still refuses connections.
            None => act(host),
        });
        if let Some((look, runtime)) = self.parts.look.as_ref().zip(server.runtime.as_ref())
            && !has_caught_panic()
            && !host.machine.with(|state| state.is_dead())
        {
            let _unpreempted = Unpreempted::begin();
            let waits = host.machine.with(|state| state.main_waits());
            server.seen = host.enter(|| runtime.block_on(async { look() })).or(server.seen.take());
            // Threads and syncs have gone on meanwhile, so no crash would find them halfway.
            if host.machine.with(|state| state.main_waits()) != waits {
                host.machine.refuse(
                    "a blocking lock in its view, while a thread holds it: use `try_lock`".to_owned(),
                );
            }
        }
        // Stores to mapped files are in the page cache before anything leaves the node.
        host.machine.with(State::write_back);
        if let Some(trouble) = host.machine.with(State::take_shortage) {
            misrule_world::machine::fails(trouble);
        }
        let caught = if self.rules.judges_first_panic { first_caught_panic() } else { caught_panic() };
        let panic = host.machine.with(State::take_panic).or(caught);
        let has_returned = host.process().ended.is_some();
        let ends = panic.is_some() || has_returned;
        server.view.update(host, panic);
        if ends && server.runtime.is_some() {
            host.enter(|| {
                host.machine.finish();
                // This wakes tasks, and their runtime then writes to a descriptor that only this node has.
                host.machine.with(State::close_sockets);
            });
            server.kill();
        }
        server.host.process().answers.drain(..).for_each(|(call, answer)| cx.answer(call, answer));
        let is_unfinished = server.runtime.is_some() && server.host.process().park.is_unfinished;
        server.host.machine.with(|state| {
            state.sent().for_each(|(to, packet)| cx.send(to, self.labelled(packet)));
            for (step, is_enabled) in [(LATE, state.has_late() || is_unfinished), (SYNC, state.has_syncs())] {
                if is_enabled { cx.enable_local(step) } else { cx.disable_local(step) }
            }
            self.latest.set(self.latest.get().max(state.now()));
            let mut counts = self.counts.borrow_mut();
            counts.has_file_write |= state.has_written();
            counts.lacks_preemption |= state.has_spawned() && !points::is_instrumented();
        });
        self.answer_probes(&server.host, cx);
    }

    /// A node that abandons a connection sends nothing. Its peer finds out only if it probes the connection,
    /// so the reset that answers the probe is queued on the link until the partition ends.
    fn answer_probes(&self, host: &Host, cx: &mut Context<Packet>) {
        for (node, reset) in host.machine.with(State::take_timed_out) {
            let probes = |peer: Arc<Host>| peer.machine.with(|state| state.would_get(&reset));
            if self.host(node).is_some_and(probes) {
                cx.send(node, reset);
            }
        }
    }

    /// Names the request or reply in a packet, while a trace is recorded.
    fn labelled(&self, mut packet: Packet) -> Packet {
        if log::wanted() && self.rules.labels_packets {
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
            let kept = std::mem::take(&mut self.host.process().kept);
            self.host.enter(|| {
                self.host.machine.kill(move || {
                    runtime.shutdown_background();
                    drop(kept);
                });
            });
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.host.process().has_crashed = true;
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
        let rules = self.rules;
        let disk = cx.disk();
        let setup = misrule_kernel::Setup { me: number, nodes, rules, disk, shared, seed, now };
        let host = Host::new(setup, self.execution.borrow().clone(), clock::on_poll);
        // Tokio reads the clock when it makes a runtime.
        if self.rules.sets_clock_at_boot {
            misrule_world::set_time(now);
        }
        let runtime = host.enter(|| clock::runtime(&host, seed));
        let runtime = runtime.map_err(|error| BootError(format!("no tokio runtime: {error}")))?;
        let mut server =
            Server { runtime: Some(runtime), host, idle: 0, ticks: 0, view: View::default(), seen: None };
        let main = Arc::clone(&self.parts.main);
        let node = self.node(number);
        cx.set_timer(CLOCK);
        self.step(&mut server, Run::Still, cx, |_| {
            crate::task::spawn_local(async move {
                let error = main(node).await;
                host::with(|process| process.ended = Some(error.map_or(Ok(()), Err)));
            });
        });
        Ok(server)
    }

    fn node(&self, number: NodeId) -> Node {
        Node { number, nodes: self.parts.nodes, settings: Arc::clone(&self.settings) }
    }

    /// Whether the service has given up after a disk fault, and a supervisor would now start it again.
    fn awaits_restart(&self, server: &Server) -> bool {
        self.rules.restarts_after_disk_faults
            && self.recovers.get().is_some()
            && server.runtime.is_none()
            && server.host.machine.with(|state| state.has_disk_failed())
    }

    pub(crate) fn handle(&self, server: &mut Server, input: Input<Packet>, cx: &mut Context<Packet>) {
        match input {
            Input::Message { from, message } => {
                if let Some(sender) = self.host(from) {
                    sender.machine.with(|state| state.acknowledge(&message));
                }
                self.step(server, Run::Still, cx, |host| {
                    host.machine.with(|state| state.arrive(from, message));
                });
            }
            Input::Timer(_) if self.awaits_restart(server) => {
                server.host.process().has_crashed = true;
                match self.boot(true, cx) {
                    Ok(restarted) => *server = restarted,
                    Err(BootError(why)) => misrule_world::machine::fails(why),
                }
            }
            Input::Timer(_) => {
                cx.set_timer(CLOCK);
                if self.rules.crashes_break_connections {
                    let is_cut_off = |node| self.rules.partitions_break_connections && cx.is_cut_off(node);
                    let is_silent = |node| self.is_gone(node) || is_cut_off(node);
                    server.host.machine.with(|state| state.set_silent_peers(is_silent));
                }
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
                let has_run = server.host.process().park.has_run;
                // An `interval` fires once for each tick that it has missed, so an idle clock jumps about a
                // minute at most.
                let most = if self.rules.has_short_idle_jumps { 6 } else { 16 };
                server.idle = if has_run { 0 } else { (server.idle + 1).min(most) };
            }
            Input::Local(SYNC) => {
                self.step(server, Run::Still, cx, |host| _ = host.machine.with(State::sync_next));
            }
            Input::Local(_) => self.step(server, Run::Still, cx, |host| host.machine.with(State::catch_up)),
            Input::Request { operation, argument, call, .. } => {
                let node = self.node(cx.me());
                let is_recovering = self.recovers.get().is_some();
                let clients = self.parts.clients.as_ref().filter(|_| server.runtime.is_some());
                self.step(server, Run::Still, cx, |_| {
                    if let Some(clients) = clients {
                        clients.spawn(&Asked { node, operation, argument, call }, is_recovering);
                    }
                });
            }
        }
    }
}
