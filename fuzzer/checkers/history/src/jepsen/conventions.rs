//! Conventions of Jepsen's tests that a file does not state.

use crate::specification::{wrong_argument, wrong_result};
use crate::{History, Misfit, Operation, Outcome, Value};

fn pair(value: &Value) -> Option<&[Value; 2]> {
    if let Value::List(values) = value { values.as_slice().try_into().ok() } else { None }
}

/// Reads every value as `[KEY VALUE]`, as `jepsen.independent` writes it. A read that is invoked with nil has
/// the key of its result.
///
/// # Errors
/// A value is no such pair, or a result has another key than its invocation. The history is then partly
/// changed.
pub fn split_pairs(history: &mut History) -> Result<(), Misfit> {
    for operation in history.operations_mut() {
        if operation.argument == Value::Nil && ["read", "get"].contains(&&*operation.function) {
            let key = match &operation.outcome {
                Outcome::Ok(result) => pair(result)
                    .ok_or_else(|| wrong_result(operation, "a pair of key and value", result))?[0]
                    .clone(),
                // A read without a result constrains no key.
                _ => Value::Nil,
            };
            operation.argument = Value::List(vec![key, Value::Nil]);
        }
        let [key, argument] = pair(&operation.argument)
            .cloned()
            .ok_or_else(|| wrong_argument(operation, "a pair of key and value"))?;
        if let Outcome::Ok(result) = &operation.outcome {
            let value = match pair(result) {
                Some([same, value]) if *same == key => value.clone(),
                _ if *result == Value::Nil => Value::Nil,
                _ => {
                    return Err(wrong_result(
                        operation,
                        &format!("a pair of the key {key} and a value"),
                        result,
                    ));
                }
            };
            operation.outcome = Outcome::Ok(value);
        }
        operation.key = Some(key);
        operation.argument = argument;
    }
    Ok(())
}

/// An operation whose argument shows that the values are `[KEY VALUE]` pairs, if there is one.
pub fn find_pair(history: &History) -> Option<&Operation> {
    let operations = history.operations();
    let is_list = |value: &Value| matches!(value, Value::List(_));
    let are_all_pairs = operations.iter().all(|operation| pair(&operation.argument).is_some());
    operations.iter().filter(|operation| operation.key.is_none()).find(|operation| {
        let Some([key, value]) = pair(&operation.argument) else { return false };
        match &*operation.function {
            // These take no argument, but some histories copy the result into the invocation.
            "read" | "get" | "dequeue" | "acquire" | "release" => *value == Value::Nil || are_all_pairs,
            "cas" | "txn" => are_all_pairs && !is_list(key) && *key != Value::Nil && is_list(value),
            _ => false,
        }
    })
}

/// Drops every read of nil, also from transactions, as Knossos does. Returns whether there was one.
pub fn ignore_nil_reads(history: &mut History) -> bool {
    let is_nil_read = |part: &Value| match part {
        Value::List(part) => {
            matches!(part.as_slice(), [Value::Text(f), _, Value::Nil] if f == "read" || f == "r")
        }
        _ => false,
    };
    let mut found = false;
    for operation in history.operations_mut() {
        match (&*operation.function, &mut operation.outcome) {
            ("read" | "get", outcome @ Outcome::Ok(Value::Nil)) => {
                *outcome = Outcome::Failed { error: Some(String::new()) };
                found = true;
            }
            ("txn", Outcome::Ok(Value::List(parts))) => {
                found |= parts.iter().any(is_nil_read);
                parts.retain(|part| !is_nil_read(part));
            }
            _ => {}
        }
    }
    found
}

/// Switches each `cas` that failed without a stated error to its other interpretation. In misrule's, the
/// comparison failed; in Jepsen's, the operation did not happen. Returns whether there was such a `cas`.
pub fn swap_failed_cas(history: &mut History) -> bool {
    let mut found = false;
    for operation in history.operations_mut().iter_mut().filter(|operation| operation.function == "cas") {
        if let Outcome::Failed { error } = &mut operation.outcome
            && error.as_deref().is_none_or(str::is_empty)
        {
            *error = error.is_none().then(String::new);
            found = true;
        }
    }
    found
}
