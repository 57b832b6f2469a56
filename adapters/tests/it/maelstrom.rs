//! Programs that Maelstrom judges rightly and that are easy to misjudge. They are in `tests/maelstrom`.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, json, text};
use serde_json::Value;
use std::process::{Command, Output};

const PROGRAMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/maelstrom");

/// Runs `fuzz` on a Python program. `program` may have arguments.
fn fuzz(program: &str, arguments: &str) -> Output {
    let folder = Folder::new("maelstrom");
    let mut command = folder.command(&format!("fuzz {arguments} --seed 1 --workers 1 --no-minimize --json"));
    command.args(["--set", &format!("node=python3 {PROGRAMS}/{program}")]).output().unwrap()
}

/// A short campaign passes: requests are answered, and every recovery comes to an end.
fn passes(program: &str, arguments: &str) {
    let told =
        json(&fuzz(program, &format!("{arguments} --faults none --steps 150 --steps-max 50 --strict")));
    assert_eq!(told["verdict"], "pass", "{told:#}");
    assert!(told["calls"]["answered"].as_u64() > Some(5), "{told:#}");
    assert!(
        arguments.starts_with("echo") || told["recovery"]["progressed"] == told["executions"],
        "{told:#}"
    );
}

/// The property and the message of the first failure.
fn fails(program: &str, arguments: &str) -> (String, String) {
    let told = json(&fuzz(program, &format!("{arguments} --executions 200")));
    let field =
        |name: &str| told["failures"][0][name].as_str().unwrap_or_else(|| panic!("{told:#}")).to_owned();
    (field("property"), field("message"))
}

#[test]
#[ignore = "slow"]
fn an_open_bug_excuses_only_its_own_exception() {
    let folder = Folder::new("exceptions");
    let gate = |exception: &str| {
        let program = format!(
            "import json\nm = json.loads(input())\n\
             ok = dict(type='init_ok', in_reply_to=m['body']['msg_id'])\n\
             print(json.dumps(dict(src=m['dest'], dest=m['src'], body=ok)), flush=True)\n\
             error = {exception}(input())\nraise error\n"
        );
        std::fs::write(folder.path().join("node.py"), program).unwrap();
        let mut command = folder.command("fuzz echo --seed 1 --executions 2 --allow-known --json");
        json(&command.args(["--set", "node=python3 -S node.py"]).output().unwrap())["failures"][0].clone()
    };
    let kept = folder.run(&format!("keep {} --name old", gate("KeyError")["id"].as_str().unwrap()));
    assert!(text(&kept.stdout).contains("KeyError in <module> at raise error"), "{kept:?}");
    let again = gate("KeyError");
    assert_eq!(again["known"], true);
    let joined = folder.run(&format!("keep {} --json", again["path"].as_str().unwrap()));
    assert_eq!(json(&joined)["bug"], "old");
    assert_eq!(gate("ZeroDivisionError")["known"], false);
}

#[test]
#[ignore = "slow"]
fn a_request_whose_thread_has_died_is_known_by_its_exception() {
    let folder = Folder::new("dead-thread");
    let program = "import json, sys, threading\nm = json.loads(input())\n\
        ok = dict(type='init_ok', in_reply_to=m['body']['msg_id'])\n\
        print(json.dumps(dict(src=m['dest'], dest=m['src'], body=ok)), flush=True)\n\
        def handle():\n    raise KeyError(7)\nfor _ in sys.stdin: threading.Thread(target=handle).start()\n";
    folder.write("node.py", program);
    let mut command = folder.command("fuzz echo --seed 1 --executions 2 --no-minimize --json");
    let told = json(&command.args(["--set", "node=python3 -S node.py"]).output().unwrap());
    let failure = &told["failures"][0];
    assert_eq!(failure["detail"], "KeyError in handle at raise KeyError(7)", "{failure}");
    assert!(failure["message"].as_str().unwrap().contains("has died: KeyError: 7"), "{failure}");
}

