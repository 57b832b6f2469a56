use super::rare::Rare;
use super::{Commands, Granularities};
use crate::experiment::file::File;
use crate::experiment::reach::{Matched, PERIODS, Reach, States};
use crate::experiment::row::tests::row;
use crate::experiment::row::{End, Row};
use crate::page::{Experiment as Page, experiment_page};
use crate::report::campaigns_min;
use crate::report::figures::cells;
use misrule_world::{Rng, mix};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const PLAN: &str = "question = 'q'\nseed = 1\ncampaigns = 10\nbudget = '1s'\n\
    bug = [{ target = 't', measure = ['a', 'b', 'c'] }]\n\
    arm = [{ name = 'u', strategy = 'rounds' }, { name = 'a', strategy = 'frontier', lens = 'a' },\n\
    { name = 'b', strategy = 'frontier', lens = 'b' }]";

/// Draws campaigns of the arms `u`, `a` and `b`. Each has a percentage that fails, and a number of states.
fn draw(seed: u64, arms: [(u32, u32); 3]) -> Vec<Row> {
    let mut rng = Rng::new(seed);
    let mut rows = Vec::new();
    for (arm, (failing, states)) in ["u", "a", "b"].into_iter().zip(arms) {
        for campaign in 1..=10 {
            let mut reach = Reach { goals: vec![String::new(); rng.below(3) as usize], ..Reach::default() };
            for lens in ["a", "b", "c"].into_iter().filter(|lens| *lens != arm) {
                let seen = reach.states.entry(lens.to_owned()).or_default();
                for _ in 0..states + rng.below(states) {
                    seen.insert(rng.below(500), 0);
                }
            }
            let mut row =
                Row { reach: Some(reach), executions: 99, ..row("t", arm, campaign, End::Censored) };
            if rng.chance(failing, 100) {
                row.end = End::Found;
                row.seconds = f64::from(rng.below(1_000)) / 1e3;
                row.failures = vec![String::new(); 1 + rng.below(2) as usize];
            }
            rows.push(row);
        }
    }
    rows
}

/// The same with the default as the arm `u`, a scenario and an open bug.
fn with_default() -> String {
    let milestones = "scenarios.deep = ['crash'], open-bugs.lost = '0123abcd', measure";
    PLAN.replace("'rounds'", "'mixed'").replace("measure", milestones)
}

fn commands() -> Commands {
    Commands { program: "misrule".to_owned(), campaigns: Vec::new() }
}

