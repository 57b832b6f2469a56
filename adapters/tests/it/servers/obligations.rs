//! A campaign of servers or of an application that has checked nothing does not pass.

use super::Store;
use super::applications::project;
use crate::common::json;
use serde_json::json;

const SHORT: &str = "--executions 2 --steps-max 8 --workers 1";

/// Answers each connection. With an argument, it dies after the third.
const LISTENS: &str = "import _socket, sys
listener = _socket.socket(); listener.setsockopt(1, 2, 1); listener.bind(('', 80)); listener.listen()
for count in range(3 if sys.argv[1:] else 10 ** 9):
    peer = _socket.socket(fileno=listener._accept()[0]); peer.recv(9); peer.send(b'ok\\n'); peer.close()
raise RuntimeError('worn out')";

/// The verdict, and the names of the unmet obligations.
fn unmet(store: &Store, flags: &str) -> (String, Vec<String>) {
    let told = json(&store.fuzz(&format!("{SHORT} {flags}")));
    let all = told["obligations"].as_array().unwrap_or_else(|| panic!("{flags}: {told}"));
    let names =
        all.iter().filter(|it| it["state"] == "unmet").map(|it| it["name"].as_str().unwrap().to_owned());
    (told["verdict"].as_str().unwrap().to_owned(), names.collect())
}

#[track_caller]
fn lacks(store: &Store, flags: &str, name: &str) {
    let (verdict, names) = unmet(store, flags);
    assert!(verdict == "unknown" && names.iter().any(|it| it == name), "{name}: {verdict} {names:?}");
}

#[test]
#[ignore = "slow"]
fn no_way_to_check_nothing_passes_on_a_server() {
    let store = || Store::moody("");
    assert_eq!(unmet(&store(), "--faults none"), ("pass".to_owned(), Vec::new()));
    lacks(&store().with("never", &json!({ "corrupt": "CORRUPT" })), "--faults none", "pattern:never");
    lacks(&store().with("view", &json!({ "role": "laeds" })), "--faults none", "pattern:view.role");
    lacks(&store().with("events", &json!({ "Lead": "laeds" })), "--faults none", "pattern:events.Lead");
    lacks(&store().with("goals", &json!({ "leads": "laeds" })), "--faults none --goal leads", "goal:leads");
    lacks(&store().with("checker", &"spec"), "--faults none", "checker");
    lacks(&store(), "--contract no-crash --faults kill=200", "fault:kill");
    lacks(&store(), "--faults wipe=200", "fault:wipe");
    lacks(&store(), "--faults clock-jump=200", "fault:clock-jump");
    lacks(&store(), "--faults damage=200", "fault:damage");
    lacks(&store(), "--faults none --until specification", "until:specification");
}

/// The role `api` runs this command beside a database, and the tests send a line to one of the two.
fn application(api: &str, asked: &str) -> Store {
    let python = Store::new("").python;
    let roles = json!({
        "api": { "kind": "app", "node": api.replace("PYTHON", &python) },
        "db": { "kind": "dependency", "node": format!("{python} listens.py") },
    });
    let tests = format!("exec 3<>/dev/tcp/{asked}/80 && echo hello >&3 && read -r line <&3");
    project(&roles, &[("listens.py", LISTENS), ("tests.sh", &tests)]).with("tests", &"bash tests.sh")
}

#[test]
#[ignore = "slow"]
fn no_way_to_check_nothing_passes_on_an_application() {
    let sound = application("PYTHON listens.py", "api");
    assert_eq!(unmet(&sound, "--faults none"), ("pass".to_owned(), Vec::new()));
    lacks(&sound, "--contract no-crash --faults kill=200", "fault:kill");
    lacks(&sound, "--faults wipe=200", "fault:wipe");
    lacks(&sound, "--faults none --until specification", "until:specification");
    let sound = sound.with("never", &json!({ "corrupt": "CORRUPT" }));
    lacks(&sound, "--faults none", "pattern:never");
    let sound = sound.with("view", &json!({ "role": "laeds" }));
    lacks(&sound, "--faults none", "pattern:view.role");
    lacks(&sound.with("tests", &"true"), "--faults none", "tests");
    lacks(&application("sleep infinity", "db"), "--faults none", "app:api");
    lacks(&application("PYTHON listens.py", "db"), "--faults none", "app-connections");
    let mut alone =
        application("", "db").with("nodes", &1).with("node", &"sleep infinity").with("tests", &"true");
    alone.settings.remove("roles");
    let alone = alone.with("kind", &"app");
    lacks(&alone, "--faults none", "tests");
    let listens = format!("{} listens.py", alone.python);
    let alone = alone.with("node", &listens);
    lacks(&alone, "--faults none", "tests");
    let asks = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/80 && echo hello >&3 && read -r line <&3'";
    assert_eq!(unmet(&alone.with("tests", &asks), "--faults none"), ("pass".to_owned(), Vec::new()));
}

#[test]
#[ignore = "slow"]
fn the_exits_of_an_application_are_counted_with_their_reason() {
    let told = json(
        &application("PYTHON listens.py dies", "api").fuzz(&format!("{SHORT} --faults none --no-minimize")),
    );
    let exits = told["exits"].to_string();
    assert!(exits.contains("api ended by itself") && exits.contains("RuntimeError: worn out"), "{told}");
}
