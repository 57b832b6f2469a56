//! The user's own operations, events and checkers.

use super::{ROOT, Store};
use crate::common::{Folder, json, text, until};
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const NOTE: &str = "request 1 note color=green client=1; timer 1 replies";

/// Replies with its request, and reports an event before that.
const CLIENT: &str = r#"import json, sys
for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps(dict(event="heard", of=request["type"])))
    reply = dict(request, type=request["type"] + "_ok", in_reply_to=request["msg_id"])
    print(json.dumps(reply), flush=True)"#;

fn with_client(client: &str) -> Store {
    let store = Store::moody("").running(client).with("operators", &"").with("requests", &"");
    let note = json!({ "args": { "color": "red, green", "serial": "unique" } });
    let command = format!("{} run.py", store.python);
    let store = store.with("operations", &json!({ "note": note, "dump": { "when": "end" } }));
    store.with("client", &command).with("workload", &"none")
}

/// The checker is this shell script.
fn checked_by(script: &str) -> Store {
    let store = with_client(CLIENT);
    fs::write(store.folder.path().join("check.sh"), script).unwrap();
    store.with("checker", &"sh check.sh")
}

fn prints(verdict: &Value) -> String {
    format!("echo '{verdict}'")
}

#[test]
#[ignore = "slow"]
fn a_checker_reads_requests_replies_events_and_faults() {
    let store = checked_by(&format!("cat >seen; {}", prints(&json!({ "verdict": "pass" }))));
    store.expect(&format!("{NOTE}; kill 1; recover 1"), 0, &[]);
    let seen = fs::read_to_string(store.folder.path().join("seen")).unwrap();
    let entries: Vec<Value> = seen.lines().map(|line| line.parse().unwrap()).collect();
    let brief = |it: &Value| format!("{} {}", it["type"].as_str().unwrap(), it["f"].as_str().unwrap());
    let order = entries.iter().map(brief).collect::<Vec<_>>().join(", ");
    assert!(order.contains("invoke note, event heard, ok note, fault kill, fault recover"), "{order}");
    assert!(order.ends_with("invoke dump, event heard, ok dump"), "{order}");
    let request = entries.iter().find(|entry| entry["f"] == "note").unwrap();
    assert_eq!(request["value"], json!({ "color": "green", "serial": request["call"] }));
}

