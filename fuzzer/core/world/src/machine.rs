//! Trouble of the machine, such as a full disk. It ends the command, and is no failure of the target.

use crate::report::Violation;
#[doc(hidden)]
pub use misrule_interpose::NoThread;

const CHECKER: &str = "machine";
const PROPERTY: &str = "machine-works";

/// What a node's call unwinds with.
pub(crate) struct Trouble(String);

impl Trouble {
    pub(crate) fn violation(&self) -> Violation {
        Violation::new(CHECKER, PROPERTY, self.0.clone())
    }
}

/// Ends the call of a node that the machine keeps from running. `cause` names what is missing.
pub fn fails(cause: impl std::fmt::Display) -> ! {
    std::panic::resume_unwind(Box::new(Trouble(cause.to_string())))
}

/// The cause, if the violation only says that the machine [failed](fails).
pub fn trouble_of(violation: &Violation) -> Option<&str> {
    (violation.checker == CHECKER && violation.property == PROPERTY).then_some(&violation.message)
}
