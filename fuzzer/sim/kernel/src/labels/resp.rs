//! RESP, the protocol of Redis, in versions 2 and 3.

use super::{Piece, Unread, name};

/// No reply of Redis has lists in lists this deep.
const DEPTH_MAX: u32 = 32;

/// A command or a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value<'a> {
    /// No value.
    Null,
    /// A string, a number or a truth value, as it was sent.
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
pub fn take<'a>(bytes: &mut &'a [u8]) -> Result<Value<'a>, Unread> {
    nested(bytes, DEPTH_MAX)
}

fn nested<'a>(bytes: &mut &'a [u8], depth: u32) -> Result<Value<'a>, Unread> {
    let (kind, rest) = bytes.split_first().ok_or(Unread::Incomplete)?;
    if !b"+-:$*_#,(!=%~>".contains(kind) || depth == 0 {
        return Err(Unread::Invalid);
    }
    let end = rest.windows(2).position(|pair| pair == b"\r\n").ok_or(Unread::Incomplete)?;
    let line = &rest[..end];
    *bytes = &rest[end + 2..];
    let count = || str::from_utf8(line).ok().and_then(|line| line.parse::<u32>().ok()).ok_or(Unread::Invalid);
    Ok(match (kind, line) {
        (b'_', _) | (b'$' | b'*', b"-1") => Value::Null,
        (b'-', _) => Value::Error(line),
        (b'$' | b'=' | b'!', _) => {
            let (text, rest) = bytes.split_at_checked(count()? as usize + 2).ok_or(Unread::Incomplete)?;
            *bytes = rest;
            let text = text.strip_suffix(b"\r\n").ok_or(Unread::Invalid)?;
            if *kind == b'!' { Value::Error(text) } else { Value::Text(text) }
        }
        (b'*' | b'~' | b'>' | b'%', _) => {
            let count = u64::from(count()?) << u8::from(*kind == b'%');
            Value::List((0..count).map(|_| nested(bytes, depth - 1)).collect::<Result<_, _>>()?)
        }
        _ => Value::Text(line),
    })
}

fn words(value: &Value<'_>) -> Vec<u8> {
    match value {
        Value::Null => b"nil".to_vec(),
        Value::Text(text) | Value::Error(text) => {
            text.iter().copied().take_while(|byte| *byte != b'\r').collect()
        }
        Value::List(all) => all.iter().map(words).collect::<Vec<_>>().join(&b' '),
    }
}

/// Redis sends a snapshot to a replica without RESP framing. So invalid bytes skip only the rest of their
/// packet.
pub(super) fn next(bytes: &[u8]) -> Result<Piece, Unread> {
    let mut rest = bytes;
    match take(&mut rest) {
        Ok(value) => {
            Ok(Piece::new((bytes.len() - rest.len()) as u64, format!("RESP {}", name(&words(&value)))))
        }
        Err(Unread::Invalid) => Ok(Piece::of_connection(bytes.len() as u64, "RESP raw bytes")),
        Err(other) => Err(other),
    }
}
