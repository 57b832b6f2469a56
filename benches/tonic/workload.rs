//! What the harnesses of turmoil and madsim share: clients, a plan of faults, the check of the history, and
//! the campaign.

use crate::proto::{GetRequest, PutRequest, register_client::RegisterClient};
use misrule_history::specifications::Named;
use misrule_history::{History, Limits, Order, Outcome, Value, Verdict};
use rand::rngs::SmallRng;
use rand::{Rng, SeedableRng, seq::SliceRandom};
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::transport::Channel;

pub const NODES: [&str; 3] = ["n1", "n2", "n3"];
pub const CLIENTS: u64 = 3;
/// Simulated milliseconds of one simulation.
const LENGTH: u64 = 5_000;
/// How long a client waits for a response.
const PATIENCE: Duration = Duration::from_millis(1_500);

pub fn url(node: &str) -> String {
    format!("http://{node}:7000")
}

pub fn peers(node: &str) -> Vec<String> {
    NODES.into_iter().filter(|other| *other != node).map(url).collect()
}

#[derive(Clone, Copy)]
pub enum Event {
    Crash(&'static str),
    Restart(&'static str),
    /// Delays what the first node sends to the second, until `Heal`.
    Cut(&'static str, &'static str),
    Heal(&'static str, &'static str),
    End,
}

/// One simulation. Latency, keys, and the kinds and rate of faults vary with the seed.
#[derive(Clone)]
pub struct Plan {
    pub seed: u64,
    pub latency: Duration,
    /// In order of time.
    pub events: Vec<(Duration, Event)>,
    keys: u32,
    history: Arc<Mutex<History>>,
}

impl Plan {
    fn new(seed: u64) -> Self {
        let mut rng = SmallRng::seed_from_u64(seed);
        let gap = [100, 400, 1_600][rng.gen_range(0..3)];
        let crashes = [0.0, 0.5, 1.0][rng.gen_range(0..3)];
        let (mut events, mut now) = (vec![(LENGTH, Event::End)], 0);
        while now < LENGTH {
            now += rng.gen_range(1..2 * gap);
            let mut nodes = NODES;
            nodes.shuffle(&mut rng);
            let count = rng.gen_range(1..=2);
            if rng.gen_bool(crashes) {
                let end = now + rng.gen_range(1..gap);
                events.extend(
                    nodes[..count].iter().flat_map(|n| [(now, Event::Crash(n)), (end, Event::Restart(n))]),
                );
                continue;
            }
            // Some partitions outlast the service's timeout.
            let (end, inward) = (now + rng.gen_range(1..2_000), rng.r#gen());
            for other in &nodes[1..=count] {
                let (from, to) = if inward { (*other, nodes[0]) } else { (nodes[0], *other) };
                events.extend([(now, Event::Cut(from, to)), (end, Event::Heal(from, to))]);
            }
        }
        events.sort_by_key(|(time, _)| *time);
        let events = events.into_iter().take_while(|(time, _)| *time <= LENGTH);
        let events = events.map(|(time, event)| (Duration::from_millis(time), event)).collect();
        let latency = Duration::from_millis([10, 30, 100][rng.gen_range(0..3)]);
        Self { seed, latency, events, keys: rng.gen_range(1..=3), history: Arc::default() }
    }

    /// Reads and writes at random nodes until the simulation ends.
    pub async fn client(self, me: u64, channels: [Channel; 3]) {
        let mut rng = SmallRng::seed_from_u64(self.seed.rotate_left(8) ^ me);
        let mut nodes = channels.map(RegisterClient::new);
        for value in (1 + me as u32..).step_by(CLIENTS as usize) {
            sleep(Duration::from_millis(rng.gen_range(1..10))).await;
            let (node, key) = (&mut nodes[rng.gen_range(0..3)], format!("k{}", rng.gen_range(0..self.keys)));
            let number = |value: u32| Value::Integer(value.into());
            let invoke = |name, argument| {
                self.history
                    .lock()
                    .unwrap()
                    .invoke(me, name, Some(Value::Text(key.clone())), argument)
                    .unwrap()
            };
            let result = if rng.r#gen() {
                invoke("put", number(value));
                let reply = timeout(PATIENCE, node.put(PutRequest { key, value })).await;
                reply.ok().and_then(Result::ok).map(|_| Value::Nil)
            } else {
                invoke("get", Value::Nil);
                let reply = timeout(PATIENCE, node.get(GetRequest { key })).await;
                reply
                    .ok()
                    .and_then(Result::ok)
                    .map(|reply| reply.into_inner().value.map_or(Value::Nil, number))
            };
            self.history.lock().unwrap().complete(me, result.map_or(Outcome::Unknown, Outcome::Ok)).unwrap();
        }
    }
}

/// Takes `SEED SIMULATIONS` from the command line. Exits with 1 at the first history that is not
/// linearizable.
pub fn campaign(simulate: fn(&Plan)) -> ExitCode {
    let numbers: Vec<_> = std::env::args().skip(1).map(|word| word.parse::<u32>()).collect();
    let [Ok(seed), Ok(simulations)] = numbers[..] else {
        eprintln!("expected two arguments: SEED SIMULATIONS");
        return ExitCode::from(64);
    };
    let (mut asked, mut answered, mut undecided, mut found) = (0, 0, 0, false);
    for number in 0..simulations {
        let plan = Plan::new(u64::from(seed) << 32 | u64::from(number));
        simulate(&plan);
        let history = plan.history.lock().unwrap();
        asked += history.operations().len();
        answered += history.operations().iter().filter(|call| call.returned.is_some()).count();
        let limits = Limits { stop_after_steps: 100_000, expired: &mut || false };
        match Named::KeyValue.check(&history, Order::RealTime, limits).unwrap().verdict {
            Verdict::Pass => {}
            Verdict::Fail => {
                found = true;
                break;
            }
            _ => undecided += 1,
        }
    }
    println!(r#"{{"asked": {asked}, "answered": {answered}, "undecided": {undecided}}}"#);
    ExitCode::from(u8::from(found))
}
