//! The result of `history`, as text and as JSON.

use super::spec::{CheckResult, Spec};
use crate::commands::{word, write_json};
use crate::exit::Error;
use crate::session::Session;
use misrule_history::jepsen::Recorded;
use misrule_history::transactions::Anomaly;
use misrule_history::{Explanation, Operation, Order, Value, workloads};
use misrule_report::terminal;
use serde_json::{Value as Json, json};
use std::time::Duration;

/// Only this many operations at the end of an explained order are shown.
const SHOWN_MAX: usize = 20;

/// Only this many characters of a wrong read are shown: a set may have millions of elements.
const READ_CHARS_MAX: usize = 200;

/// A check with its result.
pub(super) struct Report<'a> {
    pub(super) file: &'a str,
    pub(super) spec: &'a Spec,
    pub(super) recorded: &'a Recorded<'a>,
    pub(super) found: &'a CheckResult,
}

impl Report<'_> {
    fn operations(&self) -> &[Operation] {
        self.recorded.history.operations()
    }

    pub(super) fn write_json(&self, seconds: Duration, session: &mut Session<'_>) -> Result<(), Error> {
        let found = self.found;
        let mut object = json!({
            "file": self.file,
            "spec": self.spec.name,
            "verdict": found.verdict.name(),
            "operations": self.operations().len(),
            "partitions": found.partitions,
            "steps": found.steps,
            "seconds": seconds.as_secs_f64(),
            "explanation": null,
        });
        if let Some(explanation) = &found.explanation {
            object["explanation"] = self.explanation(explanation);
        }
        if let Some(anomalies) = &found.anomalies {
            object["anomalies"] = anomalies.iter().map(|anomaly| self.anomaly(anomaly)).collect();
            object["excused"] = found.excused.iter().map(|anomaly| self.anomaly(anomaly)).collect();
        }
        if let Some(reads) = &found.reads {
            object["anomalies"] = reads.anomalies.iter().map(|anomaly| self.wrong_read(anomaly)).collect();
            object["excused"] = reads.excused.iter().map(|anomaly| self.wrong_read(anomaly)).collect();
            object["unchecked"] = json!(reads.unchecked);
        }
        write_json(session, &object)
    }

    fn operation(&self, at: usize) -> Json {
        let operation = &self.operations()[at];
        json!({
            "invoked": operation.invoked,
            "returned": operation.returned,
            "operation": operation.to_string(),
        })
    }

    fn anomaly(&self, anomaly: &Anomaly) -> Json {
        let invoked = |at: usize| self.operations()[at].invoked;
        let edges = anomaly.edges.iter().map(|edge| {
            let from = invoked(edge.from);
            let to = invoked(edge.to);
            json!({ "from": from, "to": to, "dependency": edge.dependency.name(), "reason": edge.reason })
        });
        json!({
            "name": anomaly.name,
            "summary": anomaly.summary,
            "operations": anomaly.operations.iter().map(|at| self.operation(*at)).collect::<Json>(),
            "edges": edges.collect::<Json>(),
        })
    }

    /// Uses the same fields as a transaction's anomaly, so that one JSON reader handles both.
    fn wrong_read(&self, anomaly: &workloads::Anomaly) -> Json {
        json!({
            "name": anomaly.name,
            "summary": anomaly.summary,
            "operations": anomaly.operations.iter().map(|at| self.operation(*at)).collect::<Json>(),
            "edges": [],
            "count": anomaly.count,
        })
    }

    fn explanation(&self, explanation: &Explanation) -> Json {
        json!({
            "key": explanation.key.as_ref().map(Value::to_json),
            "misplaced": self.operation(explanation.misplaced),
            "allowed": explanation.allowed,
            "order": explanation.order.iter().map(|at| self.operation(*at)).collect::<Vec<_>>(),
        })
    }

    pub(super) fn write(&self, session: &mut Session<'_>) -> Result<(), Error> {
        if let Some(explanation) = &self.found.explanation {
            self.write_explanation(explanation, session)?;
        }
        for anomaly in self.found.anomalies.iter().flatten() {
            for line in anomaly.describe(|at| self.numbered(at)).lines() {
                writeln!(session.out, "{}", terminal::clean(line))?;
            }
            writeln!(session.out)?;
        }
        for anomaly in self.found.reads.iter().flat_map(|reads| &reads.anomalies) {
            self.write_wrong_read(anomaly, session)?;
        }
        writeln!(
            session.out,
            "file={} spec={} operations={} partitions={} steps={} verdict={}",
            word(self.file),
            self.spec.name,
            self.operations().len(),
            self.found.partitions,
            self.found.steps,
            self.found.verdict.name()
        )?;
        Ok(())
    }

    fn write_wrong_read(&self, anomaly: &workloads::Anomaly, session: &mut Session<'_>) -> Result<(), Error> {
        writeln!(session.out, "{}", terminal::clean(&anomaly.to_string()))?;
        for at in &anomaly.operations {
            let line = self.numbered(*at);
            match line.char_indices().nth(READ_CHARS_MAX) {
                Some((end, _)) => writeln!(session.out, "  {}...", &line[..end])?,
                None => writeln!(session.out, "  {line}")?,
            }
        }
        writeln!(session.out)?;
        Ok(())
    }

    fn write_explanation(&self, explanation: &Explanation, session: &mut Session<'_>) -> Result<(), Error> {
        let count = explanation.order.len();
        // Linearizability is checked key by key, but a sequential order spans all keys.
        let key = explanation.key.as_ref().filter(|_| self.spec.order == Order::RealTime);
        let of = self.operations().iter().filter(|it| key.is_none() || it.key.as_ref() == key).count();
        let key = key.map_or_else(String::new, |key| format!(" of key {key}"));
        writeln!(session.out, "{count} of {of} operations{} can be explained:\n", terminal::clean(&key))?;
        let left_out = count.saturating_sub(SHOWN_MAX);
        if left_out > 0 {
            writeln!(session.out, "           the first {left_out} are left out; --json has them all")?;
        }
        for at in &explanation.order[left_out..] {
            writeln!(session.out, "  {}", self.numbered(*at))?;
        }
        writeln!(session.out, "> {}", self.numbered(explanation.misplaced))?;
        let allowed = terminal::clean(&explanation.allowed.join(" or "));
        writeln!(
            session.out,
            "\n> fits nowhere: after the operations above, the answer would be {allowed}\n"
        )?;
        Ok(())
    }

    /// An operation with its place in the file.
    fn numbered(&self, at: usize) -> String {
        let operation = &self.operations()[at];
        let unit = if self.recorded.is_by_line { "line" } else { "event" };
        let numbers = match operation.returned {
            Some(returned) => format!("{}-{returned}", operation.invoked),
            None => format!("{}-", operation.invoked),
        };
        let text = terminal::clean(&operation.to_string());
        format!("{unit} {numbers:<11} {text}")
    }
}
