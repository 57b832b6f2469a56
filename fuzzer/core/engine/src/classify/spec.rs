//! What a specification adds to the blame.

use super::{Class, DRAINED_MAX, Drain, by_model};
use crate::execute::{Execution, Misfit, Mode, Unwatched, execute, execute_explicit};
use crate::failure::{PLAIN, SPEC, Source};
use misrule_world::observe::SpecCounts;
use misrule_world::{Choice, Report, Run, Violation};

/// Executes the choices with the specification, and returns what it counted meanwhile.
fn follow(run: &mut dyn Run, seed: u64, choices: &[Choice]) -> (Execution, SpecCounts) {
    let counts = |run: &dyn Run| run.about().tally.of_spec().unwrap_or_default();
    let (before, mut execution) = (counts(run), Execution::default());
    execute_explicit(run, Mode { seed, watch: SPEC, misfit: Misfit::Skip }, choices, &mut execution);
    (execution, counts(run).since(&before))
}

/// Refines the verdict on nodes that are processes. It stays if replays differ, or their time runs out.
pub(super) fn of_processes(
    run: &mut dyn Run,
    seed: u64,
    violation: &Violation,
    choices: &[Choice],
    verdict: (Class, String),
) -> (Class, String) {
    let refined = match Source::of(violation) {
        Some(Source::SpecRefusal | Source::SpecInvariant) => of_objection(run, seed, violation, choices),
        _ => second_opinion(run, seed, choices, verdict.clone()),
    };
    if refined.0 == Class::Adapter { verdict } else { refined }
}

/// The class of a refusal or a broken invariant.
pub(super) fn of_objection(
    run: &mut dyn Run,
    seed: u64,
    violation: &Violation,
    choices: &[Choice],
) -> (Class, String) {
    let (first, counts) = follow(run, seed, choices);
    let (mut second, _) = follow(run, seed, choices);
    if first.choices != second.choices || first.fingerprint() != second.fingerprint() || second.disk_full {
        return (Class::Adapter, "two replays in a row differ".to_owned());
    }
    if Source::of(violation) == Some(Source::SpecInvariant) {
        let broken = format!("the specification takes the same steps and breaks `{}`", violation.property);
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
    // A recovery ends a schedule, so nothing can be delivered after it.
    let mut drain = Drain(if first.recovery.is_some() { 0 } else { DRAINED_MAX });
    let mode = Mode { seed, watch: PLAIN, misfit: Misfit::Skip };
    execute(run, mode, choices, Some(&mut drain), &mut Unwatched, &mut Report::default(), &mut second);
    if second.disk_full {
        return super::of_processes(violation);
    }
    by_model("specification", second.violation.as_ref(), second.steps().saturating_sub(first.steps()))
}

/// Adds what the specification says of a failure that another checker reports.
pub(super) fn second_opinion(
    run: &mut dyn Run,
    seed: u64,
    choices: &[Choice],
    (class, evidence): (Class, String),
) -> (Class, String) {
    if class == Class::Adapter {
        return (class, evidence);
    }
    let (execution, counts) = follow(run, seed, choices);
    if execution.disk_full {
        return (class, evidence);
    }
    let source = execution.violation.as_ref().and_then(Source::of);
    let opinion = if counts.refused > 0 {
        format!("the specification objects too, at step {}", run.enabled().last().number)
    } else if execution.violation.as_ref().and_then(misrule_world::observe::error_of).is_some()
        || !counts.out_of_bounds.is_empty()
    {
        "the specification cannot follow these steps".to_owned()
    } else {
        "the specification has no objection".to_owned()
    };
    match class {
        Class::Unsure if counts.refused > 0 && source != Some(Source::SpecInvariant) => {
            (Class::Implementation, opinion)
        }
        Class::Unsure if run.about().tally.steps_followed == 0 => {
            (class, format!("implementation or adapter; {opinion}"))
        }
        _ => (class, format!("{evidence}; {opinion}")),
    }
}
