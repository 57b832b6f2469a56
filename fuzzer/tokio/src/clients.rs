//! Clients: tasks that connect to the service as real ones do.

use crate::node::Node;
use crate::{running, workers};
use misrule_world::{
    Answer, Argument, Call, Keyed, KeyedValues, Operation, Vocabulary, log, operations_for, request_of,
};
use serde::de::DeserializeOwned;
use std::io;
use std::pin::Pin;
use std::sync::Arc;

/// Keys that clients use.
const KEYS: u8 = 3;

/// The operations that clients may ask for; in a specification they are called the same.
const OPERATIONS: [(&str, KeyedValues); 4] = [
    ("get", KeyedValues::None),
    ("put", KeyedValues::Fresh),
    ("cas", KeyedValues::FromTo),
    ("delete", KeyedValues::None),
];

/// A client's request to the service.
#[derive(Clone, Debug)]
pub struct Request {
    /// The node to connect to, such as `n2`. The client runs beside it.
    pub node: String,
    /// `get`, `put`, `cas` or `delete`.
    pub operation: &'static str,
    /// The key: `k0`, `k1` or `k2`; in a recovery, `k3`.
    pub key: String,
    /// The value that `put` and `cas` write. No other request writes the same value.
    pub value: u32,
    /// The value that `cas` expects; `None` stands for a key without a value.
    pub expected: Option<u32>,
    /// The client and the request's sequence number. The number grows with each request, and stays the same
    /// in a retry.
    pub id: (u8, u32),
}

type AnswerFuture = Pin<Box<dyn Future<Output = io::Result<Answer>>>>;

/// A request as the world makes it. Without a `call`, nobody waits for the answer.
pub(crate) struct Asked {
    pub(crate) node: Node,
    pub(crate) operation: u8,
    pub(crate) argument: u32,
    pub(crate) call: Option<Call>,
}

