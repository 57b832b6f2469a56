//! Looks for signs that a verdict comes from how the file was read, before it is reported.

use super::spec::{Found, Spec};
use super::{Arguments, Budget, input};
use crate::exit::Error;
use misrule_history::jepsen::{self, Format, Recorded};
use misrule_history::{History, Outcome, Verdict};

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

    /// The warnings. A failure becomes unknown if the file's own times deny it. So does a pass in which nothing
    /// succeeded.
    pub(super) fn review(&self, found: &mut Found) -> Result<Vec<String>, Error> {
        let history = &self.recorded.history;
        let mut warnings = Vec::new();
        let has_ok = history.operations().iter().any(|it| matches!(it.outcome, Outcome::Ok(_)));
        if found.verdict == Verdict::Pass && !has_ok {
            found.withdraw();
            let what = if self.spec.has_anomalies() { "transaction" } else { "operation" };
            warnings.push(format!("the verdict is unknown: no {what} is `ok`"));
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
                "these fields were skipped: {}; an object belongs in `key`, an argument or a result in `value`",
                names.join(", ")
            ));
        }
        if let Some(line) = skipped.backward {
            let consequence = match skipped.sort_by_time(history).and_then(|sorted| self.verdict(&sorted)) {
                Some(Verdict::Fail) => "the history fails in the order of its times too",
                Some(Verdict::Pass) => {
                    found.withdraw();
                    "the history fails in the order of the file, and passes in that of its times: sort the events"
                }
                _ => "the failure is true only if the file has its events in real-time order",
            };
            warnings.push(format!("`time` goes backward in line {line}; {consequence}"));
        }
        Ok(warnings)
    }

    fn verdict(&self, history: &History) -> Option<Verdict> {
        self.spec.check(history, &self.budget.for_second_check(history)).ok().map(|found| found.verdict)
    }

    /// The verdict with `--independent`, if that is missing and the values allow it.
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
