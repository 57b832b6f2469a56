//! Failures are told apart by the role that has failed, its exception, and the faults that they need.

use super::Store;
use super::applications::project;
use crate::common::{json, text};
use serde_json::json;
use std::collections::BTreeSet;
use std::fs;

/// After a restart, a role runs the script with its name.
const ROLE: &str = "[ -e started ] && [ -e $1.sh ] && . ./$1.sh\n: >started\nexec sleep 999999";

/// An application with `api` on n1, its tests on n2 and `worker` on n3.
fn application(scripts: &[(&str, &str)]) -> Store {
    let role = |name| json!({ "kind": "app", "node": format!("sh role.sh {name}") });
    let all = [&[("role.sh", ROLE), ("tests.sh", "")], scripts].concat();
    project(&json!({ "api": role("api"), "worker": role("worker") }), &all).with("tests", &"sh tests.sh")
}

fn checked_by(checker: &str) -> Store {
    let store = Store::moody("").with("workload", &"none").with("checker", &"sh check.sh");
    let store = store.with("requests", &json!({ "ask": { "send": "GET /0" } }));
    fs::write(store.folder.path().join("check.sh"), checker).unwrap();
    store.with("operations", &json!({ "ask": {} }))
}

fn traceback(exception: &str) -> String {
    format!("printf 'Traceback (most recent call last):\n  File \"a.py\", line 1, in run\n{exception}\n' >&2")
}

#[test]
#[ignore = "slow"]
fn nightly_a_crash_loop_is_known_by_its_role_and_its_exception() {
    let fingerprint = |role: &str, node: u8, exception: &str| {
        let store = application(&[(&format!("{role}.sh"), &format!("{}; exit 1", traceback(exception)))]);
        let told = json(&store.on_steps("replay --json", &format!("timer 1 1s; kill {node}; recover 1,2,3")));
        assert!(told.to_string().contains(&format!("n{node} ({role}) keeps exiting")), "{told}");
        told["fingerprint"].to_string()
    };
    let first = fingerprint("worker", 3, "KeyError: 7");
    assert_eq!(first, fingerprint("worker", 3, "KeyError: 81"));
    let all = [first, fingerprint("worker", 3, "OSError: 7"), fingerprint("api", 1, "KeyError: 7")];
    assert_eq!(BTreeSet::from(all).len(), 3);
}

#[test]
#[ignore = "slow"]
fn only_an_exception_that_ends_a_thread_enters_the_fingerprint() {
    let failing = |worker: &str| {
        let tests = "echo >>count; [ $(wc -l <count) -le 2 ]";
        let store = application(&[("worker.sh", worker), ("tests.sh", tests)]);
        let told = json(&store.on_steps("replay --json", "timer 1 1s; kill 3; recover 1,2,3"));
        (told["fingerprint"].to_string(), told.to_string())
    };
    let (silent, _) = failing("");
    let (survived, report) = failing(&traceback("OSError: refused"));
    assert!(survived == silent && report.contains("first exception of n3 (worker)"), "{report}");
    let dies = traceback("OSError: refused").replace("Traceback", "Exception in thread 1:\nTraceback");
    let (died, report) = failing(&dies);
    assert!(
        died != silent && report.contains("a thread of n3 (worker) has died: OSError: refused"),
        "{report}"
    );
}

#[test]
#[ignore = "slow"]
fn the_rule_of_a_bug_names_the_role_that_its_fault_strikes() {
    let store = application(&[("worker.sh", "exit 3")]);
    store.on_steps("minimize --out small.schedule", "timer 1 1s; kill 1; kill 3; recover 1,2,3");
    let kept = store.folder.run("keep small.schedule --name loop");
    let bug = fs::read_to_string(store.folder.path().join("corpus/server/loop.bug.toml")).unwrap();
    assert!(
        bug.contains("details = [\"worker: exit code 3\"]\nneeds = [\"stop of worker\"]"),
        "{bug} {kept:?}"
    );
}

#[test]
#[ignore = "slow"]
fn a_rule_does_not_need_a_fault_that_only_makes_its_failure_show_sooner() {
    // A loss of power empties `data`. The next start reports that late, and the one after it at once.
    let script = "[ -e data -a ! -s data ] && { [ -e again ] || { : >again; sleep 0.5; }; echo lost; }
        { sleep 2; [ -e data ] || { : >data; sync; echo 1 >data; }; } &
        exec $*";
    let store = Store::new("sound").with("never", &json!({ "loss": "lost" }));
    fs::write(store.folder.path().join("db.sh"), script).unwrap();
    let node = format!("sh db.sh {}", store.settings["node"]);
    let store = store.with("node", &node);
    let steps = "timer 1 3s; crash 1; restart 1; kill 1";
    let minimized = json(&store.on_steps("minimize --json --out small.schedule", steps));
    assert_eq!(minimized["steps_minimized"], 4, "{minimized}");
    let kept = text(&store.folder.run("keep small.schedule --name lost").stdout);
    assert!(kept.contains("if it needs crash\n"), "{kept}");
}

#[test]
#[ignore = "slow"]
fn tests_that_pass_every_other_time_have_not_recovered() {
    let store =
        application(&[("tests.sh", "echo >>count; n=$(wc -l <count); [ $n -le 2 -o $((n % 2)) = 1 ]")]);
    store.expect("kill 3; recover 1,2,3", 1, &["FAILED  tests-pass", "runs have passed"]);
}

