//! What a campaign with `--vary` has covered, as JSON.

use misrule_engine::Varied;
use misrule_search::{Summary, ValueCounts};
use serde_json::{Value, json};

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
