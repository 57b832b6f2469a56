//! The binary as a process: streams, signals, fresh processes.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

/// A test that `misrule export` wrote.
#[path = "../exported/passes.rs"]
mod exported;

use crate::common::{Folder, PROGRAM, entries, failure_path, http, json, signal, text};
use rustix::process::Signal;
use serde_json::Value;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Command, Stdio};

#[test]
fn the_harness_tells_the_canaries_apart() {
    let folder = Folder::new("canaries");
    let fails = folder.run("fuzz canary-fails --seed 1 --steps 1e5 --json");
    assert_eq!((fails.status.code(), json(&fails)["verdict"].as_str()), (Some(1), Some("fail")));
    let passes = folder.run("fuzz canary-passes --seed 1 --steps 1e5 --json");
    assert_eq!((passes.status.code(), json(&passes)["verdict"].as_str()), (Some(0), Some("pass")));
}

#[test]
#[ignore = "slow"]
fn every_target_is_the_same_in_a_fresh_process() {
    let folder = Folder::new("check");
    let targets = folder.json("list --json");
    // What other programs do is not up to misrule.
    let ours = |target: &&Value| target["processes"] == false;
    for target in targets["targets"].as_array().unwrap().iter().filter(ours) {
        let name = target["target"].as_str().unwrap();
        let output = folder.expect(&format!("check {name} --executions 5 --steps 300 --json"), 0);
        assert_eq!(json(&output)["processes"], 2);
    }
}

#[test]
fn a_replay_has_one_hash_in_every_process() {
    let folder = Folder::new("replay");
    let found = folder.json("fuzz canary-fails --seed 1 --json");
    let path = failure_path(&found);
    let hashes: Vec<Value> =
        (0..3).map(|_| folder.json(&format!("replay {path} --json"))["trace_hash"].clone()).collect();
    assert!(hashes[0].is_string() && hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");
}

#[test]
fn colors_come_only_when_asked_for() {
    let folder = Folder::new("colors");
    let plain = folder.run("fuzz canary-fails --seed 1");
    assert!(!plain.stdout.contains(&0x1b) && !plain.stderr.contains(&0x1b));
    let forced = folder.command("fuzz canary-fails --seed 1").env("CLICOLOR_FORCE", "1").output().unwrap();
    assert!(forced.stdout.contains(&0x1b));
    let line = text(&forced.stdout).trim_end().lines().last().unwrap().to_owned();
    assert!(line.starts_with("target=canary-fails verdict=fail "), "{line}");
}

#[cfg(unix)]
#[test]
fn an_interrupt_finishes_and_saves() {
    let folder = Folder::new("interrupt");
    // As `nohup` starts it: the end of the terminal is no interrupt.
    let mut shell = Command::new("sh");
    shell.args(["-c", "trap '' HUP; exec \"$0\" fuzz canary-passes --seed 1 --out r", PROGRAM]);
    let mut child =
        shell.current_dir(folder.path()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut out = BufReader::new(child.stdout.take().unwrap());
    let mut line = String::new();
    // The line about the missing budget is the last one before the campaign.
    while !line.starts_with("no budget was given") {
        line.clear();
        assert_ne!(out.read_line(&mut line).unwrap(), 0, "the campaign never began");
    }
    signal(&child, Signal::HUP);
    signal(&child, Signal::INT);
    let mut rest = String::new();
    out.read_to_string(&mut rest).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130), "{rest}");
    assert!(rest.contains("verdict=interrupted"), "{rest}");
    let manifest: Value = serde_json::from_str(&folder.read("r/manifest.json")).unwrap();
    assert!(manifest["verdict"] == "interrupted" && manifest["end"].is_string(), "{manifest}");
}

#[test]
fn a_reader_that_goes_away_is_no_crash() {
    let folder = Folder::new("pipe");
    let mut child = folder.spawn("model graph two-phase-commit --size 3", Stdio::piped(), Stdio::piped());
    drop(child.stdout.take());
    let output = child.wait_with_output().unwrap();
    assert_eq!((output.status.code(), text(&output.stderr)), (Some(0), String::new()));
}

/// The lines of a stream until one has `part`, which it returns.
fn line_with(stream: impl Read, part: &str) -> String {
    let mut lines = BufReader::new(stream).lines().map(|line| line.unwrap());
    lines.find(|line| line.contains(part)).unwrap_or_else(|| panic!("no line with {part}"))
}

#[test]
#[ignore = "slow"]
fn a_campaign_can_be_watched_in_a_browser_and_leaves_its_page_if_killed() {
    let folder = Folder::new("web");
    let mut child =
        folder.spawn("fuzz canary-fails --stop-after 0 --web --out r", Stdio::null(), Stdio::piped());
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(|line| line.unwrap());
    let address =
        lines.find_map(|line| Some(line.strip_prefix("live page: http://")?.replace('/', ""))).unwrap();
    let get = |path: &str| {
        let answer = http(&address, &format!("GET /{path} HTTP/1.1\r\nHost: {address}\r\n\r\n"));
        assert!(answer.starts_with("HTTP/1.1 200 OK\r\nContent-Type: text/html"), "{path}: {answer}");
        answer
    };
    let link = loop {
        let page = get("");
        assert!(page.contains("<script>") && child.try_wait().unwrap().is_none(), "{page}");
        if let Some((_, link)) = page.split_once("<a href=\"") {
            break link.split('"').next().unwrap().to_owned();
        }
    };
    assert!(get(&link).ends_with("</html>\n"));
    child.kill().unwrap();
    child.wait().unwrap();
    folder.expect("plot r", 0);
    let page = folder.read("r/report.html");
    assert!(page.contains(&format!("<a href=\"{link}\">")) && !page.contains("<script>"), "{page}");
}

