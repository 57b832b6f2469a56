//! Turns what clients saw into histories, and checks those while an execution runs.
//!
//! Each call becomes an operation of the history. Its function is the operation's name in the vocabulary. Its
//! argument is an integer, or for [`Argument::Keyed`] a key with up to two values, where 0 means null. So a
//! target needs no further code if it names its operations as a specification of `misrule-history` does.
//!
//! A process of a history has one operation open at most, and an abandoned call stays open forever. So a
//! client that abandons a call continues as a new process.

mod linearizable;
mod listener;
mod reads;
mod writes;

pub use linearizable::{CONFIGURATIONS_MAX, Linearizable};
pub use listener::Listener;
pub use reads::Reads;
pub use writes::{Repeats, Writes};

use crate::schedule::vocabulary::{Argument, Keyed, KeyedValues, Vocabulary};
use crate::state::clients::{Answer, Call, ClientEvent};
use misrule_history::{History, Operation, OrderError, Outcome, Value};

/// The history of these events. `misrule_history::print` writes it to a file.
///
/// # Errors
/// The events cannot come from a world, as when one client has two calls open.
pub fn history<'a>(
    vocabulary: &Vocabulary,
    events: impl IntoIterator<Item = &'a ClientEvent>,
) -> Result<History, OrderError> {
    let mut history = History::new();
    let mut processes = Processes::new(vocabulary);
    for event in events {
        match *event {
            ClientEvent::Asked { call, operation, argument, .. } => {
                let mut asked = nothing();
                describe(&mut asked, &mut Vec::new(), vocabulary, operation, argument);
                history.invoke(processes.of(call), asked.function, asked.key, asked.argument)?;
            }
            ClientEvent::Retried { .. } => {}
            ClientEvent::Answered { call, answer } => {
                history.complete(processes.of(call), outcome(answer, REFUSED))?;
            }
            ClientEvent::Abandoned { call } => {
                history.complete(processes.of(call), Outcome::Unknown)?;
                processes.abandon(call);
            }
        }
    }
    Ok(history)
}

/// The error text of a failed operation in a history file.
const REFUSED: &str = "refused";

/// The current process of each client.
#[derive(Clone)]
struct Processes(Vec<u64>);

impl Processes {
    fn new(vocabulary: &Vocabulary) -> Self {
        Self((0..u64::from(vocabulary.clients)).collect())
    }

    /// Begins an execution.
    fn reset(&mut self) {
        for (process, client) in self.0.iter_mut().zip(0..) {
            *process = client;
        }
    }

    fn of(&self, call: Call) -> u64 {
        self.0.get(usize::from(call.client())).copied().unwrap_or_default()
    }

    fn abandon(&mut self, call: Call) {
        let clients = self.0.len() as u64;
        if let Some(process) = self.0.get_mut(usize::from(call.client())) {
            *process += clients;
        }
    }
}

/// A blank operation.
fn nothing() -> Operation {
    Operation {
        process: 0,
        function: "".into(),
        key: None,
        argument: Value::Nil,
        outcome: Outcome::Unknown,
        invoked: 0,
        returned: None,
    }
}

/// Writes a request into `out`. `list` keeps the buffer of a list of values between calls, so that a request
/// allocates nothing.
fn describe(
    out: &mut Operation,
    list: &mut Vec<Value>,
    vocabulary: &Vocabulary,
    operation: u8,
    argument: u32,
) {
    let known = vocabulary.operations.get(usize::from(operation));
    out.function = known.map_or("?", |known| known.name).into();
    out.outcome = Outcome::Unknown;
    let number = |number: u16| if number == 0 { Value::Nil } else { Value::Integer(i64::from(number)) };
    let Keyed { key, from, value } = Keyed::of(argument);
    if let Value::List(last) = &mut out.argument {
        *list = std::mem::take(last);
    }
    out.key = None;
    match known.map_or(Argument::None, |known| known.argument) {
        Argument::None => out.argument = Value::Nil,
        Argument::Fresh | Argument::Below(_) | Argument::Fields(_) => {
            out.argument = Value::Integer(i64::from(argument));
        }
        Argument::Peer => out.argument = Value::Integer(i64::from(argument) + 1),
        Argument::Keyed { values, .. } => {
            out.key = Some(Value::Integer(i64::from(key)));
            match values {
                KeyedValues::None => out.argument = Value::Nil,
                KeyedValues::Fresh => out.argument = number(value),
                KeyedValues::FromTo => {
                    list.clear();
                    list.extend([number(from), number(value)]);
                    out.argument = Value::List(std::mem::take(list));
                }
            }
        }
    }
}

/// `refused` is the error text for [`Answer::Failed`].
fn outcome(answer: Answer, refused: &str) -> Outcome {
    match answer {
        Answer::Nothing => Outcome::Ok(Value::Nil),
        Answer::Bool(value) => Outcome::Ok(Value::Bool(value)),
        Answer::Number(value) => Outcome::Ok(Value::Integer(i64::from(value))),
        Answer::Failed => Outcome::Failed { error: Some(refused.to_owned()) },
    }
}

#[cfg(test)]
mod tests;
