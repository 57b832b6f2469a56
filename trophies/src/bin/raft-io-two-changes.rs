//! raft-io 1.0.0: two leaders change the members, one after the other, and a committed command is lost.

use raft_io::{Action, Event, RaftConfig, RaftNode};
use std::collections::VecDeque;
use std::process::ExitCode;

/// The nodes 1 to 4, each with the commands that it has applied.
struct Cluster(Vec<(RaftNode, Vec<String>)>);

impl Cluster {
    /// An event for a node. What follows from it reaches only these nodes.
    fn step(&mut self, node: u64, event: Event, reached: &[u64]) {
        let mut events = VecDeque::from([(node, event)]);
        while let Some((node, event)) = events.pop_front() {
            let (raft, applied) = &mut self.0[node as usize - 1];
            for action in raft.step(event).unwrap() {
                match action {
                    Action::Send { to, message } if reached.contains(&to) => {
                        events.push_back((to, Event::Message(message)))
                    }
                    Action::Apply { command, .. } => applied.push(String::from_utf8(command).unwrap()),
                    _ => {}
                }
            }
        }
    }

    fn ticks(&mut self, count: usize, node: u64, reached: &[u64]) {
        (0..count).for_each(|_| self.step(node, Event::Tick, reached));
    }

    fn elect(&mut self, node: u64, reached: &[u64]) {
        while !self.0[node as usize - 1].0.is_leader() {
            self.ticks(1, node, reached);
        }
    }
}

fn main() -> ExitCode {
    let node = |id| (RaftNode::new(RaftConfig::new(id, 1..=4)), Vec::new());
    let mut cluster = Cluster((1..=4).map(node).collect());
    // Node 1 leads and removes node 2. Nobody hears of that.
    cluster.elect(1, &[1, 2, 3]);
    cluster.step(1, Event::RemoveServer(2), &[]);
    // Node 2 leads and removes node 1, although it has committed nothing in its term. Two of three commit
    // that, and a command.
    cluster.ticks(20, 3, &[]);
    cluster.ticks(20, 4, &[]);
    cluster.elect(2, &[2, 3, 4]);
    cluster.step(2, Event::RemoveServer(1), &[3, 2]);
    cluster.step(2, Event::Propose(b"paid".to_vec()), &[3, 2]);
    // For node 1, the members are 1, 3 and 4. Node 4 elects it.
    cluster.ticks(20, 4, &[]);
    cluster.ticks(20, 1, &[4, 1]);
    cluster.elect(1, &[4, 1]);
    cluster.step(1, Event::Propose(b"stolen".to_vec()), &[4, 1]);
    let (one, two) = (&cluster.0[0].1, &cluster.0[1].1);
    println!("applied by node 1: {one:?}, by node 2: {two:?}");
    if one[0] != two[0] { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
