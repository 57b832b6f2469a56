//! A lock that one client holds at a time.

use crate::specification::unknown_function;
use crate::{Misfit, Operation, Outcome, Specification, Value};

/// `acquire` succeeds only while the lock is free, `release` only while it is held, by whichever client. Free
/// at first. An operation that fails or answers `false` had no effect.
#[derive(Clone, Copy, Debug)]
pub struct Mutex;

/// An operation on a [`Mutex`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MutexCall {
    acquires: bool,
    is_answered: bool,
}

impl Specification for Mutex {
    /// Whether the lock is held.
    type State = bool;
    type Call = MutexCall;

    fn call(&self, operation: &Operation) -> Result<Option<MutexCall>, Misfit> {
        let acquires = match &*operation.function {
            "acquire" => true,
            "release" => false,
            _ => return Err(unknown_function(operation, &["acquire", "release"])),
        };
        Ok(match operation.outcome {
            Outcome::Failed { .. } | Outcome::Ok(Value::Bool(false)) => None,
            Outcome::Ok(_) => Some(MutexCall { acquires, is_answered: true }),
            Outcome::Unknown => Some(MutexCall { acquires, is_answered: false }),
        })
    }

    fn init(&self) -> bool {
        false
    }

    fn step(&self, is_held: &bool, call: &MutexCall) -> Option<bool> {
        (*is_held != call.acquires || !call.is_answered).then_some(call.acquires)
    }

    fn allowed(&self, is_held: &bool, call: &MutexCall) -> String {
        let answer = if *is_held == call.acquires { "fail" } else { "ok" };
        format!("{answer}: the lock is {}", if *is_held { "held" } else { "free" })
    }
}
