//! Uses a TLA+ specification as further evidence for the cause of a failure.

use super::{Class, PropertyWatch, by_model, drained};
use crate::execution::Execution;
use crate::source::Source;
use crate::watch::SPEC;
use misrule_world::observe::{SpecCounts, error_of};
use misrule_world::{Choice, Run, Violation};

/// Executes the choices with the specification. Returns the execution and the specification's counts for it.
fn follow(run: &mut dyn Run, seed: u64, choices: &[Choice]) -> (Execution, SpecCounts) {
    let before = run.about().tally.spec.unwrap_or_default();
    let mut watch = PropertyWatch::default();
    let execution = Execution::watched(run, seed, SPEC, choices, &mut watch);
    (execution, watch.tally(run).spec.unwrap_or_default().since(&before))
}

/// Refines `verdict` for nodes that are processes. Returns it unchanged if the replays differ or time out.
pub(super) fn of_processes(
    run: &mut dyn Run,
    seed: u64,
    violation: &Violation,
    choices: &[Choice],
    verdict: (Class, String),
) -> (Class, String) {
    let (class, evidence) = match Source::of(violation) {
        Some(Source::SpecRefusal | Source::SpecInvariant) => of_spec_violation(run, seed, violation, choices),
        _ => with_spec_verdict(run, seed, choices, verdict.clone()),
    };
    // Processes need not repeat themselves, so replays that differ are no evidence against an adapter.
    if class == Class::Adapter { verdict } else { (class, evidence) }
}

/// The class of a refusal or a broken invariant.
pub(super) fn of_spec_violation(
    run: &mut dyn Run,
    seed: u64,
    violation: &Violation,
    choices: &[Choice],
) -> (Class, String) {
    let (first, counts) = follow(run, seed, choices);
    let (second, _) = follow(run, seed, choices);
    if first.choices != second.choices || first.fingerprint() != second.fingerprint() || second.ended_early {
        return (Class::Adapter, "two replays in a row differ".to_owned());
    }
    if Source::of(violation) == Some(Source::SpecInvariant) {
        let broken = format!("the specification takes the same steps and breaks `{}`", violation.property);
        // A deviation is a step that the protocol does not have, so it may be what broke the invariant.
        let taken = counts.deviations.iter().filter(|(_, count)| *count > 0);
        let taken: Vec<String> = taken.map(|(name, _)| format!("`{name}`")).collect();
        return if taken.is_empty() {
            (Class::Protocol, format!("{broken}, without a deviation"))
        } else {
            let text =
                format!("{broken}; the protocol is wrong, or one of the deviations {}", taken.join(", "));
            (Class::Unsure, text)
        };
    }
    // The mapping may be wrong. So let the messages in flight arrive, and see whether another checker fails
    // too.
    let second = drained(run, seed, choices, &first);
    // The execution was cut short, so the source of the violation is the only evidence.
    if second.ended_early {
        return super::of_processes(violation);
    }
    let later = second.steps().saturating_sub(first.steps());
    by_model("specification", second.violation.as_ref(), later)
}

/// Adds the specification's verdict to the evidence for a failure that another checker reports.
pub(super) fn with_spec_verdict(
    run: &mut dyn Run,
    seed: u64,
    choices: &[Choice],
    (class, evidence): (Class, String),
) -> (Class, String) {
    if class == Class::Adapter {
        return (class, evidence);
    }
    let (execution, counts) = follow(run, seed, choices);
    if execution.ended_early {
        return (class, evidence);
    }
    let source = execution.violation.as_ref().and_then(Source::of);
    let has_error = execution.violation.as_ref().and_then(error_of).is_some();
    let spec_verdict = if counts.refused > 0 {
        format!("the specification objects too, at step {}", run.enabled().last().number)
    } else if has_error || !counts.out_of_bounds.is_empty() {
        "the specification cannot follow these steps".to_owned()
    } else {
        "the specification has no objection".to_owned()
    };
    match class {
        // Two independent checkers fail, which a mistake in the adapter would hardly cause.
        Class::Unsure if counts.refused > 0 && source != Some(Source::SpecInvariant) => {
            (Class::Implementation, spec_verdict)
        }
        Class::Unsure if run.about().tally.steps_followed == 0 => {
            (class, format!("implementation or adapter; {spec_verdict}"))
        }
        _ => (class, format!("{evidence}; {spec_verdict}")),
    }
}
