//! omnipaxos 0.2.4 stops replicating to a follower whose `PrepareReq` arrives late.

use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, macros::Entry, messages::Message};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::process::ExitCode;

#[derive(Clone, Debug, Entry)]
struct Write(#[expect(dead_code, reason = "only stored")] &'static str);
type Server = OmniPaxos<Write, MemoryStorage<Write>>;

fn server(pid: u64) -> Server {
    let cluster = ClusterConfig { configuration_id: 1, nodes: vec![1, 2, 3], flexible_quorum: None };
    let config = ServerConfig { pid, ..ServerConfig::default() };
    cluster.build_for_server(config, MemoryStorage::default()).expect("a valid configuration")
}

fn sent(servers: &mut [Server]) -> Vec<Message<Write>> {
    let mut messages = Vec::new();
    servers.iter_mut().for_each(|server| server.take_outgoing_messages(&mut messages));
    messages
}

/// Delivers these messages, and then runs for 10,000 ticks on a perfect network.
fn run(servers: &mut [Server], mut messages: Vec<Message<Write>>) {
    for _ in 0..10_000 {
        for message in messages {
            servers[message.get_receiver() as usize - 1].handle_incoming(message);
        }
        servers.iter_mut().for_each(Server::tick);
        messages = sent(servers);
    }
}

/// How many entries each server decides if the requests of two followers arrive on time, or after their
/// promises.
fn decided(is_late: bool) -> [usize; 3] {
    let mut servers = [1, 2, 3].map(server);
    servers[0].reconnected(3);
    servers[1].reconnected(3);
    let (requests, others) =
        sent(&mut servers).into_iter().partition(|it| is_late && matches!(it, Message::SequencePaxos(_)));
    servers[2].try_become_leader();
    run(&mut servers, others);
    run(&mut servers, requests);
    servers[2].append(Write("a")).expect("n3 takes writes");
    run(&mut servers, Vec::new());
    servers.map(|server| server.get_decided_idx())
}

fn main() -> ExitCode {
    let (on_time, late) = (decided(false), decided(true));
    println!("decided entries: {on_time:?} if the requests are on time, {late:?} if they are late");
    let stalls = on_time == [1; 3] && late == [0; 3];
    println!("{}", if stalls { "Bug: the cluster decides nothing any more." } else { "No bug." });
    if stalls { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
