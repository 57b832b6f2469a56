//! Each fault of a server does what its word says, and can be counted and turned off alone.

use super::{PUT, Store, WRITTEN};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::fs;

#[test]
#[ignore = "slow"]
fn a_paused_or_stalled_server_answers_once_that_ends() {
    for (steps, is_answered) in [
        (format!("pause 1; {PUT}; timer 1 1s"), false),
        (format!("pause 1; {PUT}; timer 1 1s; resume 1; timer 1 10ms"), true),
        ("pause 1; recover 1".to_owned(), true),
        (format!("stall 1 500; {PUT}; timer 1 100ms"), false),
        (format!("stall 1 500; {PUT}; timer 1 1s"), true),
    ] {
        let trace = text(&Store::new("syncs").on_steps("replay --full", &steps).stdout);
        assert!(trace.contains("verdict=pass"), "{trace}");
        assert_eq!(trace.contains("answered"), is_answered, "{trace}");
    }
}

#[test]
#[ignore = "slow"]
fn a_graceful_stop_runs_the_handler_and_a_kill_does_not() {
    for (habits, fault, verdict) in [
        ("", "stop 1", "pass"),
        ("forgets-at-stop", "stop 1", "linearizable"),
        ("aborts-at-stop", "stop 1", "node-runs"),
        ("forgets-at-stop", "kill 1", "pass"),
        ("forgets-at-stop lingers", "stop 1", "pass"),
    ] {
        let steps = format!("{WRITTEN}; {fault}; recover 1");
        assert_eq!(Store::moody(habits).verdict(&steps), verdict, "{habits}: {fault}");
    }
}

#[test]
#[ignore = "slow"]
fn data_is_lost_only_where_the_fault_model_allows_it() {
    for (fault, word, need) in
        [("wipe 1", "wipe=1", "a wiped disk (n1)"), ("damage 1 0", "damage=1", "a damaged file (n1)")]
    {
        let mut store = Store::moody("").running("print(sorted(__import__('os').listdir()))");
        let steps = format!("{WRITTEN}; request 1 put k1=8 client=1; timer 1 replies; {fault}; recover 1");
        assert_eq!(store.on_steps("replay", &steps).status.code(), Some(3), "{fault}");
        store.contract = format!("tcp,ordered,{word}");
        let report = text(&store.on_steps("replay", &steps).stdout);
        assert!(report.contains("verdict=fail") && report.contains(need), "{report}");
        // The configured files survive.
        assert!(store.printed(&format!("{fault}; request 1 run; timer 1 1s"))[0].contains("run.py"));
        let both = format!("{fault}; {}", fault.replacen('1', "2", 1));
        assert_eq!(store.with("nodes", &2).on_steps("replay", &both).status.code(), Some(3), "{both}");
    }
}

/// A store whose disk may be wiped, damaged and faulty. Its operator `run` runs this program.
fn losing_data(program: &str) -> Store {
    let mut store = Store::moody("").running(program);
    "tcp,ordered,wipe=1,damage=1,media=write-error".clone_into(&mut store.contract);
    store
}

#[test]
#[ignore = "slow"]
fn a_pending_disk_fault_waits_for_the_server_and_spares_a_wipe_or_damage() {
    let store = losing_data("import os\nprint(os.path.exists('0') and open('0').read())");
    // The restarted server meets the fault, and the one after it has a sound disk.
    let log = |pending: &str, fault: &str| {
        let steps = format!("{WRITTEN}; {pending}; {fault}; timer 1 3s; request 1 run; timer 1 1s");
        text(&store.on_steps("replay --log", &steps).stdout)
    };
    for pending in ["timer 1 10ms", "disk 1 write-error"] {
        let wiped = log(pending, "wipe 1");
        assert!(wiped.contains("command: False"), "{pending}: {wiped}");
        assert!(wiped.contains("the disk is wiped"), "{pending}: {wiped}");
        let damaged = log(pending, "damage 1 0");
        assert!(damaged.contains("byte 0 of /node/0 turns from 0x37 to 0x36"), "{pending}: {damaged}");
        assert!(damaged.contains("command: 6"), "{pending}: {damaged}");
    }
    for at in [0, 1, 3] {
        let steps = format!("{WRITTEN}; crash 1 at={at}; wipe 1; restart 1; request 1 run; timer 1 1s");
        assert_eq!(store.printed(&steps), ["False"], "{at}");
    }
}

#[test]
#[ignore = "slow"]
fn a_wipe_removes_whatever_a_program_has_made() {
    let program = "import os, shutil
print(os.path.islink('/node'), os.listdir('/tmp'), os.listdir('/var/tmp'))
os.makedirs('/tmp/d/e')
os.mkfifo('/var/tmp/fifo')
shutil.copy('run.py', '/tmp/d/e')
os.link('/tmp/d/e/run.py', '/tmp/d/link')
os.chmod('/tmp/d', 0)
os.rename('/node', '/tmp/moved')
os.symlink('/tmp/moved', '/node')
print('made')";
    let run = "request 1 run; timer 1 1s";
    let printed = losing_data(program).printed(&format!("{run}; wipe 1; {run}"));
    assert_eq!(printed, ["False [] []", "made", "False [] []", "made"]);
}

#[test]
#[ignore = "slow"]
fn a_disk_error_excuses_only_the_exit_that_follows_it() {
    let steps = format!("disk 1 no-space; {PUT}; timer 1 3s; request 1 put k0=13 client=1; timer 1 1s");
    assert_eq!(Store::new("syncs").verdict(&steps), "node-runs");
}

