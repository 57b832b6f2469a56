//! A service as its adapter describes it.

use crate::checker::ServiceChecker;
use crate::clients::{Clients, Request};
use crate::entry::{Ending, boxed};
use crate::host::Host;
use crate::node::Node;
use crate::nodes::ServiceNodes;
use crate::parts::Parts;
use crate::system::{Cluster, REPORTED};
use misrule_history::specifications::Named;
use misrule_kernel::files::Shared;
use misrule_world::{
    Answer, CORE_NODES_MAX, Capabilities, Checker, Control, NodeId, Setup, SetupError, Target, TargetBuilder,
    outside,
};
use serde::de::DeserializeOwned;
use std::any::Any;
use std::fmt::Debug;
use std::io;
use std::marker::PhantomData;
use std::path::PathBuf;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, UNIX_EPOCH};

/// A tokio service under test.
///
/// Its nodes are called `n1`, `n2` and so on. A node fails if a task panics, or if the service ends with an
/// error.
pub struct Service {
    name: &'static str,
    pub(crate) parts: Parts,
    /// The properties that misrule checks, with their meaning.
    pub(crate) properties: Vec<(&'static str, &'static str)>,
    ask_again: bool,
    is_guided: bool,
    reads: Vec<PathBuf>,
}

/// A hundred years: clocks count nanoseconds in 64 bits.
const DELAY_MAX: Duration = Duration::from_hours(100 * 365 * 24);

/// How long an eventual property may take by default: as long as clients wait for their first answer.
const WITHIN: Duration = Duration::from_secs(40);

