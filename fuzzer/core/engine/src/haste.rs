//! Lets a target give its verdict early if nobody will see that verdict as it is.
//!
//! A liveness phase of servers waits for minutes before it calls data lost. Each failing candidate of the
//! minimizer would pay for that again, and so would each repeat of a frequent bug in a campaign. An early
//! verdict may take late data for lost, so the minimizer confirms its result with a complete execution, and a
//! campaign only counts the failure.

use crate::fingerprint::Fingerprint;
use crate::recover::fingerprint_of;
use misrule_world::Direction;
use std::cell::RefCell;
use std::collections::BTreeSet;

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
}

#[derive(Default)]
struct State {
    /// The failure that is minimized, or those that are only counted.
    fingerprints: BTreeSet<Fingerprint>,
    is_minimizing: bool,
    has_hurried: bool,
    has_withdrawn: bool,
}

/// Verdicts may come early while this lives.
pub struct Haste(());

impl Haste {
    /// The caller must not report a failure with one of these fingerprints.
    pub fn counting(fingerprints: BTreeSet<Fingerprint>) -> Self {
        STATE.set(State { fingerprints, ..State::default() });
        Self(())
    }

    pub(crate) fn minimizing(wanted: Fingerprint) -> Self {
        let outer =
            STATE.replace(State { fingerprints: [wanted].into(), is_minimizing: true, ..State::default() });
        debug_assert!(!outer.is_minimizing, "minimizations do not nest");
        Self(())
    }

    /// Keeps it only if the minimizer has got an early verdict.
    pub(crate) fn if_used(self) -> Option<Self> {
        STATE.with_borrow(|state| state.has_hurried).then_some(self)
    }

    /// Whether more time has withdrawn a verdict meanwhile. Early verdicts would then count too much.
    pub fn has_withdrawn(&self) -> bool {
        STATE.with_borrow(|state| state.has_withdrawn)
    }
}

impl Drop for Haste {
    fn drop(&mut self) {
        STATE.take();
    }
}

/// Runs an execution in which no verdict comes early.
pub(crate) fn without_haste<R>(execute: impl FnOnce() -> R) -> R {
    let state = STATE.take();
    let result = execute();
    STATE.set(state);
    result
}

/// Whether this end of a liveness phase is the failure that is minimized, or one that is only counted.
pub fn is_expected(end: &Direction) -> bool {
    fingerprint_of(end).is_some_and(|it| STATE.with_borrow(|state| state.fingerprints.contains(&it)))
}

/// Whether the target may now report any failure that more time could still clear, since a complete execution
/// will confirm it. Ask only if it then does.
pub fn may_hurry() -> bool {
    STATE.with_borrow_mut(|state| {
        state.has_hurried |= state.is_minimizing;
        state.is_minimizing
    })
}

/// A target calls this when more time has withdrawn its verdict.
pub fn note_withdrawn() {
    STATE.with_borrow_mut(|state| state.has_withdrawn = true);
}
