//! What a campaign with `--vary` has covered, for its summary.

use misrule_engine::Varied;
use misrule_search::{Summary, ValueCounts};
use serde_json::{Value, json};
use std::fmt::Write;

/// The field `varied` of `--json`.
pub(super) fn as_json(varied: &Varied, summary: &Summary) -> Value {
    if varied.is_empty() {
        return Value::Null;
    }
    let mut values = Vec::new();
    for (at, axis) in varied.axes.iter().enumerate() {
        for (position, value) in axis.values.iter().enumerate() {
            let ValueCounts { executions, steps, .. } = summary.covered.of(at, position);
            values.push(
                json!({ "name": axis.name(), "value": value, "executions": executions, "steps": steps }),
            );
        }
    }
    let (pairs, all) = summary.covered.pairs(varied);
    json!({ "values": values, "pairs": pairs, "pairs_all": all })
}

/// A line for each axis, with the share of the steps that each value got.
pub(super) fn in_words(varied: &Varied, summary: &Summary) -> String {
    let Some(width) = varied.axes.iter().map(|axis| axis.name().len()).max() else { return String::new() };
    let mut out = match summary.covered.pairs(varied) {
        (_, 0) => "varied     share of steps:\n".to_owned(),
        (pairs, all) => format!("varied     {pairs} of {all} pairs of values ran; share of steps:\n"),
    };
    for (at, axis) in varied.axes.iter().enumerate() {
        let share = |(position, value)| match summary.covered.of(at, position) {
            ValueCounts { executions: 0, .. } => format!("{value} (never)"),
            ValueCounts { steps, .. } => {
                format!("{value} ({} %)", (steps * 100 / summary.steps.max(1)).max(1))
            }
        };
        let shares: Vec<String> = axis.values.iter().enumerate().map(share).collect();
        let _ = writeln!(out, "           {:<width$}  {}", axis.name(), shares.join(", "));
    }
    out
}
