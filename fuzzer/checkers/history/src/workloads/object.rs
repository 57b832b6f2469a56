//! The updates and reads of one key.

use crate::read::short;
use crate::sort::sort_by_number;
use crate::specification::unknown_function;
use crate::{History, Misfit, Operation, Outcome, Value};
use rustc_hash::FxHashMap;

pub(super) const NO_READ: &str = "no read succeeded";

/// Whether an object's operations can support a pass.
pub(super) enum Support {
    Enough,
    Lacking(&'static str),
}

impl Support {
    pub(super) fn given(is_enough: bool, otherwise: &'static str) -> Self {
        if is_enough { Self::Enough } else { Self::Lacking(otherwise) }
    }
}

/// A read that succeeded.
#[derive(Clone, Copy)]
pub(super) struct Read<'a> {
    /// Its position in the history.
    pub(super) at: usize,
    pub(super) invoked: u64,
    pub(super) returned: u64,
    pub(super) result: &'a Value,
}

impl Read<'_> {
    /// The result is not what was expected. It may be very long, so the message has only its start.
    pub(super) fn misfit(&self, expected: &str) -> Misfit {
        let text = format!("`read` answers {expected}, found {}", short(&self.result.to_string()));
        Misfit { event: self.returned, field: "value", text }
    }
}

#[derive(Default)]
pub(super) struct Object<'a> {
    pub(super) key: Option<&'a Value>,
    /// The updates with their positions in the history, in order of invocation.
    pub(super) updates: Vec<(usize, &'a Operation)>,
    /// The successful reads, in order of completion.
    pub(super) reads: Vec<Read<'a>>,
}

impl<'a> Object<'a> {
    /// All objects. `update` names the only operation besides `read`.
    pub(super) fn all(history: &'a History, update: &str) -> Result<Vec<Self>, Misfit> {
        let mut objects: Vec<Self> = Vec::new();
        let mut positions = FxHashMap::default();
        for (at, operation) in history.operations().iter().enumerate() {
            let read = match (&*operation.function, &operation.outcome, operation.returned) {
                ("read", Outcome::Ok(result), Some(returned)) => {
                    Some(Read { at, invoked: operation.invoked, returned, result })
                }
                // A read without a result may not even have a key, so it makes no object.
                ("read", ..) => continue,
                (function, ..) if function == update => None,
                _ => return Err(unknown_function(operation, &[update, "read"])),
            };
            let key = operation.key.as_ref();
            let position = *positions.entry(key).or_insert_with(|| {
                objects.push(Self { key, ..Self::default() });
                objects.len() - 1
            });
            match read {
                Some(read) => objects[position].reads.push(read),
                None => objects[position].updates.push((at, operation)),
            }
        }
        for object in &mut objects {
            sort_by_number(&mut object.reads, |read| read.returned);
        }
        Ok(objects)
    }
}

/// The event that acknowledged an update.
pub(super) fn acknowledged(update: &Operation) -> Option<u64> {
    update.returned.filter(|_| matches!(update.outcome, Outcome::Ok(_)))
}

pub(super) fn has_failed(update: &Operation) -> bool {
    matches!(update.outcome, Outcome::Failed { .. })
}
