//! raft 0.7.0: the only node of a joint configuration commits writes, but confirms no read.

use misrule_trophies::raft_nodes::handle_ready;
use raft::eraftpb::{ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2};
use raft::{Config, RawNode, storage::MemStorage};
use std::process::ExitCode;

fn main() -> ExitCode {
    let storage = MemStorage::new_with_conf_state((vec![1], vec![2]));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let mut node = RawNode::new(&Config::new(1), storage, &logger).expect("a valid configuration");
    node.campaign().expect("n1 votes");
    handle_ready(&mut node);

    let learner_leaves = ConfChangeSingle {
        node_id: 2,
        change_type: ConfChangeType::RemoveNode,
        ..ConfChangeSingle::default()
    };
    let mut change = ConfChangeV2 { transition: ConfChangeTransition::Explicit, ..ConfChangeV2::default() };
    change.changes.push(learner_leaves);
    node.propose_conf_change(Vec::new(), change.clone()).expect("n1 leads");
    handle_ready(&mut node);
    node.apply_conf_change(&change).expect("a valid change");
    node.propose(Vec::new(), b"write".to_vec()).expect("n1 leads");
    handle_ready(&mut node);
    assert_eq!(node.raft.raft_log.committed, 3);

    node.read_index(b"read".to_vec());
    for _ in 0..1000 {
        node.tick();
    }
    let waits = node.ready().read_states().is_empty();
    println!("{}", if waits { "Bug: the read still waits after 1,000 ticks." } else { "No bug." });
    if waits { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
