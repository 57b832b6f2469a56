//! Writes a history as EDN, for Knossos and Elle.

use crate::sort::sort_by_number;
use crate::specifications::Named;
use crate::{History, Operation, Outcome, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

/// A history in Jepsen's conventions.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Exported {
    /// One event per line.
    pub text: String,
    /// The specification that checks the text, if one was given.
    pub specification: Option<Named>,
    /// Whether the values are `[KEY VALUE]` pairs.
    pub is_independent: bool,
    /// Whether a `cas` found another value. Knossos takes that to mean only that it did not happen.
    pub has_failed_comparison: bool,
}

/// Stands for nil in a register: Knossos accepts a read of nil in every state.
const UNSET: &str = ":unset";

/// Writes a history in the form that Jepsen's checkers expect.
///
/// - Several keys become `[KEY VALUE]` pairs; a single one is left out.
/// - A key-value store without texts becomes a `cas-register`, and a register that is seen unset is first set
///   to `:unset`.
/// - A client goes on as a new process after an operation of unknown outcome, which completes as `:info` at
///   the end.
/// - The micro-operations of a `txn` start with a keyword.
pub fn to_edn(history: &History, specification: Option<Named>) -> Exported {
    let operations = history.operations();
    let specification = match specification {
        Some(Named::KeyValue) if !operations.iter().any(has_text) => Some(Named::CasRegister),
        other => other,
    };
    let has_several_keys = operations.iter().any(|operation| operation.key != operations[0].key);
    let mut writer = Writer {
        exported: Exported {
            text: String::new(),
            specification,
            is_independent: has_several_keys || specification == Some(Named::KeyValue),
            has_failed_comparison: operations.iter().any(has_compared),
        },
        is_register: matches!(specification, Some(Named::Register | Named::CasRegister)),
        index: 0,
    };
    let mut fresh =
        operations.iter().map(|operation| operation.process.saturating_add(1)).max().unwrap_or(0)..;
    let mut unset = BTreeSet::new();
    for operation in operations {
        if writer.is_register && sees_nil(operation) {
            unset.insert(operation.key.as_ref());
        }
    }
    for (key, process) in unset.into_iter().zip(&mut fresh) {
        for kind in ["invoke", "ok"] {
            writer.line(kind, process, "write", key, UNSET, "");
        }
    }
    let mut processes = BTreeMap::new();
    let mut events = Vec::with_capacity(2 * operations.len());
    for operation in operations {
        let current = processes.entry(operation.process).or_insert(operation.process);
        events.push((operation.invoked, *current, operation, true));
        events.push((operation.returned.unwrap_or(u64::MAX), *current, operation, false));
        if operation.returned.is_none() {
            *current = fresh.next().unwrap_or_default();
        }
    }
    sort_by_number(&mut events, |(event, ..)| *event);
    for (_, process, operation, is_invocation) in events {
        writer.event(process, operation, is_invocation);
    }
    writer.exported
}

/// Whether the operation uses a string. A register cannot stand in for a store then: only a store appends to
/// strings, and treats the empty string as nil.
fn has_text(operation: &Operation) -> bool {
    fn is_text(value: &Value) -> bool {
        matches!(value, Value::Text(_)) || matches!(value, Value::List(values) if values.iter().any(is_text))
    }
    is_text(&operation.argument) || matches!(&operation.outcome, Outcome::Ok(result) if is_text(result))
}

fn has_compared(operation: &Operation) -> bool {
    operation.function == "cas"
        && matches!(operation.outcome, Outcome::Ok(Value::Bool(false)) | Outcome::Failed { error: None })
}

/// Whether the operation reads nil from a register, or compares with it.
fn sees_nil(operation: &Operation) -> bool {
    match (&*operation.function, &operation.argument) {
        ("read" | "get", _) => operation.outcome == Outcome::Ok(Value::Nil),
        ("cas", Value::List(pair)) => pair.first() == Some(&Value::Nil),
        _ => false,
    }
}

struct Writer {
    exported: Exported,
    is_register: bool,
    index: usize,
}

impl Writer {
    fn event(&mut self, process: u64, operation: &Operation, is_invocation: bool) {
        let function = match &*operation.function {
            "get" if self.is_register => "read",
            "put" | "delete" if self.is_register => "write",
            other => other,
        };
        let (kind, result, extra) = match &operation.outcome {
            _ if is_invocation => ("invoke", None, ""),
            _ if has_compared(operation) => ("fail", None, ", :misrule/compared true"),
            Outcome::Ok(result) => ("ok", Some(result), ""),
            Outcome::Failed { .. } => ("fail", None, ""),
            Outcome::Unknown => ("info", None, ""),
        };
        let held = |value: &Value| if *value == Value::Nil { UNSET.to_owned() } else { edn(value) };
        // Knossos takes an operation's value from its completion, so the completion repeats the argument.
        let value = match (function, &operation.argument) {
            ("read", _) if self.is_register => result.map_or_else(|| "nil".to_owned(), held),
            ("write", _) if operation.function == "delete" => UNSET.to_owned(),
            ("write", value) if self.is_register => held(value),
            ("cas", Value::List(pair)) if self.is_register => vector(pair.iter().map(held)),
            ("read" | "get", argument) => edn(result.unwrap_or(argument)),
            (_, argument) => match result.filter(|result| **result != Value::Nil).unwrap_or(argument) {
                Value::List(parts) if function == "txn" => vector(parts.iter().map(micro_operation)),
                value => edn(value),
            },
        };
        self.line(kind, process, function, operation.key.as_ref(), &value, extra);
    }

    fn line(
        &mut self,
        kind: &str,
        process: u64,
        function: &str,
        key: Option<&Value>,
        value: &str,
        extra: &str,
    ) {
        let value = match key.unwrap_or(&Value::Nil) {
            key if self.exported.is_independent => format!("[{} {value}]", edn(key)),
            _ => value.to_owned(),
        };
        let index = self.index;
        let function = keyword(function);
        let _ = writeln!(
            self.exported.text,
            "{{:index {index}, :type :{kind}, :process {process}, :f {function}, :value {value}{extra}}}"
        );
        self.index += 1;
    }
}

fn micro_operation(part: &Value) -> String {
    let Value::List(fields) = part else { return edn(part) };
    vector(fields.iter().enumerate().map(|field| match field {
        (0, Value::Text(function)) => keyword(function),
        (_, value) => edn(value),
    }))
}

/// A name as a keyword, or as a string if it cannot be one.
fn keyword(name: &str) -> String {
    let is_plain = name.starts_with(char::is_alphabetic)
        && name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c));
    if is_plain { format!(":{name}") } else { edn(&name.into()) }
}

fn vector(values: impl Iterator<Item = String>) -> String {
    format!("[{}]", values.collect::<Vec<_>>().join(" "))
}

fn edn(value: &Value) -> String {
    match value {
        Value::Nil => "nil".to_owned(),
        Value::List(values) => vector(values.iter().map(edn)),
        // JSON and EDN spell these alike.
        Value::Bool(_) | Value::Integer(_) | Value::Text(_) => value.to_string(),
    }
}
