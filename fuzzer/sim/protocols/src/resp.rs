//! RESP, the protocol of Redis, in versions 2 and 3.

use crate::ParseError;

/// No reply of Redis has lists in lists this deep.
const DEPTH_MAX: u32 = 32;

/// A command or a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value<'a> {
    /// No value.
    Null,
    /// A string or a number as it was sent, or `true` or `false`.
    Text(&'a [u8]),
    /// An error.
    Error(&'a [u8]),
    /// An array or a set; or a map, with keys and values in turn.
    List(Vec<Self>),
}

/// Takes a value from the front of the bytes.
///
/// # Errors
/// The bytes hold only a part of a value, or are not RESP.
pub fn take<'a>(bytes: &mut &'a [u8]) -> Result<Value<'a>, ParseError> {
    nested(bytes, DEPTH_MAX)
}

/// Like [`take`], but skips the messages that the server has pushed unasked.
///
/// # Errors
/// As for [`take`].
pub fn take_reply<'a>(bytes: &mut &'a [u8]) -> Result<Value<'a>, ParseError> {
    while bytes.starts_with(b">") {
        take(bytes)?;
    }
    take(bytes)
}

fn nested<'a>(bytes: &mut &'a [u8], depth: u32) -> Result<Value<'a>, ParseError> {
    let (kind, rest) = bytes.split_first().ok_or(ParseError::Incomplete)?;
    if !b"+-:$*_#,(!=%~>|".contains(kind) || depth == 0 {
        return Err(ParseError::Invalid);
    }
    let end = rest.windows(2).position(|pair| pair == b"\r\n").ok_or(ParseError::Incomplete)?;
    let line = &rest[..end];
    *bytes = &rest[end + 2..];
    let count =
        || str::from_utf8(line).ok().and_then(|line| line.parse::<u32>().ok()).ok_or(ParseError::Invalid);
    Ok(match (kind, line) {
        (b'_', _) | (b'$' | b'*', b"-1") => Value::Null,
        (b'#', _) => Value::Text(if line == b"t" { b"true" } else { b"false" }),
        // Attributes describe the value that follows them.
        (b'|', _) => {
            (0..2 * u64::from(count()?)).try_for_each(|_| nested(bytes, depth - 1).map(drop))?;
            nested(bytes, depth - 1)?
        }
        (b'-', _) => Value::Error(line),
        (b'$' | b'=' | b'!', _) => {
            let (text, rest) = bytes.split_at_checked(count()? as usize + 2).ok_or(ParseError::Incomplete)?;
            *bytes = rest;
            let text = text.strip_suffix(b"\r\n").ok_or(ParseError::Invalid)?;
            if *kind == b'!' { Value::Error(text) } else { Value::Text(text) }
        }
        (b'*' | b'~' | b'>' | b'%', _) => {
            let count = u64::from(count()?) << u8::from(*kind == b'%');
            Value::List((0..count).map(|_| nested(bytes, depth - 1)).collect::<Result<_, _>>()?)
        }
        _ => Value::Text(line),
    })
}
