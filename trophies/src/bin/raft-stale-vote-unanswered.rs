//! raft 0.7.0: after a node is replaced, two healthy voters of two elect no leader.

use misrule_trophies::raft_nodes::{Node, deliver};
use raft::eraftpb::{ConfChange, ConfChangeType};
use raft::{Config, RawNode, StateRole, storage::MemStorage};
use std::process::ExitCode;

/// Node 2 commits a change. Node 3 hears of no commit after the first entry.
fn change(nodes: &mut [Node; 3], kind: ConfChangeType, node_id: u64) {
    let mut change = ConfChange { node_id, ..ConfChange::default() };
    change.set_change_type(kind);
    nodes[1].propose_conf_change(vec![], change.clone()).expect("node 2 leads");
    deliver(nodes, |message| message.to == 3 && message.commit > 1);
    for node in &mut nodes[..2] {
        assert_eq!(node.raft.raft_log.committed, node.raft.raft_log.last_index());
        node.apply_conf_change(&change).expect("a valid change");
    }
}

fn main() -> ExitCode {
    let mut nodes = [1, 2, 3].map(|id| {
        let storage = MemStorage::new_with_conf_state((vec![2, 3], vec![1]));
        let config = Config { check_quorum: true, ..Config::new(id) };
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        RawNode::new(&config, storage, &logger).expect("a valid configuration")
    });
    nodes[1].campaign().expect("node 2 may stand for election");
    deliver(&mut nodes, |_| false);
    change(&mut nodes, ConfChangeType::AddNode, 1);
    // Node 3 is cut off, and its term rises.
    for _ in 0..5_000 {
        nodes[2].tick();
        deliver(&mut nodes, |message| message.from == 3);
    }
    change(&mut nodes, ConfChangeType::RemoveNode, 2);
    // Node 2 is shut down, and the link heals. Node 3 asks only node 2 for votes, and ignores node 1 for its
    // lower term.
    let is_stuck = (0..10_000).all(|_| {
        nodes[0].tick();
        nodes[2].tick();
        deliver(&mut nodes, |message| message.to == 2 || message.from == 2);
        [0, 2].iter().all(|at| nodes[*at].raft.state != StateRole::Leader)
    });
    println!(
        "{}",
        if is_stuck { "Bug: no leader in 10,000 ticks." } else { "No bug: there is a new leader." }
    );
    if is_stuck { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
