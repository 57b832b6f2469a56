//! Confirms schedules that rest on [early verdicts](crate::haste).
//!
//! The minimizer reveals no such schedule until it has failed in a complete execution, from the boot on.

use super::item::{Item, choices_of, items_of};
use super::{Minimized, Minimizer};
use crate::haste::{Haste, without_haste};
use misrule_world::Choice;

/// A schedule is confirmed each time that it has shrunk by this factor, so that a deadline does not take all
/// gains.
const LARGE_GAIN: usize = 4;
/// A shorter one is not worth a complete execution before the last.
const WORTH_CONFIRMING: usize = 16;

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
        let fails = !is_refuted && self.fails_completely(&items_of(&guess.choices));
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

    /// Goes on from a schedule if it fails without an early verdict and without a snapshot.
    fn fails_completely(&mut self, items: &[Item]) -> bool {
        let prefixes = self.items.prefixes.take();
        let fails = without_haste(|| self.fails_as_is(items));
        self.items.prefixes = prefixes;
        if fails {
            self.accept();
        }
        fails
    }
}