impl Service {
    /// A service on `nodes` nodes. `main` runs on each node at the start, and again after every crash.
    pub fn new<F, M>(name: &'static str, nodes: NodeId, main: F) -> Self
    where
        F: Fn(Node) -> M + Send + Sync + 'static,
        M: Future<Output: Ending> + 'static,
    {
        let parts = Parts {
            nodes,
            main: boxed(main),
            hosts: Vec::new(),
            look_may_block: false,
            clients: None,
            look: None,
            is_engine: false,
            takes_log: false,
            hides_crashes: false,
            workers: 0,
            may_stay_down: 0,
            disk_growth_max: None,
            first: Duration::ZERO,
        };
        let properties =
            vec![("service-runs", "The service does not end with an error unless its disk fails.")];
        Self { name, parts, properties, ask_again: false, is_guided: false, reads: Vec::new() }
    }

    /// Adds `count` clients, which send `operations`: any of `get`, `put`, `cas` and `delete`. Their history
    /// must be linearizable, and they must get answers again once faults stop.
    ///
    /// # Panics
    /// If `operations` is empty or names an unknown one: an error of the adapter.
    #[must_use]
    pub fn clients<F, A>(mut self, count: u8, operations: &[&str], ask: F) -> Self
    where
        F: Fn(Request) -> A + Send + Sync + 'static,
        A: Future<Output = io::Result<Answer>> + 'static,
    {
        assert!(count == 0 || !operations.is_empty(), "clients need at least one operation");
        self.parts.clients = Some(Clients::keyed(count, operations, ask));
        self
    }

    /// Adds `count` clients with requests of your own, in place of [`clients`](Self::clients). `R` is an enum
    /// as for a [cluster](TargetBuilder::on_request). `ask` runs on the node that is asked.
    ///
    /// Once faults stop, the first variant must get an answer other than `Failed`, and each other one an
    /// answer or an error. misrule does not know what the answers mean, so check them with `assert!` and
    /// [`per_execution`](crate::per_execution), or with a [checker](TargetBuilder::checker).
    ///
    /// ```
    /// use misrule_tokio::{Answer, Node, Service};
    ///
    /// #[derive(serde::Deserialize)]
    /// enum Request {
    ///     Size,
    ///     Store(u8),
    /// }
    ///
    /// async fn ask(_: Node, request: Request) -> std::io::Result<Answer> {
    ///     match request {
    ///         Request::Size => Ok(Answer::Number(std::fs::read("file").unwrap_or_default().len() as u32)),
    ///         Request::Store(byte) => std::fs::write("file", [byte]).map(|()| Answer::Nothing),
    ///     }
    /// }
    ///
    /// let service = Service::new("files", 1, |_| std::future::pending::<()>()).on_request(2, ask);
    /// assert_eq!(service.target().name, "files");
    /// ```
    ///
    /// # Panics
    /// If there are no clients, or misrule cannot generate the type.
    #[must_use]
    #[track_caller]
    pub fn on_request<R, F, A>(mut self, count: u8, ask: F) -> Self
    where
        R: DeserializeOwned,
        F: Fn(Node, R) -> A + Send + Sync + 'static,
        A: Future<Output = io::Result<Answer>> + 'static,
    {
        assert!(count > 0, "requests need at least one client");
        self.parts.clients = Some(Clients::typed(count, ask));
        self
    }

    /// Adds a machine that the service depends on. Schedules number it after the nodes.
    ///
    /// # Panics
    /// If another host has its name, or if nodes and hosts are more than 32.
    #[must_use]
    #[track_caller]
    pub fn host(mut self, host: Host) -> Self {
        let hosts = &mut self.parts.hosts;
        assert!(hosts.iter().all(|known| known.name != host.name), "two hosts are called `{}`", host.name);
        hosts.push(host);
        let all = usize::from(self.parts.nodes) + hosts.len();
        assert!(all <= CORE_NODES_MAX.into(), "a service with hosts has at most {CORE_NODES_MAX} machines");
        self
    }

    /// Runs each node on tokio's multi-threaded runtime with this many workers, as `#[tokio::main]` does.
    ///
    /// A task may then wait for other tasks inside `block_in_place`, and with two workers or more, preemption
    /// lets tasks race. Steps take several times as long, and `spawn_local` needs a `LocalSet`.
    ///
    /// # Panics
    /// If `count` is 0, or the service is an [engine](Self::engine).
    #[must_use]
    #[track_caller]
    pub fn worker_threads(mut self, count: usize) -> Self {
        assert!(count > 0, "a runtime needs at least one worker");
        assert!(!self.parts.is_engine, "an engine runs without tokio; build a runtime in its `open`");
        self.parts.workers = count;
        self
    }

    /// Lets clients retry a request that gets no answer. Use it only if the service recognizes duplicates by
    /// [`Request::id`].
    #[must_use]
    pub fn clients_ask_again(mut self) -> Self {
        self.ask_again = true;
        self
    }

    /// Promises that clients get answers while up to `nodes` nodes are down. By default, answers are required
    /// only while all nodes run.
    #[must_use]
    pub fn may_stay_down(mut self, nodes: u8) -> Self {
        self.parts.may_stay_down = nodes;
        self
    }

    /// Guides the search by what the nodes [report](crate::report): schedules that lead to a new combination
    /// are kept. For a service that reports a few small values, such as roles.
    #[must_use]
    pub fn guided_by_reports(mut self) -> Self {
        self.is_guided = true;
        self
    }

    /// Puts the records of the crate `log` into the nodes' logs, as the events of `tracing` always are.
    /// misrule then becomes the logger of the process, unless there is one already.
    #[must_use]
    pub fn takes_log(mut self) -> Self {
        self.parts.takes_log = true;
        self
    }

    /// Makes the writes and syncs of a crashed node appear to succeed while its threads end. They have no
    /// effect either way. Use it for code that exits or aborts after a failed sync, which would end all
    /// nodes.
    #[must_use]
    pub fn hides_crashes(mut self) -> Self {
        self.parts.hides_crashes = true;
        self
    }

    /// Lets nodes read a real file or directory, such as their configuration or certificates. A relative path
    /// starts at the working directory. Nodes cannot change it: what they write goes to their own disk.
    #[must_use]
    pub fn reads(mut self, path: impl Into<PathBuf>) -> Self {
        self.reads.push(path.into());
        self
    }

    /// Starts the clocks on a later day than 2026-01-01, such as `"2027-03-01"`: one on which the service's
    /// certificates are valid.
    ///
    /// # Panics
    /// If that is no date, or an earlier one: an error of the adapter.
    #[must_use]
    pub fn starts_on(mut self, day: &str) -> Self {
        let usual = UNIX_EPOCH + Duration::from_secs(misrule_interpose::DATE);
        let time = humantime::parse_rfc3339(&format!("{day}T00:00:00Z")).ok();
        let delay = time.and_then(|time| time.duration_since(usual).ok()).filter(|delay| *delay < DELAY_MAX);
        self.parts.first = delay.unwrap_or_else(|| panic!("`{day}` is no day from 2026-01-01 to 2125-01-01"));
        self
    }

    /// Fails `disk-bounded` if the nodes' files grow by more than this many bytes in the quiet part of a
    /// liveness phase. By default there is no limit, since a flush or a compaction may write any amount.
    #[must_use]
    pub fn disk_growth_max(mut self, bytes: u64) -> Self {
        self.parts.disk_growth_max = Some(bytes);
        self
    }

    /// Gives each node a typed view, and continues with the builder of a [`cluster`](misrule_world::cluster):
    /// `invariant`, `eventually`, `converges`, `cover`, `maximize`, `model`, `scenario` and `checker`.
    ///
    /// `look` runs inside the node after each of its steps, and finds the service's state through
    /// [`per_node`](crate::per_node). If its future is pending, as for tokio's `Mutex`, the node keeps its
    /// last view. After a start, that is the default value. It must not block, so take other locks with
    /// `try_lock`.
    ///
    /// With `eventually`, the liveness phase checks those properties, and sends no requests.
    ///
    /// ```
    /// use misrule_tokio::{Service, per_node};
    /// use std::sync::Arc;
    /// use tokio::sync::Mutex;
    ///
    /// type Count = Arc<Mutex<u32>>;
    ///
    /// let target = Service::new("counter", 2, |_| async { *per_node(Count::default).lock().await += 1 })
    ///     .view(|| async { *per_node(Count::default).lock().await })
    ///     .invariant("counts-once", |counts| counts.iter().all(|count| **count <= 1))
    ///     .cover("count", |count| **count)
    ///     .target();
    /// assert_eq!(target.properties[0].0, "counts-once");
    /// ```
    pub fn view<V, F, L>(mut self, look: F) -> TargetBuilder<ServiceNodes<V>>
    where
        V: Debug + Default + 'static,
        F: Fn() -> L + Send + Sync + 'static,
        L: Future<Output = V>,
    {
        self.parts.look =
            Some(Arc::new(move || match pin!(look()).poll(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(view) => Some(Rc::new(view) as Rc<dyn Any>),
                Poll::Pending => None,
            }));
        self.builder()
    }

    /// The target, for [`misrule::main`](https://docs.rs/misrule). Settings and bugs can be added to it.
    pub fn target(self) -> Target {
        self.builder::<()>().target()
    }

    pub(crate) fn builder<V: Debug + Default + 'static>(self) -> TargetBuilder<ServiceNodes<V>> {
        let Self { name, mut parts, properties, ask_again, is_guided, reads } = self;
        if let Some(clients) = &mut parts.clients {
            clients.ask_again = ask_again;
        }
        let is_keyed = parts.clients.as_ref().is_some_and(|clients| clients.are_keyed);
        if !parts.hosts.is_empty() {
            // Hosts alone could answer no client.
            parts.may_stay_down = parts.may_stay_down.min(parts.nodes.saturating_sub(1));
        }
        let may_stay_down = parts.may_stay_down;
        let hosts = (parts.nodes..).zip(&parts.hosts).map(|(node, _)| 1 << node).sum();
        let limits_disks = parts.disk_growth_max.is_some();
        let make = move |setup: &Setup| {
            if !setup.contract.connections {
                let text = "a service needs connections: add `tcp` to its contract, as in `tcp,posix-min`";
                return Err(SetupError::of_contract(text));
            }
            if (parts.is_engine || parts.workers > 0) && !misrule_interpose::IS_ACTIVE {
                return Err(SetupError(
                    "misrule simulates engines and worker threads only on Linux with glibc".to_owned(),
                ));
            }
            let shared = Arc::new(outside(|| shared(&reads))?);
            Ok(ServiceNodes { cluster: Cluster::new(parts.clone(), shared, setup), view: PhantomData })
        };
        let checker = |nodes: &ServiceNodes<V>, has_eventual_properties| {
            nodes.cluster.has_even_ticks.set(has_eventual_properties);
            Box::new(ServiceChecker::new(&nodes.cluster)) as Box<dyn Checker<_>>
        };
        TargetBuilder::attached(name, Box::new(make), Box::new(checker), Duration::from_millis(1))
            .within(WITHIN)
            .may_stay_down(may_stay_down)
            .needing(hosts)
            .with_target(move |target| {
                let is_checked = !limits_disks || target.eventual_properties.is_empty();
                assert!(
                    is_checked,
                    "target {name} has both `eventually` and `disk_growth_max`; a liveness phase checks one"
                );
                described(target.properties(&properties), is_guided, is_keyed)
            })
    }
}

