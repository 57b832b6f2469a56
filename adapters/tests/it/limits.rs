//! Sound code that runs into one of misrule's limits is not reported as failing.

use std::process::Command;

/// Replays a file in `limits/`, and returns the exit code and all output.
fn replay(name: &str) -> (Option<i32>, String) {
    let file = format!("{}/tests/limits/{name}.schedule", env!("CARGO_MANIFEST_DIR"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_misrule"));
    let output = command.args(["replay", "--no-trace", &file]).output().expect("misrule runs");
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
