//! A storage engine as a service of one node, compared with a reference.

mod history;

use crate::broken::{Broken, contrasted, gist_of, name_of};
use crate::node::Node;
use crate::nodes::ServiceNodes;
use crate::running::{self, per_execution, per_node};
use crate::service::Service;
use crate::view::with_hint;
use history::History;
use misrule_world::{Answer, TargetBuilder};
use serde::de::DeserializeOwned;
use std::any::Any;
use std::cell::Cell;
use std::fmt::{Debug, Display};
use std::io;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};

const ANSWERS: (&str, &str) = ("answers-match", "The engine answers as its reference does.");
const RECOVERS: (&str, &str) = (
    "recovers-synced-state",
    "After a start, the engine has the contents of some point since its last sync.",
);
const SUCCEEDS: (&str, &str) = ("operations-succeed", "No operation fails unless the disk has.");
const ENDS: (&str, &str) = ("operations-end", "No operation deadlocks unless the disk has failed.");
/// Every service has this property.
const RUNS: &str = "service-runs";

/// The operation that reads everything.
const CONTENTS: &str = "contents";

/// Any error of an engine.
pub type EngineError = Box<dyn std::error::Error>;

/// A storage engine with its own files and threads. [`Service::engine`] makes a target of it.
///
/// One client runs operations on the engine and on a reference, such as a `BTreeMap`, and misrule compares
/// their answers. After a crash, the engine must open with the contents that the reference had at some point
/// since the last operation that [syncs](Self::syncs).
///
/// ```
/// use misrule_tokio::{Engine, EngineError, Node, Service};
/// use std::fs::{self, File};
/// use std::io::Write;
///
/// #[derive(Debug, serde::Deserialize)]
/// enum Operation {
///     Append(u8),
///     Sync,
/// }
///
/// struct Log(File);
///
/// impl Engine for Log {
///     type Operation = Operation;
///     type Answer = ();
///     type Reference = Vec<u8>;
///
///     fn open(_: &Node) -> Result<Self, EngineError> {
///         // The bug: nobody syncs the directory.
///         Ok(Self(File::options().append(true).create(true).open("log")?))
///     }
///     fn run(&mut self, operation: &Operation) -> Result<(), EngineError> {
///         match operation {
///             Operation::Append(byte) => Ok(self.0.write_all(&[*byte])?),
///             Operation::Sync => Ok(self.0.sync_data()?),
///         }
///     }
///     fn expect(bytes: &mut Vec<u8>, operation: &Operation) {
///         if let Operation::Append(byte) = operation {
///             bytes.push(*byte);
///         }
///     }
///     fn syncs(operation: &Operation) -> bool {
///         matches!(operation, Operation::Sync)
///     }
///     fn contents(&mut self) -> Result<Vec<u8>, EngineError> {
///         Ok(fs::read("log")?)
///     }
/// }
///
/// # if !misrule_interpose::IS_ACTIVE { return; }
/// let target = Service::engine::<Log>("log").target().steps_max(60);
/// let result = misrule_test::Campaign::new(target).seed(1).executions(200).run();
/// assert_eq!(result.failures()[0].property, "recovers-synced-state");
/// ```
pub trait Engine: Sized + Send + 'static {
    /// An enum with a variant for each operation, as for a
    /// [cluster](misrule_world::TargetBuilder::on_request).
    type Operation: DeserializeOwned + Debug;
    /// What operations return. An error that is a normal result, such as a missing table, belongs here.
    type Answer: PartialEq + Debug;
    /// The contents of the engine. The default value is those of a new one.
    type Reference: Clone + Default + PartialEq + Debug + Send;

    /// Creates or opens the engine on the node's disk, at the start and after each crash.
    ///
    /// # Errors
    /// An error is a failure, unless the disk has just failed.
    fn open(node: &Node) -> Result<Self, EngineError>;

    /// Runs an operation.
    ///
    /// # Errors
    /// An error is a failure, unless the disk has failed. The operation then may or may not have taken
    /// effect.
    fn run(&mut self, operation: &Self::Operation) -> Result<Self::Answer, EngineError>;

    /// Runs an operation on the reference.
    fn expect(reference: &mut Self::Reference, operation: &Self::Operation) -> Self::Answer;

    /// Whether the operation, and all before it, are durable once it has succeeded.
    fn syncs(operation: &Self::Operation) -> bool;

    /// Reads everything. It runs after each start, and as the operation `contents`.
    ///
    /// # Errors
    /// As for [`run`](Self::run).
    fn contents(&mut self) -> Result<Self::Reference, EngineError>;
}

impl Service {
    /// A service of one node that tests a storage engine. Each operation runs in one step, so a list of
    /// requests is a workload for `crash-states`.
    ///
    /// # Panics
    /// If misrule cannot generate the operations, or one is called `contents`.
    #[track_caller]
    pub fn engine<E: Engine>(name: &'static str) -> Self {
        let main = |node| async move {
            start::<E>(node);
            std::future::pending::<()>().await;
        };
        let mut service =
            Self::new(name, 1, main).on_request(1, |_, operation| async move { run::<E>(operation) });
        service.parts.clients = service.parts.clients.map(|it| it.with_probe(CONTENTS, compare::<E>));
        service.parts.is_engine = true;
        service.parts.takes_log = true;
        service.properties.extend([ANSWERS, RECOVERS, SUCCEEDS, ENDS]);
        service
    }

