//! Compares the speed of an `Actor` with the same protocol as a `System`, and measures what abstract states
//! cost. `cargo bench -p misrule-test` prints CSV rows, and then the median ratios.
//!
//! The protocol is a gossiping counter whose step takes a few nanoseconds, so any overhead shows in full.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "the results")]

use misrule_host::clock::cpu_seconds;
use misrule_test::{
    Actor, Actors, BootError, Campaign, Context, Input, Kinds, System, Target, TargetBuilder,
};
use misrule_test::{Vocabulary, cluster, fields, names, system};

const NODES: u8 = 5;
const SEEDS: u64 = 9;

names! { enum Message { Counts([u32; NODES as usize]) } enum Timer { Gossip } }

#[derive(Clone, Debug, Default)]
struct Counter {
    counts: [u32; NODES as usize],
}
fields!(Counter { counts });

impl Actor for Counter {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Gossip);
        Self::default()
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        self.counts[usize::from(cx.me())] += 1;
        cx.broadcast(Message::Counts(self.counts));
        cx.set(Timer::Gossip);
    }

    fn receive(&mut self, _: u8, Message::Counts(other): Message, _: &mut Context<Message>) {
        self.counts = std::array::from_fn(|at| self.counts[at].max(other[at]));
    }
}

impl Counter {
    fn heard(&self) -> usize {
        self.counts.iter().filter(|count| **count > 0).count()
    }
}

struct Counters(Vocabulary);

impl System for Counters {
    type Node = Counter;
    type Message = Message;
    type View = Counter;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Counter, BootError> {
        Ok(Counter::start(cx))
    }

    fn handle(&self, node: &mut Counter, input: Input<Message>, cx: &mut Context<Message>) {
        match input {
            Input::Message { from, message } => node.receive(from, message, cx),
            _ => node.timeout(Timer::Gossip, cx),
        }
    }

    fn view(&self, node: &Counter, out: &mut Counter) {
        out.clone_from(node);
    }

    fn kind(&self, message: &Message) -> u8 {
        message.number()
    }
}

fn as_system() -> Target {
    let counters = system("counters", |_| Counters(Vocabulary::of::<Message, Timer>(NODES)));
    counters.invariant("bounded", |nodes| nodes[0].counts[0] < u32::MAX).snapshots().target()
}

fn as_actors() -> TargetBuilder<Actors<Counter>> {
    let counters = cluster::<Counter>("counters", NODES);
    counters.invariant("bounded", |nodes| nodes[0].counts[0] < u32::MAX).snapshots()
}

fn main() {
    let covered = as_actors()
        .cover("node", |node| node.heard())
        .cover_pairs("pair", |a, b| (a.heard(), a.counts.cmp(&b.counts)))
        .cover_cluster("cluster", |nodes| nodes.iter().map(|node| node.heard()).sum::<usize>())
        .target();
    // Each arm with its lens, and the position of the arm that it is compared with.
    let arms = [
        ("system", as_system(), "none", 0),
        ("actor", as_actors().target(), "none", 0),
        ("node", covered.clone(), "node", 1),
        ("pair", covered.clone(), "pair", 1),
        ("cluster", covered, "cluster", 1),
    ];
    println!("arm,seed,steps,cpu_seconds");
    let mut rows = Vec::new();
    for seed in 1..=SEEDS {
        // `rounds` takes the same steps in each arm, and only records the coverage.
        rows.push(arms.each_ref().map(|(name, target, lens, _)| {
            let campaign = Campaign::new(target.clone()).strategy("rounds").lens(lens).seed(seed);
            let before = cpu_seconds();
            let steps = campaign.steps(2_000_000).run().steps();
            let seconds = cpu_seconds() - before;
            println!("{name},{seed},{steps},{seconds:.4}");
            seconds / f64::from(steps as u32)
        }));
    }
    for (at, (name, _, _, base)) in arms.iter().enumerate().skip(1) {
        let mut ratios: Vec<f64> = rows.iter().map(|row| row[at] / row[*base]).collect();
        ratios.sort_by(f64::total_cmp);
        eprintln!("{name}: a step costs {:.2} times that of {}", ratios[ratios.len() / 2], arms[*base].0);
    }
}