/// Begins a request, and names its operation. `None` if the argument fits no request.
type Ask = dyn Fn(&Asked) -> Option<(&'static str, AnswerFuture)> + Send + Sync;

/// The clients of a service.
#[derive(Clone)]
pub(crate) struct Clients {
    count: u8,
    operations: Vec<Operation>,
    /// The operation whose answers show progress in the liveness phase.
    pub(crate) probe: u8,
    /// Whether the operations are those of a key-value store. The probe then comes from no client, and uses a
    /// key that is not checked.
    pub(crate) are_keyed: bool,
    ask: Arc<Ask>,
    /// Whether clients may retry a request.
    pub(crate) ask_again: bool,
}

impl Clients {
    /// Clients of a key-value store.
    pub(crate) fn keyed<F, A>(count: u8, names: &[&str], ask: F) -> Self
    where
        F: Fn(Request) -> A + Send + Sync + 'static,
        A: Future<Output = io::Result<Answer>> + 'static,
    {
        let known = OPERATIONS.map(|(name, _)| name).join(", ");
        let find = |name: &&str| {
            let found = OPERATIONS.into_iter().find(|(known, _)| known == name);
            let (name, values) = found.unwrap_or_else(|| panic!("clients ask for {known}, not for {name}"));
            Operation::new(name, Argument::Keyed { keys: KEYS, values })
        };
        let mut operations: Vec<Operation> = names.iter().map(find).collect();
        let names: Vec<&'static str> = operations.iter().map(|operation| operation.name).collect();
        let probe = operations.len() as u8;
        operations.push(Operation { name: "probe", argument: Argument::Fresh, weight: 0 });
        let ask = move |Asked { node, operation, argument, call }: &Asked| {
            let probes = names.iter().find(|name| **name == "put").or(names.first());
            let operation = *names.get(usize::from(*operation)).or(probes)?;
            let keyed = match call {
                Some(_) => Keyed::of(*argument),
                None => Keyed { key: KEYS, from: 0, value: *argument as u16 },
            };
            let request = Request {
                node: node.name(),
                operation,
                key: format!("k{}", keyed.key),
                value: keyed.value.into(),
                expected: Some(keyed.from.into()).filter(|from| *from > 0),
                id: call.map_or((count, *argument), |call| (call.client(), call.number())),
            };
            Some((operation, Box::pin(ask(request)) as AnswerFuture))
        };
        Self { count, operations, probe, are_keyed: true, ask: Arc::new(ask), ask_again: false }
    }

    /// Clients that send the variants of `R`. The first one is the probe.
    #[track_caller]
    pub(crate) fn typed<R, F, A>(count: u8, ask: F) -> Self
    where
        R: DeserializeOwned,
        F: Fn(Node, R) -> A + Send + Sync + 'static,
        A: Future<Output = io::Result<Answer>> + 'static,
    {
        let operations = operations_for::<R>();
        let own = operations.clone();
        let ask = move |asked: &Asked| {
            let operation = *own.get(usize::from(asked.operation))?;
            let request = request_of(operation, asked.argument)?;
            Some((operation.name, Box::pin(ask(asked.node.clone(), request)) as AnswerFuture))
        };
        Self { count, operations, probe: 0, are_keyed: false, ask: Arc::new(ask), ask_again: false }
    }

    /// Adds an operation without an argument, which becomes the probe.
    #[track_caller]
    pub(crate) fn with_probe(mut self, name: &'static str, run: fn() -> io::Result<Answer>) -> Self {
        assert!(self.operations.iter().all(|known| known.name != name), "misrule has the operation `{name}`");
        let probe = self.operations.len() as u8;
        self.operations.push(Operation::new(name, Argument::None));
        let others = self.ask;
        let ask = move |asked: &Asked| {
            if asked.operation == probe {
                Some((name, Box::pin(async move { run() }) as AnswerFuture))
            } else {
                others(asked)
            }
        };
        Self { probe, ask: Arc::new(ask), ..self }
    }

    /// Adds the clients and their operations to the vocabulary.
    pub(crate) fn describe(&self, vocabulary: &mut Vocabulary) {
        vocabulary.clients = self.count;
        vocabulary.asks_once = !self.ask_again;
        vocabulary.operations.clone_from(&self.operations);
        vocabulary.operators = u64::from(self.are_keyed) << self.probe;
    }

    /// A future need not be `Send`, so with workers it is made on the thread that runs it.
    fn begin(&self, asked: Asked, workers: usize) -> Option<(&'static str, AnswerFuture)> {
        if workers == 0 {
            return (self.ask)(&asked);
        }
        let operation = self.operations.get(usize::from(asked.operation))?.name;
        let ask = Arc::clone(&self.ask);
        let asking = async move || ask(&asked).ok_or(io::ErrorKind::InvalidInput)?.1.await;
        Some((operation, Box::pin(workers::run(workers, asking))))
    }

    /// Spawns a client task that sends one request, on the node that is asked.
    pub(crate) fn spawn(&self, asked: Asked, is_recovering: bool, workers: usize) {
        let call = asked.call;
        let is_probe = if self.are_keyed { call.is_none() } else { is_recovering };
        let Some((operation, asking)) = self.begin(asked, workers) else { return };
        let number = call.and_then(|_| {
            running::with(|process| {
                process.calls += 1;
                process.calls
            })
        });
        crate::task::spawn_local(async move {
            // After an error, the client does not know whether its request took effect.
            let answer = asking.await.map_err(|error| with_causes(&error));
            running::with(|process| {
                process.client_error = answer.as_ref().err().cloned();
                process.erred_call = process.erred_call.max(number.filter(|_| answer.is_err()));
            });
            let answer = match answer {
                Ok(answer) => answer,
                Err(error) => return log::line(format_args!("a client's `{operation}` fails: {error}")),
            };
            running::with(|process| {
                process.answers.extend(call.map(|call| (call, answer)));
                process.recovered += u32::from(is_probe && answer != Answer::Failed);
            });
        });
    }
}

/// An error with its innermost cause, which HTTP clients leave out of their text.
fn with_causes(error: &io::Error) -> String {
    let cause = std::iter::successors(std::error::Error::source(error), |error| error.source()).last();
    cause.map_or_else(|| error.to_string(), |cause| format!("{error}: {cause}"))
}