/// Adds what all services have to a target of the builder.
fn described(target: Target, is_guided: bool, is_keyed: bool) -> Target {
    let mut target = target
        .contract("tcp")
        .with_capabilities(Capabilities { has_machine: true, ..Capabilities::IN_PROCESS })
        .lenses(if is_guided { &[REPORTED] } else { &[] })
        .controls(&[Control::Disk, Control::Draws]);
    // Without a list of its own, a target is guided by all its lenses.
    if is_guided && !target.default_lenses.is_empty() {
        target.default_lenses.push(REPORTED);
    }
    // A service needs the contract `tcp`, under which no choice drops or duplicates a message.
    target.controls.retain(|control| !matches!(control, Control::Drop | Control::Duplicate));
    target.must_talk = false;
    target.has_no_checker = false;
    if is_keyed { target.specification(Named::KeyValue) } else { target }
}

/// Each path as it was given, and as `canonicalize` returns it.
fn shared(paths: &[PathBuf]) -> Result<Shared, SetupError> {
    let real = paths.iter().map(|path| {
        path.canonicalize()
            .map_err(|error| SetupError(format!("nodes cannot read {}: {error}", path.display())))
    });
    Ok(Shared::new(real.collect::<Result<Vec<_>, _>>()?.into_iter().chain(paths.iter().cloned())))
}
