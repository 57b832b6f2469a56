//! iroh-gossip 0.101.0: a node restarts while it joins, and its second join gets no answer.

use iroh_gossip::proto::topic::{Command, Config, InEvent, OutEvent, State};
use rand::{SeedableRng, rngs::StdRng};
use std::collections::VecDeque;
use std::{process::ExitCode, time::Instant};

struct Swarm {
    nodes: Vec<State<usize, StdRng>>,
}

impl Swarm {
    /// Handles an event, and delivers all messages that follow from it, in order.
    fn run(&mut self, node: usize, event: InEvent<usize>) {
        let mut queue = VecDeque::from([(node, event)]);
        while let Some((at, event)) = queue.pop_front() {
            for output in self.nodes[at].handle(event, Instant::now().into()) {
                if let OutEvent::SendMessage(to, sent) = output {
                    queue.push_back((to, InEvent::RecvMessage(at, sent)));
                }
            }
        }
    }
}

fn main() -> ExitCode {
    let start = |me| State::with_rng(me, None, Config::default(), StdRng::seed_from_u64(1));
    let mut swarm = Swarm { nodes: vec![start(0), start(1)] };
    let join = InEvent::Command(Command::Join(vec![0]));
    for output in start(1).handle(join.clone(), Instant::now().into()) {
        if let OutEvent::SendMessage(_, sent) = output {
            // Node 1 crashes before the answer arrives.
            swarm.nodes[0].handle(InEvent::RecvMessage(1, sent), Instant::now().into()).for_each(drop);
        }
    }
    // The transport replaces the old connection, and reports no `PeerDisconnected`.
    swarm.run(1, join);
    let has_neighbor = [0, 1].map(|at| swarm.nodes[at].has_active_peers());
    println!("have a neighbor: {has_neighbor:?}");
    ExitCode::from(u8::from(has_neighbor != [true, false]))
}
