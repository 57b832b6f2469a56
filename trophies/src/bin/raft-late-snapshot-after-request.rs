//! raft 0.7.0: after `request_snapshot`, a late snapshot deletes a committed entry.

use misrule_trophies::raft_nodes::{deliver, start};
use raft::SnapshotStatus;
use raft::eraftpb::{Message, MessageType};
use std::process::ExitCode;

fn main() -> ExitCode {
    let is_snapshot = |message: &Message| message.msg_type == MessageType::MsgSnapshot;
    let mut nodes = start(|config| config);
    nodes[0].campaign().expect("node 1 may stand for election");
    deliver(&mut nodes, |_| false);
    // A snapshot of entry 1 takes so long that the leader gives up on it. A second one arrives.
    nodes[1].request_snapshot().expect("node 2 has a leader");
    let late = deliver(&mut nodes, is_snapshot).remove(0);
    for status in [SnapshotStatus::Failure, SnapshotStatus::Finish] {
        nodes[0].report_snapshot(2, status);
        nodes[0].ping();
        deliver(&mut nodes, |_| false);
    }
    // Node 1 commits entry 2 with node 2, and fails before it can say so.
    nodes[0].propose(vec![], b"a".to_vec()).expect("node 1 leads");
    deliver(&mut nodes, |message| message.to == 3 || message.commit == 2);
    nodes[1].request_snapshot().expect("node 2 has a leader");
    nodes[1].step(late).expect("a snapshot");
    // This storage takes no snapshot twice, so it starts empty.
    *nodes[1].mut_store() = raft::storage::MemStorage::new();
    nodes[2].campaign().expect("node 3 may stand for election");
    deliver(&mut nodes, |message| message.to == 1);
    let [one, _, three] = nodes.each_ref().map(|node| &node.raft.raft_log);
    let differ = one.committed == 2 && three.committed == 2 && one.term(2) != three.term(2);
    println!(
        "{}",
        if differ { "Bug: nodes 1 and 3 commit different entries." } else { "No bug: the logs agree." }
    );
    if differ { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
