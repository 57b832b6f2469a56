//! raft 0.7.0: a removed leader confirms a stale read in `Safe` mode, if one voter is left.

use misrule_trophies::raft_nodes::{deliver, start};
use raft::eraftpb::{ConfChange, ConfChangeType};
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut nodes = start(|config| config);
    nodes[0].campaign().expect("n1 votes");
    deliver(&mut nodes, |_| false);
    for node_id in [3, 1] {
        let change = ConfChange { node_id, change_type: ConfChangeType::RemoveNode, ..ConfChange::default() };
        nodes[0].propose_conf_change(Vec::new(), change.clone()).expect("n1 leads");
        deliver(&mut nodes, |_| false);
        let index = nodes[0].raft.raft_log.last_index();
        for node in &mut nodes[..2] {
            assert_eq!(node.raft.raft_log.committed, index);
            node.apply_conf_change(&change).expect("a valid change");
        }
    }

    // Only n2 is left, so it tells nobody of its election.
    nodes[1].campaign().expect("n2 votes");
    nodes[1].propose(Vec::new(), b"write".to_vec()).expect("n2 leads");
    deliver(&mut nodes, |_| false);
    let written = nodes[1].raft.raft_log.committed;

    nodes[0].read_index(b"read".to_vec());
    let read = nodes[0].ready().read_states().first().map(|read| read.index);
    println!("n2 has committed entry {written}. Then n1 confirms a read at {read:?}.");
    let is_stale = read.is_some_and(|index| index < written);
    println!("{}", if is_stale { "Bug: the read is stale." } else { "No bug." });
    if is_stale { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
