//! What clients append to the log.

use omnipaxos::macros::Entry;
use std::fmt::{self, Display};

/// An entry of the log.
#[derive(Clone, Entry)]
pub struct Value(pub u32);

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}
