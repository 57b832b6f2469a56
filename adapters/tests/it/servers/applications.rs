//! Applications: their kinds, their own tests and their clients.

use super::machine::after;
use super::{ROOT, Store};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::fs;

/// A project whose roles run shell scripts.
pub(super) fn project(roles: &Value, scripts: &[(&str, &str)]) -> Store {
    let mut store = Store::moody("").with("roles", roles);
    store.settings.retain(|name, _| !matches!(*name, "node" | "nodes" | "client" | "requests"));
    for (name, script) in scripts {
        fs::write(store.folder.path().join(name), script).unwrap();
    }
    store
}

/// An application whose worker on n2 runs this script, and whose tests on n1 run that one.
fn tested(worker: &str, tests: &str) -> Store {
    let roles = json!({ "worker": { "kind": "app", "node": "sh worker.sh" } });
    project(&roles, &[("worker.sh", worker), ("tests.sh", tests)]).with("tests", &"sh tests.sh")
}

#[test]
#[ignore = "slow"]
fn a_dependency_that_is_stopped_refuses_its_clients_for_a_while() {
    let roles = json!({ "db": { "kind": "dependency", "node": "sh -c 'echo up; exec sleep 9999'" } });
    let store = project(&roles, &[]).with("tests", &"true");
    let starts = |steps| text(&store.on_steps("replay --log", steps).stdout).matches(" up\n").count();
    assert_eq!([starts("stop 1; timer 1 1s"), starts("stop 1; timer 1 3s")], [1, 2]);
}

#[test]
#[ignore = "slow"]
fn a_quiet_wait_ends_after_the_last_line_or_after_a_second() {
    let ticks = |count: u32| {
        let worker = format!(
            "[ -e again ] && for i in $(seq {count}); do sleep 0.1; echo tick; done\n: >again\n\
             sleep 0.3; echo late; exec sleep 9999"
        );
        let output = tested(&worker, "true").on_steps("replay --log", "timer 1 1s; kill 2; timer 1 quiet");
        let log = text(&output.stdout);
        (log.matches(" tick").count(), log.matches(" late").count())
    };
    assert_eq!(ticks(4), (4, 1), "only the first start says `late`");
    assert!(matches!(ticks(30), (9 | 10, 1)));
    let store = Store::new("syncs").running("import time\ntime.sleep(0.5)\nprint('done')");
    assert_eq!(store.printed("request 1 run; timer 1 quiet"), ["done"], "a silent operator is at work");
}

#[test]
#[ignore = "slow"]
fn an_application_restarts_after_an_exit_but_must_stay_up() {
    let exits_once = "[ -e once ] || { : >once; sleep 1; exit 3; }\nexec sleep 9999";
    tested(exits_once, "true").expect("timer 1 3s; recover 1,2", 0, &["exit code 3"]);
    let gives_up = "[ -e pid ] && sleep 7 && exit 3\n: >pid\nexec sleep 9999";
    let slow_loop = tested(gives_up, "true").with("patience", &8);
    slow_loop.expect("kill 2; timer 1 10s; recover 1,2", 1, &["its server to stay up"]);
    let loops = "[ -e pid ] && echo stale && exit 3\n: >pid\nexec sleep 9999";
    let words = ["recovers-after-heal", "its server to stay up", "stale", "n1 tests, n2 worker"];
    let report = text(&tested(loops, "true").on_steps("replay", "kill 2; recover 1,2").stdout);
    assert!(words.iter().all(|word| report.contains(word)), "{report}");
}

