//! Programs in several languages, each a node with a planted bug: `misrule fuzz` finds it, and nothing in the
//! program without it.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, built, json, until};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

fn program(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("process").join(name)
}

/// What a campaign shows whose nodes are started by `node`.
fn fuzz(folder: &Folder, workload: &str, node: &str, executions: u32) -> Value {
    // A message that one neighbor gets and the other one does not needs three nodes and a link that is cut.
    let more = if workload == "broadcast" { "--faults cut=300,heal=100" } else { "--set nodes=2" };

    let limits = format!("--seed 1 --executions {executions} --steps-max 60 --no-minimize");
    let mut command = folder.command(&format!("fuzz {workload} {limits} {more} --json"));
    json(&command.args(["--set", &format!("node={node}")]).output().unwrap())
}

/// A campaign that finds `property` with the bug, and one that finds nothing without it.
fn finds(workload: &str, node: &str, property: &str) {
    let folder = Folder::new(workload);
    let told = fuzz(&folder, workload, &format!("{node} --bug"), 300);
    assert_eq!(told["failures"][0]["property"], property, "{told:#}");
    let told = fuzz(&folder, workload, node, 4);
    assert_eq!((&told["verdict"], &told["failures"]), (&"pass".into(), &Value::from([""; 0])), "{told:#}");
    assert!(told["calls"]["answered"].as_u64() > Some(5), "{told:#}");
}

#[test]
fn rust_reads_from_a_cache() {
    finds("lin-kv", built("examples/lin-kv-node").to_str().unwrap(), "linearizable");
}

#[test]
fn c_believes_others_about_its_own_count() {
    let folder = Folder::new("gcc");
    folder.compile(program("g-counter.c"), "g-counter", "-O1");
    finds("g-counter", folder.at("g-counter").to_str().unwrap(), "recovers-after-heal");
}

#[test]
#[ignore = "slow"]
fn python_stops_repeating_too_early() {
    finds("broadcast", &format!("python3 {}", program("broadcast.py").display()), "recovers-after-heal");
}

#[test]
#[ignore = "slow"]
fn a_new_project_has_a_corpus_and_a_bug() {
    let folder = Folder::new("new");
    folder.expect("new My-Nodes --kind process", 0);
    let run = |line: &str| folder.command(line).current_dir(folder.at("My-Nodes")).output().unwrap();
    assert!(run("regress").status.success());
    let told = json(&run("fuzz store --seed 2 --executions 300 --faults none --no-minimize --json"));
    assert_eq!(told["failures"][0]["property"], "linearizable", "{told:#}");
}

/// How many processes have this word in their command line.
fn count(word: &str) -> usize {
    let all = std::fs::read_dir("/proc").unwrap().flatten();
    let lines = all.filter_map(|entry| std::fs::read(entry.path().join("cmdline")).ok());
    lines.filter(|line| String::from_utf8_lossy(line).contains(word)).count()
}

#[test]
fn a_killed_campaign_leaves_no_process() {
    let folder = Folder::new("killed");
    let mark = format!("--mark-{}", std::process::id());
    let mut command = folder.command("fuzz broadcast --workers 1 --stop-after 0 --quiet --set");
    command.arg(format!("node=python3 {} {mark}", program("broadcast.py").display()));
    let mut campaign = command.stdout(Stdio::null()).spawn().unwrap();
    // The campaign itself, and its three nodes.
    let has_nodes = until(|| count(&mark) >= 4);
    campaign.kill().unwrap();
    campaign.wait().unwrap();
    assert!(has_nodes, "the campaign has started its nodes");
    assert!(until(|| count(&mark) == 0), "no process is left");
}

/// As [`finds`], for a script in a language that not every machine has.
fn script_has(language: &str, workload: &str, file: &str, property: &str) {
    assert!(Command::new(language).arg("--version").output().is_ok(), "this test needs {language}");
    finds(workload, &format!("{language} {}", program(file).display()), property);
}

#[test]
#[ignore = "needs perl"]
fn perl_repeats_an_id() {
    script_has("perl", "unique-ids", "unique-ids.pl", "ids-are-unique");
}

#[test]
#[ignore = "needs node"]
fn javascript_interleaves_transactions() {
    script_has("node", "txn-rw-register", "txn-rw-register.js", "transactions-are-serializable");
}
