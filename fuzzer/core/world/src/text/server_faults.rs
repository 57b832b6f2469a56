//! Prints and parses the value of a server's fault, which follows its word and its node.

use super::error::ParseError;
use super::scan::Words;
use crate::server_fault::{InjectedFault, ServerFault};

/// The value with a space before it, or nothing if the fault takes none.
pub(super) fn print_value(InjectedFault { kind, value, .. }: InjectedFault) -> String {
    match kind {
        ServerFault::ClockJump => format!(" {:+}", value.cast_signed()),
        _ if kind.value_max() == 0 => String::new(),
        _ => format!(" {value}"),
    }
}

pub(super) fn parse_value(kind: ServerFault, words: &mut Words<'_>) -> Result<u32, ParseError> {
    const SIGNED: &str = "seconds like `+30` or `-30`";
    let max = u64::from(kind.value_max());
    if max == 0 {
        return Ok(0);
    }
    if kind != ServerFault::ClockJump {
        let what = if kind == ServerFault::Stall { "milliseconds" } else { "a value" };
        return Ok(words.need(what)?.number(0, max, what)? as u32);
    }
    let word = words.need(SIGNED)?;
    match (word.strip_prefix("+"), word.strip_prefix("-")) {
        (Some(ahead), _) => Ok(ahead.number(0, max, "seconds")? as u32),
        (_, Some(back)) => Ok((back.number(0, max, "seconds")? as u32).wrapping_neg()),
        _ => Err(word.error(SIGNED)),
    }
}
