//! Labels the commands and replies of RESP.

use super::{Piece, name};
use crate::ParseError;
use crate::resp::{Value, take};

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
pub(super) fn next(bytes: &[u8]) -> Result<Piece, ParseError> {
    let mut rest = bytes;
    match take(&mut rest) {
        Ok(value) => {
            Ok(Piece::new((bytes.len() - rest.len()) as u64, format!("RESP {}", name(&words(&value)))))
        }
        Err(ParseError::Invalid) => Ok(Piece::of_connection(bytes.len() as u64, "RESP raw bytes")),
        Err(other) => Err(other),
    }
}
