//! omnipaxos 0.2.4: a late `Promise` makes the leader read a trimmed part of its log, and a follower loses
//! its own.
//!
//! This is a release build's behavior. With overflow checks, as in a debug build, the leader panics.

use misrule_trophies::omnipaxos_servers::{Server, cluster, settle};
use omnipaxos::{ServerConfig, macros::Entry, messages::Message};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::process::ExitCode;

#[derive(Clone, Debug, Entry)]
struct Write(#[expect(dead_code, reason = "only printed")] &'static str);

fn outgoing(server: &mut Server<Write>, to: u64) -> Vec<Message<Write>> {
    let mut messages = Vec::new();
    server.take_outgoing_messages(&mut messages);
    messages.retain(|message| message.get_receiver() == to);
    messages
}

/// Delivers what one server has for another. What it has for the third is lost.
fn pass(servers: &mut [Server<Write>; 3], from: usize, to: usize) {
    for message in outgoing(&mut servers[from - 1], to as u64) {
        servers[to - 1].handle_incoming(message);
    }
}

fn main() -> ExitCode {
    let mut servers = [1, 2, 3].map(|pid| {
        let config = ServerConfig { pid, ..ServerConfig::default() };
        cluster(1).build_for_server(config, MemoryStorage::default()).expect("a valid configuration")
    });
    servers[0].try_become_leader();
    pass(&mut servers, 1, 2);
    let late_promise = outgoing(&mut servers[1], 1);
    servers[1].reconnected(1);
    servers[2].reconnected(1);
    settle(&mut servers);
    for write in ["a", "b"] {
        servers[0].append(Write(write)).expect("n1 leads");
        settle(&mut servers);
    }
    servers[0].trim(Some(1)).expect("all servers have decided the entry");
    settle(&mut servers);
    println!("n2 has decided {:?}", servers[1].read_decided_suffix(1));

    // n2 reconnects again, and its first promise arrives before its newest.
    servers[1].reconnected(1);
    pass(&mut servers, 2, 1);
    pass(&mut servers, 1, 2);
    late_promise.into_iter().for_each(|message| servers[0].handle_incoming(message));
    settle(&mut servers);
    servers[0].append(Write("c")).expect("n1 leads");
    settle(&mut servers);
    let [first, second] = [0, 1].map(|at| format!("{:?}", servers[at].read_decided_suffix(1)));
    println!("n1 has decided {first}\nn2 has decided {second}");
    let is_lost = !second.contains("\"b\"");
    println!("{}", if is_lost { "Bug: n2 has lost the decided entry `b`." } else { "No bug: n2 has `b`." });
    if is_lost { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
