//! raft 0.7.0: with `batch_append`, a leader commits an entry that no other node has.

use misrule_trophies::raft_nodes::{deliver, handle_ready, start};
use raft::Config;
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut nodes = start(|config| Config { batch_append: true, ..config });
    nodes[0].campaign().expect("node 1 may stand for election");
    deliver(&mut nodes, |_| false);
    nodes[0].propose(vec![], b"a".to_vec()).expect("node 1 leads");
    // Both followers store entry 2. The response of node 2 is lost, and its connection reported as broken.
    let responses = deliver(&mut nodes, |message| message.to == 1);
    let of_node_3 = responses.into_iter().find(|message| message.from == 3).expect("a response");
    nodes[0].ping();
    let alive =
        deliver(&mut nodes, |message| message.from == 2 || message.to == 3).pop().expect("a response");
    // One batch: an empty append after entry 2 tells of the commit, and then gets entry 2 itself.
    nodes[0].step(of_node_3).expect("an append response");
    nodes[0].report_unreachable(2);
    nodes[0].step(alive).expect("a heartbeat response");
    let append = handle_ready(&mut nodes[0]).into_iter().find(|message| message.to == 2).expect("an append");
    nodes[0].propose(vec![], b"b".to_vec()).expect("node 1 leads");
    nodes[1].step(append).expect("an append"); // Node 2 counts one entry after entry 2, and acknowledges 3.
    deliver(&mut nodes, |message| message.from == 1);
    let committed = nodes[0].raft.raft_log.committed;
    let is_alone = nodes[1..].iter().all(|node| node.raft.raft_log.last_index() < committed);
    println!(
        "{}",
        if is_alone { "Bug: only node 1 has `b`, and commits it." } else { "No bug: `b` is not committed." }
    );
    if is_alone { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
