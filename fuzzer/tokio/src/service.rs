//! A service as its adapter describes it.

use crate::checker::ServiceChecker;
use crate::clients::{Clients, Request};
use crate::node::Node;
use crate::system::{Cluster, Main};
use misrule_history::specifications::Named;
use misrule_kernel::files::Shared;
use misrule_world::{Answer, Control, NodeId, Setting, SetupError, TOKIO_RULES, Target, outside, target};
use std::fmt::Display;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

/// A tokio service under test.
///
/// Its nodes are called `n1`, `n2` and so on. A node fails if a task panics, or if the service ends with an
/// error.
pub struct Service {
    name: &'static str,
    nodes: NodeId,
    main: Main,
    clients: Option<Clients>,
    ask_again: bool,
    may_stay_down: u8,
    is_guided: bool,
    reads: Vec<PathBuf>,
    /// How long after the usual date the clocks start.
    delay: Duration,
}

/// A hundred years: clocks count nanoseconds in 64 bits.
const DELAY_MAX: Duration = Duration::from_hours(100 * 365 * 24);

/// The lens over what services report.
const REPORTED: &str = "reported@impl";

/// The return type of a service's `main`.
pub trait Ending {
    /// The error, if it ended with one.
    fn error(self) -> Option<String>;
}

impl Ending for () {
    fn error(self) -> Option<String> {
        None
    }
}

/// The type of a `loop` without an end, which has no name in stable Rust.
type Never = <fn() -> ! as Returns>::Type;

trait Returns {
    type Type;
}

impl<T> Returns for fn() -> T {
    type Type = T;
}

#[expect(private_interfaces, reason = "the trait only names the type")]
impl Ending for Never {
    fn error(self) -> Option<String> {
        self
    }
}

impl<E: Display> Ending for Result<(), E> {
    fn error(self) -> Option<String> {
        self.err().map(|error| error.to_string())
    }
}

impl Service {
    /// A service on `nodes` nodes. `main` runs on each node at the start, and again after every crash.
    pub fn new<F, M>(name: &'static str, nodes: NodeId, main: F) -> Self
    where
        F: Fn(Node) -> M + Send + Sync + 'static,
        M: Future<Output: Ending> + 'static,
    {
        let main: Main = Arc::new(move |node| {
            let main = main(node);
            Box::pin(async { main.await.error() })
        });
        Self {
            name,
            nodes,
            main,
            clients: None,
            ask_again: false,
            may_stay_down: 0,
            is_guided: false,
            reads: Vec::new(),
            delay: Duration::ZERO,
        }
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
        self.clients = Some(Clients::new(count, operations, ask));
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
        self.may_stay_down = nodes;
        self
    }

    /// Guides the search by what the nodes [report](crate::report): schedules that lead to a new combination
    /// are kept. For a service that reports a few small values, such as roles.
    #[must_use]
    pub fn guided_by_reports(mut self) -> Self {
        self.is_guided = true;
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
        self.delay = delay.unwrap_or_else(|| panic!("`{day}` is no day from 2026-01-01 to 2125-01-01"));
        self
    }

    /// The target, for [`misrule::main`](https://docs.rs/misrule). Settings and bugs can be added to it.
    pub fn target(self) -> Target {
        let Self { name, nodes, main, clients, ask_again, may_stay_down, is_guided, reads, delay } = self;
        let clients = clients.map(|mut clients| {
            clients.ask_again = ask_again;
            clients
        });
        let specification = clients.is_some().then_some(Named::KeyValue);
        let mut target = target(name, move |setup| {
            if !setup.contract.connections {
                let text = "a tokio service needs connections: leave out what changes the contract `tcp`";
                return Err(SetupError(text.to_owned()));
            }
            let shared = Arc::new(outside(|| shared(&reads))?);
            let cluster = Cluster::new(nodes, Arc::clone(&main), clients.clone(), shared, delay, setup);
            let lens = setup.lenses.iter().position(|lens| lens == REPORTED);
            let checker = ServiceChecker::new(&cluster, may_stay_down, lens.map(|lens| lens as u8));
            Ok((cluster, checker))
        })
        .contract("tcp")
        .setting(Setting::integer(TOKIO_RULES, 1, 3, 3, "1 and 2 replay the schedules of earlier releases"))
        .lenses(if is_guided { &[REPORTED] } else { &[] })
        .properties(&[("service-runs", "The service does not end with an error unless its disk fails.")])
        .controls(&[Control::Disk, Control::Draws]);
        // A service needs the contract `tcp`, under which no choice drops or duplicates a message.
        target.controls.retain(|control| !matches!(control, Control::Drop | Control::Duplicate));
        match specification {
            Some(specification) => target.specification(specification),
            None => target,
        }
    }
}

/// Each path as it was given, and as `canonicalize` returns it.
fn shared(paths: &[PathBuf]) -> Result<Shared, SetupError> {
    let real = paths.iter().map(|path| {
        path.canonicalize()
            .map_err(|error| SetupError(format!("nodes cannot read {}: {error}", path.display())))
    });
    Ok(Shared::new(real.collect::<Result<Vec<_>, _>>()?.into_iter().chain(paths.iter().cloned())))
}
