//! omnipaxos 0.2.4: two servers decide different first entries. A new leader installs the snapshot of a
//! promise that it has forgotten, without its decided index. With overflow checks, the leader panics instead.

use misrule_trophies::omnipaxos_servers::{Add, Server, settle};
use omnipaxos::{ClusterConfig, ServerConfig, util::LogEntry};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::process::ExitCode;

/// Delivers what one server sends to some others. The rest is lost.
fn pass(servers: &mut [Server<Add>], from: usize, to: &[u64]) {
    let mut messages = Vec::new();
    servers[from - 1].take_outgoing_messages(&mut messages);
    for message in messages.into_iter().filter(|message| to.contains(&message.get_receiver())) {
        servers[message.get_receiver() as usize - 1].handle_incoming(message);
    }
}

fn main() -> ExitCode {
    let mut servers = [1, 2, 3, 4, 5].map(|pid| {
        let cluster = ClusterConfig { configuration_id: 1, nodes: (1..=5).collect(), flexible_quorum: None };
        let config = ServerConfig { pid, ..ServerConfig::default() };
        cluster.build_for_server(config, MemoryStorage::default()).expect("a valid configuration")
    });
    servers[0].try_become_leader();
    settle(&mut servers);

    // n1 decides `a` with n2 and n3, and nobody else hears of the decision.
    servers[0].append(Add('a')).expect("n1 leads");
    pass(&mut servers, 1, &[2, 3]);
    pass(&mut servers, 2, &[1]);
    pass(&mut servers, 3, &[1]);
    pass(&mut servers, 1, &[]);

    // n1 promises n5, and reconnects. Then n3 and n4 promise, and decide `b` with n5.
    servers[4].try_become_leader();
    pass(&mut servers, 5, &[1, 3, 4]);
    servers[0].reconnected(5);
    pass(&mut servers, 1, &[5]);
    settle(&mut servers[2..]);
    servers[4].append(Add('b')).expect("n5 leads");
    settle(&mut servers[2..]);

    let [n1, n4] = [0, 3].map(|at| servers[at].read_decided_suffix(0).unwrap_or_default());
    println!("n1 has decided {n1:?}, and n4 {n4:?}");
    let differs =
        matches!((&n1[..], &n4[..]), ([LogEntry::Decided(Add('a'))], [LogEntry::Decided(Add('b'))]));
    println!("{}", if differs { "Bug: they have decided different entries." } else { "No bug." });
    if differs { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
