//! The figures as rows of named values: for CSV files and JSON.

use super::effort::Effort;
use super::figures::{CellFigures, Comparison};
use crate::experiment::row::{End, overruns};
use serde_json::{Map, Value, json};

/// Named values, in order.
pub(crate) type Named = Vec<(&'static str, Value)>;

/// A JSON number, or null if the value is infinite or NaN.
pub(super) fn number(value: f64) -> Value {
    json!(value.is_finite().then_some(value))
}

/// All figures of a cell.
pub(crate) fn cell(cell: &CellFigures<'_>) -> Named {
    let bug = cell.cell.bug;
    let share = cell.share();
    let interval = cell.median_interval();
    let mean = cell.mean();
    let effort = Effort::of(cell);
    let some = !cell.times.is_empty();
    let if_some = |value: f64| if some { number(value) } else { Value::Null };
    let cells: Vec<String> = effort.cells.iter().map(|(lens, count)| format!("{lens} {count}")).collect();
    let found = cell.count(End::Found);
    vec![
        ("bug", json!(bug.name)),
        ("arm", json!(cell.cell.arm.name)),
        ("tier", json!(bug.tier)),
        ("budget", number(bug.budget.horizon())),
        ("unit", json!(bug.budget.unit())),
        ("campaigns_planned", json!(cell.planned)),
        ("campaigns_run", json!(cell.rows.len())),
        ("found", json!(found)),
        ("censored", json!(cell.count(End::Censored))),
        ("lost", json!(cell.count(End::Lost))),
        ("share", if_some(f64::from(found as u32) / f64::from(cell.times.len().max(1) as u32))),
        ("share_low", number(share.low)),
        ("share_high", number(share.high)),
        ("median", json!(cell.median())),
        ("median_low", number(interval.low)),
        ("median_high", number(interval.high)),
        ("mean_in_budget", if_some(mean.mean)),
        ("mean_standard_error", if_some(mean.standard_error)),
        ("steps_median", json!(effort.steps)),
        ("executions_median", json!(effort.executions)),
        ("cpu_seconds_median", json!(effort.cpu_seconds)),
        ("steps_per_second", json!(effort.steps_per_second)),
        ("steps_returning_share", json!(effort.returning)),
        ("cells_median", json!(cells.join("; "))),
        ("campaigns_with_others", json!(effort.others)),
        ("overran", json!(overruns(cell.rows.iter().copied()))),
    ]
}

/// All figures of a comparison.
pub(crate) fn comparison(comparison: &Comparison<'_>) -> Named {
    let first = comparison.first;
    let second = comparison.second;
    let verdict = comparison.verdict();
    let test = comparison.test;
    let tested = comparison.corrected.is_some();
    let if_tested = |value: f64| if tested { number(value) } else { Value::Null };
    vec![
        ("bug", json!(first.cell.bug.name)),
        ("arm", json!(first.cell.arm.name)),
        ("against", json!(second.cell.arm.name)),
        ("verdict", json!(verdict.kind.words())),
        ("campaigns", json!(first.times.len())),
        ("campaigns_against", json!(second.times.len())),
        ("median", json!(first.median())),
        ("median_against", json!(second.median())),
        ("log_rank_statistic", if_tested(test.statistic)),
        ("log_rank_p", if_tested(test.p)),
        ("log_rank_p_corrected", json!(comparison.corrected)),
        ("hazard_ratio", number(test.hazard_ratio)),
        ("sentence", json!(verdict.text)),
    ]
}

/// As JSON objects.
pub(crate) fn objects(rows: &[Named]) -> Value {
    let pair = |(name, value): &(&'static str, Value)| ((*name).to_owned(), value.clone());
    rows.iter().map(|row| Value::Object(row.iter().map(pair).collect::<Map<_, _>>())).collect()
}

/// As a CSV file (RFC 4180) with a line of names.
pub(crate) fn csv(rows: &[Named]) -> String {
    let Some(first) = rows.first() else { return String::new() };
    let mut writer = ::csv::Writer::from_writer(Vec::new());
    let names = first.iter().map(|(name, _)| (*name).to_owned()).collect();
    let values = rows.iter().map(|row| row.iter().map(|(_, value)| field(value)).collect::<Vec<_>>());
    for record in std::iter::once(names).chain(values) {
        writer.write_record(record).expect("all rows have the same columns");
    }
    let bytes = writer.into_inner().expect("writing to memory cannot fail");
    String::from_utf8(bytes).expect("all fields are text")
}

fn field(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => without_formulas(text),
        other => other.to_string(),
    }
}

/// A text that no spreadsheet evaluates: an apostrophe precedes whatever could start a formula. Spreadsheets
/// in some locales split lines at semicolons or tabs, and then ignore the quotes, so a cell can also start
/// after one of those.
pub(super) fn without_formulas(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for cell in text.split_inclusive([';', '\t', '\r', '\n']) {
        let start = cell.trim_start_matches(|c: char| c.is_whitespace() || c.is_control() || c == '"');
        if start.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']) {
            safe.push('\'');
        }
        safe.push_str(cell);
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::{Named, csv, objects};
    use serde_json::{Value, json};

    #[test]
    fn fields_are_quoted_where_they_must_be() {
        let rows: Vec<Named> = vec![vec![("a", json!("x,\"y\"")), ("b", json!(1.5)), ("c", Value::Null)]];
        assert_eq!(csv(&rows), "a,b,c\n\"x,\"\"y\"\"\",1.5,\n");
        assert_eq!(objects(&rows)[0]["b"], 1.5);
        assert_eq!(csv(&[]), "");
    }

    #[test]
    fn text_is_never_a_formula_and_numbers_stay_numbers() {
        for (value, cell) in [
            (json!("=HYPERLINK(\"x\",\"y\")"), "\"'=HYPERLINK(\"\"x\"\",\"\"y\"\")\""),
            (json!("@SUM(1)"), "'@SUM(1)"),
            (json!("+1+1"), "'+1+1"),
            (json!("-2+3,x"), "\"'-2+3,x\""),
            (json!(" =1"), "' =1"),
            (json!("a;=1\t=2"), "a;'=1\t'=2"),
            (json!("no-dir-sync; a=1"), "no-dir-sync; a=1"),
            (json!(-1.5), "-1.5"),
        ] {
            let rows = [vec![("a", value.clone())]];
            assert_eq!(csv(&rows), format!("a\n{cell}\n"));
            assert_eq!(objects(&rows)[0]["a"], value, "JSON has the value as it is");
        }
    }
}
