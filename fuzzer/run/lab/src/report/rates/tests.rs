use super::Rates;
use crate::experiment::file::File;
use crate::experiment::row::tests::row;
use crate::experiment::row::{End, Row};
use crate::report::figures::cells;

const PLAN: &str = "question = 'q'\nseed = 1\ncampaigns = 2\n[[arm]]\nstrategy = ['old', 'new']\n\
    [[bug]]\ntarget = 'a'\n[[bug]]\ntarget = 'b'\n";

/// The lines of the table, and then the notices.
fn lines(budget: &str, rows: &[Row]) -> Vec<String> {
    let experiment = File::read("x", format!("{budget}\n{PLAN}")).unwrap().experiment;
    let cells = cells(&experiment, rows);
    let rates = Rates::of(&experiment, &cells);
    rates.table().rows.iter().map(|row| row.join("|")).chain(rates.notices()).collect()
}

/// A find after 10 executions and 1,000 steps.
fn find(bug: &str, arm: &str, seconds: f64) -> Row {
    Row { seconds, cpu_seconds: Some(seconds), ..row(bug, arm, 1, End::Found) }
}

#[test]
fn a_bug_is_hard_by_the_time_of_all_arms() {
    // By the baseline alone, `a` would be hard and `b` easy.
    let rows = [find("a", "old", 1.5), find("a", "new", 0.3), find("b", "old", 0.5), find("b", "new", 2.0)];
    let lines = lines("budget = '10s'", &rows);
    // (5/6 + 1/5) / (1/6 + 4/5) = 31/29.
    assert_eq!(lines[1], "all|new|2/2|2/2|2.30|1.07 [0.250, 5.00]*|1.00 [1.00, 1.00]*");
    assert_eq!(lines[3], "hard|new|1/1|1/1|2.00|0.250 (one bug)|1.00 (one bug)");
    assert_eq!(lines[5], "easy|new|1/1|1/1|0.300|5.00 (one bug)|1.00 (one bug)");
    assert_eq!(lines[6], "in a|old|1/1|1/1|1.50|1|1");
}

#[test]
fn a_campaign_that_was_cut_off_costs_its_budget() {
    let lost = Row { cpu_seconds: None, steps: 0, ..row("a", "new", 2, End::Lost) };
    let overran = Row { end: End::Censored, overran: true, seconds: 10.0, executions: 50, ..lost.clone() };
    for miss in [lost, overran] {
        let rows = [find("a", "old", 6.0), find("a", "new", 2.0), miss];
        // Either budget is five times the cost of the arm's find.
        for budget in ["budget = '10s'", "executions = 50"] {
            assert_eq!(lines(budget, &rows)[1], "all|new|1/2|1/1|12.0|0.500 (one bug)|0.167 (one bug)");
        }
    }
}

#[test]
fn wall_time_never_stands_in_for_cpu_time() {
    let rows = ["old", "new"].map(|arm| Row { cpu_seconds: None, ..find("a", arm, 1.0) });
    let lines = lines("budget = '10s'", &rows);
    assert_eq!(lines[1], "all|new|1/1|1/1|-|-|1.00 (one bug)");
    assert!(lines.last().unwrap().starts_with("Rates per CPU second leave out 2 of 2 pairs"), "{lines:?}");
}

#[test]
fn an_arm_without_a_find_gets_no_number() {
    for (old, new, expected) in [
        (End::Found, End::Censored, "|only the baseline finds"),
        (End::Censored, End::Found, "|only this arm finds"),
        (End::Censored, End::Censored, "|-|-"),
    ] {
        let lines = lines("budget = '1s'", &[row("a", "old", 1, old), row("a", "new", 1, new)]);
        assert!(lines[1].ends_with(expected) && lines[2].starts_with("hard|"), "{lines:?}");
    }
}
