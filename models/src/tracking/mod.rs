//! Turns the steps of an execution into the coverage of the lenses `predicates` and `branches`. It works on
//! bit sets, and knows no model.

mod granularity;
mod holding;
mod log;
mod step;
#[cfg(test)]
mod tests;
mod tracker;

pub use granularity::Granularity;
pub use holding::Holding;
pub use step::{ModelPart, StepFacts};
pub use tracker::Tracker;

/// The name of a predicate, and the class that selects it together with related ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PredicateName {
    /// In kebab case.
    pub name: &'static str,
    /// In kebab case, such as `election`.
    pub class: &'static str,
}

/// Predicates that every target has. Their bits come first in a set.
pub(crate) const OF_STEPS: [PredicateName; 4] = [
    PredicateName { name: "answered-client", class: "client" },
    PredicateName { name: "handled-retry", class: "client" },
    PredicateName { name: "restarted", class: "recovery" },
    PredicateName { name: "message-predates-restart", class: "recovery" },
];

/// The predicates of a replicated log, with those that every target has.
pub fn of_log() -> Vec<PredicateName> {
    [&OF_STEPS[..], log::STATES, log::CHANGES, log::MESSAGES, &[log::BACKLOG]].concat()
}

/// The positions at which `holds` is true.
#[inline]
pub(crate) fn bit_set(holds: impl IntoIterator<Item = bool, IntoIter: DoubleEndedIterator>) -> u64 {
    holds.into_iter().rfold(0, |set, holds| set << 1 | u64::from(holds))
}

/// Removes the lowest bit of a set and returns its position.
#[inline]
fn pop(set: &mut u64) -> Option<u8> {
    let bit = (*set != 0).then(|| set.trailing_zeros() as u8);
    *set &= set.wrapping_sub(1);
    bit
}
