//! What measures a campaign does not change it.

use super::{lines, write};
use crate::common::{Folder, failure_path, json};

#[test]
#[ignore = "slow"]
fn each_campaign_is_measured_whatever_guides_it() {
    let folder = Folder::new("measured");
    let cases = [
        ("--strategy frontier --lens branches --executions 300", "predicates"),
        ("--strategy frontier --lens waiting@impl,goals --executions 30", "pairs"),
        ("--vary all --executions 10", "pairs"),
    ];
    for (at, (search, measure)) in cases.into_iter().enumerate() {
        folder.run(&format!("fuzz two-phase-commit {search} --seed 1 --workers 0 --out {at}"));
        let output = folder.expect(&format!("lens {at} --measure {measure}"), 0);
        let states = &json(&output)["states"][format!("{measure}@model")];
        assert!(states.as_object().unwrap().len() > 10, "{search}");
    }
}

#[test]
#[ignore = "slow"]
fn scenarios_and_open_bugs_time_the_arms_and_guide_none() {
    let folder = Folder::new("milestones");
    let target = "two-phase-commit --set bug=vote-before-sync";
    let found = folder.json(&format!("fuzz {target} --seed 1 --workers 0 --json --out found"));
    let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nexecutions = 200\n\
         arm = [{ strategy = 'rounds' }, { strategy = 'frontier' }]\n\
         [[bug]]\ntarget = 'two-phase-commit'\nset.bug = 'vote-before-sync'\nmeasure = ['pairs']\n";
    let milestones =
        format!("open-bugs.vote = {}\nscenarios.any = ['step']", found["failures"][0]["fingerprint"]);
    let rows = |name: &str, plan: &str| {
        write(&folder, "e.toml", plan);
        folder.run(&format!("experiment e.toml --workers 1 --out {name}"));
        lines(&folder, &format!("{name}/results.jsonl"))
    };
    let plain = rows("plain", plan);
    let timed = rows("timed", &format!("{plan}{milestones}"));
    assert_eq!(timed.len(), 4);
    for (plain, timed) in plain.iter().zip(&timed) {
        assert_eq!(plain["reach"]["states"], timed["reach"]["states"]);
        assert_eq!(timed["reach"]["scenarios"]["any"]["executions"], 1);
        if timed["fingerprint"] == found["failures"][0]["fingerprint"] {
            assert_eq!(timed["open_bugs"]["vote"].as_f64(), timed["executions"].as_f64());
        }
    }
    assert!(timed.iter().any(|row| row["open_bugs"]["vote"].is_number()));
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn a_failure_is_an_open_bug_although_the_minimizer_has_shrunk_its_settings() {
    let folder = Folder::new("shrunk-open-bug");
    let target = "two-phase-commit --set bug=vote-before-sync --set managers=4";
    let found = folder.json(&format!("fuzz {target} --seed 1 --workers 0 --json --out found"));
    folder.run(&format!("keep {} --name vote", failure_path(&found)));
    let read = |path: &str| folder.read(path);
    assert!(read("corpus/two-phase-commit/vote.schedule").contains("\nset managers=2\n"));
    for (out, target, is_open) in
        [("open", target, true), ("fixed", "two-phase-commit --set managers=4", false)]
    {
        folder.run(&format!("experiment {target} --lens pairs --time 9h --dry-run --out {out}"));
        assert_eq!(read(&format!("{out}/experiment.toml")).contains("open-bugs.vote = "), is_open, "{out}");
    }
}

#[test]
#[ignore = "slow"]
fn a_scenario_of_one_goal_matches_in_the_first_execution_that_reaches_it() {
    let folder = Folder::new("first-match");
    let goal = "lane-used-again";
    // Short executions leave the goal to the branches. A scenario does not watch a liveness phase.
    let fuzz = "fuzz two-phase-commit --strategy frontier --steps-max 40 --liveness never --seed 1";
    let reached = |executions: u64| {
        let line = format!("{fuzz} --executions {executions} --workers 0 --json --out {executions}");
        let summary = folder.json(&line);
        let counted = summary["sometimes"].as_array().unwrap().iter().find(|it| it["name"] == goal);
        counted.unwrap()["executions"].as_u64().unwrap()
    };
    assert!(reached(400) > 0);
    let reach = folder.json(&format!(r#"lens 400 --measure pairs --measure-scenarios {{"s":["{goal}"]}}"#));
    let first = reach["scenarios"]["s"]["executions"].as_u64().unwrap();
    assert_eq!([reached(first - 1), reached(first)], [0, 1]);
}
