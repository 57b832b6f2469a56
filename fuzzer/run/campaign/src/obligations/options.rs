//! Whether the settings that vary, and batches, have had an effect.

use super::Counted;
use crate::options::vary;
use crate::verdict::Obligation;
use misrule_engine::{Combination, Subject};
use misrule_report::terminal::grouped;
use misrule_search::RecoveryWhen;
use misrule_world::{Batches, ChoiceKind};

/// After this many steps with batches, one of them should have ended.
const BATCH_STEPS_MIN: u64 = 10_000;

pub(super) fn obligations(counted: Counted<'_>) -> impl Iterator<Item = Obligation> {
    varied(counted).into_iter().chain(batches(counted))
}

/// The values of `--vary` that got no execution, or no liveness phase despite `--liveness always`. A short
/// campaign cannot draw them all, so only one that can never run is unmet.
fn varied(Counted { plan, summary, .. }: Counted<'_>) -> Vec<Obligation> {
    let warning = |lack: String| Obligation::unmet("vary", lack).unasked();
    if !plan.asked_to_vary.is_empty() && plan.search.varied.is_empty() {
        return vec![warning(
            "nothing varied: the target names no values with `survives`, or all are fixed".to_owned(),
        )];
    }
    let mut all = Vec::new();
    let mut missing = Vec::new();
    let mut unchecked = Vec::new();
    for (at, axis) in plan.search.varied.axes.iter().enumerate() {
        for value in 0..axis.values.len() {
            let counts = summary.covered.of(at, value);
            let assignment = axis.assignment(value);
            if counts.executions > 0 {
                let is_unchecked = counts.recoveries == 0 && plan.search.recovery == RecoveryWhen::Always;
                unchecked.extend(is_unchecked.then_some(assignment));
                continue;
            }
            // The value may need another unusual one.
            let can_run =
                || vary::probes(&plan.search.varied).any(|it| plan.open(it.with(at, value)).is_ok());
            match plan.open(Combination::default().with(at, value)).err().filter(|_| !can_run()) {
                Some(why) => {
                    let lack = format!("no execution ran with {assignment} ({why})");
                    // `--vary all` may name a value that the user's other settings rule out.
                    let is_named =
                        plan.asked_to_vary.iter().any(|it| it.contains(&format!("{}=", axis.name())));
                    all.push(if is_named {
                        Obligation::unmet(format!("vary:{assignment}"), lack)
                    } else {
                        warning(lack)
                    });
                }
                None => missing.push(assignment),
            }
        }
    }
    let lists = [("execution", missing), ("liveness phase", unchecked)].into_iter();
    let lists = lists.filter(|(_, list)| !list.is_empty());
    all.extend(lists.map(|(what, list)| warning(format!("no {what} ran with {}", list.join(", ")))));
    all
}

/// If the adapter never defers, the setting has no effect. Any other local step hides that.
fn batches(Counted { plan, summary, .. }: Counted<'_>) -> Option<Obligation> {
    let axes = &plan.search.varied.axes;
    let steps = match axes.iter().position(|axis| axis.subject == Subject::Setting(Batches::SETTING)) {
        Some(at) => summary.covered.of(at, axes[at].values.iter().position(|value| value == "on")?).steps,
        None => Batches::are_on(&plan.setup.settings).then_some(summary.steps)?,
    };
    if summary.choices[ChoiceKind::Local as usize].applied > 0 {
        return None;
    }
    let has_batches = plan.vocabulary(Combination::default()).ok()?.locals.contains(&Batches::STEP);
    let lack =
        format!("no batch ended in {} steps with batches; does `handle` call `defers`?", grouped(steps));
    has_batches.then(|| Obligation::new("batches", 0, steps, lack).after(BATCH_STEPS_MIN))
}
