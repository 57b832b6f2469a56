//! iroh-gossip 0.101.0: a node drops a neighbor and still dials it for an `IHave`, so the link stays
//! one-sided.

use iroh_gossip::proto::Scope;
use iroh_gossip::proto::topic::{Command, Config, Event, InEvent, OutEvent, State, Timer};
use rand::{SeedableRng, rngs::StdRng};
use std::collections::{BTreeSet, VecDeque};
use std::{process::ExitCode, time::Instant};

#[derive(Default)]
struct Swarm {
    nodes: Vec<State<usize, StdRng>>,
    links: BTreeSet<(usize, usize)>,
    timers: Vec<(usize, Timer<usize>)>,
}

impl Swarm {
    /// Handles an event, and delivers all messages that follow from it, in order.
    fn run(&mut self, node: usize, event: InEvent<usize>) {
        let mut queue = VecDeque::from([(node, event)]);
        while let Some((at, event)) = queue.pop_front() {
            for output in self.nodes[at].handle(event, Instant::now().into()) {
                match output {
                    OutEvent::SendMessage(to, sent) => queue.push_back((to, InEvent::RecvMessage(at, sent))),
                    OutEvent::EmitEvent(Event::NeighborUp(peer)) => _ = self.links.insert((at, peer)),
                    OutEvent::EmitEvent(Event::NeighborDown(peer)) => _ = self.links.remove(&(at, peer)),
                    OutEvent::ScheduleTimer(wait, due) if wait.as_secs() < 1 => self.timers.push((at, due)),
                    _ => {}
                }
            }
        }
    }
}

fn main() -> ExitCode {
    let mut swarm = Swarm::default();
    for me in 0..3 {
        swarm.nodes.push(State::with_rng(me, None, Config::default(), StdRng::seed_from_u64(1)));
        swarm.run(me, InEvent::Command(Command::Join(if me == 0 { vec![] } else { vec![0] })));
    }
    let broadcast = |text: &'static str| InEvent::Command(Command::Broadcast(text.into(), Scope::Swarm));
    swarm.run(0, broadcast("makes the link of 1 and 2 lazy"));
    swarm.run(1, broadcast("queues an IHave for 2"));
    swarm.run(1, InEvent::PeerDisconnected(2));
    let received = swarm.nodes[2].stats().messages_received;
    while let Some((at, timer)) = swarm.timers.pop() {
        swarm.run(at, InEvent::TimerExpired(timer));
    }
    // If a new connection arrives before the old one times out, the transport reports no `PeerDisconnected`.
    if swarm.nodes[2].stats().messages_received == received {
        swarm.run(2, InEvent::PeerDisconnected(1));
    }
    println!("links: {:?}", swarm.links);
    ExitCode::from(u8::from(swarm.links.contains(&(1, 2)) == swarm.links.contains(&(2, 1))))
}
