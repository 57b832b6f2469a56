//! Prints and parses the value of a server's fault, which follows its word and its node.

use super::error::ParseError;
use super::scan::{Word, Words};
use crate::schedule::choice::failpoint::{Failpoint, FunctionId, Then};
use crate::schedule::choice::server_fault::{InjectedFault, ServerFault, Value};

/// The value with a space before it, or nothing if the fault takes none.
pub(super) fn print_value(InjectedFault { kind, value, .. }: InjectedFault) -> String {
    match kind.row().value {
        Value::None => String::new(),
        Value::Number { .. } => format!(" {value}"),
        Value::Seconds { .. } => format!(" {:+}", value.cast_signed()),
        Value::Failpoint => {
            let it = Failpoint::of(value);
            format!(" call={} hold={}ms then={} {}", it.call, it.hold, it.then.word(), it.name())
        }
    }
}

pub(super) fn parse_value(kind: ServerFault, words: &mut Words<'_>) -> Result<u32, ParseError> {
    match kind.row().value {
        Value::None => Ok(0),
        Value::Number { max, what } => Ok(words.need(what)?.number(0, max.into(), what)? as u32),
        Value::Seconds { max } => parse_seconds(max.into(), words),
        Value::Failpoint => parse_failpoint(words).map(Failpoint::value),
    }
}

fn parse_seconds(max: u64, words: &mut Words<'_>) -> Result<u32, ParseError> {
    const SIGNED: &str = "seconds like `+30` or `-30`";
    let word = words.need(SIGNED)?;
    match (word.strip_prefix("+"), word.strip_prefix("-")) {
        (Some(ahead), _) => Ok(ahead.number(0, max, "seconds")? as u32),
        (_, Some(back)) => Ok((back.number(0, max, "seconds")? as u32).wrapping_neg()),
        _ => Err(word.error(SIGNED)),
    }
}

fn one_of<T: Copy>(word: Word<'_>, all: &[T], spell: fn(T) -> String) -> Result<Option<T>, ParseError> {
    let found = all.iter().copied().find(|value| word.is(&spell(*value)));
    let all = || all.iter().copied().map(spell).collect::<Vec<_>>().join(", ");
    found.map(Some).ok_or_else(|| word.error(format!("one of {}", all())))
}

/// The name comes last, because names in Rust and C++ have spaces.
fn parse_failpoint(words: &mut Words<'_>) -> Result<Failpoint, ParseError> {
    const NAME: &str = "the name of a function";
    let is_key = |key: &Word<'_>| key.text.chars().all(char::is_alphabetic) && !key.is("operator");
    let mut call = None;
    let mut hold = None;
    let mut then = None;
    let first = loop {
        let mut ahead = *words;
        match ahead.need_joined(NAME, &["="])?.split_once("=").filter(|(key, _)| is_key(key)) {
            Some((key, value)) if key.is("call") && call.is_none() => {
                call = one_of(value, &Failpoint::CALLS, |it| it.to_string())?;
            }
            Some((key, value)) if key.is("hold") && hold.is_none() => {
                hold = one_of(value, &Failpoint::HOLDS, |it| format!("{it}ms"))?;
            }
            Some((key, value)) if key.is("then") && then.is_none() => {
                then = one_of(value, &Then::ALL, |it| it.word().to_owned())?;
            }
            Some((key, _)) => return Err(key.error("`call`, `hold` or `then`, each at most once")),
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
    Ok(Failpoint {
        function,
        call: call.unwrap_or(1),
        hold: hold.unwrap_or(0),
        then: then.unwrap_or(Then::Continue),
    })
}
