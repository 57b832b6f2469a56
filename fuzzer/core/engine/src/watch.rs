//! The combinations of checkers that an execution can run with.

use crate::target::has_specification;
use misrule_world::{Run, Watch};

/// Only the target's own checkers.
pub const PLAIN: Watch = Watch { keys: false, model: false, conformance: false, trace: false };

/// The target's own checkers and its model.
pub(crate) const MODEL: Watch = Watch { model: true, ..PLAIN };

/// The target's own checkers and the specification, without the model.
pub const SPEC: Watch = Watch { conformance: true, ..PLAIN };

/// Everything that can show a violation.
pub const FULL: Watch = Watch { conformance: true, ..MODEL };

/// The watches to try when a known violation must show again, cheapest first. No single one shows every
/// failure: a violation of the model needs the model, and a checker that fails earlier hides the others.
pub(crate) fn watches(run: &dyn Run) -> &'static [Watch] {
    if has_specification(run) { &[PLAIN, MODEL, SPEC, FULL] } else { &[PLAIN, MODEL, FULL] }
}
