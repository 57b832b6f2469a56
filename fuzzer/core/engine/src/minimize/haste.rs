//! Lets a target give its verdict early while a failure is minimized.
//!
//! A liveness phase of servers waits for minutes before it calls data lost, and each candidate that fails
//! would pay for that again. An early verdict may take late data for lost, so the minimizer reveals no such
//! result until a complete execution has confirmed it.

use super::candidate::{Candidate, Repair};
use super::item::{Item, choices_of, items_of};
use super::{Minimized, Minimizer};
use crate::fingerprint::Fingerprint;
use crate::recover::fingerprint_of;
use misrule_world::{Choice, Direction};
use std::cell::Cell;

/// A schedule is confirmed each time that it has shrunk by this factor, so that a deadline does not take all
/// gains.
const LARGE_GAIN: usize = 4;
/// A shorter one is not worth a complete execution before the last.
const WORTH_CONFIRMING: usize = 16;

thread_local! {
    /// `None` unless a verdict may come early; then, whether one has.
    static WAS_USED: Cell<Option<bool>> = const { Cell::new(None) };
    /// The failure of the last minimization that has begun.
    static WANTED: Cell<Option<Fingerprint>> = const { Cell::new(None) };
}

/// Whether the target may now report a failure that more time could still clear. Ask only if it then does.
pub fn may_hurry() -> bool {
    WAS_USED.set(WAS_USED.get().map(|_| true));
    WAS_USED.get().is_some()
}

/// Like [`may_hurry`], but only if this end of a liveness phase is the failure that is minimized.
pub fn may_hurry_to(end: &Direction) -> bool {
    fingerprint_of(end) == WANTED.get() && may_hurry()
}

/// Verdicts may come early while this lives.
pub(super) struct Haste(());

impl Haste {
    pub(super) fn begin(wanted: Fingerprint) -> Self {
        debug_assert_eq!(WAS_USED.get(), None, "minimizations do not nest");
        WAS_USED.set(Some(false));
        WANTED.set(Some(wanted));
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

/// The simplest schedule that has failed in a complete execution.
pub(super) struct Confirmed {
    pub(super) items: Vec<Item>,
    /// Whether a later one has not, so that early verdicts are of no more use.
    pub(super) is_last: bool,
}

impl Minimizer<'_> {
    /// Minimizes with early verdicts. If one was wrong, the error has the choices to start over with.
    pub(super) fn minimize_hastily(
        &mut self,
        haste: Haste,
        found: &[Choice],
    ) -> Result<Minimized, Vec<Choice>> {
        self.confirmed = Some(Confirmed { items: items_of(found), is_last: false });
        let guess = self.finish();
        drop(haste);
        let is_refuted = self.confirmed.as_ref().is_some_and(|confirmed| confirmed.is_last);
        // The same execution shows that the result does not depend on snapshots.
        let prefixes = self.items.prefixes.take();
        let fails = !is_refuted && self.fails_completely(&items_of(&guess.choices));
        self.items.prefixes = prefixes;
        let choices = choices_of(&self.confirmed.take().expect("it was set above").items);
        let executions = self.executions;
        if fails {
            Ok(Minimized { executions, captured: self.captured.take(), ..guess })
        } else if self.items.was_cut_short() {
            Ok(Minimized { choices, executions, minimal: false, captured: None })
        } else {
            Err(choices)
        }
    }

    /// Call it after each gain.
    pub(super) fn confirm_large_gain(&mut self) {
        let before = self.confirmed.as_ref().map_or(0, |confirmed| confirmed.items.len());
        if before < WORTH_CONFIRMING.max(LARGE_GAIN * self.current.len()) {
            return;
        }
        let items = self.current.clone();
        let fails = self.fails_completely(&items);
        match self.confirmed.as_mut().expect("it has a length") {
            confirmed if fails => confirmed.items = items,
            confirmed => confirmed.is_last = true,
        }
    }

    /// Goes on from a schedule if it fails without an early verdict.
    fn fails_completely(&mut self, items: &[Item]) -> bool {
        let haste = WAS_USED.take();
        let fails = self.fails(&Candidate::of(items, Repair::InFront, usize::MAX));
        WAS_USED.set(haste);
        if fails {
            self.accept();
        }
        fails
    }
}