    /// Like [`view`](Self::view), for an [engine](Self::engine). `look` runs after each start and each
    /// operation, and may take the engine's locks. With another type of engine, the view never changes.
    ///
    /// If it has to wait for a thread, that thread goes on and its syncs finish, so fewer crashes hit them.
    pub fn view_engine<E: Engine, V: Debug + Default + 'static>(
        mut self,
        look: impl Fn(&mut E) -> V + Send + Sync + 'static,
    ) -> TargetBuilder<ServiceNodes<V>> {
        let look = Arc::new(look);
        self.parts.look_may_block = true;
        self.parts.look = Some(Arc::new(move || {
            running::with(|process| process.has_engine_run)?.then_some(())?;
            let look = Arc::clone(&look);
            let view = with_engine(move |engine| look(engine));
            running::with(|process| process.has_engine_run = false);
            Some(Rc::new(view.ok()?) as Rc<dyn Any>)
        }));
        self.builder()
    }
}

/// Runs code of the engine, which is `None` until it is open. Returns `None` if that code has panicked, or
/// has not come back after a crash or a deadlock.
fn with_slot<E: Engine, R: 'static>(act: impl FnOnce(&mut Option<E>) -> R + 'static) -> Option<R> {
    let slot = per_node(Arc::<Mutex<Option<E>>>::default);
    let lock = || slot.lock().unwrap_or_else(PoisonError::into_inner);
    // Code that is abandoned keeps the engine, so that nobody drops it halfway through a change.
    let mut engine = lock().take();
    let returned = Rc::new(Cell::new(None));
    let out = Rc::clone(&returned);
    running::with(|process| process.is_in_engine = true);
    running::current()?.machine.run_until_dead(move || {
        let result = act(&mut engine);
        out.set(Some((engine, result)));
    });
    running::with(|process| process.is_in_engine = false);
    if running::with(|process| std::mem::take(&mut process.has_deadlock))? {
        let error = "the caller and all threads of the engine wait for each other".into();
        judge(ENDS.0, "an operation never ends", &error, false);
    }
    let (engine, result) = returned.take()?;
    *lock() = engine;
    running::with(|process| process.has_engine_run = true);
    Some(result)
}

fn with_engine<E: Engine, R: 'static>(act: impl FnOnce(&mut E) -> R + 'static) -> io::Result<R> {
    let result = with_slot(|slot: &mut Option<E>| slot.as_mut().map(act));
    result.flatten().ok_or_else(|| io::Error::other("the engine has stopped"))
}

/// `None` after a crash.
fn with_history<E: Engine, R>(act: impl FnOnce(&mut History<E::Reference>) -> Option<R>) -> Option<R> {
    per_execution(act).flatten()
}

fn fail(broken: Option<Broken>) {
    running::with(|process| process.broken = process.broken.take().or(broken));
}

/// Judges an error of the engine. Unless it `goes_on`, the service ends, as an application would.
fn erred(what: impl Display, error: &EngineError, goes_on: bool) -> io::Error {
    judge(SUCCEEDS.0, format_args!("{what} fails"), error, goes_on);
    io::Error::other(error.to_string())
}

/// Breaks the property, unless the disk has failed.
fn judge(property: &'static str, what: impl Display, error: &EngineError, goes_on: bool) {
    if running::kernel(|state| state.has_disk_failed()) != Some(true) {
        let plain = error.to_string();
        let hinted = running::kernel(|state| with_hint(&plain, state));
        let text = format!("{what} without a disk fault: {}", hinted.unwrap_or(plain));
        fail(Some(Broken { property, detail: gist_of(error), text }));
    } else if !goes_on {
        running::with(|process| process.ended = Some(Err(error.to_string())));
    }
}

fn start<E: Engine>(node: Node) {
    let found = match with_slot(move |slot: &mut Option<E>| slot.insert(E::open(&node)?).contents()) {
        Some(Ok(found)) => found,
        Some(Err(error)) => return judge(RUNS, "opening and reading the engine fails", &error, false),
        None => return,
    };
    fail(with_history::<E, _>(|history| {
        let [has, synced] = contrasted(&found, history.recover(&found)?);
        let detail = if history.is_past(&found) { "earlier contents" } else { "contents that it never had" };
        let text = format!("the engine starts with {detail}, {has}, but had {synced} at its last sync");
        Some(Broken { property: RECOVERS.0, detail: detail.to_owned(), text })
    }));
}

fn run<E: Engine>(operation: E::Operation) -> io::Result<Answer> {
    let begun = with_history::<E, _>(|history| Some(history.begin(|state| E::expect(state, &operation))));
    let (result, operation) = with_engine(|engine: &mut E| (engine.run(&operation), operation))?;
    match result {
        Ok(got) => {
            let wanted = with_history::<E, _>(|history| history.answer(begun?, &got, E::syncs(&operation)));
            fail(wanted.map(|wanted| {
                let [got, wanted] = contrasted(&got, &wanted);
                let text = format!("{operation:?} returns {got}, and not {wanted}");
                Broken { property: ANSWERS.0, detail: name_of(&operation), text }
            }));
            Ok(Answer::Nothing)
        }
        Err(error) => {
            let goes_on = with_history::<E, _>(|history| Some(history.fail(begun?)));
            Err(erred(format_args!("{operation:?}"), &error, goes_on == Some(true)))
        }
    }
}

fn compare<E: Engine>() -> io::Result<Answer> {
    let found = with_engine(E::contents)?.map_err(|error| erred("reading the contents", &error, false))?;
    fail(with_history::<E, _>(|history| {
        let [has, wanted] = contrasted(&found, history.unlike_now(&found)?);
        let text = format!("the engine has {has}, and not {wanted}");
        Some(Broken { property: ANSWERS.0, detail: CONTENTS.to_owned(), text })
    }));
    Ok(Answer::Nothing)
}
