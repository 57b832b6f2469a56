//! The running node, which a service's code reaches through a thread-local. So sockets and files hold only
//! their IDs.

use crate::log;
use crate::node::Node;
use crate::park::Park;
use crate::turns::Turns;
use misrule_interpose::kernel::points::Unpreempted;
use misrule_interpose::runtime::{self, Globals};
use misrule_kernel::{Errno, Hooks, Machine, Setup, State, Stuck};
use misrule_world::machine::WAITS_IN_PLACE;
use misrule_world::{Answer, Call, NodeId};
use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

/// misrule's exit code for a target that it cannot run.
const EXIT_UNSUPPORTED: i32 = 65;

/// A task that sleeps this often inside `block_in_place` is taken to poll for another task.
const SLEEPS_IN_PLACE_MAX: u32 = 10_000;

/// A hook for tokio's calls to epoll. It gets the time for which tokio would wait.
pub(crate) type PollHook = fn(&Running, Option<Duration>);

/// All state of a running node except its tasks.
pub(crate) struct Running {
    pub(crate) machine: Arc<Machine>,
    globals: Globals,
    process: Mutex<Process>,
    execution: Arc<Execution>,
}

/// What the nodes of an execution share.
#[derive(Default)]
pub(crate) struct Execution {
    /// The values of [`per_execution`], each in a mutex of its own.
    values: Mutex<Values>,
    /// The latest start of each node.
    nodes: Mutex<BTreeMap<NodeId, Weak<Running>>>,
}

impl Execution {
    /// A node that is up.
    pub(crate) fn running(&self, node: NodeId) -> Option<Arc<Running>> {
        lock(&self.nodes).get(&node)?.upgrade().filter(|running| !running.process().has_crashed)
    }
}

/// At most one value of each type.
#[derive(Default)]
pub(crate) struct Values(Vec<Arc<dyn Any + Send + Sync>>);

impl Values {
    fn get<T: Send + Sync + 'static>(&self) -> Option<Arc<T>> {
        self.0.iter().find_map(|known| Arc::clone(known).downcast().ok())
    }

    /// Keeps the value, unless another thread has added one of its type meanwhile. Returns the kept one.
    fn add<T: Send + Sync + 'static>(&mut self, value: &Arc<T>) -> Arc<T> {
        self.get().unwrap_or_else(|| {
            self.0.push(value.clone());
            Arc::clone(value)
        })
    }
}

/// A lock on state of the adapter. No thread is preempted while it holds one.
pub(crate) struct Locked<'a, T> {
    guard: MutexGuard<'a, T>,
    _unpreempted: Unpreempted,
}

fn lock<T>(mutex: &Mutex<T>) -> Locked<'_, T> {
    let unpreempted = Unpreempted::begin();
    Locked { guard: mutex.lock().unwrap_or_else(PoisonError::into_inner), _unpreempted: unpreempted }
}

impl<T> Deref for Locked<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.guard
    }
}

impl<T> DerefMut for Locked<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.guard
    }
}

