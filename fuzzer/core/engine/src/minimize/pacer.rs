//! Fills the gaps of a candidate whose items each have a time.

use super::item::Item;
use misrule_world::{Choice, Enabled, NodeId, Standstill, bits};

/// Picks the steps of a protocol that runs without faults or requests.
#[derive(Default)]
pub(super) struct Pacer {
    /// The node that last acted without an input. If it acts again, having fired its own timer saves a step.
    last_active: NodeId,
    standstill: Standstill,
    /// The time of the next item. `steps` is how many of the gap's original steps are left.
    until: u32,
    steps: u32,
}

impl Pacer {
    /// Begins the gap between two items.
    pub(super) fn begin_gap(&mut self, last: Option<&Item>, next: Option<&Item>) {
        self.until = next.map_or(u32::MAX, |next| next.time);
        self.steps = next.map_or(0, |next| next.step - last.map_or(0, |last| last.step) - 1);
    }

    /// The next step of the gap. `None` once the next item is due, and either nothing is in flight or the
    /// gap's steps are used up.
    pub(super) fn next(&mut self, enabled: &Enabled) -> Option<Choice> {
        let timing = enabled.timing()?;
        // Allow a millisecond of slack: inputs take microseconds, and so small a difference must not add a
        // timer step.
        let is_due = milliseconds(enabled).saturating_add(1) >= self.until;
        if is_due && self.steps == 0 {
            return None;
        }
        self.steps = self.steps.saturating_sub(1);
        let timer = |node: NodeId| {
            (enabled.timers[usize::from(node)] != 0).then_some(Choice::Timer { node, timer: 0 })
        };
        if timing.acted != 0 {
            self.last_active = timing.acted.trailing_zeros() as NodeId;
            return timer(self.last_active);
        }
        if let Some(delivery) = first_delivery(enabled) {
            return Some(delivery);
        }
        let mut locals = (0..).zip(&enabled.locals);
        if let Some(local) =
            locals.find_map(|(node, set)| Some(Choice::Local { node, step: bits(*set).next()? }))
        {
            return Some(local);
        }
        if is_due || !self.standstill.may_try(timing.now) {
            return None;
        }
        timer(self.last_active).or_else(|| timer(timing.next?))
    }
}

/// Delivers the oldest message of the first link that can deliver one.
pub(super) fn first_delivery(enabled: &Enabled) -> Option<Choice> {
    let link = enabled.deliverable.iter().position(|count| *count > 0)?;
    let (from, to) = enabled.ends(link);
    enabled.links.message(from, to, 0).map(Choice::Deliver)
}

/// The time on the system's own clock; 0 without one.
pub(super) fn milliseconds(enabled: &Enabled) -> u32 {
    enabled.timing().map_or(0, |timing| (timing.now / 1_000).try_into().unwrap_or(u32::MAX))
}
