//! Goals in the binary: with workers, in models, and in nodes that are processes.

use crate::common::{Folder, json, text};
use serde_json::json;

#[test]
fn workers_save_the_schedule_for_a_goal_that_one_process_saves() {
    let folder = Folder::new("goal-workers");
    let saved = [0, 2].map(|workers| {
        let goal = "--goal restart-with-vote --steps-max 100 --no-minimize";
        let output =
            folder.expect(&format!("fuzz kv {goal} --seed 1 --workers {workers} --out w{workers} --json"), 0);
        assert!(!json(&output)["sometimes"].to_string().contains("configuration"), "a goal of small-raft");
        folder.read(format!("w{workers}/goal.schedule"))
    });
    assert_eq!(saved[0], saved[1]);
    let replayed = folder.json("replay w2/goal.schedule --json");
    assert!(replayed["reached"].as_array().unwrap().contains(&json!("restart-with-vote")), "{replayed}");
}

#[test]
fn a_sometimes_property_of_the_model_is_a_goal() {
    let folder = Folder::new("goal-model");
    let line = "fuzz two-phase-commit --goal aborts --strategy frontier --lens trace --steps-max 60 --seed 1";
    let object = folder.json(&format!("{line} --workers 0 --out r --json"));
    assert!(object["cells"]["goals"].as_u64() > Some(0) && object["goal"]["minimal"] == true, "{object}");
    assert_eq!(object["unreached"].to_string().find("vote-already-given"), None, "a goal of other targets");
    let replayed = folder.json("replay r/goal.schedule --json");
    assert!(replayed["reached"].as_array().unwrap().contains(&json!("aborts")), "{replayed}");
}

#[cfg(all(target_os = "linux", not(misrule_portable)))]
#[test]
#[ignore = "slow"]
fn a_process_declares_the_names_that_goal_and_until_accept() {
    let folder = Folder::new("goal-process");
    let node =
        concat!("node=python3 ", env!("CARGO_MANIFEST_DIR"), "/../fuzzer/attach/maelstrom/tests/goals.py");
    for (option, known) in [("--goal imposible", "impossible"), ("--until few-echos", "few-echoes")] {
        let output =
            folder.command(&format!("fuzz echo --set nodes=1 {option} --set")).arg(node).output().unwrap();
        assert!(text(&output.stderr).contains(&format!("did you mean `{known}`?")), "{output:?}");
    }
}

/// The goal holds from the first election on, and one execution of 12 steps has no second election.
#[test]
fn a_goal_of_a_model_matches_a_stage_only_when_it_becomes_true() {
    let matches = |stage: &str| {
        let campaign = misrule::Campaign::new(misrule_raft::raft()).scenario("elections", &[stage]);
        campaign.seed(1).steps_max(12).steps(3_000).minimize(false).run().is_ok()
    };
    assert!(matches("leader-elected") && !matches("leader-elected 2 times"));
}
