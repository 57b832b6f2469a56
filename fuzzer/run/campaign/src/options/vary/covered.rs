//! What a campaign with `--vary` has covered, for its summary.

use misrule_engine::Varied;
use misrule_search::{Summary, ValueCounts};
use std::fmt::Write;

/// A line for each axis, with the share of the steps that each value got.
pub fn covered(varied: &Varied, summary: &Summary) -> String {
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
