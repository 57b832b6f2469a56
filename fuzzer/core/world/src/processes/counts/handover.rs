//! Gets a world's [`ExtraCounts`] past a user's wrapper of [`Run`](crate::Run).
//!
//! Such a wrapper forwards the methods that its release had, and so it forwards `about`, whose result cannot
//! gain a field. Without the counts, a campaign would not notice that no request has succeeded.

use super::ExtraCounts;
use std::cell::Cell;

thread_local! {
    // It is apart from the counts, so that a world which nobody asks registers no destructor.
    static IS_WANTED: Cell<bool> = const { Cell::new(false) };
    static OFFERED: Cell<Option<ExtraCounts>> = const { Cell::new(None) };
}

/// The counts that a world [offers](offer) during `call`.
pub(crate) fn during(call: impl FnOnce()) -> ExtraCounts {
    IS_WANTED.set(true);
    call();
    IS_WANTED.set(false);
    OFFERED.take().unwrap_or_default()
}

pub(crate) fn offer(counts: impl FnOnce() -> ExtraCounts) {
    if IS_WANTED.get() {
        OFFERED.set(Some(counts()));
    }
}
