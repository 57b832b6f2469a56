//! omnipaxos 0.2.4: a server that returns after a trim and an election never gets a decided entry.
//!
//! This is a release build's behavior. With overflow checks, as in a debug build, the other server panics.

use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, macros::Entry, messages::Message};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::process::ExitCode;

#[derive(Clone, Debug, Entry)]
struct Write(#[expect(dead_code, reason = "only printed")] &'static str);
type Server = OmniPaxos<Write, MemoryStorage<Write>>;

fn server(pid: u64) -> Server {
    let cluster = ClusterConfig { configuration_id: 1, nodes: vec![1, 2, 3], flexible_quorum: None };
    let config = ServerConfig { pid, ..ServerConfig::default() };
    cluster.build_for_server(config, MemoryStorage::default()).expect("a valid configuration")
}

/// Delivers on one link after the other, each a sender and a receiver, what waits there.
fn deliver(servers: &mut [Server; 3], network: &mut Vec<Message<Write>>, links: &[(u64, u64)]) {
    for &link in links {
        servers.iter_mut().for_each(|server| server.take_outgoing_messages(network));
        let is_on_link =
            |message: &mut Message<Write>| (message.get_sender(), message.get_receiver()) == link;
        for message in network.extract_if(.., is_on_link).collect::<Vec<_>>() {
            servers[link.1 as usize - 1].handle_incoming(message);
        }
    }
}

fn main() -> ExitCode {
    let (mut servers, mut network) = ([1, 2, 3].map(server), Vec::new());
    servers[0].try_become_leader();
    deliver(&mut servers, &mut network, &[(1, 2), (1, 3), (2, 1), (3, 1)]);
    servers[0].append(Write("a")).expect("n1 leads");
    deliver(&mut servers, &mut network, &[(1, 2), (1, 3), (2, 1), (3, 1)]);
    println!("n1 has decided {:?}", servers[0].read_decided_suffix(0));

    // All have accepted `a`, so the log may be trimmed. n3 is cut off before it hears that `a` is decided.
    deliver(&mut servers, &mut network, &[(1, 2)]);
    servers[0].trim(None).expect("all servers have accepted the entry");
    deliver(&mut servers, &mut network, &[(1, 2)]);
    servers[1].try_become_leader();
    deliver(&mut servers, &mut network, &[(2, 1), (1, 2), (2, 1)]);

    // n1 fails, n3 is back and stands for election. n2 sends it what it lacks, from the decided index of n3
    // on.
    servers[2].try_become_leader();
    servers[2].append(Write("b")).expect("n3 will lead");
    network.clear();
    deliver(&mut servers, &mut network, &[(3, 2), (2, 3)]);
    let decided = format!("{:?}", servers[2].read_decided_suffix(0));
    println!("n3 has decided {decided}");
    let lost = servers[2].get_decided_idx() > 0 && !decided.contains("\"a\"");
    println!("{}", if lost { "Bug: n3 never gets the decided entry `a`." } else { "No bug: n3 has `a`." });
    if lost { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
