//! What clients append to the log, and its snapshots.

use omnipaxos::storage::{Entry, Snapshot};
use std::cell::Cell;
use std::fmt::{self, Display};

thread_local! {
    /// The running server's setting `snapshots`. It is global because `Snapshot::use_snapshots` has no
    /// `self`.
    pub(crate) static SNAPSHOTS: Cell<bool> = const { Cell::new(false) };
}

/// An entry of the log.
#[derive(Clone)]
pub struct Value(pub u32);

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}

impl Entry for Value {
    type Snapshot = Values;
}

/// A snapshot. It lists its entries, so that checkers can compare it with logs.
#[derive(Clone, Debug)]
pub struct Values(pub Vec<u32>);

impl Snapshot<Value> for Values {
    fn create(entries: &[Value]) -> Self {
        Self(entries.iter().map(|entry| entry.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        SNAPSHOTS.get()
    }
}