#[test]
#[ignore = "slow"]
fn the_headline_of_failing_tests_has_their_reason() {
    let tests = "echo >>count; [ $(wc -l <count) -le 2 ] || { echo Assertion failed; echo 1 test; exit 1; }";
    let told = json(&application(&[("tests.sh", tests)]).on_steps("replay --json", "kill 3; recover 1,2,3"));
    let headline = told["message"].as_str().and_then(|message| message.lines().next());
    assert!(headline.is_some_and(|line| line.ends_with("Assertion failed")), "{told:#}");
}

#[test]
#[ignore = "slow"]
fn a_campaign_reports_failures_of_one_property_that_need_other_faults() {
    let checker = r#"grep -qE '"(kill|pause)"' && echo '{"verdict":"fail","property":"ships"}' ||
        echo '{"verdict":"pass"}'"#;
    let store = checked_by(checker);
    let flags = "--contract no-stop,no-failpoint --stop-after 0 --executions 16 --steps-max 12";
    let output = store.fuzz(&format!("{flags} --faults kill=300,pause=100,crash=0 --strategy rounds"));
    let told = json(&output);
    let needs: BTreeSet<_> =
        told["failures"].as_array().unwrap().iter().map(|it| it["faults"].to_string()).collect();
    assert_eq!(needs, ["[\"kill\"]", "[\"pause\"]"].map(str::to_owned).into(), "{}", text(&output.stdout));
}

#[test]
#[ignore = "slow"]
fn nightly_two_failures_are_reported_although_one_needs_all_faults_of_the_other() {
    // A kill of n1 is enough, and one of n2 needs a pause too.
    let checker = r#"h=$(cat); has() { echo "$h" | grep -q "\"$1\".*$2"; }
        has kill '"node":1' || { has kill '"node":2' && has pause; } && v=fail
        echo '{"verdict":"'${v:-pass}'","property":"ships"}'"#;
    let store = checked_by(checker).with("nodes", &2);
    let flags = "--contract no-stop,no-failpoint --stop-after 0 --executions 16 --steps-max 60";
    let output = store.fuzz(&format!("{flags} --faults kill=500,pause=300,crash=0,cut=0 --strategy rounds"));
    let told = json(&output);
    let needs = told["failures"].as_array().unwrap().iter().map(|it| it["faults"].as_array().unwrap().len());
    assert_eq!(needs.collect::<BTreeSet<_>>(), [1, 2].into(), "{}", text(&output.stdout));
}

#[test]
#[ignore = "slow"]
fn nightly_a_failure_that_an_earlier_release_has_recorded_without_evidence_is_still_that_failure() {
    let store = application(&[("worker.sh", "exit 3")]);
    store.on_steps("replay", "timer 1 1s; kill 3; recover 1,2,3");
    let path = store.folder.path().join("steps.schedule");
    let recorded = "seed 1\nexpect fail recovers-after-heal 0c1dd361f16f575e";
    let today = fs::read_to_string(&path).unwrap().replace("seed 1", recorded);
    for (format, verdict) in [("schedule 7", "other"), ("schedule 6", "fail")] {
        fs::write(&path, today.replace("schedule 7", format)).unwrap();
        assert_eq!(json(&store.folder.run("replay --json steps.schedule"))["verdict"], verdict);
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_that_does_not_show_again_is_neither_new_nor_known() {
    // Any restart fails. Once the file `flaky` exists, only the first kill does.
    let checker = r#"history=$(cat); verdict=pass
        if echo "$history" | grep -q '"kill"'; then [ -e flaky -a -e seen ] || verdict=fail
            [ -e flaky ] && : >seen
        elif echo "$history" | grep -q '"stop"'; then [ -e seen ] || verdict=fail; fi
        echo '{"verdict":"'$verdict'","property":"ships"}'"#;
    let store = checked_by(checker);
    store.on_steps("minimize --out small.schedule", "stop 1; recover 1");
    store.folder.run("keep small.schedule --name restart");
    store.folder.write("flaky", "");
    let flags = "--contract no-stop,no-failpoint --faults kill=2000,crash=0 --executions 4 --steps-max 12";
    let output = store.fuzz(&format!("{flags} --allow-known --strategy rounds --workers 1"));
    assert!(output.status.code() == Some(2) && text(&output.stderr).contains("excuse:restart"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn nightly_a_resumed_campaign_tests_the_excuse_for_which_the_time_ran_out() {
    // A kill fails. While the file `slow` exists, the checker takes too long for an execution without one.
    let checker = r#"verdict=fail; grep -q '"kill"' || { verdict=pass; [ -e slow ] && sleep 60; }
        echo '{"verdict":"'$verdict'","property":"ships"}'"#;
    let store = checked_by(checker);
    let flags = "--contract no-stop,no-failpoint --faults kill=2000,crash=0 --steps-max 12 --strategy rounds";
    store.fuzz(&format!("{flags} --workers 1 --out night"));
    assert!(store.folder.run("keep night --bug restart").status.success());
    store.folder.write("slow", "");
    let cut = store.fuzz(&format!("{flags} --allow-known --workers 1 --time 10s --out r"));
    assert!(cut.status.code() == Some(2) && text(&cut.stderr).contains("excuse:restart"), "{cut:?}");
    fs::remove_file(store.folder.path().join("slow")).unwrap();
    let resumed = store.folder.run("fuzz --resume r --time 5m --executions 12");
    assert_eq!(resumed.status.code(), Some(0), "{resumed:?}");
}
