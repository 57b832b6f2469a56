//! Runs the service under madsim.

#[path = "../workload.rs"]
mod workload;

use madsim::net::NetSim;
use madsim::runtime::{Handle, Runtime};
use madsim::time::{Instant, sleep_until};
use std::time::Duration;
use tonic::transport::Endpoint;
use under_madsim::{fs, proto, serve};
use workload::{CLIENTS, Event, NODES, Plan, peers, url};

fn simulate(plan: &Plan) {
    let mut config = madsim::Config::default();
    // The mean is that of turmoil's distribution.
    config.net.send_latency = Duration::ZERO..plan.latency * 2 / 5;
    let runtime = Runtime::with_seed_and_config(plan.seed, config);
    runtime.add_simulator::<fs::Disks>();
    runtime.block_on(async {
        let (handle, net, start) = (Handle::current(), NetSim::current(), Instant::now());
        for (number, node) in (1..).zip(NODES) {
            let ip = [10, 0, 0, number].into();
            net.add_dns_record(node, ip);
            let main = move || async move {
                serve(([0, 0, 0, 0], 7000).into(), "/".into(), peers(node)).await.unwrap()
            };
            handle.create_node().name(node).ip(ip).init(main).build();
        }
        let clients = handle.create_node().ip([10, 0, 1, 1].into()).build();
        let channels = NODES.map(|node| Endpoint::from_shared(url(node)).unwrap().connect_lazy());
        for me in 0..CLIENTS {
            clients.spawn(plan.clone().client(me, channels.clone()));
        }
        let id = |node: &str| handle.get_node(node).unwrap().id();
        for &(time, event) in &plan.events {
            sleep_until(start + time).await;
            match event {
                Event::Crash(node) => handle.kill(node),
                Event::Restart(node) if handle.is_exit(node) => handle.restart(node),
                Event::Cut(from, to) => net.clog_link(id(from), id(to)),
                Event::Heal(from, to) => net.unclog_link(id(from), id(to)),
                Event::Restart(_) | Event::End => {}
            }
        }
    });
}

fn main() -> std::process::ExitCode {
    workload::campaign(simulate)
}
