//! raft-io 1.0.0: a short append with a newer commit index lowers a follower's.

use raft_io::{AppendEntries, Event, LogEntry, Message, RaftConfig, RaftNode};
use std::process::ExitCode;

/// The leader, node 1, sends its first entries.
fn append(follower: &mut RaftNode, last: u64, leader_commit: u64) -> u64 {
    let entries = (1..=last).map(|index| LogEntry::new(1, index, vec![])).collect();
    let append =
        AppendEntries { term: 1, leader: 1, prev_log_index: 0, prev_log_term: 0, entries, leader_commit };
    follower.step(Event::Message(Message::AppendEntries(append))).expect("a log in memory");
    follower.commit_index()
}

fn main() -> ExitCode {
    let mut follower = RaftNode::new(RaftConfig::new(2, 1..=3));
    let before = append(&mut follower, 4, 3);
    // The leader has gone back to an earlier entry, and sends one batch from there.
    let after = append(&mut follower, 2, 4);
    println!("commit index: {before}, then {after}");
    if after < before { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