#[test]
#[ignore = "slow"]
fn a_word_with_a_leading_zero_stays_text_and_the_full_trace_shows_it() {
    let operations = json!({ "note": { "args": { "value": "007, 7" } }, "dump": { "when": "end" } });
    let store = checked_by("cat >seen; echo '{\"verdict\": \"pass\"}'").with("operations", &operations);
    let output =
        store.on_steps("replay --full", "request 1 note value=007 client=1; timer 1 replies; recover 1");
    assert!(text(&output.stdout).contains("c1#1 answered 007"), "{output:?}");
    assert!(fs::read_to_string(store.folder.path().join("seen")).unwrap().contains(r#""value":"007""#));
}

#[test]
#[ignore = "slow"]
fn each_verdict_of_a_checker_has_its_exit_code() {
    let pending = prints(&json!({ "verdict": "pending", "property": "agree", "message": "n1 lags" }));
    let pass = prints(&json!({ "verdict": "pass" }));
    for (script, code, words) in [
        (prints(&json!({ "verdict": "fail", "property": "in-order" })), 1, "in-order"),
        (prints(&json!({ "verdict": "unknown" })), 2, "verdict=unknown"),
        (format!("if [ -e asked ]; then {pass}; else : >asked; {pending}; fi"), 0, "verdict=pass"),
        (pending, 1, "n1 lags"),
        ("echo Traceback >&2; exit 1".to_owned(), 65, "Traceback"),
        ("echo fine".to_owned(), 65, "printed no verdict"),
        (prints(&json!({ "verdict": "fail", "property": "" })), 65, "named no property"),
        ("yes".to_owned(), 65, "prints too much"),
    ] {
        checked_by(&script).expect(&format!("{NOTE}; recover 1"), code, &[words]);
    }
}

#[test]
#[ignore = "slow"]
fn a_checker_and_its_children_end_when_misrule_is_killed() {
    let store = checked_by("sleep 9999 & echo $! >pid; mv pid child; wait");
    // This only writes the schedule.
    assert_eq!(store.on_steps("export --as disk", &format!("{NOTE}; recover 1")).status.code(), Some(64));
    let mut replay = store.folder.command("replay steps.schedule").spawn().unwrap();
    let child = || fs::read_to_string(store.folder.path().join("child"));
    let has_begun = until(|| child().is_ok());
    replay.kill().unwrap();
    replay.wait().unwrap();
    assert!(has_begun);
    // A process that has ended has no command line, even if nobody reaps it.
    let line = format!("/proc/{}/cmdline", child().unwrap().trim());
    assert!(until(|| fs::read(&line).unwrap_or_default().is_empty()), "the checker's child is left");
}

#[test]
#[ignore = "slow"]
fn a_broken_client_is_an_error_and_no_failure_of_the_server() {
    for (defect, words) in [
        ("sys.exit('no such method')", "no such method"),
        ("print('debug', flush=True)", "no JSON object"),
        ("__import__('time').sleep(9999)", "hangs, while a new one gets replies"),
    ] {
        let parsed = "json.loads(line)\n";
        let client = CLIENT.replace(parsed, &format!("{parsed}    if 'color' in request: {defect}\n"));
        let store = with_client(&client).with("checker", &"echo '{\"verdict\": \"pass\"}'");
        store.expect(&format!("{NOTE}; recover 1"), 65, &[words]);
    }
}

#[test]
#[ignore = "slow"]
fn a_number_that_the_history_would_round_is_an_error() {
    for (old, number, code) in [
        ("dict(request,", "2**64 - 1", 0),
        ("dict(request,", "[2**64 + 1]", 65),
        ("dict(event=\"heard\",", "2**99", 65),
    ] {
        let client = CLIENT.replace(old, &format!("{old} token={number},"));
        let store = with_client(&client).with("checker", &"echo '{\"verdict\": \"pass\"}'");
        let words = if code == 0 { "verdict=pass" } else { "`token` has a number beyond 64 bits" };
        store.expect(&format!("{NOTE}; recover 1"), code, &[words]);
    }
}

#[test]
#[ignore = "slow"]
fn a_complaint_says_if_the_requests_for_the_end_have_failed() {
    let fail = prints(&json!({ "verdict": "fail", "property": "kept" }));
    for (script, code) in [(fail.as_str(), 1), ("exit 1", 65)] {
        let operations = json!({ "dump": { "when": "end" }, "note": {} });
        let requests = json!({ "dump": { "send": "GET /0" }, "note": { "send": "PUT /0/1" } });
        let store = Store::moody("stays-out").with("workload", &"none").with("operations", &operations);
        fs::write(store.folder.path().join("check.sh"), script).unwrap();
        let store = store.with("requests", &requests).with("checker", &"sh check.sh");
        for (steps, has_note) in [("recover 1", false), ("kill 1; recover 1", true)] {
            let output = store.on_steps("replay --json", steps);
            let printed = text(&output.stdout) + &text(&output.stderr);
            assert_eq!(output.status.code(), Some(code), "{printed}");
            assert_eq!(printed.contains("the history lacks some"), has_note, "{printed}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_minimizes_own_arguments_and_saves_what_the_checker_read() {
    let fail = prints(&json!({ "verdict": "fail", "property": "no-green" }));
    let script = format!("if grep -q green; then {fail}; else {}; fi", prints(&json!({ "verdict": "pass" })));
    let store = checked_by(&script);
    let told = json(&store.fuzz("--executions 5 --steps-max 20 --faults none --workers 1 --until no-green"));
    let path = store.folder.path().join(told["failures"][0]["path"].as_str().unwrap());
    let schedule = fs::read_to_string(&path).unwrap();
    assert!(
        schedule.contains(" note color=green") && schedule.matches("\nrequest").count() == 1,
        "{schedule}"
    );
    let input = fs::read_to_string(path.with_file_name("checker-input.jsonl")).unwrap();
    assert!(input.contains("green") && input.lines().last().unwrap().contains("dump"), "{input}");
}

#[test]
#[ignore = "slow"]
fn nightly_crash_points_go_to_a_rare_operation_too() {
    let operations = json!({ "common": { "weight": 100 }, "rare": {}, "dump": { "when": "end" } });
    let store = checked_by(&prints(&json!({ "verdict": "pass" }))).with("operations", &operations);
    let output = store.fuzz("--executions 20 --faults crash=80 --workers 1 --out run");
    assert!(output.status.success(), "{output:?}");
    let mut aimed = [0, 0];
    for file in fs::read_dir(store.folder.path().join("run/corpus")).unwrap() {
        let schedule = fs::read_to_string(file.unwrap().path()).unwrap();
        for (_, next) in schedule.lines().zip(schedule.lines().skip(1)).filter(|(it, _)| it.contains(" at="))
        {
            aimed[usize::from(next.contains("rare"))] += 1;
        }
    }
    let [others, rare] = aimed;
    // By its weight, it would get one in a hundred.
    assert!(rare >= 3 && 10 * rare > others, "{aimed:?}");
}

#[test]
#[ignore = "slow"]
fn a_workload_that_nothing_checks_does_not_pass() {
    let without_end = with_client(CLIENT).with("operations", &json!({ "note": {} }));
    let output = without_end.fuzz("--executions 1 --workers 0");
    assert!(output.status.code() == Some(64) && text(&output.stderr).contains("set `checker`"), "{output:?}");
    let unknown = checked_by(&prints(&json!({ "verdict": "unknown" })));
    assert_eq!(unknown.fuzz("--executions 1 --steps-max 10 --workers 0").status.code(), Some(2));
}

#[test]
#[ignore = "slow"]
fn a_specification_can_be_the_checker() {
    let store = with_client(CLIENT).with("checker", &"spec");
    store.expect(&format!("{NOTE}; recover 1"), 2, &["no specification is given"]);
    let module = "---- MODULE Notes ----\nEXTENDS Naturals\nVARIABLE notes\nInit == notes = 0\n\
        History(e) == notes' = notes + IF e.type = \"ok\" /\\ e.f = \"note\" THEN 1 ELSE 0\n\
        Next == UNCHANGED notes\nOnce == notes < 2\n====\n";
    fs::write(store.folder.path().join("Notes.tla"), module).unwrap();
    fs::write(store.folder.path().join("Notes.cfg"), "INIT Init\nNEXT Next\nINVARIANT Once\n").unwrap();
    for (steps, code) in [(NOTE.to_owned(), 0), (format!("{NOTE}; {NOTE}"), 1)] {
        let output = store.on_steps("replay --spec Notes.tla", &steps);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_load_makes_its_requests_while_time_passes() {
    let store = Store::moody("").with("load", &20);
    let replies =
        |steps: &str| text(&store.on_steps("replay --log", steps).stdout).matches(" got 200").count();
    let load = "request 1 load requests=12 every=100ms mix=1";
    assert_eq!(replies(&format!("{load}; timer 1 3s")) - replies("timer 1 3s"), 12);
    // Only a failed request of the schedule makes it back off, and nothing that happened at the start.
    let store = Store::moody("").with("load", &20).with("setup", &"true");
    let log = store.on_steps("replay --log", "request 1 load requests=5 every=10ms mix=1; timer 1 100ms");
    assert_eq!(text(&log.stdout).matches(" got 200").count(), 5, "{log:?}");
}

#[test]
#[ignore = "slow"]
fn executions_and_loads_differ_in_their_mix_of_operations() {
    let script = format!("(cat; echo END) >>seen; {}", prints(&json!({ "verdict": "pass" })));
    let operations = json!({ "heads": {}, "tails": {}, "dump": { "when": "end" } });
    let store = checked_by(&script).with("operations", &operations);
    let seen = store.folder.path().join("seen");
    let assert_each_dominates_once = || {
        let histories = fs::read_to_string(&seen).unwrap();
        let count = |history: &str, name| history.matches(&format!(r#""invoke","f":"{name}""#)).count();
        for (often, seldom) in [("heads", "tails"), ("tails", "heads")] {
            // Under equal weights, fewer than one history in 5,000 is that lopsided.
            let is_lopsided = |history| count(history, often) >= 15 + 2 * count(history, seldom);
            assert!(histories.split("END").any(is_lopsided), "{often}: {histories}");
        }
        fs::remove_file(&seen).unwrap();
    };
    let output = store.fuzz("--executions 48 --faults none --workers 0");
    assert!(output.status.success(), "{output:?}");
    assert_each_dominates_once();
    let store = store.with("load", &40);
    for mix in 0..6 {
        store.expect(
            &format!("request 1 load requests=40 every=10ms mix={mix}; timer 1 1s; recover 1"),
            0,
            &[],
        );
    }
    assert_each_dominates_once();
}

#[test]
#[ignore = "slow"]
fn the_minimizer_replaces_a_load_by_the_requests_that_matter() {
    let store = Store::moody("forgets-at-stop").with("load", &20);
    let load = "request 1 load requests=12 every=10ms mix=1; timer 1 1s";
    let output = store.on_steps("minimize --out small.schedule", &format!("{load}; stop 1; recover 1"));
    assert!(output.status.success(), "{output:?}");
    let schedule = fs::read_to_string(store.folder.path().join("small.schedule")).unwrap();
    assert_eq!(schedule.matches("\nrequest ").count(), 1, "{schedule}");
    assert!(schedule.contains("\nrequest 1 put k0="), "{schedule}");
}

#[test]
#[ignore = "slow"]
fn nightly_the_minimizer_keeps_a_load_whose_failure_needs_many_requests() {
    let store = Store::moody("tires").with("load", &60);
    let steps = "request 1 load requests=60 every=10ms mix=1; timer 1 1s";
    assert!(store.on_steps("minimize --out small.schedule", steps).status.success());
    let schedule = fs::read_to_string(store.folder.path().join("small.schedule")).unwrap();
    assert!(schedule.contains("\nrequest 1 load requests="), "{schedule}");
    assert_eq!(store.folder.run("replay small.schedule").status.code(), Some(1));
}

#[test]
#[ignore = "slow"]
fn the_manuals_operations_work_and_an_argument_hides_a_placeholder() {
    let page = fs::read_to_string(format!("{ROOT}/../docs/guides/server-workloads.md")).unwrap();
    let mut blocks = page.split("```toml\n").filter_map(|rest| rest.split("```").next());
    let operations = blocks.find(|block| block.contains("operations.lock =")).unwrap();
    let server = "[s]\ntarget = 'server'\n[s.set]\nnodes = 1\nnode = 'redis-server'\nclient = 'resp:6379'\n\
        checker = 'sh check.sh'\n\
        requests = { grant.send = 'PING', lock.send = 'ECHO {name}-{number}', dump.send = 'PING' }\n";
    let steps = "misrule schedule 7\ntarget server 0.1.0\ncontract tcp,ordered\nseed 1\n\
        # misrule.toml: [s]\nrequest 1 lock name=red client=1\ntimer 1 replies\n";
    let folder = Folder::new("manual");
    fs::write(folder.path().join("misrule.toml"), format!("{server}{operations}")).unwrap();
    fs::write(folder.path().join("a.schedule"), steps).unwrap();
    fs::write(folder.path().join("check.sh"), r#"cat >/dev/null; echo '{"verdict": "pass"}'"#).unwrap();
    let output = folder.run("replay --full a.schedule");
    assert!(text(&output.stdout).contains("red-1"), "{output:?}");
    // The schedule has no settings that the file could have changed.
    let output = folder.run("regress --workers 1 --neighbors 0 a.schedule");
    let said = text(&output.stdout);
    assert!(said.contains("Tested on [s] of") && !said.contains("has changed"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn a_checker_that_the_machine_cannot_start_is_no_failure() {
    let store = with_client(CLIENT).with("checker", &"./check");
    // Linux knows no such format.
    let checker = store.folder.path().join("check");
    fs::write(&checker, "\x7fELF").unwrap();
    fs::set_permissions(&checker, fs::Permissions::from_mode(0o755)).unwrap();
    store.expect(&format!("{NOTE}; recover 1"), 74, &["check` cannot run"]);
}
