//! Registers that a transaction reads and writes in one atomic step.

use crate::specification::{unknown_function, wrong_argument, wrong_result};
use crate::{Misfit, Operation, Outcome, Specification, Value};
use std::borrow::Cow;

const EXPECTED: &str = "a list of [\"read\", KEY, VALUE] and [\"write\", KEY, VALUE]";

/// `txn` takes a list of `["read", KEY, null]` and `["write", KEY, VALUE]`, or `r` and `w` for short, and
/// answers the list with the values that it read. Every step copies all registers, so this suits few keys.
#[derive(Clone, Debug, Default)]
pub struct MultiRegister {
    init: Value,
}

impl MultiRegister {
    /// Sets the initial value of every register. The default is nil.
    pub fn starting_at(value: &Value) -> Self {
        Self { init: value.clone() }
    }

    fn get<'a>(&'a self, registers: &'a [(Value, Value)], key: &Value) -> &'a Value {
        registers.binary_search_by(|(other, _)| other.cmp(key)).map_or(&self.init, |at| &registers[at].1)
    }

    fn set(&self, registers: &mut Vec<(Value, Value)>, key: &Value, value: &Value) {
        match (registers.binary_search_by(|(other, _)| other.cmp(key)), *value == self.init) {
            (Ok(at), true) => drop(registers.remove(at)),
            (Ok(at), false) => registers[at].1 = value.clone(),
            (Err(at), false) => registers.insert(at, (key.clone(), value.clone())),
            (Err(_), true) => {}
        }
    }
}

/// One part of a transaction on a [`MultiRegister`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    writes: bool,
    key: Value,
    value: Value,
}

fn accesses(transaction: &Value) -> Option<Vec<Access>> {
    let Value::List(parts) = transaction else { return None };
    let access = |part: &Value| {
        let Value::List(part) = part else { return None };
        let [Value::Text(function), key, value] = part.as_slice() else { return None };
        let writes = match function.as_str() {
            "read" | "r" => false,
            "write" | "w" => true,
            _ => return None,
        };
        Some(Access { writes, key: key.clone(), value: value.clone() })
    };
    parts.iter().map(access).collect()
}

impl Specification for MultiRegister {
    /// The registers that differ from the initial value, sorted by key.
    type State = Vec<(Value, Value)>;
    type Call = Vec<Access>;

    fn call(&self, operation: &Operation) -> Result<Option<Vec<Access>>, Misfit> {
        if operation.function != "txn" {
            return Err(unknown_function(operation, &["txn"]));
        }
        let mut asked = accesses(&operation.argument).ok_or_else(|| wrong_argument(operation, EXPECTED))?;
        match &operation.outcome {
            Outcome::Failed { .. } => Ok(None),
            Outcome::Ok(Value::Nil) if asked.iter().all(|access| access.writes) => Ok(Some(asked)),
            Outcome::Ok(result) => {
                accesses(result).map(Some).ok_or_else(|| wrong_result(operation, EXPECTED, result))
            }
            Outcome::Unknown => {
                asked.retain(|access| access.writes);
                Ok((!asked.is_empty()).then_some(asked))
            }
        }
    }

    fn init(&self) -> Self::State {
        Vec::new()
    }

    fn step(&self, state: &Self::State, call: &Vec<Access>) -> Option<Self::State> {
        let mut state = Cow::Borrowed(state);
        for Access { writes, key, value } in call {
            if *writes {
                self.set(state.to_mut(), key, value);
            } else if self.get(&state, key) != value {
                return None;
            }
        }
        Some(state.into_owned())
    }

    fn allowed(&self, state: &Self::State, call: &Vec<Access>) -> String {
        let mut state = state.clone();
        let part = |Access { writes, key, value }: &Access| {
            if *writes {
                self.set(&mut state, key, value);
            }
            let function = if *writes { "write" } else { "read" };
            Value::List(vec![function.into(), key.clone(), self.get(&state, key).clone()])
        };
        Value::List(call.iter().map(part).collect()).to_string()
    }

    fn only_looks(&self, call: &Vec<Access>) -> bool {
        call.iter().all(|access| !access.writes)
    }
}
