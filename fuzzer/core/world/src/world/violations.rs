//! What comes out of a call that did not just return, as a failed checker.

use crate::budget::Budget;
use crate::panics::{self, Unwound};
use crate::report::Violation;
use crate::system::BootError;

/// What is wrong with a call into the node of that name that did not return well.
#[cold]
pub(super) fn violation(unwound: Unwound, node: &str) -> Violation {
    match unwound {
        Unwound::Panicked(place) => panic_violation(place),
        Unwound::Thrown(payload) => thrown_violation(&*payload, node),
    }
}

pub(super) fn panic_violation(place: panics::Place) -> Violation {
    Violation {
        checker: "panic",
        property: "no-panic".to_owned(),
        message: format!("panicked at {}: {}", place.place, place.message),
        detail: place.place,
    }
}

fn thrown_violation(payload: &(dyn std::any::Any + Send), node: &str) -> Violation {
    if let Some(BootError(why)) = payload.downcast_ref() {
        let text = format!("{node} did not start: {why}");
        return Violation::new("boot", "node-starts", text);
    }
    match payload.downcast_ref::<Budget>() {
        Some(budget) => {
            let text = format!("{node} exceeded its budget in one step");
            Violation::new("step-budget", budget.property(), text)
        }
        None => Violation::new("panic", "no-panic", "the target unwound without a panic"),
    }
}
