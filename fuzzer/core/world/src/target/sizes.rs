//! Refuses a system that is larger than choices can name. Its further timers or operations would never run.

use crate::SetupError;
use crate::schedule::vocabulary::{TIMERS_MAX, Vocabulary};
use crate::state::clients::CLIENTS_MAX;

/// A choice has one byte for a name.
const NAMES_MAX: usize = 256;

pub(super) fn check(vocabulary: &Vocabulary) -> Result<(), SetupError> {
    for (what, count, min, max) in [
        ("nodes", vocabulary.nodes.into(), 1, 64),
        ("clients", vocabulary.clients.into(), 0, CLIENTS_MAX.into()),
        ("timers", vocabulary.timers.len(), 0, TIMERS_MAX),
        ("local steps", vocabulary.locals.len(), 0, TIMERS_MAX),
        ("message kinds", vocabulary.kinds.len(), 0, NAMES_MAX),
        ("operations", vocabulary.operations.len(), 0, NAMES_MAX),
        ("draws", vocabulary.draws.len(), 0, NAMES_MAX),
    ] {
        if !(min..=max).contains(&count) {
            return Err(SetupError(format!("a target has {min} to {max} {what}, not {count}")));
        }
    }
    Ok(())
}
