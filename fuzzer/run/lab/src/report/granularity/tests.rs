use super::rare::Rare;
use super::{Commands, Granularities};
use crate::experiment::file::File;
use crate::experiment::reach::{PERIODS, Reach, States};
use crate::experiment::row::tests::row;
use crate::experiment::row::{End, Row};
use crate::report::figures::cells;
use misrule_world::{Rng, mix};
use serde_json::{Value, json};

const PLAN: &str = "question = 'q'\nseed = 1\ncampaigns = 10\nbudget = '1s'\n\
    bug = [{ target = 't', measure = ['a', 'b', 'c'] }]\n\
    arm = [{ name = 'u', guidance = 'rounds' }, { name = 'a', guidance = 'frontier', lens = 'a' },\n\
    { name = 'b', guidance = 'frontier', lens = 'b' }]";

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

fn result(rows: &[Row]) -> Value {
    let experiment = File::read("x.toml", PLAN.to_owned()).unwrap().experiment;
    let commands = Commands { program: "misrule".to_owned(), campaigns: Vec::new() };
    Granularities::of(&experiment, &cells(&experiment, rows), rows).unwrap().as_json(&commands)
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
    assert_eq!(result["next"], "misrule fuzz t --lens a");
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
