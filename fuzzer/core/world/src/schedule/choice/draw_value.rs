//! Serializes the value of a draw. That of a [failpoint](crate::failpoint) takes the name of its function
//! along, and any other is a plain number.
//!
//! A binary format does not tell its reader which of the two follows. So there the name travels only inside
//! [`with_names`], and other users of the released [`Choice`](crate::Choice) keep their plain number.

use crate::schedule::choice::failpoint::{FUNCTION_BITS, FunctionId};
use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserializer, Serialize, Serializer};
use std::cell::Cell;
use std::fmt;

/// The bits above the function in a failpoint's draw.
pub(crate) const FAILPOINT_MARK: u32 = 0b111_1101 << FUNCTION_BITS;

thread_local! {
    static HAS_NAMES: Cell<bool> = const { Cell::new(false) };
}

/// Calls a function that writes or reads choices in a binary format, with the names of their functions. For
/// misrule's other crates; it may change in any release.
pub fn with_names<R>(code: impl FnOnce() -> R) -> R {
    let before = HAS_NAMES.replace(true);
    let result = code();
    HAS_NAMES.set(before);
    result
}

pub(crate) fn is_marked(value: u32) -> bool {
    (value ^ FAILPOINT_MARK) >> FUNCTION_BITS == 0
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde calls it so")]
pub(crate) fn serialize<S: Serializer>(value: &u32, to: S) -> Result<S::Ok, S::Error> {
    let name = is_marked(*value).then(|| FunctionId::in_bits(*value).name());
    match (name, to.is_human_readable()) {
        (None | Some(None), true) => value.serialize(to),
        (_, false) if !HAS_NAMES.get() => value.serialize(to),
        // A binary format writes no length for a tuple, so the reader must tell it from the number.
        (None, false) => (value,).serialize(to),
        (Some(name), _) => (value, name).serialize(to),
    }
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
    match (from.is_human_readable(), HAS_NAMES.get()) {
        (true, _) => from.deserialize_any(Value),
        (false, true) => from.deserialize_tuple(2, Value),
        (false, false) => from.deserialize_u32(Value),
    }
}

struct Value;

impl<'de> Visitor<'de> for Value {
    type Value = u32;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the value of a draw")
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<u32, E> {
        value.try_into().map_err(E::custom)
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<u32, E> {
        value.try_into().map_err(E::custom)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<u32, A::Error> {
        let value = parts.next_element()?.ok_or_else(|| Error::invalid_length(0, &self))?;
        if is_marked(value)
            && let Some(Some(name)) = parts.next_element::<Option<String>>()?
        {
            FunctionId::register(&name);
        }
        Ok(value)
    }
}
