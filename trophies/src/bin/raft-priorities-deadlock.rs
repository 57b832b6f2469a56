//! raft 0.7.0: with priorities, two healthy nodes of three never elect a leader.

use misrule_trophies::raft_nodes::{deliver, start};
use raft::{Config, StateRole};
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut nodes = start(|config| Config { priority: i64::from(config.id == 3), ..config });
    nodes[2].campaign().expect("node 3 may stand for election");
    deliver(&mut nodes, |_| false);
    nodes[2].propose(vec![], b"lost".to_vec()).expect("node 3 leads");
    nodes[0].campaign().expect("node 1 may stand for election");
    deliver(&mut nodes, |message| message.from == 3 || message.to == 3);
    // Node 1 fails. Node 2 has the newer log, and node 3 the higher priority and a log as long.
    let term = nodes[0].raft.term;
    let is_stuck = (0..10_000).all(|_| {
        nodes[1].tick();
        nodes[2].tick();
        deliver(&mut nodes, |message| message.to == 1);
        nodes.iter().all(|node| node.raft.state != StateRole::Leader || node.raft.term <= term)
    });
    println!(
        "{}",
        if is_stuck { "Bug: no leader in 10,000 ticks." } else { "No bug: there is a new leader." }
    );
    if is_stuck { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
