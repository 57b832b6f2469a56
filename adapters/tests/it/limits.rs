//! Sound code that runs into one of misrule's limits is not reported as failing.

use crate::common::Folder;
use std::path::Path;
use std::process::Command;

/// Replays a file in `limits/`, and returns the exit code and all output.
fn replay(name: &str) -> (Option<i32>, String) {
    replay_file(Path::new(&format!("{}/tests/limits/{name}.schedule", env!("CARGO_MANIFEST_DIR"))))
}

fn replay_file(file: &Path) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_misrule"));
    let output = command.args(["replay", "--no-trace"]).arg(file).output().expect("misrule runs");
    (output.status.code(), String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned())
}

/// The nodes are still applying over a thousand entries when the step limit ends the check.
#[test]
#[ignore = "slow"]
fn a_cluster_that_is_still_catching_up_is_inconclusive() {
    let (code, output) = replay("raft-false-stall");
    assert_eq!(code, Some(2), "{output}");
    assert!(output.contains("verdict=unknown") && output.contains("recovery=inconclusive"), "{output}");
    assert!(output.contains("reached its limit after 40000 steps"), "{output}");
}

/// Each of 500 uncommitted entries takes a block of 64 KiB.
#[test]
fn a_long_log_in_large_blocks_passes() {
    let (code, output) = replay("kv-large-block");
    assert_eq!(code, Some(0), "{output}");
    assert!(output.contains("verdict=pass"), "{output}");
}

/// Six followers catch up at once, each with 256 appends on their way.
#[test]
#[ignore = "slow"]
fn full_windows_are_no_flood_of_messages() {
    let mut lines = vec![
        "misrule schedule 2\ntarget raft 0.7.0\nset nodes=7\nset in-flight=256\nset small-messages=on"
            .to_owned(),
        "contract reorder,explicit-sync,capacity=48\nseed 1\n".to_owned(),
    ];
    lines.extend(vec!["timer 1 tick".to_owned(); 5]);
    for (kind, node) in
        ["RequestVote", "Append"].iter().flat_map(|kind| (2..=7).map(move |node| (kind, node)))
    {
        lines.push(format!("deliver 1->{node} {kind} 1\ndeliver {node}->1 {kind}Response 1"));
    }
    lines.push("request 1 put k0=1 client=1".to_owned());
    lines.extend(vec!["retry 1 client=1".to_owned(); 900]);
    lines.push("recover 1,2,3,4,5,6,7\n".to_owned());
    let folder = Folder::new("full-windows");
    let file = folder.path().join("full-windows.schedule");
    std::fs::write(&file, lines.join("\n")).unwrap();
    let (code, output) = replay_file(&file);
    assert_eq!(code, Some(0), "{output}");
    assert!(output.contains("recovery=progressed"), "{output}");
}
