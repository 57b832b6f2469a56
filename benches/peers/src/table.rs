//! Prints the table of medians from the rows of a measurement.

use crate::measure::{COLUMNS, Run};
use crate::tools::{TOOLS, Tool};
use crate::{BUGS, NO_BUG};

/// The runs of one tool on one bug.
fn runs(rows: &str, tool: &Tool, bug: &str) -> Vec<Run> {
    let start = format!("{},{bug},", tool.name);
    let parse = |row: &str| {
        let [_seed, found, cpu_seconds, steps] = row.split(',').collect::<Vec<_>>()[..] else { return None };
        let found = found.parse().ok()?;
        Some(Run { found, cpu_seconds: cpu_seconds.parse().ok()?, steps: steps.parse().ok()? })
    };
    let rests = rows.lines().filter_map(|row| row.strip_prefix(&start));
    rests.map(|rest| parse(rest).unwrap_or_else(|| panic!("`{start}{rest}` is not {COLUMNS}"))).collect()
}

/// The median CPU seconds to the bug, in which a miss counts as later than any find, and the number of finds.
fn cell(runs: &[Run]) -> String {
    let mut finds: Vec<f64> = runs.iter().filter(|run| run.found).map(|run| run.cpu_seconds).collect();
    finds.sort_by(f64::total_cmp);
    let median = finds.get(runs.len() / 2).map_or_else(|| "-".to_owned(), |seconds| format!("{seconds:.4}"));
    format!("{median} ({} of {})", finds.len(), runs.len())
}

fn speed(runs: &[Run]) -> String {
    let steps: f64 = runs.iter().map(|run| run.steps).sum();
    let seconds: f64 = runs.iter().map(|run| run.cpu_seconds).sum();
    format!("{:.2}", steps / seconds / 1e6)
}

fn print_row(title: &str, cell: impl Fn(&Tool) -> String) {
    println!("| {title} | {} |", TOOLS.iter().map(cell).collect::<Vec<_>>().join(" | "));
}

pub fn print(rows: &str) {
    print_row("bug", |tool| tool.name.to_owned());
    print_row("---", |_| "---".to_owned());
    for bug in BUGS {
        print_row(bug, |tool| cell(&runs(rows, tool, bug)));
    }
    print_row("million steps per CPU second", |tool| speed(&runs(rows, tool, NO_BUG)));
    print_row("lines of harness", |tool| tool.lines().to_string());
}