#[test]
fn a_failure_survives_a_kill_while_it_is_minimized() {
    let folder = Folder::new("killed");
    let fuzz = "fuzz kv --set bug=torn-tail --contract torn-prefix --seed 1 --out r";
    let mut child = folder.spawn(fuzz, Stdio::null(), Stdio::piped());
    let line = line_with(child.stderr.take().unwrap(), "saved as ");
    child.kill().unwrap();
    child.wait().unwrap();
    let (_, path) = line.split_once("saved as ").unwrap();
    let replayed = folder.json(&format!("replay {path} --json"));
    assert_eq!(replayed["verdict"], "fail", "{replayed}");
}

#[cfg(unix)]
#[test]
fn a_full_disk_costs_the_large_files_only() {
    let folder = Folder::new("full");
    // No file may be larger than 8 or 16 KiB, as the shell counts: a disk that is nearly full.
    let fuzz =
        "fuzz kv --set bug=torn-tail --contract torn-prefix --seed 1 --steps-max 100 --no-minimize --out r";
    let output = folder.shell(&format!("trap '' XFSZ; ulimit -f 16; exec \"$0\" {fuzz}"));
    let (out, err) = (text(&output.stdout), text(&output.stderr));
    assert_eq!(output.status.code(), Some(74), "{err}");
    assert!(err.contains("cannot write ") && err.contains("trace.jsonl"), "{err}");
    assert!(out.contains("verdict=fail"), "the result is told all the same: {out}");
    let found = entries(folder.at("r/failures")).remove(0);
    assert!(found.join("found.schedule").exists() && !found.join("trace.jsonl").exists());
    let has_part = entries(found).iter().any(|file| file.extension().is_some_and(|ending| ending == "part"));
    assert!(!has_part, "no half of a file takes the room of others");
}

#[test]
fn outputs_are_checked_before_the_work() {
    let folder = Folder::new("outputs");
    let found = folder.json("fuzz canary-fails --seed 1 --json");
    let path = failure_path(&found);
    folder.write("taken", "mine");
    for line in [
        &format!("minimize {path} --out missing/x"),
        &format!("minimize {path} --out taken"),
        "model graph two-phase-commit --size 1 --out taken",
        "model graph two-phase-commit --size 1 --out missing/x",
        "fuzz canary-passes --out taken",
        "fuzz canary-passes --out taken/x",
        "audit canary-passes --executions 1000000000 --out taken",
        &format!("crash-states --schedule {path} --out taken"),
    ] {
        folder.expect_err(line, 64, "output f");
    }
    assert_eq!(folder.read("taken"), "mine");
}

#[test]
#[ignore = "slow"]
fn full_links_are_no_failure_of_a_sound_target() {
    let folder = Folder::new("capacity");
    for target in ["kv", "omnipaxos", "raft", "two-phase-commit"] {
        let settings = if target == "omnipaxos" {
            // A server of omnipaxos that restarts may stay out:
            // corpus/omnipaxos/restarted-server-stays-out.schedule.
            "--contract fifo,capacity=1,no-crash --set trim=off"
        } else {
            "--contract capacity=1"
        };
        let budget = "--seed 1 --executions 300 --steps-max 500";
        folder.expect(&format!("fuzz {target} {settings} {budget} --liveness always"), 0);
    }
}

#[test]
fn exported_tests_are_as_the_program_writes_them() {
    let (folder, tests) = (Folder::new("exported"), Path::new(env!("CARGO_MANIFEST_DIR")).join("tests"));
    for name in ["fails", "passes"] {
        let schedule = tests.join(format!("checkers/omnipaxos-late-accept-sync/{name}.schedule"));
        let file = tests.join(format!("exported/{name}.rs"));
        let line = format!("export {} --as test --function misrule_omnipaxos::omnipaxos", schedule.display());
        let written = text(&folder.run(&line).stdout);
        assert_eq!(written, std::fs::read_to_string(&file).unwrap(), "misrule {line} > {}", file.display());
    }
}

#[test]
fn an_exported_test_fails_as_long_as_the_bug_is_there() {
    mod exported {
        include!("../exported/fails.rs");
        pub(super) const TEST: fn() = misrule_election_keeps_committed;
    }
    let panic = std::panic::catch_unwind(exported::TEST).unwrap_err();
    let shown = panic.downcast_ref::<String>().unwrap();
    assert!(shown.starts_with("election-keeps-committed: n1 lacks entry "), "{shown}");
}
