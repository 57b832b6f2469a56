//! Scenarios whose stages are the functions, the log lines and the faults of a server.

use super::Store;
use super::failpoints::racy;
use crate::common::json;
use serde_json::{Value, json};
use std::fs;

/// The exit code and the result of a campaign for these stages.
fn reach(store: &Store, stages: &[&str], flags: &str) -> (Option<i32>, Value) {
    let file = format!("[[scenario]]\nname = \"story\"\nstages = {}\n", json!(stages));
    fs::write(store.folder.path().join("misrule.toml"), file).unwrap();
    let output = store.fuzz(&format!("--goal story --workers 1 {flags}"));
    (output.status.code(), json(&output))
}

#[test]
#[ignore = "slow"]
fn nightly_a_scenario_sets_the_failpoint_that_it_names() {
    let stages = ["answer put at a", "function put at a", "failpoint store_value at a", "answer get at a"];
    let (code, told) = reach(&racy(&[]), &stages, "--executions 200 --faults stall=0,disk=0");
    assert_eq!((code, &told["failures"][0]["property"]), (Some(1), &json!("linearizable")), "{told}");
    assert!(told["scenario"]["matched"].as_u64() >= Some(3), "{told}");
}

#[test]
#[ignore = "slow"]
fn calls_and_lines_of_one_step_match_in_their_order() {
    let stages = ["function put", "log cleared without step", "function store_value without function put"];
    let flags = "--until story --executions 3 --steps-max 10 --faults none --no-minimize";
    let store = racy(&["-DLOGS"]).with("load", &0);
    assert_eq!(reach(&store, &stages, flags).1["scenario"]["matched"], 3);
    let stages = ["request put", "function put", "function store_value without log cleared"];
    assert_eq!(reach(&store, &stages, flags).1["scenario"]["matched"], 1);
}

/// A worker starts the server to learn this goal, while its first order waits in the pipe.
#[test]
#[ignore = "slow"]
fn nightly_a_stage_is_a_line_of_the_log_or_a_goal_of_the_project() {
    let store = Store::moody("").with("goals", &json!({ "starts": "^slow" }));
    let node = format!(
        "sh -c 'echo slow start; i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done; exec {}'",
        store.settings["node"]
    );
    let store = store.with("node", &node);
    let stages = ["starts at a", "kill at a", "log 'sl*start' at a"];
    let (code, told) = reach(&store, &stages, "--until story --executions 100 --steps-max 10 --no-minimize");
    assert_eq!((code, &told["scenario"]["matched"]), (Some(0), &json!(3)), "{told}");
}
