//! omnipaxos 0.2.4 forgets that a reconfiguration is decided when a server syncs its log again.

use misrule_trophies::omnipaxos_servers::{cluster, settle, start};
use omnipaxos::macros::Entry;
use std::process::ExitCode;

#[derive(Clone, Debug, Entry)]
struct Write;

fn main() -> ExitCode {
    let mut servers = start::<Write>();
    servers[0].reconfigure(cluster(2), None).expect("n1 leads");
    settle(&mut servers);
    assert!(servers.iter().all(|server| server.is_reconfigured().is_some()));

    servers[2].reconnected(1);
    settle(&mut servers);
    for server in &servers {
        println!("n{} is reconfigured: {}", server.get_pid(), server.is_reconfigured().is_some());
    }
    let forgot = servers.iter().any(|server| server.is_reconfigured().is_none());
    println!("{}", if forgot { "Bug: a decided stop sign is undecided again." } else { "No bug." });
    if forgot { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