#[test]
#[ignore = "slow"]
fn a_timer_that_sends_nothing_hides_no_dropped_request() {
    let folder = Folder::new("dropped");
    for (handling, failure) in [("continue", "requests-are-answered"), ("time.sleep(3)", "")] {
        let program = format!(
            "import json, sys, threading, time\ndef tick():\n    while True: time.sleep(1)\n\
             threading.Thread(target=tick).start()\nfor line in sys.stdin:\n    \
             m = json.loads(line); body = m['body']\n    if body['msg_id'] == 2: {handling}\n    \
             ok = dict(body, type=body['type'] + '_ok', in_reply_to=body['msg_id'])\n    \
             print(json.dumps(dict(src=m['dest'], dest=m['src'], body=ok)), flush=True)\n"
        );
        folder.write("node.py", &program);
        let mut command =
            folder.command("fuzz echo --seed 1 --executions 5 --faults none --no-minimize --json");
        let told = json(&command.args(["--set", "node=python3 -S node.py"]).output().unwrap());
        assert_eq!(told["failures"][0]["property"].as_str().unwrap_or_default(), failure, "{told:#}");
        assert_eq!(told["verdict"] == "pass", failure.is_empty(), "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn a_guard_that_the_time_limit_cuts_short_has_not_passed() {
    let folder = Folder::new("late-guard");
    let node = "set node=sleep 600\nset time=real";
    let guard =
        format!("misrule schedule 7\ntarget echo 0.2.0\n{node}\ncontract reorder\nseed 1\nexpect pass\n");
    folder.write("corpus/echo/a.schedule", guard);
    folder.write("corpus/echo/a.bug.toml", "format = 2\nstate = 'fixed'\nschedules = ['a.schedule']\n");
    let mut command = folder.command("fuzz echo --time 1s --set time=real --waive executions --json");
    let told = json(&command.args(["--set", "node=sleep 600"]).output().unwrap());
    assert!(told["verdict"] == "unknown" && told.to_string().contains("ended before corpus"), "{told:#}");
    assert_eq!(told["bugs"].as_array().map(Vec::len), Some(0), "{told:#}");
}

#[test]
#[ignore = "slow"]
fn gossip_every_five_seconds_is_in_time() {
    passes("gossip-every-5-seconds.py", "g-counter");
}

#[test]
#[ignore = "slow"]
fn twenty_five_nodes_come_to_agree() {
    let told = json(&fuzz("twenty-five-nodes.py", "broadcast --set nodes=25 --executions 1 --steps-max 200"));
    assert_eq!(told["recovery"]["progressed"], 1, "{told:#}");
    assert_eq!(told["verdict"], "pass", "{told:#}");
}

#[test]
#[ignore = "slow"]
fn a_read_may_take_several_round_trips() {
    passes("read-of-several-round-trips.py", "g-counter --set nodes=7");
}

#[test]
fn repeated_reads_of_seq_kv_reach_the_newest_state() {
    passes("seq-kv-stays-stale.py", "g-counter --set nodes=2");
}

#[test]
fn services_answer_during_init() {
    passes("service-call-during-init.py", "echo --set nodes=1");
}

#[test]
#[ignore = "slow"]
fn a_node_may_poll_without_sleeping() {
    passes("node-that-never-sleeps.py", "echo --set nodes=1");
    passes("node-that-never-sleeps.py", "echo --set nodes=1 --set time=real");
}

#[test]
fn kafka_polls_stay_within_the_log() {
    passes("kafka-poll-beyond-the-end.py", "kafka --set nodes=1");
}

#[test]
#[ignore = "slow"]
fn nodes_may_be_slow_to_start_and_to_answer() {
    for (quirk, nodes) in
        [("asks-a-peer-in-init", 2), ("sleeps-in-init", 1), ("computes-in-init", 1), ("sleeps-in-read", 2)]
    {
        passes(&format!("quirks.py {quirk}"), &format!("g-counter --set nodes={nodes}"));
    }
}

#[test]
fn a_node_that_never_gets_ready_fails() {
    assert_eq!(fails("quirks.py never-ready", "g-counter --set nodes=1 --faults none").0, "node-starts");
}

#[test]
#[ignore = "slow"]
fn a_timeout_does_not_overtake_the_earlier_timer_of_a_peer() {
    let arguments = "echo --set nodes=2 --set delay=10 --set availability=total --faults none \
        --executions 6 --steps-max 200";
    let told = json(&fuzz("quirks.py none", arguments));
    assert_eq!(told["verdict"], "pass", "{told:#}");
}

#[test]
#[ignore = "slow"]
fn a_node_starts_again_at_a_later_time() {
    let arguments =
        "unique-ids --set nodes=1 --contract down=1 --faults crash=300 --executions 2 --steps-max 30";
    let told = json(&fuzz("quirks.py none", arguments));
    assert_eq!(told["verdict"], "pass", "{told:#}");
    let restarts = told["faults"].as_array().unwrap().iter().find(|it| it["kind"] == "restart").unwrap();
    assert!(restarts["applied"].as_u64() > Some(0), "{told:#}");
}

#[test]
fn a_process_may_have_any_name() {
    passes("quirks.py odd-name", "g-counter --set nodes=1");
}

#[test]
#[ignore = "slow"]
fn a_thread_may_compute_without_end() {
    passes("quirks.py spins", "g-counter --set nodes=1");
}

#[test]
#[ignore = "slow"]
fn nodes_that_talk_and_never_agree_have_stalled() {
    let (property, message) = fails("quirks.py forgets", "g-counter --set nodes=2 --faults none");
    assert_eq!(property, "recovers-after-heal", "{message}");
}

#[test]
fn final_reads_that_get_only_errors_decide_nothing() {
    let told = json(&fuzz("quirks.py refuses-reads", "g-counter --set nodes=1 --executions 2"));
    assert_eq!(told["verdict"], "unknown", "{told:#}");
}

#[test]
#[ignore = "slow"]
fn a_node_that_needs_a_peer_is_not_totally_available() {
    let arguments = "g-counter --set nodes=2 --set availability=total";
    assert_eq!(fails("quirks.py none", &format!("{arguments} --faults cut=300")).0, "requests-succeed");
    passes("quirks.py none", arguments);
}

#[test]
#[ignore = "slow"]
fn a_message_to_n0_names_the_receiver_and_the_setting() {
    let (property, message) = fails("node-names-start-at-n0.py", "broadcast --faults none");
    assert_eq!(property, "receiver-exists");
    assert!(message.contains(r#"to "n0""#) && message.contains("--set names=n0"), "{message}");
    passes("node-names-start-at-n0.py", "broadcast --set names=n0");
}

#[test]
fn a_request_that_never_succeeds_prevents_a_pass() {
    let output = fuzz("passes-though-no-send-succeeds.py", "kafka --set nodes=1 --executions 3");
    assert_eq!(output.status.code(), Some(2));
    assert!(text(&output.stderr).contains("no `send` request ever succeeded"), "{}", text(&output.stderr));
}

#[test]
#[ignore = "slow"]
fn no_way_to_check_nothing_passes() {
    for (refused, flags, unmet) in [
        ("", "", None),
        ("read", "", Some("request:get")),
        ("write", "", Some("request:put")),
        ("cas", "", Some("request:cas")),
        ("read write cas", "", Some("requests")),
        ("", "--faults crash=80", Some("fault:crash")),
        ("", "--faults drop=900", Some("fault:drop")),
        ("", "--faults kill=200", Some("fault:kill")),
        ("", "--faults pause=200", Some("fault:pause")),
        ("", "--until specification", Some("until:specification")),
        ("", "--liveness never --until recovers-after-heal", Some("until:recovers-after-heal")),
    ] {
        let flags = format!("lin-kv --set nodes=1 --executions 6 --steps-max 30 {flags}");
        let output = fuzz(&format!("refuses.py {refused}"), &flags);
        let is_named = unmet.is_none_or(|name| text(&output.stderr).contains(&format!("--waive {name})")));
        let code = if unmet.is_some() { 2 } else { 0 };
        assert!(output.status.code() == Some(code) && is_named, "{refused} {flags}: {output:?}");
    }
}

#[test]
fn the_report_of_a_crash_has_the_reason() {
    let (property, message) = fails("crash-log-is-lost.py", "echo --set nodes=1");
    assert_eq!(property, "node-runs");
    assert!(
        message.ends_with("says: panic: THE REASON\npanic: THE REASON\n  in handler\n  in main loop"),
        "{message}"
    );
}

#[test]
#[ignore = "needs go"]
fn a_panic_in_go_always_replays() {
    let folder = Folder::new("go");
    let mut build = Command::new("go");
    build.args(["build", "-o", "node", &format!("{PROGRAMS}/go-panic.go")]).current_dir(folder.path());
    assert!(build.status().unwrap().success());
    let told = folder.json("fuzz echo --set node=./node --set nodes=1 --seed 1 --workers 1 --json");
    let failure: &Value = &told["failures"][0];
    assert!(failure["message"].as_str().unwrap().contains("says: panic: THE REASON"), "{told:#}");
    for _ in 0..5 {
        let replay = folder.run(&format!("replay {} --json", failure["fingerprint"].as_str().unwrap()));
        assert_eq!(json(&replay)["verdict"], "fail");
    }
}
