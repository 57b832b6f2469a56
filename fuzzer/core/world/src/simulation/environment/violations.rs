//! Turns a call that unwound into a violation.

use crate::adapter::system::BootError;
use crate::report::machine::HostError;
use crate::report::{Report, Violation};
use crate::schedule::vocabulary::Vocabulary;
use crate::support::budget::Budget;
use crate::support::panics::{CaughtPanic, Unwound};
use misrule_models::NodeId;

#[cold]
pub(super) fn node_violation(unwound: Unwound, node: NodeId, vocabulary: &Vocabulary) -> Violation {
    let payload = match unwound {
        Unwound::Panicked(place) => return panic_violation(place),
        Unwound::Thrown(payload) => payload,
    };
    let node = vocabulary.numbering.name(node);
    if let Some(BootError(why)) = payload.downcast_ref() {
        Violation::new("boot", "node-starts", format!("{node} did not start: {why}"))
    } else if let Some(error) = payload.downcast_ref::<HostError>() {
        error.violation()
    } else if let Some(budget) = payload.downcast_ref::<Budget>() {
        Violation::new("step-budget", budget.property(), format!("{node} exceeded its budget in one step"))
    } else {
        Violation::new("panic", "no-panic", "the target unwound without a panic")
    }
}

/// Only the place enters the fingerprint, because the message may hold values.
pub(super) fn panic_violation(place: CaughtPanic) -> Violation {
    Violation {
        checker: "panic",
        property: "no-panic".to_owned(),
        message: format!("panicked at {}: {}", place.place, place.message),
        detail: place.place,
    }
}

pub(super) fn checker_violation(unwound: Unwound) -> Violation {
    match unwound {
        Unwound::Panicked(place) => Violation { checker: "checker", ..panic_violation(place) },
        Unwound::Thrown(ref payload) if let Some(error) = payload.downcast_ref::<HostError>() => {
            error.violation()
        }
        Unwound::Thrown(_) => Violation::new("checker", "no-panic", "the checker unwound without a panic"),
    }
}

/// Reports the panic of a checker, a model or an observer, in place of anything that it reported before.
#[cold]
pub(crate) fn checker_failed(unwound: Unwound, report: &mut Report) {
    if matches!(unwound, Unwound::Panicked(_)) {
        report.violation = Some(checker_violation(unwound));
    }
}
