//! Sound code that runs into one of misrule's limits is not reported as failing.

use crate::common::{Folder, text};

/// Replays a schedule, and checks the exit code and parts of the output.
#[track_caller]
fn replay(name: &str, schedule: &str, code: i32, parts: &[&str]) {
    let folder = Folder::new(name);
    folder.write("x.schedule", schedule);
    let output = folder.expect("replay --no-trace x.schedule", code);
    let all = text(&output.stderr) + &text(&output.stdout);
    assert!(parts.iter().all(|part| all.contains(part)), "{parts:?}: {all}");
}

/// The nodes are still applying over a thousand entries when the step limit ends the check.
#[test]
#[ignore = "slow"]
fn a_cluster_that_is_still_catching_up_is_inconclusive() {
    let parts = ["verdict=unknown", "recovery=inconclusive", "reached its limit after 40000 steps"];
    replay("false-stall", include_str!("../limits/raft-false-stall.schedule"), 2, &parts);
}

/// Each of 500 uncommitted entries takes a block of 64 KiB.
#[test]
fn a_long_log_in_large_blocks_passes() {
    replay("large-block", include_str!("../limits/kv-large-block.schedule"), 0, &["verdict=pass"]);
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
    replay("full-windows", &lines.join("\n"), 0, &["recovery=progressed"]);
}