/// The adapter's state for the service on one node.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each may hold with any other")]
pub(crate) struct Process {
    pub(crate) node: Option<Node>,
    pub(crate) answers: Vec<(Call, Answer)>,
    /// The number of answered probes of the liveness phase.
    pub(crate) recovered: u32,
    /// The error of the last request, if it had one.
    pub(crate) client_error: Option<String>,
    /// The number of client calls that have begun on this node, and the number of the latest one that got an
    /// error.
    pub(crate) calls: u64,
    pub(crate) erred_call: Option<u64>,
    pub(crate) reported: Vec<(&'static str, String)>,
    /// How the service ended, if it has: with an error, or without one.
    pub(crate) ended: Option<Result<(), String>>,
    /// The first property of an [`Engine`](crate::Engine) that is broken.
    pub(crate) broken: Option<crate::broken::Broken>,
    /// The values of [`per_node`].
    pub(crate) kept: Values,
    /// Whether the node has crashed. A thread that never ends keeps its node alive.
    pub(crate) has_crashed: bool,
    /// The own faults of a host that are about to strike, each with the chances that it lets pass first.
    pub(crate) armed: BTreeMap<&'static str, u32>,
    /// Those that have struck in this step.
    pub(crate) struck: Vec<&'static str>,
    /// Whether an [`Engine`](crate::Engine) has run since its last view.
    pub(crate) has_engine_run: bool,
    /// Whether the main thread runs its code, and whether that waits for something that cannot come.
    pub(crate) is_in_engine: bool,
    pub(crate) has_deadlock: bool,
    pub(crate) park: Park,
    pub(crate) turns: Turns,
}

thread_local! {
    static CURRENT: RefCell<Option<Arc<Running>>> = const { RefCell::new(None) };
}

impl Running {
    pub(crate) fn new(setup: Setup, execution: Arc<Execution>, polls: PollHook) -> Arc<Self> {
        let node = setup.me;
        let process = Process { park: Park::new(setup.now), ..Process::default() };
        let running = Arc::new_cyclic(|running| Self {
            machine: Machine::new(setup, Box::new(KernelHooks { running: running.clone(), polls })),
            globals: Globals::default(),
            process: Mutex::new(process),
            execution,
        });
        lock(&running.execution.nodes).insert(node, Arc::downgrade(&running));
        running
    }

    /// Runs `code` as this node: the only place where code of a service runs.
    pub(crate) fn enter<R>(self: &Arc<Self>, code: impl FnOnce() -> R) -> R {
        /// Restores the previous node, after a panic too.
        struct Leave(Option<Arc<Running>>);
        impl Drop for Leave {
            fn drop(&mut self) {
                CURRENT.set(self.0.take());
            }
        }
        let _globals = self.globals.enter();
        let _leave = Leave(CURRENT.replace(Some(Arc::clone(self))));
        log::collect(|| self.machine.enter(code))
    }

    /// Locks the state. While you hold the guard, run no code of the service and wake no task.
    pub(crate) fn process(&self) -> Locked<'_, Process> {
        lock(&self.process)
    }
}

/// The callbacks from a node's kernel to the adapter.
struct KernelHooks {
    running: Weak<Running>,
    polls: PollHook,
}

impl Hooks for KernelHooks {
    fn polls(&self, idle: Option<Duration>) {
        self.running.upgrade().inspect(|running| (self.polls)(running, idle));
    }

    fn on_thread(&self, run: &mut dyn FnMut()) {
        self.running.upgrade().inspect(|running| running.enter(run));
    }

    fn spawns(&self) {
        self.running.upgrade().inspect(|running| running.globals.notice_pool());
    }

    fn lends(&self, run: &mut dyn FnMut()) {
        let running = self.running.upgrade();
        let _globals = running.as_ref().map(|running| running.globals.enter());
        run();
    }

    fn other_nodes(&self) -> Vec<Arc<Machine>> {
        let Some(own) = self.running.upgrade() else { return Vec::new() };
        let nodes = own.machine.with(|state| state.nodes());
        let others = (0..nodes).filter_map(|node| own.execution.running(node));
        others
            .filter(|running| !Arc::ptr_eq(running, &own))
            .map(|running| Arc::clone(&running.machine))
            .collect()
    }

    fn is_stuck(&self, how: Stuck) {
        let Some(running) = self.running.upgrade().filter(|it| !it.machine.with(|state| state.is_dead()))
        else {
            return;
        };
        if how == Stuck::Forever && running.process().is_in_engine {
            // This leaves the operation for good, and the engine then reports the deadlock.
            running.process().has_deadlock = true;
            drop(running);
            return misrule_interpose::kernel::abandon();
        }
        if !(runtime::blocks_in_place() || how == Stuck::Forever && runtime::has_nested_runtime()) {
            return;
        }
        // With several workers, the task would go on. So its hang or its timeout would be a false failure.
        running.process().park.sleeps_in_place += 1;
        if how != Stuck::Sleep || running.process().park.sleeps_in_place > SLEEPS_IN_PLACE_MAX {
            misrule_world::outside(|| {
                let _ = writeln!(io::stderr(), "{WAITS_IN_PLACE}");
                std::process::exit(EXIT_UNSUPPORTED)
            });
        }
    }
}

