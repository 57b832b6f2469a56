//! Executions that begin from copies of running servers, and the setting `prepare`.

use super::{PUT, Store};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::fs;

fn tangled(habits: &str) -> Store {
    let store = Store::moody(habits);
    let node = store.settings["node"].replace("moody.py", "tangled.py");
    store.with("node", &node)
}

/// The statistics on snapshots of a campaign that passes.
fn snapshots(store: &Store, flags: &str) -> Value {
    let output = store.fuzz(&format!("--workers 0 --faults none --steps-max 30 {flags}"));
    assert!(output.status.success(), "{}{}", text(&output.stdout), text(&output.stderr));
    json(&output)["snapshots"].take()
}

#[test]
#[ignore = "slow"]
fn nightly_a_copy_keeps_what_a_fork_loses_and_shares_nothing() {
    let counts = snapshots(&tangled(""), "--executions 12 --snapshots compare");
    assert!(counts["off"].is_null() && counts["compared"].as_u64() >= Some(8), "{counts}");
}

#[test]
#[ignore = "slow"]
fn nightly_a_copy_keeps_watches_semaphores_queues_and_terminals() {
    let counts = snapshots(&tangled("collects"), "--executions 12 --snapshots compare");
    assert!(counts["off"].is_null() && counts["compared"].as_u64() >= Some(8), "{counts}");
}

#[test]
#[ignore = "slow"]
fn a_failure_that_only_a_copy_has_is_none() {
    let counts = snapshots(&tangled("tells"), "--executions 6");
    assert_eq!((&counts["has_differed"], &counts["branches"]), (&json!(true), &json!(1)), "{counts}");
}

#[test]
#[ignore = "slow"]
fn nightly_the_minimizer_and_crash_states_begin_from_copies() {
    let store = tangled("").with("workload", &"none").with("checker", &"sh check.sh");
    let store = store.with("operations", &json!({ "ask": {}, "dump": { "when": "end" } }));
    let requests = json!({ "ask": { "send": "GET /origin" }, "dump": { "send": "GET /0" } });
    let store = store.with("requests", &requests);
    let ask = "request 1 ask client=1; timer 1 replies";
    for (command, verdict, has_copies) in [
        ("replay", "pass", false),
        ("minimize --out small.schedule", "fail", true),
        ("crash-states server --schedule", "pass", true),
    ] {
        let verdict = json!({ "verdict": verdict, "property": "never-holds" });
        fs::write(store.folder.path().join("check.sh"), format!("cat >>seen; echo '{verdict}'")).unwrap();
        let output = store.on_steps(command, &format!("{ask}; {ask}; recover 1"));
        let seen = store.folder.path().join("seen");
        assert_eq!(fs::read_to_string(&seen).unwrap().contains("copy"), has_copies, "{output:?}");
        fs::remove_file(seen).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn crash_states_restarts_a_single_server_once_from_each_disk_and_still_finds_a_loss() {
    let steps = "request 1 put k0=7 client=1; timer 1 replies";
    let told = |how| json(&Store::new(how).on_steps("crash-states server --json --schedule", steps));
    let count = |told: &Value, name: &str| told[name].as_u64().unwrap();
    let sound = told("syncs");
    assert_eq!(sound["verdict"], "pass", "{sound}");
    // Each of the two steps has the first image.
    assert!(count(&sound, "states") <= count(&sound, "images") + 1, "{sound}");
    assert!(count(&sound, "states") < count(&sound, "sets"), "{sound}");
    assert_eq!(told("lazy")["verdict"], "fail");
}

#[test]
#[ignore = "slow"]
fn nightly_the_minimizer_and_crash_states_trust_no_failure_that_only_a_copy_has() {
    let store = tangled("tells");
    let get = "request 1 get k0 client=1; timer 1 replies";
    let output = store.on_steps("crash-states server --json --schedule", &format!("{get}; {get}"));
    assert!(output.status.success() && json(&output)["states"].as_u64() > Some(0), "{output:?}");

    // In a copy, the get alone fails as this put does.
    let steps = format!("{get}; request 1 put k0=999 client=1; timer 1 replies");
    let output = store.on_steps("minimize --out small.schedule", &steps);
    assert!(output.status.success(), "{output:?}");
    let schedule = fs::read_to_string(store.folder.path().join("small.schedule")).unwrap();
    assert!(
        schedule.contains("\nrequest 1 put k0=999") && !schedule.contains("\nrequest 1 get"),
        "{schedule}"
    );
}

#[test]
#[ignore = "slow"]
fn a_campaign_says_why_a_server_cannot_be_copied() {
    let counts = snapshots(&tangled("adopts"), "--executions 5");
    assert!(counts["off"].as_str().unwrap().contains("n1 cannot be copied: it has a process that adopts"));
    assert_eq!(counts["branches"], 0);
}

#[test]
#[ignore = "slow"]
fn each_seed_starts_on_the_disk_of_one_preparation() {
    let store = Store::new("syncs").with("files", &json!({ "given": "{name}" }));
    let node = format!("sh -c 'echo has $(cat made) $(stat -c %a made); exec {}'", store.settings["node"]);
    let mut store = store.with("node", &node).with("prepare", &"sh -c 'sleep 2; install -m 600 given made'");
    store.contract += ",wipe=1";
    let output = store.on_steps("replay --log", "crash 1; restart 1; timer 1 1s; wipe 1; timer 1 3s");
    let log = text(&output.stdout);
    let starts = log.lines().filter_map(|line| line.strip_suffix(" has n1 600")?.rsplit(' ').next());
    // Only after the wipe does the server wait for the command.
    assert_eq!(starts.map(|time| &time[..1]).collect::<String>(), "003", "{log}");
    store.with("prepare", &"sh -c 'echo no room; exit 3'").expect(PUT, 65, &["`prepare` ended", "no room"]);
}
