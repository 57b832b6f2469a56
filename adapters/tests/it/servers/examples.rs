//! The examples of `servers/`, on the real servers.

use super::ROOT;
use crate::common::{Folder, json, text};
use serde_json::{Value, json};
use std::fs;
use std::process::{Command, Output};

/// Copies an example into the folder. The result runs a command there.
fn example(folder: &Folder, name: &str) -> impl Fn(&str) -> Output {
    for file in
        fs::read_dir(format!("{ROOT}/servers/{name}")).unwrap().flatten().filter(|file| file.path().is_file())
    {
        fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    let path = format!("{}:/usr/sbin", std::env::var("PATH").unwrap());
    move |line| folder.command(line).env("PATH", &path).output().unwrap()
}

/// Runs a campaign of an example until it fails so, and replays that twice.
fn example_fails(folder: &Folder, name: &str, flags: &str, property: &str) -> String {
    let run = example(folder, name);
    let flags = format!("{flags} --set packets=log --until {property} --executions 200 --seed 1 --workers 1");
    let told = json(&run(&format!("fuzz {name} {flags} --no-minimize --json")));
    let is_meant = |failure: &&Value| failure["property"] == property;
    let failure = told["failures"]
        .as_array()
        .and_then(|all| all.iter().find(is_meant))
        .unwrap_or_else(|| panic!("{told:#}"));
    let [log, again] =
        [0; 2].map(|_| text(&run(&format!("replay --log {}", failure["path"].as_str().unwrap())).stdout));
    assert!(
        log.contains("verdict=fail") && log == again,
        "{:?}",
        log.lines().zip(again.lines()).find(|(a, b)| a != b)
    );
    log
}

#[test]
#[ignore = "needs etcd"]
fn a_new_project_passes_and_etcd_fails_without_its_syncs() {
    let folder = Folder::new("etcd");
    assert!(folder.run("new cluster --kind server").status.success());
    for line in ["regress", "check etcd --executions 1 --steps 10 --set nodes=1"] {
        let output = folder.command(line).current_dir(folder.path().join("cluster")).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    assert!(
        example_fails(
            &folder,
            "etcd",
            "--set flags=--unsafe-no-fsync --faults cut=0,isolate=0,clog=0,swizzle=0",
            "node-runs"
        )
        .contains("GET /raft/stream")
    );
}

#[test]
#[ignore = "needs etcd and etcdctl"]
fn a_member_of_etcd_rejoins_wherever_a_power_loss_ends_its_script() {
    let folder = Folder::new("rejoin");
    let run = example(&folder, "etcd");
    // Any schedule of a campaign has the example's settings in its header.
    let output = run("fuzz etcd --faults none --executions 1 --steps-max 20 --seed 1 --workers 1 --out run");
    assert!(output.status.success(), "{output:?}");
    let saved = fs::read_dir(folder.path().join("run/corpus")).unwrap().next().unwrap().unwrap();
    let saved = fs::read_to_string(saved.path()).unwrap();
    let header = saved.split_once("\n\n").unwrap().0;
    // etcd refuses a change of members until its peers have been connected for five seconds.
    let wait = "timer 1 3s\n".repeat(3);
    let leave = format!("{header}\n\n{wait}request 3 replace\ntimer 1 1s\n");
    let mut has_retried_add = false;
    for operation in 1..=10 {
        let schedule = format!("{leave}crash 3 keep=none at={operation}\n{wait}recover 1,2,3\n");
        fs::write(folder.path().join("loss.schedule"), schedule).unwrap();
        let output = run("replay --log loss.schedule");
        let log = text(&output.stdout);
        assert!(output.status.success() && log.contains("recovery=progressed"), "at={operation}: {log}");
        has_retried_add |= log.contains(", unstarted, ");
    }
    assert!(has_retried_add, "no power loss came between the add and the rename that records it");
}

#[test]
#[ignore = "needs redis-server"]
fn sentinel_loses_a_write_at_a_failover() {
    let log = example_fails(&Folder::new("sentinel"), "sentinel", "--faults crash=0", "linearizable");
    assert!(log.contains("+switch-master") && log.contains("RESP PUBLISH"));
}

fn with_library_of_nats(name: &str) -> Folder {
    let folder = Folder::new(name);
    let install =
        "python3 -m venv --without-pip .venv && python3 -m pip --python .venv/bin/python install -q nats-py";
    assert!(Command::new("sh").args(["-c", install]).current_dir(folder.path()).status().unwrap().success());
    folder
}

#[test]
#[ignore = "needs nats-server and pip"]
fn nats_keeps_its_messages_without_faults() {
    let folder = with_library_of_nats("nats-keeps");
    let run = example(&folder, "nats");
    let told =
        json(&run("fuzz nats --faults none --executions 1 --steps-max 20 --seed 1 --workers 1 --json"));
    assert_eq!((&told["verdict"], &told["recovery"]["progressed"]), (&json!("pass"), &json!(1)), "{told:#}");
}

#[test]
#[ignore = "needs nats-server and pip"]
fn nats_loses_a_message_at_its_default_sync_interval() {
    assert!(
        example_fails(
            &with_library_of_nats("nats-loses"),
            "nats",
            "--set patience=5 --faults cut=0,isolate=0,clog=0,swizzle=0",
            "writes-survive"
        )
        .contains("lacks element")
    );
}
