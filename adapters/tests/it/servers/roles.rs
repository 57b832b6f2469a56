//! Nodes with different programs and faults, and servers that restart as another version.

use super::{PUT, Store};
use crate::common::{json, text};
use serde_json::{Value, json};

/// A server on n1, and a client on n2.
fn with_remote_client(user: &Value) -> Store {
    let store = Store::moody("");
    let db = json!({ "node": store.settings["node"], "hosts": "store.test" });
    let store = store.with("node", &"").with("client", &"").with("nodes", &3);
    store.with("roles", &json!({ "db": db, "user": user }))
}

#[test]
#[ignore = "slow"]
fn a_role_gets_only_its_own_faults_and_requests() {
    let store = with_remote_client(&json!({ "client": "http:{db:{name}}:80" }));
    for (step, skipped) in [("crash 1", 0), ("crash 2", 1), ("kill 2", 1), ("cut 2->1", 0), (PUT, 1)] {
        assert_eq!(json(&store.on_steps("replay --json", step))["skipped"], skipped, "{step}");
    }
    let steps = "request 2 put k0=7 client=1; timer 1 replies; crash 1; restart 1; timer 1 1s; \
                 request 2 get k0 client=1; timer 1 replies; recover 1,2";
    store.expect(steps, 0, &["got 200 7"]);

    let spared = with_remote_client(&json!({ "client": "http:n1:80", "faults": "none" }));
    let told = json(&spared.fuzz("--executions 4 --steps-max 40 --workers 0"));
    let applied = |kind| told["faults"].as_array().unwrap().iter().find(|it| it["kind"] == kind).cloned();
    assert_eq!((&told["verdict"], &applied("cut").unwrap()["drawn"]), (&json!("pass"), &json!(0)), "{told}");
}

#[test]
#[ignore = "slow"]
fn a_client_of_a_role_needs_each_of_its_nodes() {
    let requests = json!({ "generate": { "send": "POST /id" } });
    for (habits, verdict) in [("", "pass"), ("n2-stays-out", "recovers-after-heal")] {
        let store = Store::moody(habits).with("workload", &"unique-ids").with("requests", &requests);
        let app = json!({ "nodes": 2, "node": store.settings["node"] });
        let roles = json!({ "app": app, "user": { "client": "http:app:80" } });
        let store = store.with("node", &"").with("client", &"").with("nodes", &3).with("roles", &roles);
        assert_eq!(store.verdict("kill 2; recover 1,2,3"), verdict);
    }
}

#[test]
#[ignore = "slow"]
fn a_fault_that_the_roles_exclude_is_not_called_untested() {
    let untested = |of_server: &str, of_client: &str| {
        let store = with_remote_client(&json!({ "client": "http:n1:80", "faults": of_client }));
        let mut roles: Value = store.settings["roles"].parse().unwrap();
        roles["db"]["faults"] = of_server.into();
        // The execution ends after its first request, before any fault.
        let output = store.with("roles", &roles).fuzz("--executions 1 --steps-max 1 --workers 1");
        json(&output)["faults_untested"].take()
    };
    // A partition needs a second node that allows it.
    assert_eq!(untested("partition, kill", "none"), json!(["kill"]));
    assert_eq!(untested("partition", "partition, pause"), json!(["cut", "clog", "pause"]));
}

#[test]
#[ignore = "slow"]
fn neighbors_keep_each_step_at_a_node_that_takes_it() {
    let store = with_remote_client(&json!({ "client": "http:{db:{name}}:80" }));
    let forgetful = store.settings["roles"].replace("moody.py ", "moody.py forgets-at-stop");
    // The stop comes too early for the put, unless a neighbor waits for the reply.
    let steps = "request 2 put k0=7 client=1; stop 1; timer 1 3s; recover 1,2";
    let store = store.with("roles", &forgetful);
    let told = json(&store.on_steps("regress --json --neighbors 1", steps));
    assert!(told.to_string().contains("linearizable"), "{told}");
}

#[test]
#[ignore = "slow"]
fn a_campaign_does_not_resume_after_a_change_to_the_script_of_a_role() {
    let store = with_remote_client(&json!({ "client": "http:n1:80", "operators": { "run": "sh run.sh" } }));
    let script = store.folder.path().join("run.sh");
    std::fs::write(&script, "true").unwrap();
    store.fuzz("--executions 1 --steps-max 5 --workers 1 --out run");
    std::fs::write(&script, "false").unwrap();
    let output = store.folder.run("fuzz --resume run --executions 2");
    assert!(output.status.code() == Some(64) && text(&output.stderr).contains("(run.sh)"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn a_wrong_role_is_an_error_that_names_it() {
    for (user, words) in [
        (json!({ "client": "http:80" }), "`roles.user.client`: a node without a server must name one"),
        (json!({ "client": "http:n9:80" }), "`n9` is no node"),
        (json!({ "client": "http:n1:80", "faults": "crahs" }), "`crahs` is not one of"),
        (json!({ "client": "http:n1:80", "nodes": 16 }), "more than 16 nodes"),
        (json!({ "clients": "http:n1:80" }), "`roles.user.clients`: a role has only"),
        (json!({}), "`roles.user`: it needs"),
    ] {
        let output = with_remote_client(&user).fuzz("--executions 1 --workers 0");
        assert!(output.status.code() == Some(64) && text(&output.stderr).contains(words), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn an_upgrade_stops_the_server_and_outlasts_a_crash() {
    let store = Store::moody("");
    let later = format!("sh -c 'echo version $NEW; exec {}'", store.settings["node"]);
    let store =
        store.with("upgrades", &json!({ "new": later })).with("env", &json!({ "NEW": "2 on {name}" }));
    let steps = format!("{PUT}; request 1 upgrade; timer 1 3s; crash 1; restart 1; recover 1");
    let log = text(&store.on_steps("replay --log", &steps).stdout);
    assert!(log.contains("got SIGTERM") && log.contains("verdict=pass"), "{log}");
    assert_eq!(log.matches(" version 2 on n1\n").count(), 2, "{log}");
    assert_eq!(json(&store.on_steps("replay --json", "request 1 upgrade; request 1 upgrade"))["skipped"], 1);
}

#[test]
#[ignore = "slow"]
fn no_node_skips_a_version_or_gets_two_ahead() {
    let store = Store::moody("").with("nodes", &2);
    let node = store.settings["node"].clone();
    let store = store.with("upgrades", &json!({ "second": node, "third": node }));
    for (between, skipped) in
        [("timer 1 3s", 1), ("request 2 upgrade", 1), ("request 2 upgrade; timer 1 3s", 0)]
    {
        let steps = format!("request 1 upgrade; {between}; request 1 upgrade");
        assert_eq!(json(&store.on_steps("replay --json", &steps))["skipped"], skipped, "{steps}");
    }
}
