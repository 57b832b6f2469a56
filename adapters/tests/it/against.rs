//! `fuzz --against`. The base build is a script that edits the schedule, and so the planted bug in it.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, json, text};
use serde_json::Value;

const GATE: &str = "fuzz two-phase-commit --seed 1 --against base --json";

fn with_script(script: &str) -> Folder {
    let folder = Folder::new("against");
    folder.write_script("base", script);
    folder
}

/// A project whose base applies this script of `sed` to each schedule.
fn with_base(edit: &str) -> Folder {
    let edits =
        format!("[ \"$1\" != regress ] || {{ sed '{edit}' \"$2\" >\"$2.new\"; mv \"$2.new\" \"$2\"; }}");
    with_script(&format!("{edits}\nexec '{PROGRAM}' \"$@\""))
}

#[track_caller]
fn assert_all(told: &Value, verdict: &str, says: &str) {
    let failures = told["failures"].as_array().unwrap();
    assert!(told["verdict"] == verdict && !failures.is_empty(), "{told}");
    for failure in failures {
        assert_eq!(failure["on_base"], verdict == "pass", "{failure}");
        assert!(failure["base"].as_str().unwrap().contains(says), "{failure}");
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_that_the_base_has_is_reported_and_the_search_goes_on() {
    let folder = with_base("");
    // Nearly all executions meet this bug.
    let bug = "--set bug=ignore-no-vote --waive beyond-known";
    let gate = |flags: &str| folder.json(&format!("{GATE} {bug} --steps 6000 {flags}"));
    let [alone, shared] = ["--workers 0", "--workers 2 --out run"].map(gate);
    assert_all(&alone, "pass", "has this failure too");
    assert!(alone["steps"].as_u64() >= Some(6000), "{alone}");
    assert_eq!(alone["failures"][0]["id"], shared["failures"][0]["id"]);
    assert_all(&folder.json("fuzz --resume run --steps 9000 --json"), "pass", "has this failure too");
    assert!(text(&folder.run("keep run").stdout).contains("now excuses"));
}

#[test]
#[ignore = "slow"]
fn a_schedule_that_has_drifted_is_repaired_on_the_base() {
    let folder = with_base("s/ Prepare / Invite /");
    let told = folder.json(&format!("{GATE} --set bug=ignore-no-vote --steps 2000 --workers 1"));
    assert_all(&told, "pass", "slightly different steps");
}

#[test]
#[ignore = "slow"]
fn nightly_a_failure_is_new_unless_the_base_shows_the_same_bug() {
    for (edit, says) in [
        ("/^set bug=/d", "passes these steps"),
        // This bug breaks the same property, but needs a crash.
        ("s/^set bug=.*/set bug=presume-commit-in-doubt/", "in another way"),
        ("s/^set bug=.*/set new-setting=1/", "cannot run it: "),
        // The base is of an earlier release.
        ("s/^misrule schedule .*/misrule schedule 99/", "format 99 is newer than this build"),
    ] {
        let flags = "--set bug=ignore-no-vote --steps 6000 --workers 1 --conformance off";
        assert_all(&json(&with_base(edit).run(&format!("{GATE} {flags}"))), "fail", says);
    }
}

#[test]
#[ignore = "slow"]
fn nightly_an_open_bug_excuses_no_failure_that_has_come_with_the_change() {
    let flags = "--set bug=ignore-no-vote --steps 3000 --workers 1 --conformance off";
    for (edit, verdict) in [("", "pass"), ("s/ Prepare / Invite /", "pass"), ("/^set bug=/d", "fail")] {
        let folder = with_base(edit);
        folder.run(&format!("fuzz two-phase-commit --seed 1 --out night {flags}"));
        folder.expect("keep night --bug open", 0);
        let told = folder.json(&format!("{GATE} {flags}"));
        let [bug, unlike] = ["bug", "unlike"].map(|key| told["failures"][0][key].as_str());
        let says = if verdict == "pass" { "open" } else { "not the bug open: it has come with the change" };
        assert!(told["verdict"] == verdict && bug.or(unlike) == Some(says), "{told}");
    }
}

#[test]
#[ignore = "slow"]
fn a_long_schedule_that_meets_another_bug_on_the_base_is_inconclusive() {
    let answer = r#"{"results": [{"outcome": "fails-otherwise", "text": ""}]}"#;
    let folder = with_script(&format!("echo '{answer}'"));
    let output =
        folder.run(&format!("{GATE} --set bug=ignore-no-vote --steps 6000 --workers 1 --no-minimize"));
    assert_all(&json(&output), "unknown", "in another way");
    assert_eq!(output.status.code(), Some(2));
}

#[test]
#[ignore = "slow"]
fn nightly_a_failure_keeps_its_minimal_schedule_when_the_base_answers_after_the_time() {
    let waits = "case \"$*\" in *--repair*) sleep 7 ;; esac";
    let edits = "[ \"$1\" != regress ] || sed -i '/^set bug=/d' \"$2\"";
    let folder = with_script(&format!("{waits}\n{edits}\nexec '{PROGRAM}' \"$@\""));
    let told = folder.json(&format!("{GATE} --set bug=ignore-no-vote --time 1s --workers 1"));
    assert_all(&told, "fail", "passes these steps");
    assert_eq!(told["failures"][0]["minimal"], true);
}

#[test]
#[ignore = "slow"]
fn a_failure_that_ends_its_process_is_compared_too() {
    let gate = "fuzz canary-passes --set misbehaves=aborts --seed 1 --executions 30 --workers 1 \
        --against base --json";
    assert_all(&json(&with_base("").run(gate)), "pass", "has this failure too");
    assert_all(&json(&with_base("/^set misbehaves/d").run(gate)), "fail", "passes these steps");
}

#[test]
#[ignore = "slow"]
fn this_very_executable_excuses_nothing() {
    let folder = Folder::new("itself");
    std::os::unix::fs::symlink(PROGRAM, folder.at("base")).unwrap();
    let told = folder.json(&format!("{GATE} --set bug=ignore-no-vote --steps 6000 --workers 1"));
    assert_all(&told, "fail", "the same file as this build");
}

/// A Maelstrom program that changes what it echoes.
#[cfg(target_arch = "x86_64")]
const NODE: &str = r#"#!/bin/sed -uf
s/"src"/"x"/; s/"dest"/"src"/; s/"x"/"dest"/; s/msg_id/in_reply_to/
s/"type":"\([a-z]*\)"/"type":"\1_ok"/; s/echo":"/&x/"#;

/// Opens a socket. Then it becomes the program after its first argument, or else exits with that argument.
#[cfg(target_arch = "x86_64")]
const HELPER: &str = "import _socket, os, sys
_socket.socket()
if sys.argv[2:]: os.execvp(sys.argv[2], sys.argv[2:])
sys.exit(int(sys.argv[1]))";

#[cfg(target_arch = "x86_64")]
#[test]
#[ignore = "slow"]
fn a_base_excuses_a_failure_only_if_its_nodes_ran_their_own_code() {
    const SAME: &str = "its nodes ran the same files";
    let folder = Folder::new("sources");
    for path in ["installed", "change/node", "base/node"] {
        folder.write_script(path, "");
        folder.write(path, NODE);
    }
    let [installed, changed] = ["installed", "change/node"].map(|path| folder.at(path).display().to_string());
    let wait = "python3 -S \"${0%/*}/wait.py\"";
    for (script, time, says) in [
        ("exec \"${0%/*}/node\"", "simulated", "has this failure too"),
        ("\"${0%/*}/node\" | cat", "simulated", "has this failure too"),
        ("\"${0%/*}/node\"; exit", "real", "has this failure too"),
        (&format!("exec {installed}"), "simulated", SAME),
        (&format!("here=$(pwd); {installed}; exit"), "simulated", SAME),
        (&format!("{installed}; exit"), "real", SAME),
        (&format!("{wait} 1 || {wait} 0 && exec {installed}"), "simulated", SAME),
        (&format!("exec {wait} 0 {installed}"), "simulated", SAME),
        (&format!("exec {changed}"), "simulated", SAME),
        (&format!("{changed} | sed -uf \"${{0%/*}}/pass.sh\""), "simulated", "in place of their own copy"),
    ] {
        for project in ["change", "base"] {
            let settings = format!("set = {{ node = 'sh start.sh', nodes = 1, time = '{time}' }}");
            folder.write(format!("{project}/misrule.toml"), format!("[n]\ntarget = 'echo'\n{settings}"));
            folder.write(format!("{project}/start.sh"), script);
            folder.write(format!("{project}/pass.sh"), "");
            folder.write(format!("{project}/wait.py"), HELPER);
        }
        let mut gate = folder.command("fuzz n --against ../base --seed 1 --executions 1 --workers 1 --json");
        let told = json(&gate.current_dir(folder.at("change")).output().unwrap());
        let failure = &told["failures"][0];
        assert!(failure["base"].as_str().unwrap().contains(says), "{script}: {told}");
        assert_eq!(failure["on_base"], says == "has this failure too", "{script}: {told}");
    }
}

#[cfg(target_arch = "x86_64")]
#[test]
#[ignore = "slow"]
fn nightly_a_helper_that_uses_the_network_is_no_code_of_the_server() {
    const SAME: &str = "its nodes ran the same files";
    let server = "import _socket, sys, time\n_socket.socket()\n\
        print('up', flush=True)\ntime.sleep(1)\nsys.exit(int(sys.argv[1]))";
    let folder = Folder::new("helpers");
    folder.write("server.py", server);
    let installed = format!("python3 -S {} 3", folder.at("server.py").display());
    for (script, says) in [
        (format!("$own/wait.py 0 && exec {installed}"), SAME),
        ("$own/wait.py 0 && $own/server.py 3; exit".to_owned(), "has this failure too"),
        ("$own/wait.py 0 && exec $own/server.py 0".to_owned(), "has this failure too"),
    ] {
        for project in ["change", "base"] {
            let settings = "[s]\ntarget = 'server'\n[s.set]\nnodes = 1\nnode = 'sh start.sh'\nready = 'up'\n\
                client = 'sed -uf client'\nworkload = 'none'\noperations.note = {}\n\
                operations.dump.when = 'end'";
            folder.write(format!("{project}/misrule.toml"), settings);
            folder.write(format!("{project}/start.sh"), format!("own=\"python3 -S ${{0%/*}}\"\n{script}"));
            folder.write(format!("{project}/client"), NODE);
            folder.write(format!("{project}/wait.py"), HELPER);
            folder.write(format!("{project}/server.py"), server);
        }
        let flags = "--seed 1 --executions 1 --faults none --no-minimize --workers 1 --json";
        let mut gate = folder.command(&format!("fuzz s --against ../base {flags}"));
        let told = json(&gate.current_dir(folder.at("change")).output().unwrap());
        let failure = &told["failures"][0];
        assert!(failure["base"].as_str().is_some_and(|it| it.contains(says)), "{script}: {told}");
        assert_eq!(failure["on_base"], says != SAME, "{script}: {told}");
    }
}

#[test]
fn a_base_that_cannot_answer_is_refused_before_the_search() {
    for (script, base, says) in [
        ("", "gone", "--against gone: No such file"),
        ("", ".", "name the base's executable"),
        ("", "base", "does not answer as a program of misrule does"),
        ("echo 'error: unknown target' >&2; exit 64", "base", "--against base: unknown target"),
    ] {
        let folder = with_script(script);
        folder.expect_err(&format!("fuzz two-phase-commit --steps 100 --against {base}"), 64, says);
        assert!(!folder.at("runs").exists());
    }
}
