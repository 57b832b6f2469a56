//! Clients: tasks that connect to the service as real ones do.

use crate::host;
use misrule_world::{Answer, Argument, Call, Keyed, KeyedValues, NodeId, Operation, Vocabulary, log};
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

/// The clients of a service.
#[derive(Clone)]
pub(crate) struct Clients {
    pub(crate) count: u8,
    operations: Vec<(&'static str, KeyedValues)>,
    ask: Arc<dyn Fn(Request) -> AnswerFuture + Send + Sync>,
    /// Whether clients may retry a request.
    pub(crate) ask_again: bool,
}

impl Clients {
    pub(crate) fn new<F, A>(count: u8, operations: &[&str], ask: F) -> Self
    where
        F: Fn(Request) -> A + Send + Sync + 'static,
        A: Future<Output = io::Result<Answer>> + 'static,
    {
        let find = |name: &&str| OPERATIONS.into_iter().find(|(known, _)| known == name);
        let known = OPERATIONS.map(|(name, _)| name).join(", ");
        let operations = operations
            .iter()
            .map(|name| find(name).unwrap_or_else(|| panic!("clients ask for {known}, not for {name}")));
        let operations = operations.collect();
        Self { count, operations, ask: Arc::new(move |request| Box::pin(ask(request))), ask_again: false }
    }

    /// Adds the operations to the vocabulary, followed by `probe`, which clients send in the liveness phase.
    pub(crate) fn describe(&self, vocabulary: &mut Vocabulary) {
        vocabulary.clients = self.count;
        vocabulary.asks_once = !self.ask_again;
        vocabulary.operations = self
            .operations
            .iter()
            .map(|(name, values)| Operation {
                name,
                argument: Argument::Keyed { keys: KEYS, values: *values },
                weight: 1,
            })
            .collect();
        vocabulary.operators = 1 << self.operations.len();
        vocabulary.operations.push(Operation { name: "probe", argument: Argument::Fresh, weight: 0 });
    }

    /// Spawns a client task on `node` that sends one request to that node. Without a `call`, the request is a
    /// probe of the liveness phase, and uses a key that is not checked.
    pub(crate) fn spawn(&self, node: NodeId, operation: u8, argument: u32, call: Option<Call>) {
        let probes = self.operations.iter().find(|(name, _)| *name == "put").unwrap_or(&self.operations[0]);
        let (operation, _) = *self.operations.get(usize::from(operation)).unwrap_or(probes);
        let keyed = match call {
            Some(_) => Keyed::of(argument),
            None => Keyed { key: KEYS, from: 0, value: argument as u16 },
        };
        let request = Request {
            node: format!("n{}", node + 1),
            operation,
            key: format!("k{}", keyed.key),
            value: keyed.value.into(),
            expected: Some(keyed.from.into()).filter(|from| *from > 0),
            id: call.map_or((self.count, argument), |call| (call.client(), call.number())),
        };
        let number = call.and_then(|_| {
            host::with(|process| {
                process.calls += 1;
                process.calls
            })
        });
        let asking = (self.ask)(request);
        crate::task::spawn_local(async move {
            // After an error, the client does not know whether its request took effect.
            let answer = asking.await.map_err(|error| with_causes(&error));
            host::with(|process| {
                process.client_error = answer.as_ref().err().cloned();
                process.erred_call = process.erred_call.max(number.filter(|_| answer.is_err()));
            });
            let answer = match answer {
                Ok(answer) => answer,
                Err(error) => return log::line(format_args!("a client's `{operation}` fails: {error}")),
            };
            host::with(|process| match call {
                Some(call) => process.answers.push((call, answer)),
                None => process.recovered += u32::from(answer != Answer::Failed),
            });
        });
    }
}

/// An error with its innermost cause, which HTTP clients leave out of their text.
fn with_causes(error: &io::Error) -> String {
    let cause = std::iter::successors(std::error::Error::source(error), |error| error.source()).last();
    cause.map_or_else(|| error.to_string(), |cause| format!("{error}: {cause}"))
}
