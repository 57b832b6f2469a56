//! `maelstrom test`, node names from n0, and schedules of the first version of the process targets.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, json, text};
use std::fs;
use std::path::Path;
use std::process::Output;

/// Tests the echo node in one of its modes, under a name with a space.
fn test(folder: &Folder, flags: &str, mode: &str) -> Output {
    let node = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/maelstrom/echo-in-a-pair.py");
    std::os::unix::fs::symlink(node, folder.at("my node")).unwrap();
    folder.write("misrule.toml", "[echo]\ntarget = \"kafka\"\n");
    let line = format!("maelstrom test -w echo --node-count 2 --seed 1 --jobs 1 --out run --json {flags}");
    folder.command(&line).args(["--bin", "my node", mode]).arg(folder.at("mark")).output().unwrap()
}

#[test]
#[ignore = "slow"]
fn published_commands_are_accepted() {
    let folder = Folder::new("command-commands");
    for line in include_str!("../maelstrom/commands.txt").lines().filter(|line| !line.starts_with('#')) {
        // The directory is the last thing that is checked before nodes start.
        let errors = text(&folder.run(&format!("maelstrom test {line} --bin /bin/cat --out .")).stderr);
        assert!(errors.contains("error: output folder .: it exists"), "{line}: {errors}");
        assert!(!errors.contains("for the workload"), "{line}: {errors}");
    }
}

#[test]
fn other_commands_say_what_to_do_instead() {
    let folder = Folder::new("command-others");
    for line in ["serve --port 8080", "demo", "doc", "analyze -t -1"] {
        let output = folder.run(&format!("maelstrom {line}"));
        let errors = text(&output.stderr);
        assert!(errors.starts_with("error: there is no `maelstrom "), "{errors}");
        assert_eq!((output.status.code(), errors.lines().count()), (Some(64), 1));
    }
}

#[test]
#[ignore = "slow"]
fn the_steady_execution_is_measured_and_reports_use_the_nodes_names() {
    let folder = Folder::new("command-steady");
    let output = test(&folder, "--time-limit 100 --rate 0.3 --availability 0.9 --log-stderr", "stays");
    let told = json(&output);
    let (steady, failure) = (&told["steady"], &told["failures"][0]);
    assert!((15..=60).contains(&steady["operations"].as_u64().unwrap()), "{told:#}");
    assert_eq!(steady["messages"]["servers"]["per_operation"], 1.0, "{told:#}");
    let operations = steady["operations"].as_u64().unwrap();
    assert_eq!(steady["messages"]["all"]["count"], 3 * operations + 4, "with `init` and its reply");
    assert!((0.5..0.6).contains(&steady["ok_fraction"].as_f64().unwrap()), "{told:#}");
    assert_eq!((&steady["verdict"], &steady["stopped"]), (&"fail".into(), &false.into()));
    assert!(told["problems"].to_string().contains("--availability asks for 0.9"), "{told:#}");
    assert!(text(&output.stderr).contains("n0  n0 is asked\n"), "{output:?}");
    assert_eq!(output.status.code(), Some(1));

    let path = failure["path"].as_str().unwrap();
    let read = |name: &str| fs::read_to_string(folder.at(path).with_file_name(name)).unwrap();
    assert!(failure["message"].as_str().unwrap().contains(" n0 "), "{told:#}");
    assert!(read("minimized.schedule").contains("\nrequest 0 echo"));
    assert!(read("log.txt").contains("n0  n0 is asked"));
    assert!(read("trace.jsonl").contains("\"node\":0"));
    assert!(read("failure.html").contains("\"first\":0"));
    for command in [
        "replay --full",
        "export --as mermaid",
        "export --as shiviz",
        "export --as itf",
        "export --as perfetto",
    ] {
        let shown = text(&folder.run(&format!("{command} {path}")).stdout);
        let mut words = shown.split(|c: char| !c.is_alphanumeric());
        assert!(shown.contains("n0") && !words.any(|word| word == "n2"), "{command}: {shown}");
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_that_only_the_steady_execution_has_is_saved_too() {
    let folder = Folder::new("command-alone");
    let output = test(&folder, "--time-limit 100", "ends");
    let told = json(&output);
    assert_eq!((output.status.code(), &told["verdict"]), (Some(1), &"fail".into()), "{told:#}");
    assert_eq!(told["failures"][1]["property"], "node-starts", "{told:#}");
    assert_eq!(told["steady"]["property"], "node-starts");
    let schedule = folder.read(told["failures"][1]["path"].as_str().unwrap());
    assert!(schedule.contains("set load=100\n"), "{schedule}");
    let manifest = folder.read("run/manifest.json");
    assert!(manifest.contains("\"stop_after_seconds\": 100"), "minimizing keeps its time: {manifest}");
}

#[test]
fn a_node_that_ends_may_have_missed_n0() {
    let folder = Folder::new("command-hint");
    for (names, has_hint) in [("n1", true), ("n0", false)] {
        let output = folder
            .expect(&format!("fuzz echo --set node=false --set names={names} --no-minimize --workers 1"), 1);
        assert_eq!(text(&output.stdout).contains("use `--set names=n0`"), has_hint, "{output:?}");
    }
}

/// As version 0.1.0 of the target saved it.
const OLD: &str = "misrule schedule 2
target lin-kv 0.1.0
set node=python3 store.py
set nodes=2
contract reorder,explicit-sync,capacity=1000,no-crash
seed 10905525725756348110
expect fail linearizable 631401646f19a65e

request 2 put k0=1 client=1
deliver 2->1 ask 1
deliver 1->2 tell 1
request 2 cas k0=1->2 client=1
deliver 2->1 ask 2
deliver 1->2 tell 2
request 2 get k0 client=1
";

#[test]
#[ignore = "slow"]
fn a_schedule_of_the_first_version_keeps_its_failure() {
    let folder = Folder::new("command-old");
    folder.write("store.py", include_str!("../../../fuzzer/cli/src/commands/new/process/store.py"));
    folder.write("old.schedule", OLD);
    let told = folder.json("replay old.schedule --json");
    assert_eq!((&told["verdict"], &told["version_recorded"]), (&"fail".into(), &"0.1.0".into()), "{told:#}");
    assert_eq!(told["notes"].to_string(), "[]");

    let first = OLD.replace("schedule 2", "schedule 1").replace("nodes=2", "nodes=2\nset time=simulated");
    folder.write("first.schedule", first);
    folder.expect("migrate first.schedule", 0);
    let migrated = folder.read("first.schedule");
    assert!(
        migrated.contains("lin-kv 0.2.0\n") && migrated.contains("set time=simulated\ncontract"),
        "{migrated}"
    );
}
