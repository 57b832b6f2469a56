//! Runs the service under turmoil.

#[path = "../workload.rs"]
mod workload;

use std::time::Duration;
use tonic::transport::Endpoint;
use under_turmoil::{net, proto, serve};
use workload::{CLIENTS, Event, NODES, Plan, peers, url};

fn simulate(plan: &Plan) {
    let mut builder = turmoil::Builder::new();
    // turmoil polls every host in every tick, so a long tick is faster.
    builder.rng_seed(plan.seed).tick_duration(plan.latency / 10).max_message_latency(plan.latency);
    builder.tcp_capacity(10_000).enable_random_order();
    builder.fs().io_latency().max_latency(Duration::from_millis(5));
    let mut sim = builder.build();
    for node in NODES {
        sim.host(node, move || async move {
            serve(([0, 0, 0, 0], 7000).into(), "/".into(), peers(node)).await.map_err(|error| error as _)
        });
    }
    let clients = plan.clone();
    sim.client("clients", async move {
        let channels = NODES.map(|node| net::channel(Endpoint::from_shared(url(node)).unwrap()));
        for me in 0..CLIENTS {
            tokio::spawn(clients.clone().client(me, channels.clone()));
        }
        std::future::pending().await
    });
    for node in NODES {
        // misrule's clients run beside their node too.
        sim.set_link_latency("clients", node, Duration::ZERO);
    }
    for &(time, event) in &plan.events {
        while sim.elapsed() < time {
            sim.step().unwrap();
        }
        match event {
            Event::Crash(node) => sim.crash(node),
            Event::Restart(node) if !sim.is_host_running(node) => sim.bounce(node),
            // `hold` stops both directions. `partition_oneway` would lose segments, which turmoil never sends
            // again.
            Event::Cut(from, to) => sim.hold(from, to),
            Event::Heal(from, to) => sim.release(from, to),
            Event::Restart(_) | Event::End => {}
        }
    }
}

fn main() -> std::process::ExitCode {
    workload::campaign(simulate)
}
