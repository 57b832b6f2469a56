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
fn nightly_a_new_project_passes_and_etcd_fails_without_its_syncs() {
    let folder = Folder::new("etcd");
    assert!(folder.run("new cluster --kind server").status.success());
    for line in ["regress --neighbors 1", "check etcd --executions 1 --steps 10 --set nodes=1"] {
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

/// etcd refuses a change of members until its peers have been connected for five seconds.
const WAIT: &str = "timer 1 3s; timer 1 3s; timer 1 3s";

/// The result removes n3 from etcd, takes these steps, wants all nodes to serve again, and returns the log.
fn after_removal(folder: &Folder) -> impl Fn(&str) -> String {
    let run = example(folder, "etcd");
    // Any schedule of a campaign has the example's settings in its header.
    let output = run("fuzz etcd --faults none --executions 1 --steps-max 20 --seed 1 --workers 1 --out run");
    let saved = fs::read_dir(folder.path().join("run/corpus")).ok().and_then(|mut all| all.next());
    let saved = fs::read_to_string(saved.unwrap_or_else(|| panic!("{output:?}")).unwrap().path()).unwrap();
    move |steps| {
        let header = saved.split_once("\n\n").unwrap().0;
        // n3 exits during that second, and `start.sh` runs a second after the exit.
        let all =
            format!("{WAIT}; request 3 replace; timer 1 1s; {steps}; recover 1,2,3").replace("; ", "\n");
        fs::write(folder.path().join("steps.schedule"), format!("{header}\n\n{all}\n")).unwrap();
        let output = run("replay --log steps.schedule");
        let log = text(&output.stdout);
        assert!(output.status.success() && log.contains("recovery=progressed"), "{steps}: {log}");
        log
    }
}

#[test]
#[ignore = "needs etcd and etcdctl"]
fn nightly_a_member_of_etcd_rejoins_despite_faults() {
    let folder = Folder::new("rejoin");
    let replay = after_removal(&folder);
    let loss = |operation| format!("crash 3 keep=none at={operation}; {WAIT}");

    // A power loss at each disk operation of `start.sh`. The reply of n1 marks the end of the wait in the
    // log.
    let mut has_retried_add = false;
    let after_script = (1..30).find(|&operation| {
        let log = replay(&format!("{}; request 1 get k0 client=1; timer 1 replies", loss(operation)));
        has_retried_add |= log.contains(", unstarted, ");
        log.split_once(" c1#1 got ").unwrap().0.contains("n3 rejoins")
    });
    assert!(has_retried_add, "no power loss came between the add and the rename that records it");
    let empty = loss(after_script.unwrap());

    // n1 does not know that the add is committed until it has a quorum again.
    replay(&format!(
        "{empty}; crash 1 keep=none; crash 2 keep=none; restart 1; timer 1 1s; restart 3; timer 1 1s"
    ));

    // A cut while n3 asks for its peers' versions, which follows its question for the members. That moment
    // depends on the test's environment, which the servers partly inherit, so a bisection finds it.
    let cut_after = |ms: usize| {
        let delay = "timer 1 1ms; ".repeat(ms);
        replay(&format!("{empty}; restart 3; {delay}cut 3->1; cut 3->2; {WAIT}; {WAIT}"))
    };
    let delays: Vec<usize> = (10..250).collect();
    let early = delays.partition_point(|&ms| cut_after(ms).contains("cannot fetch cluster info"));
    let log = cut_after(delays[early]);
    assert!(log.contains("incompatible with current running cluster"), "{log}");
}

#[test]
#[ignore = "needs redis-server"]
fn nightly_sentinel_loses_a_write_at_a_failover() {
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
fn nightly_nats_keeps_its_messages_without_faults() {
    let folder = with_library_of_nats("nats-keeps");
    let run = example(&folder, "nats");
    let told =
        json(&run("fuzz nats --faults none --executions 1 --steps-max 20 --seed 1 --workers 1 --json"));
    assert_eq!((&told["verdict"], &told["recovery"]["progressed"]), (&json!("pass"), &json!(1)), "{told:#}");
}

#[test]
#[ignore = "needs nats-server and pip"]
fn nightly_nats_loses_a_message_at_its_default_sync_interval() {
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

/// The property that a short campaign of an example finds broken, or its verdict.
fn outcome(run: impl Fn(&str) -> Output, line: &str) -> String {
    let told = json(&run(&format!("fuzz {line} --seed 1 --workers 1 --no-minimize --json")));
    let outcome = told["failures"][0]["property"].as_str().or(told["verdict"].as_str());
    outcome.map_or_else(|| told.to_string(), str::to_owned)
}

#[test]
#[ignore = "needs etcd and etcdctl"]
fn nightly_etcd_keeps_its_api_and_its_elections_unless_it_skips_its_syncs() {
    let folder = Folder::new("etcd-api");
    let run = example(&folder, "etcd-api");
    let spec = "--spec Elections.tla --view Roles --view Terms --view Ballots";
    assert_eq!(outcome(&run, &format!("etcd-api --executions 1 --steps-max 30 {spec}")), "pass");
    let crashes = "--set nodes=1 --faults crash=200,failpoint=0 --set flags=--unsafe-no-fsync";
    assert_eq!(
        outcome(&run, &format!("etcd-api --executions 10 --steps-max 30 {crashes}")),
        "revisions-rise"
    );
}

#[test]
#[ignore = "slow"]
fn the_checker_of_etcd_passes_its_own_tests() {
    let tests = format!("{ROOT}/servers/etcd-api/tests");
    let output = Command::new("python3").args(["-B", "-m", "unittest", "discover", "-s", &tests]).output();
    let output = output.unwrap();
    assert!(output.status.success() && !text(&output.stderr).contains("Ran 0 "), "{output:?}");
}

#[test]
#[ignore = "needs postgres"]
fn nightly_a_standby_of_postgres_is_current_only_with_synchronous_commits() {
    let folder = Folder::new("postgres");
    let run = example(&folder, "postgres");
    let line = "postgres --executions 3 --steps-max 40 --faults none";
    assert_eq!(outcome(&run, line), "pass");
    assert_eq!(outcome(&run, &format!("{line} --set flags=--synchronous_commit=off")), "standby-is-current");
}
