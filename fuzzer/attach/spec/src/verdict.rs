//! Turns a follower's stop into a violation. The message has several lines, and the first is a summary.

use misrule_tla::{Refusal, Stop, Value};
use misrule_world::Violation;
use misrule_world::observe::{INVARIANT, REFUSAL, SPECIFICATION, Step, error};

/// Characters of a step's record that an error shows.
const SHOWN_MAX: usize = 600;

/// The violation that a follower's stop stands for; `None` if it is inconclusive. Only names enter its
/// fingerprint.
pub fn violation(stop: &Stop) -> Option<Violation> {
    match stop {
        Stop::Refused(refusal) => {
            let Refusal { action, definition, .. } = &**refusal;
            let detail = match action {
                Some(action) if action != definition => format!("{definition} after {action}"),
                _ => definition.clone(),
            };
            Some(Violation { detail, ..Violation::new(REFUSAL, SPECIFICATION, refusal.to_string()) })
        }
        Stop::Invariant(refusal) => {
            let name = refusal.invariant.as_ref().unwrap_or(&refusal.definition);
            Some(Violation::new(INVARIANT, name, refusal.to_string()))
        }
        Stop::Inconclusive(_) => None,
        Stop::Error(problem) => Some(error(problem.to_string())),
    }
}

/// Like [`violation`], with the step named in the message. A violated invariant names no step, because it may
/// have been false for several steps.
pub(crate) fn in_step(stop: &Stop, step: &Step<'_>, record: &Value) -> Option<Violation> {
    let violation = violation(stop)?;
    let what = format!("{}, {} {}", step.numbering.name(step.node), step.kind.word(), step.name);
    let what = what.trim_end();
    let text = &violation.message;
    let message = match stop {
        Stop::Refused(_) => format!("{what}: {text}"),
        Stop::Error(_) => {
            let shown = record.brief(SHOWN_MAX);
            format!("{text}\nin step {} ({what}), with the record {shown}", step.number)
        }
        _ => return Some(violation),
    };
    Some(Violation { message, ..violation })
}
