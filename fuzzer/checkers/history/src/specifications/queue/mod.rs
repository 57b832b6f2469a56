//! A queue, first in, first out.

mod plan;
mod shared;

use crate::limits::Budget;
use crate::plan::{Item, Plan};
use crate::search::Found;
use crate::specification::{unknown_function, wrong_argument};
use crate::{Misfit, Operation, Outcome, Specification, Value};
use std::collections::VecDeque;

/// A FIFO queue, initially empty. `enqueue` takes a value other than nil. `dequeue` returns the oldest value,
/// or nil if the queue is empty.
#[derive(Clone, Copy, Debug)]
pub struct Queue;

/// An operation on a [`Queue`], with its response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueueCall {
    /// Add at the end.
    Enqueue(Value),
    /// Remove the oldest value. Holds the result, or `None` if there was no response.
    Dequeue(Option<Value>),
}

impl Specification for Queue {
    type State = Vec<Value>;
    type Call = QueueCall;

    fn call(&self, operation: &Operation) -> Result<Option<QueueCall>, Misfit> {
        let call = match &*operation.function {
            "enqueue" if operation.argument == Value::Nil => {
                return Err(wrong_argument(operation, "a value other than null"));
            }
            "enqueue" => QueueCall::Enqueue(operation.argument.clone()),
            "dequeue" => QueueCall::Dequeue(match &operation.outcome {
                Outcome::Ok(result) => Some(result.clone()),
                Outcome::Failed { .. } | Outcome::Unknown => None,
            }),
            _ => return Err(unknown_function(operation, &["enqueue", "dequeue"])),
        };
        Ok((!matches!(operation.outcome, Outcome::Failed { .. })).then_some(call))
    }

    fn init(&self) -> Vec<Value> {
        Vec::new()
    }

    fn step(&self, state: &Vec<Value>, call: &QueueCall) -> Option<Vec<Value>> {
        match call {
            QueueCall::Enqueue(value) => Some(state.iter().chain([value]).cloned().collect()),
            QueueCall::Dequeue(result) => {
                let possible =
                    result.as_ref().is_none_or(|result| result == state.first().unwrap_or(&Value::Nil));
                possible.then(|| state.get(1..).unwrap_or_default().to_vec())
            }
        }
    }

    fn allowed(&self, state: &Vec<Value>, call: &QueueCall) -> String {
        match call {
            QueueCall::Enqueue(_) => "ok".to_owned(),
            QueueCall::Dequeue(_) => state.first().unwrap_or(&Value::Nil).to_string(),
        }
    }

    fn only_looks(&self, call: &QueueCall) -> bool {
        *call == QueueCall::Dequeue(Some(Value::Nil))
    }

    fn needs(&self, call: &QueueCall) -> Option<Vec<Value>> {
        self.only_looks(call).then(Vec::new)
    }

    fn may_give(&self, call: &QueueCall, state: &Vec<Value>) -> bool {
        match call {
            QueueCall::Enqueue(value) => state.last() == Some(value),
            QueueCall::Dequeue(_) => true,
        }
    }

    fn answers_alike(&self, call: &QueueCall) -> bool {
        matches!(call, QueueCall::Enqueue(_))
    }

    fn plan<'a>(&'a self, items: &'a [Item<QueueCall>]) -> Option<Plan<'a, Vec<Value>>> {
        Some(plan::plan(items, |state| state.first()))
    }

    fn after(&self, calls: &[&QueueCall]) -> Vec<Value> {
        let mut queue = VecDeque::new();
        for call in calls {
            match call {
                QueueCall::Enqueue(value) => queue.push_back(value.clone()),
                QueueCall::Dequeue(_) => drop(queue.pop_front()),
            }
        }
        queue.into()
    }

    fn search(&self, items: &[Item<QueueCall>], budget: &mut Budget<'_>) -> Found {
        shared::search(items, budget)
    }
}
