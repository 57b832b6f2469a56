//! Looks for signs that a verdict comes from how the file was read, before it is reported.

use super::spec::{CheckResult, Spec};
use super::{Arguments, Budget, input};
use crate::exit::Error;
use misrule_history::jepsen::{self, Format, Recorded};
use misrule_history::{History, Operation, Outcome, Value, Verdict};

/// A file that was checked, and how.
pub(super) struct Reading<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) file: &'a str,
    pub(super) spec: &'a Spec,
    pub(super) recorded: &'a Recorded<'a>,
    pub(super) budget: &'a Budget,
}

impl Reading<'_> {
    /// Refuses values that look like `[KEY VALUE]`.
    pub(super) fn refuse_pairs(&self) -> Result<(), Error> {
        let found = jepsen::find_pair(&self.recorded.history).filter(|_| !self.arguments.independent);
        let Some(operation) = found else { return Ok(()) };
        let advice = if self.spec.has_anomalies() {
            format!("--spec {} takes no pairs, so write one file for each key", self.spec.name)
        } else {
            "to check each key by itself, add --independent".to_owned()
        };
        let text = format!(
            "`{}` has the argument {}, which looks like [KEY VALUE]; {advice}",
            operation.function, operation.argument
        );
        Err(input(self.file, self.recorded.position(operation.invoked, "value"), &text))
    }

    /// Returns warnings about the verdict, and may change it to unknown: a failure if the history passes in
    /// the order of its timestamps, and a pass if no operation or no read succeeded.
    pub(super) fn review(&self, found: &mut CheckResult) -> Result<Vec<String>, Error> {
        let history = &self.recorded.history;
        let mut warnings = Vec::new();
        let successes = history.operations().iter().filter(|it| matches!(it.outcome, Outcome::Ok(_))).count();
        if found.verdict == Verdict::Pass && successes == 0 {
            found.withdraw();
            let what = if self.spec.has_anomalies() { "transaction" } else { "operation" };
            warnings.push(format!("the verdict is inconclusive: no {what} is `ok`"));
        }
        let mut observers = history.operations().iter().filter(|it| observes(it));
        if found.verdict == Verdict::Pass && !observers.any(|it| self.has_result(it)) {
            found.withdraw();
            let with = if self.arguments.ignore_nil_reads { " with a value other than nil" } else { "" };
            warnings.push(format!("the verdict is inconclusive: no read succeeded{with}"));
        }
        if found.verdict != Verdict::Fail {
            return Ok(warnings);
        }
        if self.verdict_as_pairs().is_some_and(|verdict| verdict != Verdict::Fail) {
            if self.recorded.format == Format::Misrule {
                self.refuse_pairs()?;
            }
            warnings.push(
                "if the values are pairs [KEY VALUE], this failure may be false: add --independent"
                    .to_owned(),
            );
        }
        let skipped = self.recorded.skipped();
        if !skipped.fields.is_empty() {
            let names: Vec<String> = skipped.fields.iter().map(|name| format!("`{name}`")).collect();
            warnings.push(format!(
                "these fields were skipped: {}; an object belongs in `key`, an argument or a \
                 result in `value`",
                names.join(", ")
            ));
        }
        if let Some(line) = skipped.backward {
            let consequence = match skipped.sort_by_time(history).and_then(|sorted| self.verdict(&sorted)) {
                Some(Verdict::Fail) => "the history fails in the order of its times too",
                Some(Verdict::Pass) => {
                    found.withdraw();
                    "the history fails in the order of the file, and passes in that of its times: \
                     sort the events"
                }
                _ => "the failure is true only if the file has its events in real-time order",
            };
            warnings.push(format!("`time` goes backward in line {line}; {consequence}"));
        }
        Ok(warnings)
    }

    fn has_result(&self, operation: &Operation) -> bool {
        match &operation.outcome {
            // `--ignore-nil-reads` may have removed all its reads.
            Outcome::Ok(Value::List(parts)) if operation.function == "txn" => parts.iter().any(is_read),
            Outcome::Ok(_) => true,
            // Such a `cas` has found another value.
            Outcome::Failed { error: None } => {
                operation.function == "cas" && self.recorded.format == Format::Misrule
            }
            _ => false,
        }
    }

    fn verdict(&self, history: &History) -> Option<Verdict> {
        self.spec.check(history, &self.budget.for_second_check(history)).ok().map(|found| found.verdict)
    }

    /// The verdict that `--independent` would give, if the flag is absent and the values can be split into
    /// pairs.
    fn verdict_as_pairs(&self) -> Option<Verdict> {
        let operations = self.recorded.history.operations();
        if self.spec.has_anomalies() || operations.iter().any(|operation| operation.key.is_some()) {
            return None;
        }
        let mut split = self.recorded.history.clone();
        jepsen::split_pairs(&mut split).ok()?;
        self.verdict(&split)
    }
}

/// Whether a part of a transaction is a read.
fn is_read(part: &Value) -> bool {
    let Value::List(fields) = part else { return false };
    matches!(fields.first(), Some(Value::Text(function)) if function == "r" || function == "read")
}

/// Whether the result of an operation depends on the state.
fn observes(operation: &Operation) -> bool {
    match (&*operation.function, &operation.argument) {
        ("write" | "put" | "delete" | "enqueue" | "add" | "transfer", _) => false,
        // A log may answer with the position.
        ("append", _) => matches!(operation.outcome, Outcome::Ok(Value::List(_))),
        ("txn", Value::List(parts)) => parts.iter().any(is_read),
        _ => true,
    }
}
