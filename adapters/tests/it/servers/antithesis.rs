//! Test templates for Antithesis, whose commands are shell scripts that write the messages of an SDK.

use super::Store;
use crate::common::{json, text};
use serde_json::json;
use std::fs;
use std::os::unix::fs::PermissionsExt;

const CHECK: &str = "request 1 anytime_check seed=0";

/// The `assert_type` and `must_hit` of a kind of assertion.
type Kind = (&'static str, bool);

const ALWAYS: Kind = ("always", true);
const ALWAYS_OR_UNREACHABLE: Kind = ("always", false);
const SOMETIMES: Kind = ("sometimes", true);
const REACHABLE: Kind = ("reachability", true);
const UNREACHABLE: Kind = ("reachability", false);

/// One node without a server, whose template has these names and scripts.
fn template(commands: &[(&str, &str)]) -> Store {
    let mut store = Store::moody("");
    let directory = store.folder.path().join("template");
    fs::create_dir(&directory).unwrap();
    for (name, script) in commands {
        let path = directory.join(name);
        fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }
    store.settings.retain(|name, _| !matches!(*name, "node" | "client" | "requests"));
    store.with("template", &directory.display())
}

fn checking(script: &str) -> Store {
    template(&[("anytime_check", script)])
}

/// The line of a script that sends this message.
fn send(message: &str) -> String {
    format!("echo '{message}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl\n")
}

/// Without a condition, the assertion is only declared.
fn assertion((assert_type, must_hit): Kind, message: &str, condition: Option<bool>) -> String {
    let body = json!({
        "message": message,
        "assert_type": assert_type,
        "must_hit": must_hit,
        "hit": condition.is_some(),
        "condition": condition == Some(true),
        "details": { "sum": 9 },
        "location": { "file": "/app/bank.py", "begin_line": 7 },
    });
    send(&json!({ "antithesis_assert": body }).to_string())
}

/// The commands that start, in their order. A step that is only a name asks for that command.
fn started(store: &Store, steps: &str) -> String {
    let spelled =
        |step: &str| if step.contains(' ') { step.to_owned() } else { format!("request 1 {step} seed=0") };
    let steps: Vec<_> = steps.split("; ").map(spelled).collect();
    let log = text(&store.on_steps("replay --log", &steps.join("; ")).stdout);
    let names: Vec<_> =
        log.lines().filter_map(|line| line.strip_suffix(" starts")?.rsplit(' ').next()).collect();
    names.join(" ")
}

#[test]
#[ignore = "slow"]
fn a_false_always_and_a_reached_unreachable_fail() {
    for (kind, words) in [
        (ALWAYS, "sums-agree: `sums agree` is false at n1"),
        (ALWAYS_OR_UNREACHABLE, "sums-agree: `sums agree` is false at n1"),
        (UNREACHABLE, "sums-agree: `sums agree` was reached at n1"),
    ] {
        let store = checking(&assertion(kind, "sums agree", Some(false)));
        store.expect(CHECK, 1, &[words, "bank.py:7", r#"{"sum":9}"#]);
    }
}

#[test]
#[ignore = "slow"]
fn an_assertion_that_must_be_hit_is_a_goal() {
    let script = [
        assertion(ALWAYS, "holds", Some(true)),
        assertion(ALWAYS_OR_UNREACHABLE, "optional", Some(true)),
        assertion(SOMETIMES, "lucky", Some(true)),
        assertion(SOMETIMES, "unlucky", Some(false)),
        assertion(REACHABLE, "arrives", Some(true)),
    ];
    let told = json(&checking(&script.concat()).on_steps("replay --json", CHECK));
    assert_eq!(told["verdict"], "pass", "{told}");
    assert_eq!(told["reached"], json!(["anytime_check succeeds", "holds is checked", "lucky", "arrives"]));
}

#[test]
#[ignore = "slow"]
fn a_declaration_never_fails_and_shows_what_a_campaign_has_missed() {
    let script = [
        assertion(ALWAYS, "holds", None),
        assertion(ALWAYS_OR_UNREACHABLE, "optional", None),
        assertion(SOMETIMES, "lucky", None),
        assertion(REACHABLE, "arrives", None),
        assertion(UNREACHABLE, "panics", None),
    ];
    let told = json(&checking(&script.concat()).fuzz("--executions 2 --workers 1"));
    assert_eq!(told["verdict"], "pass", "{told}");
    assert_eq!(told["unreached"], json!(["holds is checked", "lucky", "arrives"]));
}

#[test]
#[ignore = "slow"]
fn any_value_is_a_condition_as_in_python() {
    for (value, code) in [("[1]", 0), ("2", 0), ("null", 1), ("\"\"", 1)] {
        let script = assertion(ALWAYS, "holds", Some(false)).replace("false", value);
        checking(&script).expect(CHECK, code, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn nightly_a_command_that_several_branches_finish_is_counted_in_each() {
    let told = json(&checking("sleep 2").fuzz("--executions 30 --steps-max 20 --faults none --workers 1"));
    assert_eq!(told["requests"][0]["asked"], told["requests"][0]["succeeded"], "{told}");
}

#[test]
#[ignore = "slow"]
fn an_event_is_a_line_of_the_log() {
    let store = checking(&send(r#"{"elected":{"term":3}}"#)).with("goals", &json!({ "elects": "elected" }));
    store.expect(CHECK, 0, &[r#"antithesis: {"elected":{"term":3}}"#, "reached the goal `elects`"]);
}

#[test]
#[ignore = "slow"]
fn commands_wait_for_setup_complete() {
    let complete = send(r#"{"antithesis_setup":{"status":"complete"}}"#);
    let server = |script: &str| {
        let files = json!({ "start.sh": format!("sleep 3\n{script}exec sleep 999") });
        checking("true").with("files", &files).with("node", &"sh start.sh")
    };
    server(&complete).expect(CHECK, 0, &["antithesis: setup complete", "anytime_check succeeds"]);
    server("").expect(CHECK, 65, &["no program has called `setup_complete`"]);
    server("echo up\n").with("ready", &"up").expect(CHECK, 0, &["anytime_check succeeds"]);
}

#[test]
#[ignore = "slow"]
fn a_command_fails_by_its_exit_code_unless_a_fault_has_ended_it() {
    let store = checking("echo overdrawn\nsleep 1\nexit 3");
    let words = ["commands-succeed", "exit code 3", "overdrawn"];
    store.expect(&format!("{CHECK}; timer 1 3s"), 1, &words);
    store.expect(&format!("{CHECK}; pause 1; timer 1 3s; resume 1; timer 1 1s"), 1, &words);
    for fault in ["pause 1", "kill 1", "stop 1", "crash 1; restart 1"] {
        store.expect(&format!("{CHECK}; {fault}; timer 1 3s"), 0, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn a_command_may_fail_after_a_disk_error() {
    checking("echo >file").expect(&format!("disk 1 no-space; {CHECK}"), 0, &["because a disk has failed"]);
}

#[test]
#[ignore = "slow"]
fn the_prefix_of_a_driver_says_what_may_run_beside_it() {
    let names = ["parallel_driver_p", "serial_driver_s", "singleton_driver_o", "anytime_a", "helper_h"];
    let store = template(&names.map(|name| (name, "sleep 1")));
    let [parallel, serial, singleton, anytime, _] = names;
    let wait = "timer 1 3s";
    for (steps, expected) in [
        (&[parallel, parallel, serial, singleton, anytime][..], &[parallel, parallel, anytime][..]),
        (&[serial, parallel, serial, anytime, wait, parallel], &[serial, anytime, parallel]),
        (&[singleton, anytime, wait, singleton, parallel, serial], &[singleton, anytime]),
        (&[parallel, wait, singleton, serial], &[parallel, serial]),
        (&[parallel; 5], &[parallel; 4]),
    ] {
        assert_eq!(started(&store, &steps.join("; ")), expected.join(" "), "{steps:?}");
    }
}

#[test]
#[ignore = "slow"]
fn one_first_command_runs_before_all_others() {
    let first = "sleep 1\necho >ready";
    let store = template(&[("first_a", first), ("first_b", first), ("anytime_check", "test -e ready")]);
    store.expect(&format!("crash 1; restart 1; {CHECK}"), 0, &["anytime_check succeeds"]);
    let all = started(&store, "first_a; first_b; recover 1");
    assert!(all == "first_a" || all == "first_b", "{all}");
}

#[test]
#[ignore = "slow"]
fn one_last_command_runs_and_finally_only_if_nothing_was_cut_short() {
    let names = ["parallel_driver_p", "anytime_a", "eventually_e", "finally_f"];
    let store = template(&names.map(|name| (name, "sleep 1")));
    for (steps, expected) in [
        ("eventually_e; finally_f; recover 1", ""),
        ("parallel_driver_p; recover 1", "parallel_driver_p eventually_e"),
        ("request 1 parallel_driver_p seed=1; recover 1", "parallel_driver_p finally_f"),
        ("request 1 parallel_driver_p seed=1; kill 1; recover 1", "parallel_driver_p eventually_e"),
        ("anytime_a; recover 1", "anytime_a finally_f"),
        ("anytime_a; kill 1; recover 1", "anytime_a"),
    ] {
        assert_eq!(started(&store, steps), expected, "{steps}");
    }
}

#[test]
#[ignore = "slow"]
fn a_driver_that_keeps_the_final_check_from_running_is_no_pass() {
    let store = template(&[("parallel_driver_p", "sleep 99999"), ("finally_f", "exit 1")]);
    store.expect("request 1 parallel_driver_p seed=1; recover 1", 2, &["verdict=unknown"]);
}

#[test]
#[ignore = "slow"]
fn a_command_that_hangs_is_no_pass() {
    checking("sleep 99999").expect(&format!("{CHECK}; recover 1"), 2, &["did not end"]);
}

#[test]
#[ignore = "slow"]
fn a_command_ends_with_its_first_process_and_may_write_beside_the_file_of_messages() {
    let script = "test ! -e $ANTITHESIS_OUTPUT_DIR/sdk.jsonl && echo >$ANTITHESIS_OUTPUT_DIR/log || exit 1
        sh -c 'kill -ABRT $$'\n(sleep 2; echo helps; sleep 99999) &";
    let words = ["anytime_check succeeds", "helps"];
    checking(script).expect(&format!("{CHECK}; recover 1"), 0, &words);
}

#[test]
#[ignore = "slow"]
fn a_command_that_would_stop_the_faults_is_not_blamed_after_one() {
    let store = checking("[ -z \"$ANTITHESIS_STOP_FAULTS\" ] && exit 1");
    store.expect(CHECK, 1, &["commands-succeed"]);
    store.expect(&format!("kill 1; {CHECK}"), 65, &["tried ANTITHESIS_STOP_FAULTS"]);
}

#[test]
#[ignore = "slow"]
fn an_upgrade_ends_the_commands_of_its_node_as_a_stop_does() {
    let server = "sh -c 'echo started; exec sleep 99999'";
    let store = template(&[("parallel_driver_p", "sleep 1\nexit 3")]).with("node", &server);
    let store = store.with("upgrades", &json!({ "new": server })).with("ready", &"started");
    store.expect("request 1 parallel_driver_p seed=1; timer 1 3s", 1, &["commands-succeed"]);
    store.expect("request 1 parallel_driver_p seed=1; request 1 upgrade; timer 1 3s", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn an_eventually_command_kills_the_drivers() {
    // The driver would fail while the last command sleeps.
    let store = template(&[("parallel_driver_p", "sleep 9\nexit 3"), ("eventually_e", "sleep 8")]);
    store.expect("request 1 parallel_driver_p seed=0; recover 1", 0, &["eventually_e succeeds"]);
}

#[test]
#[ignore = "slow"]
fn the_end_of_a_program_may_cut_its_last_message() {
    let torn = send(r#"{"antithesis_assert": {"mess"#).replace("echo", "printf");
    checking(&format!("{torn}exit 1")).expect(CHECK, 1, &["commands-succeed"]);
    for (end, steps, code) in [
        ("exec sleep 9999", "stop 1; timer 1 1s", 0),
        ("trap 'exit 0' TERM; sleep 9999", "stop 1; timer 1 1s", 0),
        ("sleep 2; kill -ABRT $$", "timer 1 3s", 1),
    ] {
        let store = checking("true").with("files", &json!({ "run.sh": format!("{torn}echo up; {end}") }));
        store.with("node", &"sh run.sh").with("ready", &"up").expect(steps, code, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn nonsense_and_a_command_that_cannot_work_are_errors_and_no_failures() {
    for message in ["nonsense", r#"{"antithesis_assert":{}}"#, r#"{"antithesis_assert":"#] {
        checking(&send(message)).expect(CHECK, 65, &["no valid message of an SDK"]);
    }
    checking("no-such-program").expect(CHECK, 65, &["exit code 127"]);
    template(&[("first_a", "exit 4"), ("anytime_check", "true")]).expect(CHECK, 65, &["`first_a` on n1"]);
    template(&[("first_a", "true"), ("finally_f", "true")]).expect("", 65, &["it needs a driver"]);
}

#[test]
#[ignore = "slow"]
fn a_campaign_passes_only_if_a_command_ends_or_checks_an_assertion() {
    let forever = format!("while sleep 9; do {}done", assertion(ALWAYS, "holds", Some(true)));
    for (script, code) in [("sleep 9999", 2), ("true", 0), (&forever, 0)] {
        let output = checking(script).fuzz("--executions 2 --workers 1");
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn each_level_of_numeric_guidance_is_coverage() {
    let guidance = |left: i32| {
        let data = json!({ "left": left, "right": 0 });
        let body = json!({
            "id": "lag", "hit": true, "maximize": true, "guidance_type": "numeric", "guidance_data": data,
        });
        send(&json!({ "antithesis_guidance": body }).to_string())
    };
    let [one, three] = [[1, 1, 1], [1, 2, 3]].map(|values| {
        let store = checking(&values.map(guidance).concat());
        let told = json(&store.fuzz("--executions 1 --faults none --workers 0"));
        told["cells"]["activity@impl"].as_u64().unwrap()
    });
    assert_eq!(three, one + 2);
}

#[test]
#[ignore = "slow"]
fn a_campaign_finds_and_minimizes_an_assertion_that_needs_a_fault() {
    let fails = assertion(UNREACHABLE, "half a move", Some(false));
    let script = format!("if [ -e busy ]; then {fails}fi\n: >busy\nsleep 1\nrm busy");
    let store = template(&[("serial_driver_move", &script)]);
    let calm = store.fuzz("--executions 4 --steps-max 20 --workers 1 --faults none");
    assert_eq!(calm.status.code(), Some(0), "{calm:?}");

    let told = json(&store.fuzz("--executions 100 --steps-max 20 --workers 1"));
    let failure = &told["failures"][0];
    assert_eq!((&failure["property"], &failure["minimal"]), (&json!("half-a-move"), &json!(true)), "{told}");
    let path = failure["path"].as_str().unwrap();
    let schedule = fs::read_to_string(store.folder.path().join(path)).unwrap();
    assert_eq!(schedule.matches("request 1 serial_driver_move").count(), 2, "{schedule}");
    assert_eq!(store.folder.run(&format!("replay {path}")).status.code(), Some(1));
}