#[test]
#[ignore = "slow"]
fn nightly_tests_may_fail_during_faults_but_not_before_or_after() {
    // The run with this number misbehaves. Step 0 has the first two.
    let suite = |run: &str, act: &str| {
        let script = format!("echo >>count\nif [ $(wc -l <count) {run} ]; then echo broken; {act}; fi");
        tested("exec sleep 9999", &script)
    };
    let run = "request 1 tests seed=0";
    let faulty = format!("kill 2; {run}; recover 1,2");
    suite("-eq 1", "exit 1").expect(&faulty, 0, &[]);
    suite("-eq 2", "exit 1").expect("", 65, &["pass once but not twice"]);
    suite("-ge 1", "exit 1").expect("", 65, &["without any fault", "broken"]);
    suite("-eq 3", "exit 1").expect(run, 1, &["tests-pass", "broken"]);
    suite("-eq 3", "exit 1").expect(&faulty, 0, &["perhaps because of a fault"]);
    suite("-eq 3", "exit 1").with("tests-retry", &"on").expect(&faulty, 1, &["tests-pass"]);
    suite("-ge 3", "exit 1").expect(&faulty, 1, &["tests-pass", "after the faults have stopped"]);
    suite("-ge 3", "sleep 99999").expect(&faulty, 1, &["the tests do not end"]);
}

#[test]
#[ignore = "slow"]
fn tests_that_ask_no_other_node_have_checked_nothing() {
    let campaign =
        |tests| tested("exec sleep 9999", tests).fuzz("--executions 2 --steps-max 5 --faults none");
    let skipped = campaign("bash -c ': >/dev/tcp/worker/9'; true");
    assert!(skipped.status.code() == Some(2) && text(&skipped.stderr).contains("skipped"), "{skipped:?}");
    let mut alone = tested("", "true").with("nodes", &1);
    alone.settings.remove("roles");
    assert_eq!(alone.fuzz("--executions 2 --steps-max 5 --faults none").status.code(), Some(0));
}

#[test]
#[ignore = "slow"]
fn an_application_runs_in_the_project_and_writes_only_to_its_node() {
    let worker = "mkdir -p /var/lib/misrule-test ~/.misrule-test && cat given >made && cat made &&
        echo x >/var/lib/misrule-test/a && echo x >~/.misrule-test/a && echo x >/run/lock/a &&
        echo sees $(ls made given /node/made) $(ls | grep -c made) in $(date +%F)
        [ -e runs ] || ls | grep -q runs || echo hidden
        echo x >given || echo refused\nexec sleep 9999";
    let store = tested(worker, "true").with("date", &"2027-02-27");
    fs::write(store.folder.path().join("given"), "original\n").unwrap();
    fs::create_dir(store.folder.path().join("runs")).unwrap();
    store.expect("", 0, &["hidden", "original", "sees /node/made given made 1 in 2027-02-28", "refused"]);
    assert!(!store.folder.path().join("made").exists() && !fs::exists("/var/lib/misrule-test").unwrap());
}

#[test]
#[ignore = "slow"]
fn a_kind_selects_the_faults_and_a_wait_can_last_an_hour() {
    let node = "sh -c 'sleep 3500; echo woke on $(hostname); exec sleep 9999'";
    let roles =
        json!({ "db_1": { "kind": "dependency", "node": node }, "s3": { "kind": "app", "node": node } });
    let store = project(&roles, &[]).with("tests", &"true");
    for (step, skipped) in [("kill 1", 1), ("pause 1", 0), ("kill 2", 0), ("crash 2", 1)] {
        assert_eq!(json(&store.on_steps("replay --json", step))["skipped"], skipped, "{step}");
    }
    store.expect("timer 1 1h", 0, &["woke on db_1", "woke on s3"]);
}

#[test]
#[ignore = "slow"]
fn the_http_client_keeps_cookies_and_values_and_repeats_a_request() {
    let server = r#"import _socket, os
listener = _socket.socket(); listener.bind(("", 80)); listener.listen()
drops = True
while True:
    peer = listener._accept()[0]
    request = os.read(peer, 999).decode()
    print("asked", request.split()[1], "cookie: user=7" in request, flush=True)
    body = "" if request.startswith("HEAD") else '{"id":"a1"}'
    if "/pay" in request and drops:
        drops = False
    else:
        head = "HTTP/1.0 200 X\r\nSet-Cookie: user=7\r\nContent-Length: 11\r\n\r\n"
        os.write(peer, (head + body).encode())
    os.close(peer)"#;
    let requests = json!({
        "order": { "send": "POST /orders", "keep": { "order_id": "/id" } },
        "pay": { "send": "POST /pay/{order_id}", "retries": "1" },
        "status": { "send": "HEAD /" },
    });
    let store = Store::moody("").with("workload", &"none").with("requests", &requests);
    let node = format!("{} run.py", store.python);
    let operations = json!({ "order": {}, "pay": {}, "status": { "when": "end" } });
    let store = store.running(server).with("node", &node).with("operations", &operations);
    let steps = "request 1 order client=1; timer 1 replies; request 1 pay client=1; timer 1 3s; recover 1";
    store.expect(steps, 0, &["asked /pay/a1 True", "repeats its `pay`", "c1#2 got 200"]);
}

