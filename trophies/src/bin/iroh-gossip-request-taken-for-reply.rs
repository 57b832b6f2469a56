//! iroh-gossip 0.101.0: 24 nodes join one after another, without any fault, and a link stays one-sided.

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
    // The transport reports no `PeerDisconnected` to a node that has dropped the peer itself.
    for me in 0..24 {
        // With these seeds, 8 accepts 2 and later evicts it. 2 asks again, and 8 takes that for a reply.
        let random = StdRng::seed_from_u64(11 + me as u64);
        swarm.nodes.push(State::with_rng(me, None, Config::default(), random));
        swarm.run(me, InEvent::Command(Command::Join(if me == 0 { vec![] } else { vec![me / 2] })));
        while let Some((at, timer)) = swarm.timers.pop() {
            swarm.run(at, InEvent::TimerExpired(timer));
        }
    }
    let one_sided: Vec<_> = swarm.links.iter().filter(|&&(a, b)| !swarm.links.contains(&(b, a))).collect();
    println!("one-sided links: {one_sided:?}");
    ExitCode::from(u8::from(one_sided.is_empty()))
}
