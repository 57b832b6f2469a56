//! omnipaxos 0.2.4 loses a decided entry when an `AcceptSync` arrives late.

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

/// Takes what `from` sends to `to`. Nobody else gets a message.
fn sent(from: &mut Server, to: &Server) -> Vec<Message<Write>> {
    let mut messages = Vec::new();
    from.take_outgoing_messages(&mut messages);
    messages.retain(|message| message.get_receiver() == to.get_pid());
    messages
}

fn deliver(from: &mut Server, to: &mut Server) -> usize {
    let messages = sent(from, to);
    let count = messages.len();
    messages.into_iter().for_each(|message| to.handle_incoming(message));
    count
}

fn main() -> ExitCode {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(server);
    n1.try_become_leader();
    deliver(&mut n1, &mut n2);
    deliver(&mut n2, &mut n1);
    let late = sent(&mut n1, &n2); // An AcceptSync with an empty log. The network holds it back.

    n2.reconnected(1); // n1 sends a newer AcceptSync, and `a` is decided.
    n1.append(Write("a")).expect("n1 leads");
    while deliver(&mut n2, &mut n1) + deliver(&mut n1, &mut n2) > 0 {}
    println!("n1 has decided {:?}", n1.read_decided_suffix(0));

    n2.reconnected(1); // n2 asks to be synchronized again, and the first AcceptSync arrives.
    deliver(&mut n2, &mut n1);
    deliver(&mut n1, &mut n2);
    late.into_iter().for_each(|message| n2.handle_incoming(message));

    n3.try_become_leader(); // n1 is unreachable. n2 and n3 are a majority.
    n3.append(Write("b")).expect("n3 leads");
    while deliver(&mut n3, &mut n2) + deliver(&mut n2, &mut n3) > 0 {}
    println!("n3 has decided {:?}", n3.read_decided_suffix(0));

    let lost = format!("{:?}", n1.read_decided_suffix(0)) != format!("{:?}", n3.read_decided_suffix(0));
    println!("{}", if lost { "Bug: the decided entry `a` is lost." } else { "No bug: the logs agree." });
    if lost { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
