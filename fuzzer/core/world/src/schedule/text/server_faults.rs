//! Prints and parses the value of a server's fault, which follows its word and its node.

use super::error::ParseError;
use super::scan::{Word, Words};
use crate::schedule::choice::Choice;
use crate::schedule::choice::failpoint::{Failpoint, FunctionId, Named, Then};
use crate::schedule::choice::server_fault::{ServerFault, Value};
use misrule_models::NodeId;

/// The value with a space before it, or nothing if the fault takes none.
pub(super) fn print_value(fault: Choice) -> String {
    match fault {
        Choice::ClockJump { seconds, .. } => format!(" {seconds:+}"),
        _ if let Some(it) = fault.failpoint() => {
            format!(" call={} hold={}ms then={} {}", it.call, it.hold, it.then.word(), it.name())
        }
        _ => fault.fault_value().map_or_default(|value| format!(" {value}")),
    }
}

pub(super) fn parse_fault(
    kind: ServerFault,
    node: NodeId,
    words: &mut Words<'_>,
) -> Result<Choice, ParseError> {
    let value = match kind.row().value {
        Value::None => 0,
        Value::Number { max, what } => words.need(what)?.number(0, max.into(), what)? as u32,
        Value::Seconds { max } => {
            return Ok(Choice::ClockJump { node, seconds: parse_seconds(max.into(), words)? });
        }
        Value::Failpoint => return Ok(parse_failpoint(words)?.at(node)),
    };
    Ok(kind.at(node, value.cast_signed()).expect("the value is in the fault's range"))
}

fn parse_seconds(max: u64, words: &mut Words<'_>) -> Result<i32, ParseError> {
    const SIGNED: &str = "seconds like `+30` or `-30`";
    let word = words.need(SIGNED)?;
    let distance = |digits: Word<'_>| Ok((digits.number(0, max, "seconds")? as u32).cast_signed());
    match (word.strip_prefix("+"), word.strip_prefix("-")) {
        (Some(ahead), _) => distance(ahead),
        (_, Some(back)) => distance(back).map(|seconds| -seconds),
        _ => Err(word.error(SIGNED)),
    }
}

/// The name comes last, because names in Rust and C++ have spaces.
fn parse_failpoint(words: &mut Words<'_>) -> Result<Failpoint, ParseError> {
    const NAME: &str = "the name of a function";
    let is_key = |key: &Word<'_>| key.text.chars().all(char::is_alphabetic) && !key.is("operator");
    let mut named = Named::default();
    let first = loop {
        let mut ahead = *words;
        match ahead.need_joined(NAME, &["="])?.split_once("=").filter(|(key, _)| is_key(key)) {
            Some((key, value)) => {
                let known = Named::KEYS.into_iter().find(|known| key.is(known));
                let known = known.ok_or_else(|| key.error("`call`, `hold` or `then`"))?;
                named.put(known, value.text).map_err(|expected| value.error(expected))?;
            }
            None => break words.need(NAME)?,
        }
        *words = ahead;
    };
    let mut name = first.text.to_owned();
    while let Some(word) = words.next() {
        if ["call=", "hold=", "then="].iter().any(|key| word.strip_prefix(key).is_some()) {
            return Err(word.error("the end of the line, since the function comes last"));
        }
        name.extend([" ", word.text]);
    }
    let function = FunctionId::register(&name)
        .ok_or_else(|| first.error("another function, since this name has the same hash as another"))?;
    Ok(named.put_into(Failpoint { function, call: 1, hold: 0, then: Then::Continue }))
}
