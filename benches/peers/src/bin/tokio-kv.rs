//! The service of `adapters/tokio-kv` under turmoil: docs/evidence/benchmarks.md. It looks for one bug until
//! it finds it. A step is a request that was answered.
//!
//! ```sh
//! cargo run --release --bin tokio-kv -- acknowledges-early 1   # the bug, and the seed
//! ```

// What the service uses in the place of tokio's own.
use tokio::{select, spawn};
use turmoil::fs::shim::tokio::fs::{self, sync_dir as sync_folder};
use turmoil::net;

#[path = "../meter.rs"]
mod meter;
#[path = "../../../../adapters/tokio-kv/src/service.rs"]
mod service;

use rand::rngs::SmallRng;
use rand::{Rng, SeedableRng};
use service::{Bug, Config, ask, serve};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::timeout;
use turmoil::{Builder, Sim};

const NAMES: [&str; 3] = ["n1", "n2", "n3"];
/// Simulated time of one simulation.
const LENGTH: Duration = Duration::from_secs(60);
/// How long a client waits for an answer.
const PATIENCE: Duration = Duration::from_secs(2);

/// The last acknowledged value of each key. Only one client writes a key, and its values grow.
type Acknowledged = Rc<RefCell<BTreeMap<String, u32>>>;

/// Writes and reads until a read misses an acknowledged write.
async fn client(me: usize, seed: u64, acknowledged: Acknowledged) -> turmoil::Result {
    let mut rng = SmallRng::seed_from_u64(seed);
    let (mut generation, mut value) = (0, 0);
    loop {
        let key = format!("c{me}-{generation}");
        value += 1;
        let put = format!("PUT {key} {value}");
        match timeout(PATIENCE, ask(NAMES[rng.random_range(0..3)], &put)).await {
            Ok(Ok(_)) => {
                meter::step();
                acknowledged.borrow_mut().insert(key, value);
            }
            // It may still be stored at any time: another key is free of it.
            _ => generation += 1,
        }
        let count = acknowledged.borrow().len().max(1);
        let known = acknowledged
            .borrow()
            .iter()
            .nth(rng.random_range(0..count))
            .map(|(key, value)| (key.clone(), *value));
        let Some((key, least)) = known else { continue };
        if let Ok(Ok(reply)) =
            timeout(PATIENCE, ask(NAMES[rng.random_range(0..3)], &format!("GET {key}"))).await
        {
            meter::step();
            let read = reply.strip_prefix("VALUE ").map_or(Ok(0), str::parse)?;
            if read < least {
                return Err(format!("{key} is {read}, but {least} was acknowledged").into());
            }
        }
    }
}

/// Crashes and starts hosts, and holds links, now and then.
fn disturb(sim: &mut Sim, rng: &mut SmallRng) {
    let (a, b) = (rng.random_range(0..3), rng.random_range(1..3));
    let (a, b) = (NAMES[a], NAMES[(a + b) % 3]);
    match rng.random_range(0..2000) {
        0..2 => sim.crash(a),
        2..7 if !sim.is_host_running(a) => sim.bounce(a),
        7..12 => sim.hold(a, b),
        12..22 => sim.release(a, b),
        _ => {}
    }
}

fn simulate(bug: Bug, seed: u64) -> turmoil::Result {
    let mut rng = SmallRng::seed_from_u64(seed);
    let mut sim = Builder::new()
        .rng_seed(seed)
        .simulation_duration(LENGTH * 2)
        .max_message_latency(Duration::from_millis(100))
        .tcp_capacity(10_000)
        .build();
    for (me, name) in NAMES.into_iter().enumerate() {
        sim.host(name, move || async move {
            let nodes = NAMES.map(str::to_owned).to_vec();
            Ok(serve(Config { me, nodes, listen: "0.0.0.0".into(), folder: "/data".into(), bug }).await?)
        });
    }
    let acknowledged = Acknowledged::default();
    for me in 0..3 {
        sim.client(format!("c{me}"), client(me, rng.random(), acknowledged.clone()));
    }
    while sim.elapsed() < LENGTH {
        sim.step()?;
        disturb(&mut sim, &mut rng);
    }
    Ok(())
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let bug = match words.first().map(String::as_str) {
        Some("acknowledges-early") => Bug::AcknowledgesEarly,
        Some("forgets-sync") => Bug::ForgetsSync,
        Some("trusts-read") => Bug::TrustsRead,
        Some("none") => Bug::None,
        _ => return usage(),
    };
    let Some(Ok(seed)) = words.get(1).map(|word| word.parse::<u64>()) else { return usage() };
    for seed in seed << 32.. {
        if let Err(error) = simulate(bug, seed) {
            meter::found();
            eprintln!("seed {seed}: {error}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn usage() -> ExitCode {
    eprintln!("usage: tokio-kv acknowledges-early|forgets-sync|trusts-read|none SEED");
    ExitCode::from(64)
}
