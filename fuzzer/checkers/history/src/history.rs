//! Histories: the invocations and responses of clients, in order.

use crate::Value;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use thiserror::Error;

/// How an operation ended, as far as its client knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It took effect, with this result.
    Ok(Value),
    /// It did not happen, and never will.
    Failed {
        /// The reason, if known. A compare-and-set without a reason counts as a failed comparison, which
        /// constrains the value. If it failed for any other reason, you must give one.
        error: Option<String>,
    },
    /// The operation may have taken effect, may do so at any later time, or may never do so. This includes
    /// abandoned operations.
    Unknown,
}

/// One operation of one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The client, which has at most one operation open at a time.
    pub process: u64,
    /// The operation's name, such as `read` or `enqueue`. A static name needs no allocation.
    pub function: Cow<'static, str>,
    /// The object that the operation acts on, if there are several. Objects are independent.
    pub key: Option<Value>,
    /// The operation's argument.
    pub argument: Value,
    /// How it ended.
    pub outcome: Outcome,
    /// The number of the event that began it, in real-time order; in a file, the line.
    pub invoked: u64,
    /// The number of the event that ended it; none where the outcome is unknown.
    pub returned: Option<u64>,
}

impl Operation {
    /// The invocation as text, such as `cas [1,2]`.
    pub fn question(&self) -> String {
        let values = self.key.iter().chain([&self.argument]).filter(|value| **value != Value::Nil);
        let words = [self.function.to_string()].into_iter().chain(values.map(Value::to_string));
        words.collect::<Vec<_>>().join(" ")
    }
}

impl fmt::Display for Operation {
    /// As people read it: `process 3: cas [1,2] -> fail`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "process {}: {}", self.process, self.question())?;
        let reads = ["read", "get", "dequeue"].contains(&&*self.function);
        match &self.outcome {
            Outcome::Ok(result) if !reads && (*result == Value::Nil || *result == self.argument) => {
                write!(f, " -> ok")
            }
            Outcome::Ok(result) => write!(f, " -> {result}"),
            Outcome::Failed { .. } => write!(f, " -> fail"),
            Outcome::Unknown => write!(f, " -> unknown"),
        }
    }
}

/// An event that cannot follow those before it.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum OrderError {
    /// The client waits for the answer to another operation; the new one was not recorded.
    #[error("process {process} has an operation open since event {since}")]
    Open {
        /// The client.
        process: u64,
        /// The event that began its open operation.
        since: u64,
    },
    /// The client waits for no answer; the answer was not recorded.
    #[error("an answer before its question: process {process} has no operation open")]
    NothingOpen {
        /// The client.
        process: u64,
    },
}

/// The invocations and responses of clients, in real-time order. An operation without a response has the
/// outcome [`Outcome::Unknown`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    operations: Vec<Operation>,
    open: BTreeMap<u64, usize>,
    events: u64,
}

impl History {
    /// An empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// The operations, in the order in which they began.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// The client's pending operation, if it has one.
    pub fn open(&self, process: u64) -> Option<&Operation> {
        self.open.get(&process).map(|at| &self.operations[*at])
    }

    /// Records an invocation, and returns the operation's index.
    ///
    /// # Errors
    /// When the client has an operation open.
    pub fn invoke(
        &mut self,
        process: u64,
        function: impl Into<Cow<'static, str>>,
        key: Option<Value>,
        argument: Value,
    ) -> Result<usize, OrderError> {
        if let Some(open) = self.open(process) {
            return Err(OrderError::Open { process, since: open.invoked });
        }
        self.events += 1;
        let at = self.operations.len();
        self.open.insert(process, at);
        self.operations.push(Operation {
            process,
            function: function.into(),
            key,
            argument,
            outcome: Outcome::Unknown,
            invoked: self.events,
            returned: None,
        });
        Ok(at)
    }

    /// Records the response to a client's pending operation, and returns the operation's index. Pass
    /// [`Outcome::Unknown`] if the client abandons the operation.
    ///
    /// # Errors
    /// When the client has no operation open.
    pub fn complete(&mut self, process: u64, outcome: Outcome) -> Result<usize, OrderError> {
        let at = self.open.remove(&process).ok_or(OrderError::NothingOpen { process })?;
        self.events += 1;
        let operation = &mut self.operations[at];
        operation.returned = (outcome != Outcome::Unknown).then_some(self.events);
        operation.outcome = outcome;
        Ok(at)
    }

    /// Mutable access to the operations. Callers must not change their clients or the order of their events.
    pub(crate) fn operations_mut(&mut self) -> &mut [Operation] {
        &mut self.operations
    }

    /// Gives the events other numbers, in the same order.
    pub(crate) fn renumber(&mut self, number: impl Fn(u64) -> u64) {
        self.events = 0;
        for operation in &mut self.operations {
            operation.invoked = number(operation.invoked);
            operation.returned = operation.returned.map(&number);
            self.events = self.events.max(operation.returned.unwrap_or(operation.invoked));
        }
    }

    /// Gives the next event a number of at least `event`, so that numbers can skip the lines of a file that
    /// hold no event.
    pub(crate) fn skip_to(&mut self, event: u64) {
        self.events = self.events.max(event.saturating_sub(1));
    }
}
