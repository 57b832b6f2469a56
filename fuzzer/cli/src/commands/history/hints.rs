//! Hints that a verdict depends on a convention that the file does not state. Each hint comes from a second
//! check.

use super::spec::{CheckResult, Spec};
use super::{Arguments, Budget, micro_operations};
use misrule_history::jepsen::{self, Format, Recorded};
use misrule_history::workloads;
use misrule_history::{History, Outcome, Value, Verdict};
use misrule_host::files::quoted;

/// Returns the hints. The second checks may modify the history, so report on it first.
pub(super) fn find(
    arguments: &Arguments,
    spec: &Spec,
    recorded: &mut Recorded<'_>,
    found: &CheckResult,
    budget: &Budget,
) -> Vec<String> {
    if let Some(preloaded) = spec.preloaded().filter(|_| found.verdict == Verdict::Fail) {
        let other = preloaded.check(&recorded.history, &budget.for_second_check(&recorded.history));
        let passes = other.is_ok_and(|other| other.verdict == Verdict::Pass);
        let hint = "if the registers held values before the history began, it passes: add --preloaded";
        return Vec::from_iter(passes.then(|| hint.to_owned()));
    }
    if let Some(reads) = &found.reads {
        return of_reads(reads, recorded);
    }
    if !spec.has_registers() || found.verdict == Verdict::Unknown {
        return Vec::new();
    }
    let budget = budget.for_second_check(&recorded.history);
    let flips = |spec: &Spec, history: &History| {
        spec.check(history, &budget)
            .is_ok_and(|other| ![found.verdict, Verdict::Unknown].contains(&other.verdict))
    };
    let history = &mut recorded.history;
    let is_ours = recorded.format == Format::Misrule;
    let has_failed = found.verdict == Verdict::Fail;
    let mut hints = Vec::new();
    // Only misrule's meaning of a failed `cas` can add a failure.
    if recorded.is_ambiguous && is_ours == has_failed && jepsen::swap_failed_cas(history) {
        hints.extend(flips(spec, history).then(|| (if is_ours { AS_JEPSEN } else { AS_MISRULE }).to_owned()));
        jepsen::swap_failed_cas(history);
    }
    if has_failed && arguments.initial.is_none() {
        let initial = first_seen(history).filter(|value| flips(&spec.starting_at(value), history));
        hints.extend(initial.map(|value| {
            format!(
                "if the initial value is {value}, the history passes: add --initial {}",
                quoted(&value.to_string())
            )
        }));
    }
    if has_failed && !is_ours && jepsen::ignore_nil_reads(history) && flips(spec, history) {
        hints.push(
            "Knossos accepts a read of nil in any state, and then this failure goes away: add \
             --ignore-nil-reads"
                .to_owned(),
        );
    }
    hints
}

/// Hints on the stale reads of a set, and on why a verdict is inconclusive.
fn of_reads(reads: &workloads::Checked, recorded: &Recorded<'_>) -> Vec<String> {
    let mut hints = Vec::new();
    for anomaly in &reads.excused {
        let read = anomaly.operations.last().map(|at| &recorded.history.operations()[*at]);
        let line = read.and_then(|it| it.returned).map_or(1, |event| recorded.position(event, "value").0);
        hints.push(format!("line {line}: {anomaly}; set-full allows that, and --strict fails on it"));
    }
    let unchecked = reads.unchecked.as_ref().filter(|_| reads.verdict == Verdict::Unknown);
    hints.extend(unchecked.map(|why| format!("the verdict is inconclusive: {why}")));
    hints
}

const AS_JEPSEN: &str = "in misrule's format, a `cas` that fails without an `error` found another value. \
                         If `fail` only means that it did not happen, as in Jepsen, the history passes: \
                         add --format json";
const AS_MISRULE: &str = "the file has fields of Jepsen, where `fail` only means that an operation did \
                          not happen. If a `cas` that fails without an `error` found another value, the \
                          history fails: add --format misrule";

/// The first value that is read from a register before any write of it was invoked.
fn first_seen(history: &History) -> Option<&Value> {
    let mut written = std::collections::BTreeSet::new();
    for operation in history.operations() {
        // Each access: the register within the object, the value, and whether it is read.
        let accesses: Vec<(Option<&Value>, &Value, bool)> = match (&*operation.function, &operation.argument)
        {
            _ if matches!(operation.outcome, Outcome::Failed { .. }) => continue,
            ("txn", argument) => micro_operations(argument, &operation.outcome),
            ("read" | "get", _) => match &operation.outcome {
                Outcome::Ok(value) => vec![(None, value, true)],
                _ => continue,
            },
            ("cas", Value::List(pair)) => {
                let found = pair
                    .first()
                    .filter(|_| matches!(&operation.outcome, Outcome::Ok(it) if *it != Value::Bool(false)));
                found
                    .map(|from| (None, from, true))
                    .into_iter()
                    .chain(pair.last().map(|to| (None, to, false)))
                    .collect()
            }
            (_, value) => vec![(None, value, false)],
        };
        for (register, value, is_read) in accesses {
            let access = (operation.key.as_ref(), register, value);
            if !is_read {
                written.insert(access);
            } else if *value != Value::Nil && !written.contains(&access) {
                return Some(value);
            }
        }
    }
    None
}
