//! Lets a target give its verdict early if a campaign would only count the failure.
//!
//! A liveness phase of servers waits for minutes before it calls data lost. With a frequent bug, those waits
//! would take most of a campaign's time, although only the first failure is reported.

use crate::fingerprint::Fingerprint;
use crate::recover::fingerprint_of;
use misrule_world::Direction;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

thread_local! {
    static COUNTED: RefCell<BTreeSet<Fingerprint>> = const { RefCell::new(BTreeSet::new()) };
    static HAS_WITHDRAWN: Cell<bool> = const { Cell::new(false) };
}

/// While this lives, the failures with some fingerprints are only counted.
pub struct Counting(());

impl Counting {
    /// The caller must not report a failure with one of these fingerprints.
    pub fn begin(fingerprints: BTreeSet<Fingerprint>) -> Self {
        COUNTED.set(fingerprints);
        HAS_WITHDRAWN.set(false);
        Self(())
    }

    /// Whether more time has withdrawn a verdict meanwhile. Early verdicts would then count too much.
    pub fn has_withdrawn(&self) -> bool {
        HAS_WITHDRAWN.get()
    }
}

impl Drop for Counting {
    fn drop(&mut self) {
        COUNTED.take();
    }
}

/// Whether a liveness phase may end with this verdict, although more time could still withdraw it.
pub fn is_only_counted(verdict: &Direction) -> bool {
    fingerprint_of(verdict).is_some_and(|it| COUNTED.with_borrow(|counted| counted.contains(&it)))
}

/// A target calls this when more time has withdrawn its verdict.
pub fn note_withdrawn() {
    HAS_WITHDRAWN.set(true);
}
