//! One value that is read, written, compared and set, appended to: registers, and a key of a key-value store.

mod observed;

use crate::limits::Budget;
use crate::search::Found;
use crate::specification::{unknown_function, wrong_argument, wrong_result};
use crate::{Item, Misfit, Operation, Outcome, Specification, Value};

/// A single value. The three constructors differ in the initial value and the supported operations.
#[derive(Clone, Debug)]
pub struct Cell {
    init: Value,
    /// The value that stands for nil: a store may answer nil or the empty text for a key that is not set.
    unset: Value,
    functions: &'static [&'static str],
    keyed: bool,
}

impl Cell {
    /// A register with `read` and `write`, initially nil.
    pub fn register() -> Self {
        Self { init: Value::Nil, unset: Value::Nil, functions: &["read", "write"], keyed: false }
    }

    /// A register with `read`, `write` and `cas`, initially nil. The argument of `cas` is `[expected, new]`.
    pub fn cas_register() -> Self {
        Self { init: Value::Nil, unset: Value::Nil, functions: &["read", "write", "cas"], keyed: false }
    }

    /// A store with `get`, `put`, `append` (for strings), `delete` and `cas`. Each key initially holds the
    /// empty string.
    pub fn key_value() -> Self {
        let functions = &["get", "put", "append", "delete", "cas"];
        Self { init: "".into(), unset: "".into(), functions, keyed: true }
    }

    /// Sets the initial value of every key.
    #[must_use]
    pub fn starting_at(self, value: &Value) -> Self {
        Self { init: self.held(value), ..self }
    }

    /// Replaces nil with this cell's unset value.
    fn held(&self, value: &Value) -> Value {
        if *value == Value::Nil { self.unset.clone() } else { value.clone() }
    }
}

/// An operation on a [`Cell`], with its response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CellCall {
    /// A read that returned this value.
    Read(Value),
    /// Set the value.
    Write(Value),
    /// Append to the string. Has no effect if the value is not a string.
    Append(String),
    /// Set the value to `to` if it equals `from`.
    CompareAndSet {
        /// The value to compare with.
        from: Value,
        /// The value to set.
        to: Value,
        /// Whether they were equal, where that is known.
        equal: Option<bool>,
    },
}

impl Specification for Cell {
    type State = Value;
    type Call = CellCall;

    fn call(&self, operation: &Operation) -> Result<Option<CellCall>, Misfit> {
        let function = &*operation.function;
        if !self.functions.contains(&function) {
            return Err(unknown_function(operation, self.functions));
        }
        if self.keyed && operation.key.is_none() {
            let text = format!("expected a key for `{function}`");
            return Err(Misfit { event: operation.invoked, field: "key", text });
        }
        let failed = matches!(operation.outcome, Outcome::Failed { .. });
        let call = match (function, &operation.argument) {
            ("read" | "get", _) => match &operation.outcome {
                Outcome::Ok(result) => CellCall::Read(self.held(result)),
                Outcome::Failed { .. } | Outcome::Unknown => return Ok(None),
            },
            ("cas", Value::List(pair)) => {
                let [from, to] = pair.as_slice() else {
                    return Err(wrong_argument(operation, "a list of two values"));
                };
                let equal = match &operation.outcome {
                    Outcome::Ok(Value::Bool(equal)) => Some(*equal),
                    Outcome::Ok(result) if *result == Value::Nil || *result == operation.argument => {
                        Some(true)
                    }
                    Outcome::Ok(result) => {
                        return Err(wrong_result(operation, "nothing, its argument, true or false", result));
                    }
                    Outcome::Failed { error: None } => Some(false),
                    Outcome::Failed { error: Some(_) } => return Ok(None),
                    Outcome::Unknown => None,
                };
                CellCall::CompareAndSet { from: self.held(from), to: self.held(to), equal }
            }
            ("cas", _) => return Err(wrong_argument(operation, "a list of two values")),
            ("append", Value::Text(text)) => CellCall::Append(text.clone()),
            ("append", _) => return Err(wrong_argument(operation, "a text")),
            ("delete", _) => CellCall::Write(self.unset.clone()),
            (_, value) => CellCall::Write(self.held(value)),
        };
        let observes = matches!(call, CellCall::Read(_) | CellCall::CompareAndSet { .. });
        Ok((observes || !failed).then_some(call))
    }

    fn init(&self) -> Value {
        self.init.clone()
    }

    fn step(&self, state: &Value, call: &CellCall) -> Option<Value> {
        match call {
            CellCall::Read(value) => (state == value).then(|| state.clone()),
            CellCall::Write(value) => Some(value.clone()),
            CellCall::Append(text) => Some(match state {
                Value::Text(before) => Value::Text([before.as_str(), text].concat()),
                other => other.clone(),
            }),
            CellCall::CompareAndSet { from, to, equal } => {
                let now = state == from;
                let next = if now { to } else { state };
                equal.is_none_or(|equal| equal == now).then(|| next.clone())
            }
        }
    }

    fn allowed(&self, state: &Value, call: &CellCall) -> String {
        match call {
            CellCall::Read(_) => state.to_string(),
            CellCall::Write(_) | CellCall::Append(_) => "ok".to_owned(),
            CellCall::CompareAndSet { from, .. } if state == from => format!("ok: the value is {state}"),
            CellCall::CompareAndSet { .. } => format!("fail: the value is {state}"),
        }
    }

    fn only_looks(&self, call: &CellCall) -> bool {
        match call {
            CellCall::Read(_) => true,
            CellCall::Write(_) | CellCall::Append(_) => false,
            CellCall::CompareAndSet { from, to, equal } => from == to || *equal == Some(false),
        }
    }

    fn overwrites(&self, call: &CellCall) -> bool {
        matches!(call, CellCall::Write(_))
    }

    fn needs(&self, call: &CellCall) -> Option<Value> {
        match call {
            CellCall::Read(value) => Some(value.clone()),
            CellCall::CompareAndSet { from, equal: Some(true), .. } => Some(from.clone()),
            _ => None,
        }
    }

    fn may_give(&self, call: &CellCall, state: &Value) -> bool {
        match (call, state) {
            (CellCall::Read(_) | CellCall::CompareAndSet { equal: Some(false), .. }, _) => false,
            (CellCall::Write(value) | CellCall::CompareAndSet { to: value, .. }, state) => value == state,
            (CellCall::Append(text), Value::Text(state)) => state.ends_with(text.as_str()),
            (CellCall::Append(_), _) => false,
        }
    }

    fn answers_alike(&self, _call: &CellCall) -> bool {
        // A write always succeeds, and so did any `cas` that changed the value.
        true
    }

    fn after(&self, calls: &[&CellCall]) -> Value {
        calls.iter().fold(self.init(), |state, call| match (state, call) {
            (Value::Text(before), CellCall::Append(text)) => Value::Text(before + text),
            (state, CellCall::Read(_)) => state,
            (state, call) => self.step(&state, call).unwrap_or(state),
        })
    }

    fn search(&self, items: &[Item<CellCall>], budget: &mut Budget<'_>) -> Found {
        observed::search(&self.init, items, budget)
    }
}