#[test]
#[ignore = "slow"]
fn nightly_a_campaign_injects_and_counts_the_faults_that_it_is_asked_for() {
    let drawn = |flags: &str| {
        let store = Store::moody("").with("jumps", &60);
        let summary = json(&store.fuzz(&format!("--workers 1 --steps 400 {flags}")));
        assert_eq!(summary["verdict"], "pass", "{summary}");
        let faults = summary["faults"].as_array().unwrap().iter();
        faults.filter(|it| it["drawn"] != 0).map(|it| it["kind"].clone()).collect::<Value>()
    };
    assert_eq!(drawn("--faults none"), json!([]));
    assert_eq!(drawn("--faults none --strategy random"), json!([]));
    assert_eq!(
        drawn("--contract no-crash --faults heavy"),
        json!(["pause", "stall", "disorder", "clock-jump"])
    );
    assert_eq!(
        drawn("--contract no-pause,no-clock-jump --faults crash=0,disorder=0,stop=40"),
        json!(["stop"])
    );
}

#[test]
#[ignore = "slow"]
fn a_failure_records_its_fault_and_its_processor() {
    let store = Store::moody("forgets-at-stop");
    let failure = &json(&store.fuzz("--workers 1 --executions 20 --faults crash=0,stop=60"))["failures"][0];
    assert_eq!(failure["faults"], json!(["stop"]), "{failure}");
    let path = failure["path"].as_str().unwrap();
    let warnings = || text(&store.folder.run(&format!("replay {path}")).stderr);
    assert!(!warnings().contains("processor"));
    let file = store.folder.path().join(path);
    fs::write(&file, fs::read_to_string(&file).unwrap().replace(" sse2 ", " sse9 ")).unwrap();
    assert!(warnings().contains("other features: +sse2 -sse9"));
}

#[test]
#[ignore = "slow"]
fn the_schedule_for_a_goal_records_its_processor() {
    let store = Store::new("syncs").with("goals", &json!({ "stores": "stored" }));
    let output =
        store.fuzz("--goal stores --executions 3 --steps-max 10 --faults none --workers 0 --out run");
    assert!(output.status.success(), "{output:?}");
    let schedule = fs::read_to_string(store.folder.path().join("run/goal.schedule")).unwrap();
    assert!(schedule.contains("\n# processor ") && schedule.contains(" sse2 "), "{schedule}");
}

#[test]
#[ignore = "slow"]
fn an_allowed_exit_excuses_a_stall_unless_all_nodes_are_out() {
    let requests = serde_json::json!({ "generate": { "send": "POST /id" } });
    for (habits, core, verdict) in [
        ("n2-quits n2-stays-out", "1,2", "unknown"),
        ("n2-quits n2-stays-out", "2", "unknown"),
        ("n1-quits n2-quits stays-out", "1,2", "recovers-after-heal"),
    ] {
        let store = Store::moody(habits).with("may-exit", &"quits").with("nodes", &2);
        let store = store.with("workload", &"unique-ids").with("requests", &requests);
        assert_eq!(store.verdict(&format!("timer 1 3s; recover {core}")), verdict, "{habits} {core}");
    }
}

#[test]
#[ignore = "slow"]
fn an_operator_excuses_a_total_outage() {
    let store = Store::moody("stays-out").with("operators", &serde_json::json!({ "drain": "true" }));
    assert_eq!(store.verdict("request 1 drain; kill 1; recover 1"), "unknown");
}

#[test]
#[ignore = "slow"]
fn a_harmless_operator_excuses_no_stall() {
    let operators = serde_json::json!({ "look": "true", "drain": "true" });
    // No write works, no node serves, or too few do.
    for (habit, nodes, end) in [
        ("stays-read-only", 1, "kill 1; recover 1"),
        ("stays-out", 1, "kill 1; recover 1"),
        ("n2-stays-out", 2, "kill 2; recover 1,2"),
    ] {
        let requests = serde_json::json!({ "generate": { "send": "POST /id" } });
        let mut store = Store::moody(habit).with("operators", &operators).with("harmless", &"look");
        if nodes > 1 {
            store = store.with("nodes", &nodes).with("workload", &"unique-ids").with("requests", &requests);
        }
        assert_eq!(store.verdict(&format!("request 1 look; {end}")), "recovers-after-heal", "{habit}");
        let both = format!("request 1 drain; timer 1 3s; request 1 look; {end}");
        store.expect(&both, 2, &["an operator may be the cause (see `harmless`)"]);
    }
    let store = Store::moody("").with("operators", &operators);
    store.with("harmless", &"look, lock").expect(
        "",
        65,
        &["`lock` is no key of `operators` (did you mean `look`?)"],
    );
}

#[test]
#[ignore = "slow"]
fn a_fault_or_an_operator_that_outlasts_the_schedule_fails_no_sound_server() {
    assert_eq!(Store::moody("").verdict("stall 1 30000; recover 1"), "pass");
    let operated = Store::moody("stays-read-only").running("pass");
    assert_eq!(operated.verdict("request 1 run; kill 1; recover 1"), "unknown");
    // The server closes the connection in the middle of a reply without a length, and ends later.
    let steps = format!("{WRITTEN}; request 1 get k0 client=1; timer 1 10ms; stop 1; recover 1");
    assert_eq!(Store::new("dawdles").verdict(&steps), "pass");
}
