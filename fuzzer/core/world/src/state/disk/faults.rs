//! The faults that wait for a node's next call: outcomes of its disk operations, and a crash point.

use super::class::Class;
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::outcome::{DiskEvents, DiskOutcome};

/// Outcomes that may wait for one call.
pub(crate) const OUTCOMES_MAX: usize = 16;

/// Operations that a node may try after its crash point before it is unwound.
const REFUSALS_MAX: u32 = 1_000;

/// The faults for one call, and their progress during it.
#[derive(Debug, Default)]
pub(crate) struct Faults {
    /// Each outcome, with the number of matching operations that it lets pass first.
    outcomes: Vec<(DiskOutcome, u16)>,
    /// Operations before the crash point, and what the crash keeps.
    point: Option<(u16, Keep)>,
    /// Whether the running call has any faults.
    armed: bool,
    /// Whether misrule itself uses the disk, in which case the faults wait.
    pub(super) is_suspended: bool,
    /// Whether the call has passed its crash point.
    crashed: bool,
    /// The call's operations so far, not counting reads.
    done: u32,
    /// The operations that the call has tried after its crash point.
    refused: u32,
    injected: u32,
    injected_media: u32,
    /// The kinds of faults injected so far. `events_before` lacks the last one, so that it can be undone.
    events: DiskEvents,
    events_before: DiskEvents,
}

crate::clone_in_place!(Faults {
    outcomes,
    point,
    armed,
    is_suspended,
    crashed,
    done,
    refused,
    injected,
    injected_media,
    events,
    events_before
});

/// The faults that were injected during a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct InjectedFaults {
    /// The number of operations that got a fault.
    pub(crate) outcomes: u32,
    /// How many of those faults were media faults.
    pub(crate) media: u32,
    /// What the crash keeps, if the node has passed its crash point.
    pub(crate) crash: Option<Keep>,
    /// The kinds of the injected faults, the crash point included.
    pub(crate) events: DiskEvents,
}

impl Faults {
    /// Discards the faults that wait for the next call.
    pub(crate) fn clear(&mut self) {
        self.outcomes.clear();
        self.point = None;
        self.armed = false;
        self.crashed = false;
    }

    /// Injects the outcome into the `at`-th operation that it applies to, counted from 1.
    pub(crate) fn arm(&mut self, outcome: DiskOutcome, at: u16) -> Result<(), &'static str> {
        if self.outcomes.len() >= OUTCOMES_MAX {
            return Err("too many outcomes wait for the node's next call");
        }
        let before = at.checked_sub(1).ok_or("operations count from 1")?;
        self.outcomes.push((outcome, before));
        Ok(())
    }

    /// Sets the crash point after `at` operations. It replaces an earlier one.
    pub(crate) fn arm_crash(&mut self, at: u16, keep: Keep) {
        self.point = Some((at, keep));
    }

    /// Removes the crash point of the call that begins.
    pub(crate) fn cancel_crash_point(&mut self) {
        self.point = None;
        self.crashed = false;
    }

    /// A call begins. Returns whether it has a crash point.
    pub(crate) fn begin(&mut self) -> bool {
        if self.point.is_none() && self.outcomes.is_empty() {
            return false;
        }
        self.armed = true;
        self.done = 0;
        self.refused = 0;
        self.injected = 0;
        self.injected_media = 0;
        self.events = DiskEvents::default();
        // A crash point at 0 is passed before the first operation.
        self.reach();
        self.point.is_some()
    }

    /// Ends the call. Returns `None` if it had no faults. With `carry_over`, faults that were not injected
    /// stay pending for the next call, unless the node has crashed.
    pub(crate) fn end(&mut self, carry_over: bool) -> Option<InjectedFaults> {
        if !self.armed {
            return None;
        }
        let crash = self.point.filter(|_| self.crashed).map(|(_, keep)| keep);
        if carry_over && crash.is_none() {
            self.point = self.point.map(|(at, keep)| (at - self.done as u16, keep));
            self.armed = false;
        } else {
            // A fault names an operation of one call. In a later call it would hit an unrelated one.
            self.clear();
        }
        if crash.is_some() {
            self.events.insert(DiskEvents::CRASH_POINT);
        }
        Some(InjectedFaults {
            outcomes: self.injected,
            media: self.injected_media,
            crash,
            events: self.events,
        })
    }

    pub(super) fn is_armed(&self) -> bool {
        self.armed
    }

    pub(super) fn has_injected(&self) -> bool {
        self.armed && self.injected > 0
    }

    /// Whether an operation of the running call has reported an injected error.
    pub(crate) fn has_reported_error(&self) -> bool {
        let errors =
            [DiskOutcome::SyncFails, DiskOutcome::WriteError, DiskOutcome::NoSpace, DiskOutcome::ReadError];
        self.armed && errors.into_iter().any(|error| self.events.contains(error.into()))
    }

    pub(super) fn has_crashed(&self) -> bool {
        self.crashed
    }

    /// Counts an operation after the crash point. Returns false once the node must be unwound.
    pub(super) fn count_refusal(&mut self) -> bool {
        self.refused += 1;
        self.refused <= REFUSALS_MAX
    }

    /// Takes the fault to inject into the next operation of this class, if one is due.
    pub(super) fn inject(&mut self, class: Class) -> Option<DiskOutcome> {
        let mut found = None;
        self.outcomes.retain_mut(|(outcome, before)| {
            if !outcome.applies_to(class) {
                return true;
            }
            if *before == 0 && found.is_none() {
                found = Some(*outcome);
                return false;
            }
            *before = before.saturating_sub(1);
            true
        });
        self.injected += u32::from(found.is_some());
        self.injected_media += u32::from(found.is_some_and(DiskOutcome::is_media));
        self.events_before = self.events;
        self.events.insert(found.map_or_default(DiskEvents::from));
        found
    }

    /// Takes back the last media fault, which changed nothing. It must not use up the contract's budget.
    pub(super) fn undo_last(&mut self) {
        self.events = self.events_before;
        self.injected = self.injected.saturating_sub(1);
        self.injected_media = self.injected_media.saturating_sub(1);
    }

    /// Counts an operation toward the crash point, even if it failed.
    #[inline]
    pub(super) fn after_operation(&mut self, class: Class) {
        // A crash after a read leaves the same disk as one before it.
        if self.armed && !self.is_suspended && !class.is_read() {
            self.done += 1;
            self.reach();
        }
    }

    /// Call this before an operation. A crash point with [`Keep::SENT`] takes effect only here.
    pub(super) fn before_operation(&mut self, class: Class) {
        self.crashed |= !class.is_read() && self.due() == Some(Keep::SENT);
    }

    fn reach(&mut self) {
        self.crashed = self.due().is_some_and(|keep| keep != Keep::SENT);
    }

    /// What the crash keeps, if all operations before its point are done.
    fn due(&self) -> Option<Keep> {
        self.point.filter(|(at, _)| self.done >= u32::from(*at)).map(|(_, keep)| keep)
    }
}