fn shown<T>(plan: &str, rows: &[Row], show: impl Fn(&Granularities<'_>) -> T) -> T {
    let experiment = File::read("x.toml", plan.to_owned()).unwrap().experiment;
    show(&Granularities::of(&experiment, &cells(&experiment, rows), rows).unwrap())
}

fn result_of(plan: &str, rows: &[Row]) -> Value {
    shown(plan, rows, |it| it.as_json(&commands()))
}

fn result(rows: &[Row]) -> Value {
    result_of(PLAN, rows)
}

/// Rows without failures and with alike coverage. The named arms get to the scenario and to the open bug.
fn arriving(at_scenario: &[&str], at_bug: &[&str]) -> Vec<Row> {
    let mut rows = draw(1, [(0, 5); 3]);
    for row in &mut rows {
        let reach = row.reach.as_mut().unwrap();
        reach.steps = 1_000;
        if at_scenario.contains(&row.arm.as_str()) {
            reach.scenarios.insert("deep".to_owned(), Matched { executions: 1, steps: 250 });
        }
        if at_bug.contains(&row.arm.as_str()) {
            row.open_bugs.insert("lost".to_owned(), 0.5);
        }
    }
    rows
}

#[test]
fn the_next_command_is_that_of_an_arm_or_the_default() {
    let mut verdicts = BTreeSet::new();
    for seed in 0..9 {
        let arm = |at: u32| {
            (if seed / 3 == at { 100 * (seed % 2) } else { 0 }, if seed % 3 == at { 3 } else { 40 })
        };
        let rows = draw(seed.into(), [0, 1, 2].map(arm));
        let result = result_of(&with_default(), &rows);
        let flags = match result["recommended"].as_str() {
            Some("u") | None => String::new(),
            Some(lens) => format!(" --strategy frontier --lens {lens}"),
        };
        assert_eq!(result["next"], format!("misrule fuzz t{flags}"));
        verdicts.insert(result["verdict"].to_string());
    }
    assert_eq!(verdicts.len(), 3, "{verdicts:?}");
}

#[test]
fn a_lead_over_the_default_in_a_scenario_or_an_open_bug_recommends_an_arm() {
    let result = |at_scenario, at_bug| result_of(&with_default(), &arriving(at_scenario, at_bug));
    let by_scenario = result(&["a"], &[]);
    assert_eq!(by_scenario["recommended"], "a");
    let figures = json!({ "campaigns": 10, "reached": 10, "median": 0.25 });
    assert_eq!(by_scenario["arms"][1]["scenarios"]["deep"], figures);
    assert_eq!(result(&[], &["b"])["recommended"], "b");
    assert_eq!(result(&["a", "b"], &["b"])["recommended"], "b");
    // A lead over another arm is none over the default, and neither is a lead that costs another.
    assert_eq!(result(&["u", "a"], &[])["next"], "misrule fuzz t");
    assert_eq!(result(&["a", "b"], &["u"])["next"], "misrule fuzz t");
}

#[test]
fn coverage_does_not_rule_out_the_default() {
    let rows = draw(1, [(0, 5), (0, 40), (0, 40)]);
    assert!(result(&rows)["arms"][0]["ruled_out"].is_string());
    assert!(result_of(&with_default(), &rows)["arms"][0]["ruled_out"].is_null());
}

#[test]
fn an_arm_is_ruled_out_only_for_campaigns_of_that_budget() {
    let text = |states| shown(PLAN, &draw(1, [(0, 5), (0, states), (0, 5)]), |it| it.in_words(&commands()));
    let limit =
        ").\nThat is the result for campaigns of 1 s, and may not hold for longer ones.\nNot ruled out: ";
    assert!(text(40).contains("\nRuled out ") && text(40).contains(limit), "{}", text(40));
    assert!(!text(5).contains("That is the result"), "{}", text(5));
}

#[test]
fn the_fewest_campaigns_are_those_that_can_recommend_an_arm() {
    let least = campaigns_min(&File::read("x.toml", with_default()).unwrap().experiment);
    let recommended = |campaigns: u32| {
        let mut rows = arriving(&["a"], &["a"]);
        rows.retain(|row| row.campaign <= campaigns);
        // Each test then has a difference, and so counts in the correction.
        for row in rows.iter_mut().filter(|row| row.arm == "a" || (row.arm == "b" && row.campaign == 1)) {
            row.end = End::Found;
            row.failures = vec![String::new()];
            row.open_bugs.insert("lost".to_owned(), 0.5);
            let matched = Matched { executions: 1, steps: 250 };
            row.reach.as_mut().unwrap().scenarios.insert("deep".to_owned(), matched);
        }
        result_of(&with_default(), &rows)["recommended"].clone()
    };
    assert_eq!([recommended(least - 1), recommended(least)], [Value::Null, json!("a")]);
}

#[test]
fn the_page_shows_no_escape_of_its_own_text() {
    let rows = arriving(&["a"], &["a"]);
    let page = shown(&with_default(), &rows, |it| experiment_page(&it.page(Page::default(), &commands())));
    let (_, body) = page.split_once("<body>").unwrap();
    assert!(body.contains("are means.") && body.contains("open bug lost"), "{body}");
    assert!(!body.contains('\\'), "{body}");
}

#[test]
#[ignore = "slow"]
fn identical_arms_rarely_have_a_winner_or_a_loser() {
    let one = |seed: u32| result(&draw(seed.into(), [(seed % 3 * 50, 5); 3]))["verdict"].clone();
    let verdicts: Vec<Value> = (0..300).map(one).collect();
    let count = |word: &str| verdicts.iter().filter(|verdict| *verdict == word).count();
    let counts = [count("recommended"), count("narrowed")];
    assert!(counts[0] <= 9 && counts[1] <= 21, "{counts:?}");
}

#[test]
fn coverage_rules_out_but_never_recommends() {
    let result = result(&draw(1, [(0, 5), (0, 40), (0, 5)]));
    assert_eq!(json!([result["verdict"], result["recommended"]]), json!(["narrowed", null]));
    assert_eq!(result["next"], "misrule fuzz t");
    assert!(result["notices"][0].as_str().unwrap().starts_with("The default is no arm"));
    let tests = result["tests"].as_array().unwrap().iter().filter(|test| test["score"] == "rare_states");
    let bases: Value = tests.map(|test| test["lenses"].clone()).collect();
    assert_eq!(bases, json!([["b", "c"], ["a", "c"], ["c"]]));
}

#[test]
fn failures_outweigh_coverage() {
    let clear = result(&draw(1, [(0, 40), (0, 40), (100, 5)]));
    assert_eq!(clear["next"], "misrule fuzz t --strategy frontier --lens b");
    assert_eq!(result(&draw(1, [(100, 5), (0, 40), (0, 40)]))["recommended"], "u");
    let mut rows = draw(1, [(0, 40), (0, 40), (0, 5)]);
    assert!(result(&rows)["arms"][2]["ruled_out"].is_string());
    rows[29].end = End::Found;
    assert_eq!(result(&rows)["verdict"], "cannot-tell");
}

#[test]
fn no_rows_short_campaigns_and_instant_failures_tell_nothing() {
    let short = draw(1, [(0, 5), (0, 40), (0, 5)]).into_iter().map(|row| Row { executions: 3, ..row });
    assert_eq!(result(&short.collect::<Vec<_>>())["verdict"], "cannot-tell");
    assert_eq!(result(&[])["verdict"], "cannot-tell");
    let rows = draw(1, [(100, 5), (100, 40), (100, 5)]).into_iter().map(|row| Row { executions: 1, ..row });
    assert_eq!(result(&rows.collect::<Vec<_>>())["verdict"], "fails-at-once");
}

#[test]
fn samples_of_a_fine_lens_estimate_its_rare_states() {
    let rows = [0..30_000, 20_000..40_000].map(|range| {
        let mut states = States::default();
        for state in range {
            states.insert(mix(state) as u32, 0);
        }
        let reach = Reach { states: [("a".to_owned(), states)].into(), ..Reach::default() };
        Row { reach: Some(reach), ..Row::default() }
    });
    for (row, alone) in rows.iter().zip([20_000.0, 10_000.0]) {
        let count = Rare::all(&rows)[0].count(row, PERIODS).unwrap();
        assert!((count / alone - 1.0).abs() < 0.1, "{count}");
    }
}
