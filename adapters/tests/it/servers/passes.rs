//! A server passes only if misrule has checked something.

use super::Store;
use crate::common::{json, text};
use serde_json::json;
use std::fs;

fn making_ids(habits: &str) -> Store {
    let requests = json!({ "generate": { "send": "POST /id" } });
    Store::moody(habits).with("nodes", &2).with("workload", &"unique-ids").with("requests", &requests)
}

#[test]
#[ignore = "slow"]
fn the_statements_of_two_requests_overlap() {
    let client = r#"import _socket, _thread, sys
def ask(path):
    peer = _socket.socket()
    peer.connect(('127.0.0.1', 80))
    peer.send(b'GET %s\r\n\r\n' % path)
    return int(peer.recv(99).split(b'\n')[-1] or 0)
def generate(request):
    last = ask(b'/0')
    ask(b'/0/%d' % (last + 1))
    print('{ "type": "generate_ok", "id": %d, "in_reply_to": %d}' % (last, request['msg_id']), flush=True)
for line in sys.stdin:
    _thread.start_new_thread(generate, (eval(line),))"#;
    let store = making_ids("").with("nodes", &1).with("requests", &"{}").running(client);
    let command = format!("{} run.py", store.python);
    let store = store.with("client", &command);
    let steps = "request 1 generate client=1; request 1 generate client=2; timer 1 replies";
    assert_eq!(store.verdict(steps), "ids-are-unique");
}

#[test]
#[ignore = "slow"]
fn writes_and_all_nodes_must_work_again() {
    let report = text(&Store::moody("stays-read-only").on_steps("replay", "kill 1; recover 1").stdout);
    assert!(report.contains("recovers-after-heal") && report.contains("a write that"), "{report}");
    assert_eq!(making_ids("n2-stays-out").verdict("kill 2; recover 1,2"), "recovers-after-heal");
    assert_eq!(making_ids("n2-stays-out").with("serving", &1).verdict("kill 2; recover 1,2"), "pass");

    // A node that has never served may not be meant to.
    let store = making_ids("n2-never-serves");
    let output = store.fuzz("--executions 1 --steps-max 10 --workers 1 --out run");
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    for words in ["(n2 in 1 of 1", "in 1, too few nodes served", "run/inconclusive.schedule"] {
        assert!(text(&output.stdout).contains(words), "{output:?}");
    }
    let status = std::fs::read_to_string(store.folder.path().join("run/status.json")).unwrap();
    assert!(status.contains("in 1, too few nodes served"), "{status}");
    let shown = store.folder.run("show run/inconclusive.schedule");
    assert!(!text(&shown.stderr).contains("--trust"), "{shown:?}");
    let replay = store.folder.run("replay run/inconclusive.schedule");
    let printed = text(&replay.stdout) + &text(&replay.stderr);
    assert!(replay.status.code() == Some(2) && printed.contains("too few nodes served"), "{printed}");
}

/// A counter whose reads take their value from this pointer.
fn counter(habits: &str, pointer: &str) -> Store {
    let read = json!({ "send": "GET /sum", "value": pointer });
    let requests = json!({ "add": { "send": "POST /sum/{delta}" }, "read": read });
    Store::moody(habits).with("workload", &"g-counter").with("requests", &requests)
}

#[test]
#[ignore = "slow"]
fn a_wrong_pointer_is_an_error_and_a_lost_sum_is_a_failure() {
    for (habits, pointer, code) in [("", "/sum", 0), ("forgets-sum", "/sum", 1), ("", "/typo", 65)] {
        let store = counter(habits, pointer);
        let output = store.on_steps("replay", "request 1 add 3 client=1; timer 1 replies; kill 1; recover 1");
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_may_lag_beyond_patience_but_not_forever() {
    let doubt = ["writes-survive", "not sure: implementation, unless the node only lags"];
    for (habits, code, words) in [("catches-up starts-slowly", 0, &[][..]), ("", 1, &doubt)] {
        let store = counter(habits, "/sum");
        let steps = "request 1 add 3 client=1; timer 1 replies; kill 1; recover 1,2";
        let output = store.with("nodes", &2).on_steps("replay", steps);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        assert!(words.iter().all(|word| text(&output.stdout).contains(word)), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_a_busy_cluster_gets_less_time_to_catch_up() {
    let store = counter("catches-up spins", "/sum");
    let steps = "request 1 add 3 client=1; timer 1 replies; recover 1,2";
    let output = store.with("nodes", &2).on_steps("replay", steps);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    for word in ["writes-survive", "unless the node only lags"] {
        assert!(text(&output.stdout).contains(word), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_whose_only_writes_come_after_the_faults_is_inconclusive() {
    let output = Store::moody("warms-up").fuzz("--executions 60 --steps-max 5 --workers 0");
    let told = json(&output);
    assert_eq!(told["recovery"]["progressed"], 60, "{told}");
    assert!(output.status.code() == Some(2) && told.to_string().contains("no `put` request"), "{told}");
}

#[test]
#[ignore = "slow"]
fn a_client_follows_redirects_through_faults() {
    let summary = json(&Store::moody("redirects").with("nodes", &2).fuzz("--executions 4 --workers 1"));
    assert_eq!(summary["verdict"], "pass", "{summary}");
    assert_eq!(summary["recovery"]["progressed"], 4, "{summary}");
    assert!(summary["calls"]["overlapping"].as_u64() > Some(0), "{summary}");
}

#[test]
#[ignore = "slow"]
fn a_pattern_that_sees_nothing_is_named() {
    let warnings = |habits| {
        let store = Store::moody(habits)
            .with("never", &json!({ "corrupt": "CORRUPT" }))
            .with("view", &json!({ "role": "leads|yields", "typo": "laeds" }));
        let problems = json(&store.fuzz("--executions 1 --faults none --workers 1"))["problems"].to_string();
        ["`never`", "`view.role`", "`view.typo`"].map(|name| problems.contains(name))
    };
    assert_eq!(warnings(""), [true, true, true]);
    assert_eq!(warnings("leads"), [false, false, true]);
}

#[test]
#[ignore = "slow"]
fn a_specification_sees_the_events_and_views_inside_a_wait() {
    let by_events = "Lead(n) == leaders' = leaders \\cup {n}\nYield(n) == leaders' = leaders \\ {n}\n\
        Next == \\E n \\in {1, 2} : Lead(n) \\/ Yield(n)";
    let by_views = "Next == leaders' \\in SUBSET {1, 2}\nStep(s) == leaders' = \
        IF s.views[s.node].role = \"leads\" THEN leaders \\cup {s.node} ELSE leaders \\ {s.node}";
    for (setting, patterns, actions) in [
        ("events", json!({ "Lead": "^leads", "Yield": "^yields" }), by_events),
        ("view", json!({ "role": "leads|yields" }), by_views),
    ] {
        let store = making_ids("leads").with(setting, &patterns);
        let module = format!(
            "---- MODULE S ----\nEXTENDS Misrule\nVARIABLE leaders\nInit == leaders = {{}}\n{actions}\n\
             OneLeader == leaders # {{1, 2}}\n====\n"
        );
        fs::write(store.folder.path().join("S.tla"), module).unwrap();
        fs::write(store.folder.path().join("S.cfg"), "INIT Init\nNEXT Next\nINVARIANT OneLeader\n").unwrap();
        let output = store.on_steps("replay --json --spec S.tla", "timer 1 3s");
        assert_eq!(json(&output)["property"], "OneLeader", "{output:?}");
    }
}