impl Node {
    /// The node whose code runs, as in a [view](crate::Service::view). `None` outside of nodes.
    pub fn current() -> Option<Self> {
        with(|process| process.node.clone())?
    }
}

/// The node that runs; `None` outside of nodes.
pub(crate) fn current() -> Option<Arc<Running>> {
    // A socket in a thread-local of the service may be dropped after `CURRENT`.
    CURRENT.try_with(|current| current.borrow().clone()).ok()?
}

/// Calls `act` with the adapter's state for the running node; `None` outside of nodes.
pub(crate) fn with<R>(act: impl FnOnce(&mut Process) -> R) -> Option<R> {
    current().map(|running| act(&mut running.process()))
}

/// Calls `act` with the kernel of the running node; `None` outside of nodes.
pub(crate) fn kernel<R>(act: impl FnOnce(&mut State) -> R) -> Option<R> {
    current().map(|running| running.machine.with(act))
}

/// Like [`kernel`], for a system call that can fail.
pub(crate) fn call<R>(act: impl FnOnce(&mut State) -> Result<R, Errno>) -> io::Result<R> {
    let outside = || {
        let text = "sockets and files of misrule-tokio exist only inside a node that misrule runs";
        io::Error::new(io::ErrorKind::Unsupported, text)
    };
    kernel(act).ok_or_else(outside)?.map_err(|number| match number.0 {
        // These errors must not show their number: their text may be in a message, and so in a recorded trace
        // hash.
        libc::ECONNREFUSED | libc::ECONNRESET | libc::EPIPE | libc::EADDRINUSE => {
            io::Error::from(number).kind().into()
        }
        _ => number.into(),
    })
}

/// Shows a value of this node in reports: `report("role", "leader")`. The last value of a name counts until
/// the node stops. [`Service::guided_by_reports`](crate::Service::guided_by_reports) lets it guide the
/// search, and a TLA+ specification finds it in `s.now`. Outside of misrule it does nothing.
#[expect(clippy::needless_pass_by_value, reason = "callers have values, not references")]
pub fn report(name: &'static str, value: impl ToString) {
    let Some(running) = current() else { return };
    let value = value.to_string();
    let reported = &mut running.process().reported;
    match reported.iter_mut().find(|(known, _)| *known == name) {
        Some((_, last)) => *last = value,
        None => reported.push((name, value)),
    }
}

/// The node's value of this type, made at its first use after each start. Keep a client's connection pool
/// here, since a `static` would outlive the node: `per_node(reqwest::Client::new)`. Outside of misrule it
/// makes a new value each time.
pub fn per_node<T: Clone + Send + Sync + 'static>(make: impl FnOnce() -> T) -> T {
    let value = with(|process| process.kept.get()).flatten().unwrap_or_else(|| {
        let value = Arc::new(make());
        with(|process| process.kept.add(&value)).unwrap_or(value)
    });
    T::clone(&value)
}

/// Calls `act` with the execution's value of this type. Keep what your checks remember here, such as the
/// writes that were acknowledged: the value is new in each execution, all nodes share it, and it outlives
/// their crashes.
///
/// Returns `None` outside of nodes, and in a node that has crashed. So the destructors and the threads that
/// misrule still has to end change nothing.
///
/// ```
/// #[derive(Default)]
/// struct Synced(u64);
///
/// misrule_tokio::per_execution(|synced: &mut Synced| synced.0 += 1);
/// ```
pub fn per_execution<T: Default + Send + 'static, R>(act: impl FnOnce(&mut T) -> R) -> Option<R> {
    let running = current().filter(|running| !running.machine.with(|state| state.is_dead()))?;
    let _unpreempted = Unpreempted::begin();
    let known = lock(&running.execution.values).get();
    let value = known.unwrap_or_else(|| {
        let value = Arc::new(Mutex::new(T::default()));
        lock(&running.execution.values).add(&value)
    });
    Some(act(&mut lock(&value)))
}
