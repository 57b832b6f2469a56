//! raft 0.7.0: the only voter sends entries before its term is saved. After a crash it leads that term again,
//! and a learner commits another entry than its leader.

use misrule_trophies::raft_nodes::{Node, deliver, handle_ready};
use raft::{Config, RawNode, storage::MemStorage};
use std::process::ExitCode;

/// A node that has saved nothing. n2 and n3 are learners.
fn start(id: u64) -> Node {
    let storage = MemStorage::new_with_conf_state((vec![1], vec![2, 3]));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    RawNode::new(&Config::new(id), storage, &logger).expect("a valid configuration")
}

fn lead(node: &mut Node, write: &str) {
    node.campaign().expect("n1 votes");
    node.propose(Vec::new(), write.into()).expect("n1 leads");
}

fn main() -> ExitCode {
    let mut nodes = [1, 2, 3].map(start);
    lead(&mut nodes[0], "a");
    // The disk of n1 is slow. It sends only the messages that need not wait for the disk.
    for _ in 0..2 {
        let mut ready = nodes[0].ready();
        nodes[0].store().wl().append(ready.entries()).expect("entries without a gap");
        for message in ready.take_messages() {
            nodes[message.to as usize - 1].step(message).expect("a message that fits");
        }
        nodes[0].advance_append_async(ready);
        for answer in handle_ready(&mut nodes[1]) {
            nodes[0].step(answer).expect("a message that fits");
        }
    }

    nodes[0] = start(1); // It loses power before its first sync.
    lead(&mut nodes[0], "b");
    deliver(&mut nodes, |message| message.from == 3);

    let [leader, learner] = [0, 1].map(|at| {
        let log = &nodes[at].raft.raft_log;
        assert_eq!(log.committed, 2);
        log.all_entries()[1].data.clone()
    });
    println!("As entry 2, n1 has committed {leader:?}, and n2 {learner:?}.");
    println!("{}", if leader == learner { "No bug." } else { "Bug: the committed logs differ." });
    if leader == learner { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}
