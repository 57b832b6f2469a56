//! Whose code runs: a campaign refuses changed code, and a stranger's schedule starts no command.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, text};
use std::fs;
use std::process::Output;

/// A node of the workload `echo` that leaves a mark beside its script.
const NODE: &str = r#"import json, pathlib, sys
from replies import reply
pathlib.Path(__file__ + ".ran").touch()
for line in sys.stdin:
    print(json.dumps(reply(json.loads(line))), flush=True)
"#;
const REPLIES: &str = r#"def reply(m):
    body = dict(m["body"], type=m["body"]["type"] + "_ok", in_reply_to=m["body"]["msg_id"])
    return dict(src=m["dest"], dest=m["src"], body=body)
"#;

fn project(name: &str) -> Folder {
    let folder = Folder::new(name);
    for (file, text) in [("node.py", NODE), ("other.py", NODE), ("replies.py", REPLIES)] {
        folder.write(file, text);
    }
    folder
}

fn fuzz(folder: &Folder, node: &str, more: &str) -> Output {
    let line = format!("fuzz echo --seed 1 --executions 1 --steps-max 10 --workers 1 --set nodes=1 {more}");
    folder.command(&line).args(["--set", &format!("node=python3 {node}")]).output().unwrap()
}

/// Whether a node has run since the last call.
fn ran(folder: &Folder, node: &str) -> bool {
    fs::remove_file(folder.at(format!("{node}.ran"))).is_ok()
}

#[test]
#[ignore = "slow"]
fn a_campaign_is_not_resumed_with_a_changed_node_program() {
    let folder = project("changed-node");
    assert_eq!(fuzz(&folder, "node.py", "--out r").status.code(), Some(0));
    for (file, before) in [("node.py", NODE), ("replies.py", REPLIES)] {
        folder.write(file, format!("{before}# fixed\n"));
        folder.expect_err("fuzz --resume r --executions 2", 64, &format!("({file})"));
        folder.write(file, before);
    }
    folder.write("other.py", "# not part of the node\n");
    assert_eq!(folder.json("fuzz --resume r --executions 2 --json")["executions"], 2);
}

#[test]
#[ignore = "slow"]
fn a_wrapper_hides_no_change_and_a_log_is_none() {
    let folder = Folder::new("wrapped-node");
    folder.write("target/release/node.py", NODE);
    folder.write("target/release/replies.py", REPLIES);
    folder.write("run.sh", "date +%N >> \"$1\"\nexec python3 \"$(dirname \"$0\")/target/release/node.py\"\n");
    folder.write("node.log", "");
    let line = "fuzz echo --seed 1 --executions 1 --steps-max 10 --workers 1 --set nodes=1 --out r";
    let output = folder.command(line).args(["--set", "node=sh run.sh node.log"]).output().unwrap();
    assert!(output.status.success() && !folder.read("node.log").is_empty(), "{output:?}");
    assert_eq!(folder.json("fuzz --resume r --executions 2 --json")["executions"], 2);
    folder.write("target/release/replies.py", format!("{REPLIES}# fixed\n"));
    folder.expect_err("fuzz --resume r --executions 3", 64, "replies.py");
}

#[test]
fn a_campaign_is_resumed_by_a_copy_of_its_executable_and_by_no_other() {
    let folder = Folder::new("changed-executable");
    folder.expect("fuzz canary-passes --seed 1 --executions 5 --workers 1 --out r", 0);
    // Another process copies it: a file that this one had open for writing could not be started.
    let script = |change| format!("cp \"$0\" copy && {change} && ./copy fuzz --resume r --executions 9");
    let refused = folder.shell(&script("echo >> copy"));
    assert_eq!(refused.status.code(), Some(64), "{refused:?}");
    assert!(text(&refused.stderr).contains("another build"), "{refused:?}");
    assert_eq!(folder.shell(&script("true")).status.code(), Some(0));
}

fn write_schedule(folder: &Folder, path: &str, node: &str) {
    let version = env!("CARGO_PKG_VERSION");
    let header = format!("misrule schedule 1\ntarget echo {version}\nset node=python3 {node}\nset nodes=1");
    folder.write(path, format!("{header}\ncontract reorder,no-crash,capacity=1000\nseed 1\nexpect pass\n\n"));
}

#[test]
#[ignore = "slow"]
fn a_strangers_schedule_runs_its_command_only_with_consent() {
    let folder = project("consent");
    assert_eq!(fuzz(&folder, "other.py", "--out own").status.code(), Some(0));
    let [own, copied] =
        ["own", "copied"].map(|run| format!("{run}/failures/0001-x-00000000/minimized.schedule"));
    for path in ["mail.schedule", "corpus/echo/a.schedule", &own, &copied] {
        write_schedule(&folder, path, "node.py");
    }
    fs::copy(folder.at("own/.origin"), folder.at("copied/.origin")).unwrap();
    std::os::unix::fs::symlink("../../mail.schedule", folder.at("corpus/echo/link.schedule")).unwrap();
    for file in ["mail.schedule", "corpus/../mail.schedule", "corpus/echo/link.schedule", &copied] {
        for command in ["show", "export --as mermaid", "compare --contract fifo", "explore"] {
            folder.expect_err(&format!("{command} {file}"), 64, "`python3 node.py`; add --trust");
            assert!(!ran(&folder, "node.py"), "{command} {file}");
        }
    }
    for line in ["replay mail.schedule", "crash-states --schedule mail.schedule"] {
        assert!(text(&folder.run(line).stderr).contains("with `python3 node.py`"), "{line}");
    }
    for line in ["show mail.schedule --trust", "show corpus/echo/a.schedule", &format!("show {own}")] {
        let output = folder.run(line);
        assert!(output.status.success() && ran(&folder, "node.py"), "{line}: {output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_runs_only_the_node_that_it_names() {
    let folder = project("only-node");
    write_schedule(&folder, "corpus/echo/a.schedule", "other.py");
    write_schedule(&folder, "corpus/echo/b.schedule", "deleted.py");
    write_schedule(&folder, "corpus/echo/c.schedule", "node.py");
    let output = fuzz(&folder, "node.py", "");
    assert!(text(&output.stdout).contains("corpus      1 schedule\n"), "{output:?}");
    assert!(text(&output.stderr).contains("skips 2 schedules"), "{output:?}");
    assert!(ran(&folder, "node.py") && !ran(&folder, "other.py"));
}