#[test]
#[ignore = "slow"]
fn errors_without_a_fault_get_a_warning_and_a_flag_changes_one_entry_of_a_table() {
    let store = Store::moody("warms-up").with("env", &json!({ "KEPT": "1", "MODE": "old" }));
    let node = format!("sh -c 'test $KEPT$MODE = 1new && exec {}'", store.settings["node"]);
    let output =
        store.with("node", &node).fuzz("--set env.MODE=new --executions 1 --faults none --workers 0");
    assert!(text(&output.stdout).contains("without any fault"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn a_synchronous_write_syncs_what_linux_syncs() {
    for (flag, kept) in [("O_SYNC", "b'ab' True"), ("O_DSYNC", "b'\\x00b' False")] {
        let program = format!(
            "import os\n\
             if os.path.exists('f'): print(open('f', 'rb').read()[::8192], os.path.exists('new'))\n\
             else:\n    f = os.open('f', os.O_RDWR | os.O_CREAT); open('old', 'w'); os.sync()\n    \
             os.rename('old', 'new'); os.write(f, b'a')\n    \
             os.pwrite(os.open('f', os.O_RDWR | os.{flag}), b'b', 8192)"
        );
        let mut store = Store::moody("").running(&program);
        "tcp,ordered,names=journalled".clone_into(&mut store.contract);
        assert_eq!(store.printed("timer 1 1s; request 1 run; crash 1; restart 1; request 1 run"), [kept]);
    }
}

#[test]
#[ignore = "slow"]
fn an_error_that_may_hide_a_failure_has_a_schedule() {
    let store = after(Store::moody(""), "if again: ctypes.CDLL(None).syscall(300); os._exit(1)");
    let output = store.fuzz("--executions 20 --workers 0 --out run");
    assert!(text(&output.stderr).contains("run/inconclusive.schedule"), "{output:?}");
    let replay = store.folder.run("replay run/inconclusive.schedule");
    assert!(text(&replay.stderr).contains("may be sound"), "{replay:?}");
}

#[test]
#[ignore = "slow"]
fn nightly_rounds_of_crash_points_do_not_undo_a_raised_weight() {
    let store = Store::moody("");
    let flags = "--executions 24 --strategy rounds --liveness never --faults kill=2000 --workers 1";
    let told = json(&store.fuzz(flags));
    let applied = |kind: &str| {
        let faults = told["faults"].as_array().unwrap().iter();
        faults.filter(|it| it["kind"] == kind).filter_map(|it| it["applied"].as_u64()).sum::<u64>()
    };
    assert!(applied("kill") > 8 * applied("crash"), "{}", told["faults"]);
}

#[test]
#[ignore = "slow"]
fn a_stall_names_connections_that_a_power_loss_has_left_half_open() {
    // n2 holds two connections to n1, which does not serve after a restart.
    let server = "import socket
if socket.gethostname() == 'n1':
    door = socket.create_server(('', 81))
else:
    time.sleep(1)
    held = [socket.create_connection(('n1', 81)) for _ in range(2)]
";
    let moody = format!("exec(open('{ROOT}/tests/servers/moody.py').read())");
    let store = Store::moody("").with("nodes", &2).running(&format!("import time\n{server}{moody}"));
    let node = format!("{} run.py stays-out", store.python);
    let store = store.with("node", &node);
    let told = |steps| text(&store.on_steps("replay --json", steps).stdout);
    let after_crash = told("crash 1; recover 1,2");
    assert!(after_crash.contains("2 half-open connections to n1"), "{after_crash}");
    let after_kill = told("kill 1; recover 1,2");
    assert!(after_kill.contains("waits for") && !after_kill.contains("half-open"), "{after_kill}");
}
