//! A log that only grows.

mod length;
mod plan;

use crate::limits::Budget;
use crate::plan::{Item, Plan};
use crate::search::Found;
use crate::specification::{unknown_function, wrong_argument, wrong_result};
use crate::{Misfit, Operation, Outcome, Specification, Value};

/// An append-only log, initially empty.
///
/// `append` takes an entry, and returns nil, the entry, or `[position, entry]`. Positions count from 0.
/// Without an argument, `read` returns the list of all entries. With a position, it returns the entry there,
/// or nil if there is none yet.
#[derive(Clone, Copy, Debug)]
pub struct AppendLog;

/// An operation on an [`AppendLog`], with its response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogCall {
    /// Append an entry. Includes its position if the response gave one.
    Append(Value, Option<usize>),
    /// A read of the whole log that returned these entries.
    ReadAll(Vec<Value>),
    /// A read of this position that returned this entry.
    ReadAt(usize, Value),
}

fn position(value: &Value) -> Option<usize> {
    match value {
        Value::Integer(number) => usize::try_from(*number).ok(),
        _ => None,
    }
}

impl Specification for AppendLog {
    type State = Vec<Value>;
    type Call = LogCall;

    fn call(&self, operation: &Operation) -> Result<Option<LogCall>, Misfit> {
        let argument = &operation.argument;
        match (&*operation.function, &operation.outcome) {
            ("append", _) if *argument == Value::Nil => {
                Err(wrong_argument(operation, "a value other than null"))
            }
            ("append", Outcome::Failed { .. }) => Ok(None),
            ("append", Outcome::Unknown) => Ok(Some(LogCall::Append(argument.clone(), None))),
            ("append", Outcome::Ok(result)) => {
                let expected = "nothing, its argument, or a list of position and argument";
                let at = match result {
                    result if *result == Value::Nil || result == argument => None,
                    Value::List(pair) if pair.len() == 2 && pair[1] == *argument => position(&pair[0]),
                    _ => return Err(wrong_result(operation, expected, result)),
                };
                let reported = *result != Value::Nil && result != argument;
                if reported && at.is_none() {
                    return Err(wrong_result(operation, expected, result));
                }
                Ok(Some(LogCall::Append(argument.clone(), at)))
            }
            ("read", outcome) => {
                let at = match argument {
                    Value::Nil => None,
                    other => Some(
                        position(other).ok_or_else(|| wrong_argument(operation, "a position or nothing"))?,
                    ),
                };
                match (at, outcome) {
                    (_, Outcome::Failed { .. } | Outcome::Unknown) => Ok(None),
                    (Some(at), Outcome::Ok(entry)) => Ok(Some(LogCall::ReadAt(at, entry.clone()))),
                    (None, Outcome::Ok(Value::List(entries))) => Ok(Some(LogCall::ReadAll(entries.clone()))),
                    (None, Outcome::Ok(result)) => {
                        Err(wrong_result(operation, "a list of all entries", result))
                    }
                }
            }
            _ => Err(unknown_function(operation, &["append", "read"])),
        }
    }

    fn init(&self) -> Vec<Value> {
        Vec::new()
    }

    fn step(&self, state: &Vec<Value>, call: &LogCall) -> Option<Vec<Value>> {
        let possible = match call {
            LogCall::Append(entry, at) => {
                let fits = at.is_none_or(|at| at == state.len());
                return fits.then(|| state.iter().chain([entry]).cloned().collect());
            }
            LogCall::ReadAll(entries) => entries == state,
            LogCall::ReadAt(at, entry) => entry == state.get(*at).unwrap_or(&Value::Nil),
        };
        possible.then(|| state.clone())
    }

    fn allowed(&self, state: &Vec<Value>, call: &LogCall) -> String {
        match call {
            LogCall::Append(..) => format!("position {}", state.len()),
            LogCall::ReadAll(_) => Value::List(state.clone()).to_string(),
            LogCall::ReadAt(at, _) => state.get(*at).unwrap_or(&Value::Nil).to_string(),
        }
    }

    fn only_looks(&self, call: &LogCall) -> bool {
        matches!(call, LogCall::ReadAll(_) | LogCall::ReadAt(..))
    }

    fn needs(&self, call: &LogCall) -> Option<Vec<Value>> {
        match call {
            LogCall::ReadAll(entries) => Some(entries.clone()),
            LogCall::Append(..) | LogCall::ReadAt(..) => None,
        }
    }

    fn may_give(&self, call: &LogCall, state: &Vec<Value>) -> bool {
        match call {
            LogCall::Append(entry, at) => {
                state.last() == Some(entry) && at.is_none_or(|at| at + 1 == state.len())
            }
            LogCall::ReadAll(_) | LogCall::ReadAt(..) => false,
        }
    }

    fn plan<'a>(&'a self, items: &'a [Item<LogCall>]) -> Option<Plan<'a, Vec<Value>>> {
        Some(plan::Facts::new(items).plan())
    }

    fn after(&self, calls: &[&LogCall]) -> Vec<Value> {
        let entry =
            |call: &&LogCall| if let LogCall::Append(entry, _) = call { Some(entry.clone()) } else { None };
        calls.iter().filter_map(entry).collect()
    }

    fn search(&self, items: &[Item<LogCall>], budget: &mut Budget<'_>) -> Found {
        length::search(items, budget)
    }
}
