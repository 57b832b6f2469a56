//! Lets a target give its verdict early while a failure is minimized.
//!
//! A liveness phase of servers waits for minutes before it calls data lost, and each candidate that fails
//! would pay for that again. An early verdict may take late data for lost, so the minimizer reveals no such
//! result until a complete execution has confirmed it.

use std::cell::Cell;

thread_local! {
    /// `None` unless a verdict may come early; then, whether one has.
    static WAS_USED: Cell<Option<bool>> = const { Cell::new(None) };
}

/// Whether the target may now report a failure that more time could still clear. Ask only if it then does.
pub fn may_hurry() -> bool {
    WAS_USED.set(WAS_USED.get().map(|_| true));
    WAS_USED.get().is_some()
}

/// Verdicts may come early while this lives.
pub(super) struct Haste(());

impl Haste {
    pub(super) fn begin() -> Self {
        debug_assert_eq!(WAS_USED.get(), None, "minimizations do not nest");
        WAS_USED.set(Some(false));
        Self(())
    }

    /// Keeps it only if a verdict has come early.
    pub(super) fn if_used(self) -> Option<Self> {
        (WAS_USED.get() == Some(true)).then_some(self)
    }
}

impl Drop for Haste {
    fn drop(&mut self) {
        WAS_USED.set(None);
    }
}
